// Finds the leading master, starting from any live master. Each master that is asked names other masters, which are asked in turn, until one says
// that it leads. `ask` is the transport: commands use HTTP, agents and schedulers use messages. Pure.

import type { Address } from '../actors/pid.ts'

/** One master's response. */
export interface Said {
  /** Whether the master that answers leads. */
  readonly leads: boolean
  /**
   * Addresses of the leader that this master knows. Each is asked only if those before it do not answer: they may lead to the
   * same process, which should have one name.
   */
  readonly leader: readonly Address[]
  /** All masters that this one knows. */
  readonly masters: readonly Address[]
}

export interface Found<S extends Said> {
  /** Undefined if no master says that it leads. */
  readonly leader: Address | undefined
  /**
   * The responses so far, in the order of the requests; undefined for a master that does not
   * respond.
   */
  readonly said: ReadonlyMap<Address, S | undefined>
}

/** Bounds a search, even if masters name ever more masters. */
const MAX_ASKED = 64

/** Searches for the leader. `ask` must resolve with undefined if there is no answer, and never reject. */
export function search<S extends Said>(
  from: readonly Address[],
  ask: (master: Address) => Promise<S | undefined>,
): Promise<Found<S>> {
  return new Promise(resolve => {
    const said = new Map<Address, S | undefined>()
    const open = new Set<Address>()
    const otherwise = new Map<Address, readonly Address[]>()
    const visit = (master: Address | undefined): void => {
      if (master === undefined || said.has(master) || said.size === MAX_ASKED) return
      said.set(master, undefined)
      open.add(master)
      void ask(master).then(answer => {
        open.delete(master)
        said.set(master, answer)
        if (answer?.leads) return resolve({ leader: master, said })
        if (answer) follow(answer)
        else visitFirst(otherwise.get(master) ?? [])
        if (open.size === 0) resolve({ leader: undefined, said })
      })
    }
    /** Asks the first of a leader's addresses that is not known to be unresponsive. */
    const visitFirst = (places: readonly Address[]): void => {
      const at = places.findIndex(place => open.has(place) || !said.has(place) || said.get(place))
      if (at === -1) return
      otherwise.set(places[at]!, places.slice(at + 1))
      visit(places[at])
    }
    const follow = ({ leader, masters }: S): void => {
      visitFirst(leader)
      for (const master of masters) visit(master)
    }
    for (const master of from) visit(master)
    if (open.size === 0) resolve({ leader: undefined, said })
  })
}

/** Describes the responses of a search that has found no leader. */
export function whyNoLeader(said: Found<Said>['said']): string {
  const silent = [...said].flatMap(([master, answer]) => (answer ? [] : [master]))
  const unaware = [...said].flatMap(([master, answer]) =>
    answer?.leader.length === 0 ? [master] : [],
  )
  const parts = [...said].flatMap(([master, answer]) => {
    if (!answer?.leader.length) return []
    // A master that is elected reads the registry before it leads.
    if (answer.leader.includes(master)) return [`${master} is elected and still recovering`]
    return [`${master} reports ${answer.leader[0]} as the leader`]
  })
  if (unaware.length > 0) parts.push(`${listed(unaware, 'reports', 'report')} no leader`)
  if (silent.length > 0) parts.push(`${listed(silent, 'does', 'do')} not respond`)
  return parts.join('; ')
}

function listed(masters: readonly Address[], one: string, several: string): string {
  const last = masters.at(-1)!
  if (masters.length === 1) return `${last} ${one}`
  return `${masters.slice(0, -1).join(', ')} and ${last} ${several}`
}
