// Confirmation dialogs for running, killing, enabling and disabling a job.

import type { Question } from '../../act-button.tsx'
import { isDone, isRunning, jobPath, type JobSummary } from './answers.ts'

export const running = (job: JobSummary): Question => ({
  title: 'Run the job now?',
  verb: 'Run it',
  says: (
    <p>
      <strong>{job.name}</strong> runs once more, as soon as there is room.
      {isRunning(job) && ' It runs at present.'} Its schedule stays as it is.
    </p>
  ),
  done: 'The run is queued.',
  deed: () => ({ path: jobPath(job.name), type: 'application/json', body: '', method: 'PUT' }),
})

export const killing = ({ name, state }: JobSummary): Question => ({
  title: 'Kill what runs of the job?',
  verb: `Kill ${state.replace(' running', '')}`,
  says: (
    <p>
      <strong>{name}</strong>: {state}. The job runs again at its next time.
    </p>
  ),
  done: 'The agents were told. The list of runs shows when they have ended.',
  deed: () => ({
    path: `v1/scheduler/task/kill/${encodeURIComponent(name)}`,
    type: 'application/json',
    body: '',
    method: 'DELETE',
  }),
})

/** `definition`: the job as the scheduler has it, which is posted again. */
export const switching = (job: JobSummary, definition: object): Question => {
  const { name, disabled, parents } = job
  return {
    title: disabled ? 'Let the job run again?' : 'Let the job rest?',
    verb: disabled ? 'Enable it' : 'Disable it',
    says: isDone(job) ? (
      <p>
        <strong>{name}</strong> has had all its runs. When it is enabled, it can be run by hand.
      </p>
    ) : disabled ? (
      <p>
        <strong>{name}</strong> runs again at its next time. Runs that were due meanwhile are not
        made up for.
      </p>
    ) : (
      <p>
        <strong>{name}</strong> does not run until it is enabled again. What runs at present goes
        on.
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
