// Finds the leading master, starting from any live master. Each master that is asked names other masters, which are asked in turn, until one says
// that it leads. `ask` is the transport: commands use HTTP, agents and schedulers use messages. Pure.

import type { Address } from '../actors/pid.ts'

/** One master's response. */
export interface MasterResponse {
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

export interface SearchResult<S extends MasterResponse> {
  /** Undefined if no master says that it leads. */
  readonly leader: Address | undefined
  /**
   * The responses so far, in the order of the requests; undefined for a master that does not
   * respond.
   */
  readonly responses: ReadonlyMap<Address, S | undefined>
}

/** Bounds a search, even if masters name ever more masters. */
const MAX_QUERIED = 64

/** Searches for the leader. `ask` must resolve with undefined if there is no answer, and never reject. */
export function search<S extends MasterResponse>(
  from: readonly Address[],
  ask: (master: Address) => Promise<S | undefined>,
): Promise<SearchResult<S>> {
  return new Promise(resolve => {
    const responses = new Map<Address, S | undefined>()
    const open = new Set<Address>()
    const otherwise = new Map<Address, readonly Address[]>()
    const visit = (master: Address | undefined): void => {
      if (master === undefined || responses.has(master) || responses.size === MAX_QUERIED) return
      responses.set(master, undefined)
      open.add(master)
      void ask(master).then(response => {
        open.delete(master)
        responses.set(master, response)
        if (response?.leads) return resolve({ leader: master, responses })
        if (response) follow(response)
        else visitFirst(otherwise.get(master) ?? [])
        if (open.size === 0) resolve({ leader: undefined, responses })
      })
    }
    /** Asks the first of a leader's addresses that is not known to be unresponsive. */
    const visitFirst = (addresses: readonly Address[]): void => {
      const at = addresses.findIndex(
        place => open.has(place) || !responses.has(place) || responses.get(place),
      )
      if (at === -1) return
      otherwise.set(addresses[at]!, addresses.slice(at + 1))
      visit(addresses[at])
    }
    const follow = ({ leader, masters }: S): void => {
      visitFirst(leader)
      for (const master of masters) visit(master)
    }
    for (const master of from) visit(master)
    if (open.size === 0) resolve({ leader: undefined, responses })
  })
}

/** Describes the responses of a search that has found no leader. */
export function whyNoLeader(responses: SearchResult<MasterResponse>['responses']): string {
  const silent = [...responses].flatMap(([master, response]) => (response ? [] : [master]))
  const unaware = [...responses].flatMap(([master, response]) =>
    response?.leader.length === 0 ? [master] : [],
  )
  const parts = [...responses].flatMap(([master, response]) => {
    if (!response?.leader.length) return []
    // A master that is elected reads the registry before it leads.
    if (response.leader.includes(master)) return [`${master} is elected and still recovering`]
    return [`${master} reports ${response.leader[0]} as the leader`]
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
