// Formats the output of `mesos actors`. Pure.

import { clean, table } from '../shell/table.ts'

export interface ActorView {
  readonly id: string
  /** Waiting events. */
  readonly events: readonly { readonly type: string; readonly name?: string | undefined }[]
  /** The last served events, the oldest first. */
  readonly recent: readonly {
    readonly type: string
    readonly name: string
    readonly from?: string | undefined
    readonly count: number
    readonly first: string
    readonly last: string
  }[]
  /** Operations that the actor awaits, oldest first. */
  readonly pending?:
    | readonly { readonly name: string; readonly since: string; readonly elapsed_ms: number }[]
    | undefined
}

/** One line for each actor: its id, the number of waiting events, and the last served one. */
export function actorsTable(actors: readonly ActorView[]): string {
  const rows = actors.map(({ id, events, recent }) => {
    const latest = recent.at(-1)
    return [id, String(events.length), ...(latest ? eventCells(latest) : ['-'])]
  })
  const header = ['ID', 'WAITING', 'LAST', 'TYPE', 'COUNT', 'WHAT', 'FROM']
  return table([header, ...rows]) + pendingTable(actors)
}

/** Everything about one actor: its waiting events by kind, and the last served ones. */
export function actorText(actor: ActorView): string {
  const { id, events, recent } = actor
  const served = table([['LAST', 'TYPE', 'COUNT', 'WHAT', 'FROM'], ...recent.map(eventCells)])
  const waiting = [...countsOf(events)].map(([what, count]) => `  ${count} × ${what}\n`)
  return `${clean(id)}: ${events.length} waiting\n${waiting.join('')}\n${recent.length > 0 ? served : 'No events yet.\n'}${pendingTable([actor])}`
}

/** A table of the actors' pending operations, after an empty line. Empty if there are none. */
function pendingTable(actors: readonly ActorView[]): string {
  const rows = actors.flatMap(({ id, pending = [] }) =>
    pending.map(({ name, since, elapsed_ms }) => [
      id,
      since.slice(11, 23),
      `${(elapsed_ms / 1000).toFixed(1)}s`,
      name,
    ]),
  )
  return rows.length === 0 ? '' : `\n${table([['ID', 'SINCE', 'ELAPSED', 'PENDING'], ...rows])}`
}

function countsOf(events: ActorView['events']): ReadonlyMap<string, number> {
  const counts = new Map<string, number>()
  for (const { type, name = '' } of events) {
    const what = `${type} ${name}`.trim()
    counts.set(what, (counts.get(what) ?? 0) + 1)
  }
  return counts
}

const eventCells = ({ last, type, count, name, from = '' }: ActorView['recent'][number]) => [
  last.slice(11, 23),
  type,
  String(count),
  name,
  from,
]
