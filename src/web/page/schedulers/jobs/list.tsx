// The list of jobs, with their last result, next run and pending reason.

import { type Column, DataTable } from '../../components/data-table.tsx'
import { Due } from '../../components/time.tsx'
import { Badge } from '../../components/state-badge.tsx'
import { useQuery } from '../../data/use-query.ts'
import { hrefOf } from '../links.tsx'
import { type JobSummary, RESULTS, stateOf, type Summary, UNKNOWN } from './model.ts'

const nextMs = ({ nextRun }: JobSummary) => (nextRun ? Date.parse(nextRun) : undefined)

export function When({ job }: { readonly job: JobSummary }) {
  if (job.parents.length === 0) return <span class="reason">{job.schedule}</span>
  return (
    <span class="links">
      after{' '}
      {job.parents.map(name => (
        <a key={name} href={hrefOf(name)}>
          {name}
        </a>
      ))}
    </span>
  )
}

export function NextRun({ job }: { readonly job: JobSummary }) {
  const atMs = nextMs(job)
  return atMs === undefined ? <span class="none">–</span> : <Due atMs={atMs} />
}

const COLUMNS: readonly Column<JobSummary>[] = [
  {
    title: 'Name',
    cell: ({ name }) => (
      <a class="name" href={hrefOf(name)} title={name}>
        {name}
      </a>
    ),
    value: ({ name }) => name,
  },
  {
    title: 'State',
    cell: row => <Badge {...stateOf(row)} />,
    value: row => stateOf(row).text,
    card: 'top',
  },
  {
    title: 'Last run',
    cell: ({ status }) => <Badge {...(RESULTS[status] ?? UNKNOWN)} />,
    value: ({ status }) => status,
  },
  { title: 'Next run', cell: row => <NextRun job={row} />, value: nextMs },
  { title: 'Schedule', cell: row => <When job={row} />, value: row => row.schedule, card: 'line' },
  {
    title: 'Pending reason',
    cell: ({ reason }) => <span class="reason">{reason}</span>,
    card: 'line',
  },
]

const keyOf = ({ name }: JobSummary) => name
const textOf = (job: JobSummary) => `${job.name} ${stateOf(job).text} ${job.status}`

export function JobList() {
  const { value, problem } = useQuery<Summary>(SUMMARY)
  if (!value) return <p class="empty">{problem?.text ?? 'Loading…'}</p>
  return (
    <>
      <h1 class="visually-hidden">Jobs</h1>
      <DataTable
        title="Jobs"
        rows={value.jobs}
        columns={COLUMNS}
        keyOf={keyOf}
        textOf={textOf}
        initialSort={{ title: 'Name', descending: false }}
        empty={
          <>
            No jobs yet. Add one: <code>{exampleCommand()}</code>
          </>
        }
      />
    </>
  )
}

export const SUMMARY = 'v1/scheduler/jobs/summary'

const exampleCommand = () =>
  `curl -H 'Content-Type: application/json' http://${location.host}/v1/scheduler/iso8601 -d '{"name":"cleanup","schedule":"15 2 * * *","command":"cleanup.sh"}'`
