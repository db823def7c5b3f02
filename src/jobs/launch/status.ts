// From the status of a task to the report about its run. Pure.

import type { TaskStatus } from '../../framework/framework.ts'
import type { End } from '../runs/outcome.ts'
import type { Run } from '../runs/run.ts'

/** `staging` says only that the cluster knows the task. */
export type Report = 'staging' | 'running' | End

/** The reason for a task's end, for people. */
export function reasonIn({ state, reason, message = '' }: TaskStatus): string {
  if (reason === 'REASON_AGENT_DRAINING' && state !== 'TASK_DROPPED') {
    return `It was killed because its agent was drained${message && `: ${message}`}`
  }
  return reason === 'REASON_MAX_COMPLETION_TIME_REACHED'
    ? 'It took longer than its maxCompletionTime'
    : message
}

export function reportOf({ state, reason }: TaskStatus, run: Pick<Run, 'state'>): Report {
  switch (state) {
    case 'TASK_STAGING':
      return 'staging'
    case 'TASK_STARTING':
    case 'TASK_RUNNING':
    case 'TASK_KILLING':
      return 'running'
    case 'TASK_FINISHED':
      return 'success'
    case 'TASK_FAILED':
    case 'TASK_ERROR':
      return 'failure'
    case 'TASK_KILLED':
      // An operator has drained the agent; nobody wanted the end of the job.
      return reason === 'REASON_AGENT_DRAINING' ? 'lost' : 'killed'
    case 'TASK_DROPPED':
      return 'dropped'
    case 'TASK_UNREACHABLE':
    case 'TASK_GONE_BY_OPERATOR':
    case 'TASK_LOST':
      return 'lost'
    case 'TASK_GONE':
    case 'TASK_UNKNOWN':
      // A task that has run is known to its agent until its end is stored here. So a task without any status has not run.
      return reason === 'REASON_RECONCILIATION' && run.state === 'launched' ? 'dropped' : 'lost'
  }
}
