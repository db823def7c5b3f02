// Reservations and volumes of roles, the frameworks that may use them, a button that releases them, and pending operations on them.

import { addressText } from '../../../lists/address.ts'
import type { Holding, Holdings } from '../../../messages/holding.ts'
import type { ListedOperation, OperationList } from '../../../messages/operation-list.ts'
import { ActionButton } from '../components/confirm-dialog.tsx'
import { type Column, DataTable } from '../components/data-table.tsx'
import { amountsText, stateName } from '../data/format.ts'
import { confirmRelease } from './confirmations.tsx'
import { agentHref, frameworkHref, roleHref } from '../data/routes.ts'
import { useQuery } from '../data/use-query.ts'
import type { BrowserEnv } from '../data/browser-env.ts'

export function ReservationsPage({ env }: { readonly env: BrowserEnv }) {
  const { value: reservations, problem } = useQuery<Holdings>('holdings', 5000)
  const { value: running } = useQuery<OperationList>('operations', 2000)
  if (!reservations) return <p class="empty">{problem?.text ?? 'Loading…'}</p>
  const { holdings, giving_back: pendingReleases } = reservations
  const operations = running?.operations ?? []
  return (
    <>
      <h1 class="visually-hidden">Reservations</h1>
      {pendingReleases.map(({ agent_id: id, roles, ...host }) => (
        <p class="note" key={id}>
          <a href={agentHref(id)}>{addressText(host) || id}</a> is disconnected. Its reservations
          for {roles.join(', ')} will be released when it reconnects.
        </p>
      ))}
      <DataTable
        title="Reservations and volumes"
        rows={holdings}
        columns={columnsOf(holdings, env)}
        keyOf={row => `${row.agent_id} ${row.role} ${row.principal} ${row.volume} ${row.static}`}
        textOf={row => `${addressText(row)} ${row.agent_id} ${row.role} ${row.volume ?? ''}`}
        initialSort={{ title: 'Role', descending: false }}
        empty="Nothing is reserved."
      />
      {operations.length > 0 && (
        <DataTable
          title="Operations in progress"
          rows={operations}
          columns={operationColumns}
          keyOf={row => row.uuid}
          textOf={row => `${row.type} ${addressText(row)} ${row.role} ${row.framework ?? ''}`}
          initialSort={{ title: 'Host', descending: false }}
          empty=""
        />
      )}
    </>
  )
}

function columnsOf(all: readonly Holding[], env: BrowserEnv): Column<Holding>[] {
  return [
    {
      title: 'Role',
      value: row => row.role,
      cell: row => (
        <a class="name" href={roleHref(row.role)}>
          {row.role}
        </a>
      ),
    },
    {
      title: 'Host',
      value: addressText,
      cell: row => (
        <a href={agentHref(row.agent_id)} title={row.agent_id}>
          {addressText(row)}
        </a>
      ),
      card: 'top',
    },
    {
      title: 'Volume',
      value: row => row.volume,
      cell: row => row.volume ?? <span class="none">–</span>,
    },
    {
      title: 'Resources',
      cell: row => <span class="amounts">{amountsText(row.amounts ?? {})}</span>,
    },
    {
      title: 'In use',
      value: row => (row.in_use ? 0 : 1),
      cell: row => (row.in_use ? 'yes' : 'no'),
      from: 'medium',
    },
    {
      title: 'Usable by',
      value: row => row.frameworks?.length ?? 0,
      cell: row => <Users row={row} />,
      from: 'medium',
    },
    {
      title: 'Reserved by',
      value: row => row.principal,
      cell: row => (row.static ? 'agent flags' : (row.principal ?? '–')),
      from: 'medium',
    },
    {
      title: '',
      cell: row =>
        !row.static && (
          <ActionButton env={env} title="Release" confirm={() => confirmRelease(row, all)} />
        ),
    },
  ]
}

function Users({ row: { frameworks = [] } }: { readonly row: Holding }) {
  if (frameworks.length === 0) return <span class="badge unsure">no framework</span>
  return (
    <span class="links">
      {frameworks.slice(0, 3).map(({ id, name }) => (
        <a key={id} href={frameworkHref(id)}>
          {name}
        </a>
      ))}
      {frameworks.length > 3 && ` and ${frameworks.length - 3} more`}
    </span>
  )
}

const operationColumns: readonly Column<ListedOperation>[] = [
  { title: 'Operation', value: row => row.type, cell: row => stateName(row.type) },
  {
    title: 'State',
    value: row => row.state,
    cell: row => stateName(row.state.replace(/^OPERATION_/, '')),
  },
  {
    title: 'Host',
    value: addressText,
    cell: row => <a href={agentHref(row.agent_id)}>{addressText(row)}</a>,
  },
  { title: 'Role', value: row => row.role, cell: row => row.role },
  {
    title: 'Resources',
    cell: row => (
      <span class="amounts">{[amountsText(row.amounts ?? {}), ...row.volumes].join(', ')}</span>
    ),
  },
  {
    title: 'Requested by',
    value: row => row.framework,
    cell: row => row.framework ?? 'an operator',
  },
  {
    title: 'Details',
    cell: row => <span class="reason">{row.message ?? row.waits_for}</span>,
  },
]
