// The three tables of tasks: active, unreachable, completed.

import type { ComponentChildren } from 'preact'
import type { ListedTask } from '../../../messages/list.ts'
import { addressText } from '../../../lists/address.ts'
import { parseStatusMessage } from '../data/status-message.ts'
import { Id } from './id.tsx'
import { ListTable } from './list-table.tsx'
import { SecondsAgo } from './time.tsx'
import { agentHref, frameworkHref, taskHref } from '../data/routes.ts'
import { StateBadge } from './state-badge.tsx'
import type { Column } from './table-frame.tsx'
import { toneOf } from '../data/task-state.ts'

const name: Column<ListedTask> = {
  title: 'Task',
  sort: 'name',
  cell: row => (
    <a class="name" href={taskHref(row.framework_id, row.id)} title={row.name}>
      {row.name || '(no name)'}
    </a>
  ),
}

const id: Column<ListedTask> = {
  title: 'Task ID',
  sort: 'id',
  cell: row => <Id id={row.id} what="task id" />,
  from: 'medium',
}

const framework: Column<ListedTask> = {
  title: 'Framework',
  sort: 'framework',
  cell: row => (
    <a class="name soft" href={frameworkHref(row.framework_id)} title={row.framework_id}>
      {row.framework}
    </a>
  ),
  card: 'third',
}

const role: Column<ListedTask> = {
  title: 'Role',
  sort: 'role',
  cell: row => row.role,
  from: 'medium',
}

const state: Column<ListedTask> = {
  title: 'State',
  sort: 'state',
  cell: row => <StateBadge state={row.state} />,
  card: 'top',
}

const health: Column<ListedTask> = {
  title: 'Health',
  sort: 'health',
  cell: row => <Health healthy={row.healthy} />,
  from: 'medium',
  card: 'top',
}

const started: Column<ListedTask> = {
  title: 'Started',
  kind: 'time',
  sort: 'started',
  cell: row => <SecondsAgo at={row.started} />,
}

const stopped: Column<ListedTask> = {
  title: 'Stopped',
  kind: 'time',
  sort: 'ended',
  cell: row => <SecondsAgo at={row.ended} />,
  card: 'third',
}

const host: Column<ListedTask> = {
  title: 'Host',
  sort: 'hostname',
  cell: row =>
    row.hostname === undefined ? (
      <span title={row.slave_id}>Agent offline</span>
    ) : (
      <a class="name soft" href={agentHref(row.slave_id)} title={row.slave_id}>
        {addressText(row)}
      </a>
    ),
  card: 'third',
}

const message: Column<ListedTask> = {
  title: 'Message',
  sort: 'message',
  cell: row => (
    <span class={toneOf(row.state) === 'bad' ? 'message bad' : 'message'} title={row.message}>
      {parseStatusMessage(row.message ?? '').sentence}
    </span>
  ),
  from: 'medium',
  card: 'line',
}

const output: Column<ListedTask> = {
  title: 'Output',
  cell: row => (
    <span class="links">
      <OutputLink row={row} file="stdout" /> <OutputLink row={row} file="stderr" />
    </span>
  ),
  from: 'medium',
}

function OutputLink({ row, file }: { readonly row: ListedTask; readonly file: string }) {
  const href = taskHref(row.framework_id, row.id, { view: 'read', path: file })
  return (
    <a href={href} aria-label={`${file} of ${row.name}`}>
      {file}
    </a>
  )
}

export function Health({ healthy }: { readonly healthy: boolean | undefined }) {
  if (healthy === undefined) return <span class="none">–</span>
  return healthy ? (
    <span class="badge good">Healthy</span>
  ) : (
    <span class="badge bad">Unhealthy</span>
  )
}

const since: Column<ListedTask> = { ...started, card: 'third' }
const startedWide: Column<ListedTask> = { ...started, from: 'wide' }

const activeColumns = [name, id, framework, role, state, health, since, host, output]
const unreachableColumns = [name, id, framework, role, state, since, host]
const completedColumns = [
  ...[name, id, framework, role, state, message],
  ...[startedWide, stopped, host, output],
]

const keyOf = (row: ListedTask) => `${row.framework_id}/${row.id}/${row.started ?? ''}`
const latestStarted = { title: 'started', descending: true }
const latestEnded = { title: 'ended', descending: true }

export interface TaskTablesProps {
  /** Query parameters for `/list/tasks`, such as `{ agent: id }`. Default: all tasks. */
  readonly of?: Readonly<Record<string, string>>
  /** Shown if there are no active tasks. */
  readonly noneActive: ComponentChildren
}

export function TaskTables({ of, noneActive }: TaskTablesProps) {
  return (
    <>
      <ListTable
        title="Active tasks"
        list="tasks"
        filters={{ ...of, state: 'active' }}
        columns={activeColumns}
        keyOf={keyOf}
        initialSort={latestStarted}
        empty={noneActive}
      />
      <ListTable
        title="Unreachable tasks"
        list="tasks"
        filters={{ ...of, state: 'unreachable' }}
        columns={unreachableColumns}
        keyOf={keyOf}
        initialSort={latestStarted}
      />
      <ListTable
        title="Completed tasks"
        list="tasks"
        filters={{ ...of, state: 'completed' }}
        columns={completedColumns}
        keyOf={keyOf}
        initialSort={latestEnded}
        empty="No completed tasks."
      />
    </>
  )
}
