// The versions of a service, with buttons that restore an earlier one.

import { useMemo } from 'preact/hooks'
import { ActButton } from '../../act-button.tsx'
import { type Column, DataTable } from '../../data-table.tsx'
import { plural } from '../../format.ts'
import { Ago } from '../../now.tsx'
import { useAnswer } from '../../use-answer.ts'
import type { World } from '../../world.ts'
import { type App, pathOf, programOf } from './answers.ts'
import { goingBack } from './questions.tsx'

/** Polling interval. Long, because a version never changes. */
const SELDOM_MS = 3_600_000

function Summary({ id, version }: { readonly id: string; readonly version: string }) {
  const { value } = useAnswer<App>(`${pathOf(id)}/versions/${version}`, SELDOM_MS)
  if (!value) return null
  return (
    <span class="reason">
      {plural(value.instances, 'instance')} of <code>{programOf(value)}</code>
    </span>
  )
}

const columnsFor = (world: World, app: App): readonly Column<string>[] => [
  {
    title: 'Version',
    kind: 'time',
    cell: version => <Ago atMs={Date.parse(version)} />,
    value: version => version,
  },
  {
    title: 'Definition',
    cell: version => <Summary id={app.id} version={version} />,
    card: 'line',
  },
  {
    title: 'Rollback',
    cell: version =>
      version === app.version ? (
        'current'
      ) : (
        <ActButton world={world} title="Restore" ask={() => goingBack(app, version)} />
      ),
    card: 'top',
  },
]

const itself = (version: string) => version

export function Versions({ world, app }: { readonly world: World; readonly app: App }) {
  const { value } = useAnswer<{ readonly versions: readonly string[] }>(
    `${pathOf(app.id)}/versions`,
  )
  const columns = useMemo(() => columnsFor(world, app), [world, app])
  if (!value) return null
  return (
    <DataTable
      title="Versions"
      rows={value.versions}
      columns={columns}
      keyOf={itself}
      textOf={itself}
      initialSort={{ title: 'Version', descending: true }}
      empty=""
    />
  )
}
