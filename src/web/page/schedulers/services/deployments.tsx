// The running deployments, each with a button that rolls it back.

import { ActButton } from '../../act-button.tsx'
import { type Column, DataTable } from '../../data-table.tsx'
import { stateName } from '../../format.ts'
import { Ago } from '../../now.tsx'
import { useAnswer } from '../../use-answer.ts'
import type { World } from '../../world.ts'
import { hrefOf } from '../links.tsx'
import type { Deployment } from './answers.ts'
import { rollingBack } from './questions.tsx'

const columnsFor = (world: World): readonly Column<Deployment>[] => [
  {
    title: 'Services',
    cell: row => (
      <span class="links">
        {row.affectedApps.map(id => (
          <a key={id} href={hrefOf(id)}>
            {id}
          </a>
        ))}
      </span>
    ),
    value: row => row.affectedApps.join(),
  },
  {
    title: 'Started',
    kind: 'time',
    cell: row => <Ago atMs={Date.parse(row.version)} />,
    value: row => row.version,
    card: 'top',
  },
  { title: 'Step', cell: row => `${row.currentStep} of ${row.totalSteps}` },
  {
    title: 'Current action',
    cell: row => (
      <span class="reason">
        {row.currentActions
          .map(
            ({ action, app, waitsFor }) =>
              `${wordsFor(action)} ${app}${waitsFor === undefined ? '' : `: ${waitsFor}`}`,
          )
          .join('; ')}
      </span>
    ),
    card: 'line',
  },
  {
    title: 'Rollback',
    cell: row => <ActButton world={world} title="Roll back" ask={() => rollingBack(row)} />,
    card: 'line',
  },
]

/** `ScaleApplication` → `Scale` */
const wordsFor = (action: string): string =>
  stateName(action.replace(/Application$/, '').replace(/(?<=[a-z])(?=[A-Z])/g, '_'))

const keyOf = ({ id }: Deployment) => id
const textOf = ({ affectedApps }: Deployment) => affectedApps.join(' ')

/** `of`: the id of a service. Without it, all deployments are shown. */
export function Deployments({ world, of }: { readonly world: World; readonly of?: string }) {
  const { value = [] } = useAnswer<readonly Deployment[]>('v2/deployments')
  const rows = of === undefined ? value : value.filter(one => one.affectedApps.includes(of))
  if (rows.length === 0) return null
  return (
    <DataTable
      title="Deployments"
      rows={rows}
      columns={columnsFor(world)}
      keyOf={keyOf}
      textOf={textOf}
      initialSort={{ title: 'Started', descending: true }}
      empty=""
    />
  )
}
