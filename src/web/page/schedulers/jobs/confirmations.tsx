// Confirmation dialogs for running, killing, enabling and disabling a job.

import type { Confirmation } from '../../components/confirm-dialog.tsx'
import { isDone, isRunning, jobPath, type JobSummary } from './model.ts'

export const confirmRun = (job: JobSummary): Confirmation => ({
  title: 'Run the job now?',
  confirmLabel: 'Run the job',
  description: (
    <p>
      <strong>{job.name}</strong> runs once more, as soon as resources are available.
      {isRunning(job) && ' It is currently running.'} Its schedule does not change.
    </p>
  ),
  successText: 'The run is queued.',
  toRequest: () => ({ path: jobPath(job.name), type: 'application/json', body: '', method: 'PUT' }),
})

export const confirmKill = ({ name, state }: JobSummary): Confirmation => ({
  title: 'Kill the job’s running tasks?',
  confirmLabel: `Kill ${state.replace(' running', '')}`,
  description: (
    <p>
      <strong>{name}</strong>: {state}. The job runs again at its next scheduled time.
    </p>
  ),
  successText: 'The kill requests were sent. The list of runs shows when the tasks have exited.',
  toRequest: () => ({
    path: `v1/scheduler/task/kill/${encodeURIComponent(name)}`,
    type: 'application/json',
    body: '',
    method: 'DELETE',
  }),
})

/** `definition` is the job's current definition, which is posted back with `disabled` inverted. */
export const confirmToggle = (job: JobSummary, definition: object): Confirmation => {
  const { name, disabled, parents } = job
  return {
    title: disabled ? 'Enable the job?' : 'Disable the job?',
    confirmLabel: disabled ? 'Enable the job' : 'Disable the job',
    description: isDone(job) ? (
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
    successText: disabled ? 'The job is enabled.' : 'The job is disabled.',
    toRequest: () => ({
      path: `v1/scheduler/${parents.length > 0 ? 'dependency' : 'iso8601'}`,
      type: 'application/json',
      body: JSON.stringify({ ...definition, disabled: !disabled }),
    }),
  }
}
