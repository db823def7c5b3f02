// The page of one job: its schedule and recent runs.

import { ActionButton } from '../../components/confirm-dialog.tsx'
import { type Column, DataTable } from '../../components/data-table.tsx'
import { Fact } from '../../components/header.tsx'
import { Ago } from '../../components/time.tsx'
import { Badge } from '../../components/state-badge.tsx'
import { useQuery } from '../../data/use-query.ts'
import type { ViewProps } from '../frame.tsx'
import { TaskLink } from '../links.tsx'
import { isRunning, jobPath, RESULTS, type Run, stateOf, type Summary, UNKNOWN } from './model.ts'
import { NextRun, SUMMARY, When } from './list.tsx'
import { confirmKill, confirmRun, confirmToggle } from './confirmations.tsx'

interface Definition {
  readonly command: string
}

/** Formats `2026-03-29T03:15:00.000+02:00` as `2026-03-29 03:15 +02:00`, in the job's time zone. */
const formatLocalTime = (time: string): string =>
  `${time.slice(0, 16).replace('T', ' ')} ${time.slice(23)}`

export function JobPage({ env, name }: ViewProps & { readonly name: string }) {
  const { value, problem } = useQuery<Summary>(SUMMARY)
  const job = value?.jobs.find(one => one.name === name)
  const { value: definition } = useQuery<Definition>(job && jobPath(name))
  const { value: runs } = useQuery<readonly Run[]>(
    job && `v1/scheduler/job/history/${encodeURIComponent(name)}`,
  )
  const { value: upcoming = [] } = useQuery<readonly string[]>(
    job && `v1/scheduler/job/next/${encodeURIComponent(name)}?count=4`,
  )
  if (!job) {
    const why = value ? `Job ${name} was not found.` : (problem?.text ?? 'Loading…')
    return (
      <p class="empty">
        {why} <a href="#/">All jobs</a>
      </p>
    )
  }
  return (
    <>
      <nav class="crumbs" aria-label="Breadcrumb">
        <a href="#/">Jobs</a>
      </nav>
      <div class="title">
        <h1>
          {name} <Badge {...stateOf(job)} />
        </h1>
        <div class="actions">
          {!job.disabled && (
            <ActionButton env={env} title="Run now" confirm={() => confirmRun(job)} />
          )}
          {isRunning(job) && (
            <ActionButton env={env} title="Kill" confirm={() => confirmKill(job)} />
          )}
          {definition && (
            <ActionButton
              env={env}
              title={job.disabled ? 'Enable' : 'Disable'}
              confirm={() => confirmToggle(job, definition)}
            />
          )}
        </div>
      </div>
      {job.reason !== undefined && (
        <p class="attention">
          <strong>Waiting:</strong> {job.reason}
        </p>
      )}
      <dl class="facts boxed">
        <Fact name="Command">
          <code>{definition?.command}</code>
        </Fact>
        <Fact name="Next run">
          <NextRun job={job} />
        </Fact>
        <Fact name="Schedule">
          <When job={job} />
        </Fact>
        {upcoming.length > 0 && (
          <Fact name="Upcoming runs">{upcoming.map(formatLocalTime).join(', ')}</Fact>
        )}
      </dl>
      <DataTable
        title="Runs"
        rows={runs ?? []}
        columns={RUNS}
        keyOf={keyOf}
        textOf={textOf}
        initialSort={{ title: 'Due', descending: true }}
        empty="The job has not run yet."
      />
    </>
  )
}

const RUNS: readonly Column<Run>[] = [
  {
    title: 'Due',
    kind: 'time',
    cell: ({ due }) => <Ago atMs={Date.parse(due)} />,
    value: ({ due }) => Date.parse(due),
  },
  {
    title: 'Result',
    cell: ({ status }) => <Badge {...(RESULTS[status] ?? UNKNOWN)} />,
    value: ({ status }) => status,
    card: 'top',
  },
  { title: 'Duration', cell: ({ duration }) => duration.replace('N/A', '–') },
  { title: 'Attempt', kind: 'number', cell: ({ attempt }) => attempt + 1 },
  { title: 'Host', cell: ({ host }) => host, value: ({ host = '' }) => host },
  { title: 'Task', cell: ({ taskId }) => <TaskLink id={taskId} />, card: 'line' },
  {
    title: 'Reason',
    cell: ({ message, status }) => (
      <span class="reason">{status === 'Success' ? '' : message}</span>
    ),
    card: 'line',
  },
]

const keyOf = ({ taskId }: Run) => taskId
const textOf = (run: Run) => `${run.taskId} ${run.status} ${run.host ?? ''} ${run.message ?? ''}`
