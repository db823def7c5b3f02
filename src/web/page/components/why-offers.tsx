// Shows the master's explanation of why a framework or role gets offers or not, or why an agent is offered or not.

import type { Why, WhyReason } from '../../../messages/why.ts'
import { type Column, DataTable } from './data-table.tsx'
import { amountsText, formatNumber } from '../data/format.ts'
import { frameworkHref } from '../data/routes.ts'
import { useQuery } from '../data/use-query.ts'

interface WhyRow extends WhyReason {
  /** The master's order: the most important reason first. */
  readonly order: number
}

const POLL_MS = 2000

const amountsOf = ({ amounts = {} }: WhyReason): string => amountsText(amounts)

const order: Column<WhyRow> = {
  title: '#',
  value: row => row.order,
  cell: row => row.order,
  from: 'medium',
}
const framework: Column<WhyRow> = {
  title: 'Framework',
  value: row => row.framework ?? '',
  cell: ({ framework_id: id, framework: name }) =>
    id === undefined ? (
      '–'
    ) : (
      <a class="name" href={frameworkHref(id)} title={id}>
        {name}
      </a>
    ),
}
const agents: Column<WhyRow> = {
  title: 'Agents',
  value: row => row.agents,
  cell: row => formatNumber(row.agents),
}
const others: readonly Column<WhyRow>[] = [
  { title: 'Role', value: row => row.role ?? '', cell: row => row.role ?? '–', from: 'medium' },
  {
    title: 'Reason',
    value: row => row.reason,
    cell: row => <span class="reason">{row.reason}</span>,
    card: 'line',
  },
  { title: 'Resources', value: amountsOf, cell: row => amountsOf(row) || '–', from: 'medium' },
  {
    title: 'Suggested fix',
    value: row => row.remedy ?? '',
    cell: row =>
      row.remedy === undefined ? (
        <span class="none">–</span>
      ) : (
        <span class="reason">{row.remedy}</span>
      ),
  },
]

const keyOf = (row: WhyRow) => String(row.order)
const textOf = (row: WhyRow) =>
  `${row.framework} ${row.framework_id} ${row.role} ${row.reason} ${row.remedy}`

export interface WhyOffersProps {
  /** As in the query of `/why`. */
  readonly about: 'agent' | 'framework' | 'role'
  readonly id: string
}

/** Shows the response of `/why` for one agent, framework or role. */
export function WhyOffers({ about, id }: WhyOffersProps) {
  const { value: found } = useQuery<Why>(`why?${new URLSearchParams({ [about]: id })}`, POLL_MS)
  // The banner reports a master that is not responding.
  if (!found) return null
  const { offered, reasons } = found
  const offers = offered.map(({ resources, ...offer }) => ({
    ...offer,
    code: 'offer',
    reason: 'currently offered',
    amounts: resources,
  }))
  const isAgent = about === 'agent'
  return (
    <DataTable
      title={isAgent ? 'Who gets offers for this agent' : 'What is offered, and what limits offers'}
      rows={[...offers, ...reasons].map((row, index) => ({ ...row, order: index + 1 }))}
      columns={[order, isAgent ? framework : agents, ...others]}
      keyOf={keyOf}
      textOf={textOf}
      initialSort={{ title: '#', descending: false }}
      empty="There are no frameworks to receive offers."
    />
  )
}
