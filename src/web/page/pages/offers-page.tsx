// The table of outstanding offers.

import type { ListedAmounts, ListedOffer, Overview } from '../../../messages/list.ts'
import { addressText } from '../../../lists/address.ts'
import { formatCpus, formatMegabytes } from '../data/format.ts'
import { Id } from '../components/id.tsx'
import { ListTable } from '../components/list-table.tsx'
import { agentHref, frameworkHref } from '../data/routes.ts'
import { presentAgents, presentFrameworks } from '../data/summary.ts'
import type { Column } from '../components/table-frame.tsx'

const columns: readonly Column<ListedOffer>[] = [
  { title: 'ID', sort: 'id', cell: row => <Id id={row.id} what="offer id" />, from: 'medium' },
  { title: 'Role', sort: 'role', cell: row => row.role, card: 'top' },
  {
    title: 'Framework',
    sort: 'framework',
    cell: row => (
      <a class="name soft" href={frameworkHref(row.framework_id)} title={row.framework_id}>
        {row.framework}
      </a>
    ),
    card: 'top',
  },
  {
    title: 'Host',
    sort: 'hostname',
    cell: row => (
      <a class="name soft" href={agentHref(row.slave_id)} title={row.slave_id}>
        {addressText(row)}
      </a>
    ),
    card: 'name',
  },
  amount('CPUs', 'cpus', formatCpus),
  { ...amount('GPUs', 'gpus', formatCpus), from: 'medium' },
  amount('Mem', 'mem', formatMegabytes),
  { ...amount('Disk', 'disk', formatMegabytes), from: 'medium', card: 'titled' },
]

function amount(
  title: string,
  name: keyof ListedAmounts,
  format: (value: number) => string,
): Column<ListedOffer> {
  return { title, kind: 'number', sort: name, cell: row => format(row.resources[name]) }
}

const keyOf = (row: ListedOffer) => row.id

export function OfferTable({ overview }: { readonly overview: Overview }) {
  return (
    <>
      <h1 class="visually-hidden">Offers</h1>
      <ListTable
        title="Offers"
        list="offers"
        columns={columns}
        keyOf={keyOf}
        initialSort={{ title: 'id', descending: false }}
        empty={emptyMessage(overview)}
      />
    </>
  )
}

function emptyMessage(overview: Overview): string {
  if (presentAgents(overview) === 0) return 'No offers: there are no agents.'
  if (presentFrameworks(overview) === 0) {
    return 'No offers: there are no frameworks.'
  }
  return 'No outstanding offers: all resources are in use or were recently declined.'
}
