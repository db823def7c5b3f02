// Confirmation dialogs for running, killing, enabling and disabling a job.

import type { Question } from '../../act-button.tsx'
import { isDone, isRunning, jobPath, type JobSummary } from './answers.ts'

export const running = (job: JobSummary): Question => ({
  title: 'Run the job now?',
  verb: 'Run the job',
  says: (
    <p>
      <strong>{job.name}</strong> runs once more, as soon as resources are available.
      {isRunning(job) && ' It is currently running.'} Its schedule does not change.
    </p>
  ),
  done: 'The run is queued.',
  deed: () => ({ path: jobPath(job.name), type: 'application/json', body: '', method: 'PUT' }),
})

export const killing = ({ name, state }: JobSummary): Question => ({
  title: 'Kill the job’s running tasks?',
  verb: `Kill ${state.replace(' running', '')}`,
  says: (
    <p>
      <strong>{name}</strong>: {state}. The job runs again at its next scheduled time.
    </p>
  ),
  done: 'The kill requests were sent. The list of runs shows when the tasks have exited.',
  deed: () => ({
    path: `v1/scheduler/task/kill/${encodeURIComponent(name)}`,
    type: 'application/json',
    body: '',
    method: 'DELETE',
  }),
})

/** `definition` is the job's current definition, which is posted back with `disabled` inverted. */
export const switching = (job: JobSummary, definition: object): Question => {
  const { name, disabled, parents } = job
  return {
    title: disabled ? 'Enable the job?' : 'Disable the job?',
    verb: disabled ? 'Enable the job' : 'Disable the job',
    says: isDone(job) ? (
      <p>
        <strong>{name}</strong> has completed all scheduled runs. Once enabled, it can be run
        manually.
      </p>
    ) : disabled ? (
      <p>
        <strong>{name}</strong> runs again at its next scheduled time. Runs missed while it was
        disabled are skipped.
      </p>
    ) : (
      <p>
        <strong>{name}</strong> does not run until it is enabled again. Current runs continue.
      </p>
    ),
    done: disabled ? 'The job is enabled.' : 'The job is disabled.',
    deed: () => ({
      path: `v1/scheduler/${parents.length > 0 ? 'dependency' : 'iso8601'}`,
      type: 'application/json',
      body: JSON.stringify({ ...definition, disabled: !disabled }),
    }),
  }
}
