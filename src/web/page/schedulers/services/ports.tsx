// The ports of a service. Each has a container port, a host port, and a service port for load
// balancers.

import { type Column, DataTable } from '../../components/data-table.tsx'
import type { App, PortRow } from './model.ts'

const COLUMNS: readonly Column<PortRow>[] = [
  { title: 'Port', cell: row => row.name ?? row.variable, value: row => row.variable, card: 'top' },
  {
    title: 'Container port',
    cell: ({ variable, containerPort: port }) =>
      port === 'as hostPort' ? <code>${variable}</code> : port,
    card: 'titled',
  },
  {
    title: 'Host port',
    cell: ({ hostPort: port }) => port,
    card: 'titled',
  },
  { title: 'Service port', cell: ({ servicePort }) => servicePort, card: 'titled' },
  { title: 'Protocol', cell: ({ protocol }) => protocol, card: 'titled' },
]

const keyOf = ({ variable }: PortRow) => variable

export const Ports = ({ app: { portTable = [] } }: { readonly app: App }) =>
  portTable.length === 0 ? null : (
    <DataTable
      title="Ports"
      rows={portTable}
      columns={COLUMNS}
      keyOf={keyOf}
      textOf={keyOf}
      initialSort={{ title: 'Port', descending: false }}
      empty=""
    />
  )
