// The tables of registered and completed frameworks.

import type { ListedAmounts, ListedFramework } from '../../../messages/list.ts'
import {
  formatCpus,
  formatMegabytes,
  formatNumber,
  formatPercent,
  stateName,
} from '../data/format.ts'
import { Id } from './id.tsx'
import { ListTable } from './list-table.tsx'
import { SecondsAgo } from './time.tsx'
import { frameworkHref } from '../data/routes.ts'
import { MemberBadge } from './state-badge.tsx'
import { largestShare } from '../data/summary.ts'
import type { Column } from './table-frame.tsx'

const identityColumns: readonly Column<ListedFramework>[] = [
  {
    title: 'Name',
    sort: 'name',
    cell: row => (
      <a class="name" href={frameworkHref(row.id)} title={row.name}>
        {row.name || '(no name)'}
      </a>
    ),
  },
  {
    title: 'ID',
    sort: 'id',
    cell: row => <Id id={row.id} what="framework id" />,
    from: 'medium',
  },
  {
    title: 'State',
    sort: 'state',
    cell: row => <MemberBadge state={stateName(row.state)} />,
    card: 'top',
  },
  { title: 'Host', sort: 'hostname', cell: row => <HostLink row={row} />, from: 'medium' },
  { title: 'User', sort: 'user', cell: row => row.user, from: 'medium' },
  {
    title: 'Roles',
    sort: 'role',
    cell: row => (
      <span class="name soft" title={row.roles.join(', ')}>
        {row.roles.join(', ')}
      </span>
    ),
    card: 'line',
  },
  { title: 'Principal', sort: 'principal', cell: row => row.principal, from: 'wide' },
]

const registered: Column<ListedFramework> = {
  title: 'Registered',
  kind: 'time',
  sort: 'registered',
  cell: row => <SecondsAgo at={row.registered_time} />,
}

const completedColumns: readonly Column<ListedFramework>[] = [
  ...identityColumns,
  { ...registered, from: 'medium' },
  {
    title: 'Unregistered',
    kind: 'time',
    sort: 'unregistered',
    cell: row => <SecondsAgo at={row.unregistered_time} />,
  },
]

function columnsFor(total: ListedAmounts): readonly Column<ListedFramework>[] {
  return [
    ...identityColumns,
    { title: 'Active tasks', kind: 'number', sort: 'tasks', cell: row => formatNumber(row.tasks) },
    used('CPUs', 'cpus', formatCpus),
    { ...used('GPUs', 'gpus', formatCpus), from: 'medium' },
    used('Mem', 'mem', formatMegabytes),
    { ...used('Disk', 'disk', formatMegabytes), from: 'medium' },
    {
      title: 'Max share',
      kind: 'number',
      cell: row => formatPercent(largestShare(row.used_resources, total).share),
      from: 'medium',
    },
    { ...registered, from: 'medium' },
    {
      title: 'Re-registered',
      kind: 'time',
      sort: 'reregistered',
      cell: row => <SecondsAgo at={row.reregistered_time} />,
      from: 'wide',
    },
  ]
}

function used(
  title: string,
  name: keyof ListedAmounts,
  format: (value: number) => string,
): Column<ListedFramework> {
  return { title, kind: 'number', sort: name, cell: row => format(row.used_resources[name]) }
}

/** Whether a framework has a page of its own. Only http and https: the framework chooses the URL, and a `javascript:` URL must not run. */
export const hasPage = ({ webui_url: url }: ListedFramework): boolean => /^https?:\/\//i.test(url)

function HostLink({ row }: { readonly row: ListedFramework }) {
  const { hostname, webui_url: url, name } = row
  if (!hasPage(row)) return <>{hostname}</>
  return (
    <a href={url} rel="noopener noreferrer" title={`Web page of ${name}`}>
      {hostname || url}
    </a>
  )
}

const keyOf = (row: ListedFramework) => row.id

export interface FrameworkTablesProps {
  /** Resources of all active agents. */
  readonly total: ListedAmounts
  readonly address: string
}

export function FrameworkTables({ total, address }: FrameworkTablesProps) {
  return (
    <>
      <h1 class="visually-hidden">Frameworks</h1>
      <ListTable
        title="Frameworks"
        list="frameworks"
        filters={{ state: 'active,inactive,disconnected,recovered' }}
        columns={columnsFor(total)}
        keyOf={keyOf}
        initialSort={{ title: 'registered', descending: true }}
        empty={<NoFrameworks address={address} />}
      />
      <ListTable
        title="Completed frameworks"
        list="frameworks"
        filters={{ state: 'completed' }}
        columns={completedColumns}
        keyOf={keyOf}
        initialSort={{ title: 'unregistered', descending: true }}
        empty="No completed frameworks."
      />
    </>
  )
}

/** Empty state with a command that runs a task. */
export function NoFrameworks({ address }: { readonly address: string }) {
  return (
    <>
      No frameworks yet. Run a task:{' '}
      <code>mesos-execute --master={address} --name=hello --command='echo hello'</code>
    </>
  )
}
