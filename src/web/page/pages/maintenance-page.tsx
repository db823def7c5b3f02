// The maintenance page: draining agents, and machines that are scheduled for maintenance or down.

import type { Drains } from '../../../messages/draining.ts'
import { type Column, DataTable } from '../components/data-table.tsx'
import { DrainProgress } from '../components/drain-progress.tsx'
import { formatDuration, formatIso } from '../data/format.ts'
import { Ago, Due, useNow } from '../components/time.tsx'
import { useQuery } from '../data/use-query.ts'

interface MachineId {
  readonly hostname?: string
  readonly ip?: string
}
interface Nanoseconds {
  readonly nanoseconds: number
}
/** The response of `GET /maintenance/schedule`. */
export interface Schedule {
  readonly windows?: readonly {
    readonly machine_ids?: readonly MachineId[]
    readonly unavailability: { readonly start: Nanoseconds; readonly duration?: Nanoseconds }
  }[]
}
/** The response of `GET /maintenance/status`. */
export interface MaintenanceStatus {
  readonly draining_machines?: readonly {
    readonly id: MachineId
    readonly statuses?: readonly { readonly status: string }[]
  }[]
  readonly down_machines?: readonly MachineId[]
}

interface MachineRow {
  readonly name: string
  readonly startMs: number
  /** End of the maintenance window. Undefined if it never ends. */
  readonly endMs: number | undefined
  readonly isDown: boolean
  /** Numbers of frameworks that accepted, and that declined, the inverse offer to leave the machine. */
  readonly accepted: number
  readonly declined: number
}

const nameOf = ({ hostname, ip }: MachineId): string =>
  Array.from(new Set([hostname, ip]))
    .filter(part => part !== undefined && part !== '')
    .join(', ')

/** The machines of the schedule, with their state. */
export function machineRows(schedule: Schedule, status: MaintenanceStatus): MachineRow[] {
  const down = new Set((status.down_machines ?? []).map(nameOf))
  const statusesByMachine = new Map(
    (status.draining_machines ?? []).map(one => [nameOf(one.id), one.statuses]),
  )
  return (schedule.windows ?? []).flatMap(({ machine_ids: ids = [], unavailability }) =>
    ids.map(id => {
      const name = nameOf(id)
      const startMs = unavailability.start.nanoseconds / 1e6
      const responses = statusesByMachine.get(name) ?? []
      return {
        name,
        startMs,
        endMs: unavailability.duration && startMs + unavailability.duration.nanoseconds / 1e6,
        isDown: down.has(name),
        accepted: responses.filter(({ status: response }) => response === 'ACCEPT').length,
        declined: responses.filter(({ status: response }) => response === 'DECLINE').length,
      }
    }),
  )
}

const columns: readonly Column<MachineRow>[] = [
  { title: 'Machine', value: row => row.name, cell: row => <strong>{row.name}</strong> },
  {
    title: 'State',
    value: row => (row.isDown ? 0 : 1),
    cell: row => <State row={row} />,
    card: 'top',
  },
  {
    title: 'Start',
    kind: 'time',
    value: row => row.startMs,
    cell: row => <When atMs={row.startMs} />,
  },
  {
    title: 'End',
    kind: 'time',
    value: row => row.endMs,
    cell: row => (row.endMs === undefined ? 'never' : <When atMs={row.endMs} />),
  },
  {
    title: 'Duration',
    value: row => (row.endMs === undefined ? undefined : row.endMs - row.startMs),
    cell: row => (row.endMs === undefined ? '–' : formatDuration(row.endMs - row.startMs)),
    from: 'medium',
  },
  {
    title: 'Frameworks',
    value: row => row.declined,
    cell: row =>
      row.accepted + row.declined === 0
        ? 'no response'
        : `${row.accepted} accepted, ${row.declined} declined`,
  },
]

function State({ row }: { readonly row: MachineRow }) {
  const nowMs = useNow()
  if (row.isDown) return <span class="badge ended">■ Down</span>
  if (row.startMs <= nowMs) return <span class="badge unsure">? Due, still up</span>
  return <span class="badge waiting">◌ Scheduled</span>
}

function When({ atMs }: { readonly atMs: number }) {
  const nowMs = useNow()
  return atMs > nowMs ? <Due atMs={atMs} /> : <Ago atMs={atMs} />
}

export function MaintenancePage() {
  const { value: schedule, problem } = useQuery<Schedule>('maintenance/schedule', 2000)
  const { value: status } = useQuery<MaintenanceStatus>('maintenance/status', 2000)
  const { value: drains } = useQuery<Drains>('drains')
  const list = drains?.drains ?? []
  return (
    <>
      <h1 class="visually-hidden">Maintenance</h1>
      <section class="table-section" aria-label="Drains">
        <div class="table-head">
          <h2>
            Drains <span class="count">{list.length}</span>
          </h2>
        </div>
        {list.length === 0 && (
          <p class="empty">
            {drains
              ? 'No agents are draining. Start a drain from the agent’s page.'
              : (problem?.text ?? 'Loading…')}
          </p>
        )}
        {list.map(drain => (
          <DrainProgress key={drain.agent_id} drain={drain} isNamed />
        ))}
      </section>
      {schedule && (
        <DataTable
          title="Machines"
          rows={machineRows(schedule, status ?? {})}
          columns={columns}
          keyOf={row => `${row.name} ${formatIso(row.startMs)}`}
          textOf={row => row.name}
          initialSort={{ title: 'Start', descending: false }}
          empty={
            <>
              No maintenance is scheduled. To schedule it: <code>mesos maintenance schedule</code>
            </>
          }
        />
      )}
    </>
  )
}
