// The records of a scheduler, seen from outside: whoever leads has read all that was ever
// acknowledged, and only one process writes.

import type { Change, Store } from '../../../src/failover/store.ts'

const TABLE = 'simulation'
const KEY = 'writes'

/** One for all processes of a scheduler. */
export class StoreWatch {
  readonly #problem: (text: string) => void
  readonly #name: string
  /** Called with acknowledged changes. */
  readonly #stored: (changes: readonly Change[]) => void
  /** The number of the last acknowledged write. Each one has the next number. */
  #acknowledged = 0
  #writes = 0

  constructor(
    name: string,
    problem: (text: string) => void,
    stored: (changes: readonly Change[]) => void = () => {},
  ) {
    this.#name = name
    this.#problem = problem
    this.#stored = stored
  }

  /** How many writes were acknowledged. */
  get writes(): number {
    return this.#writes
  }

  /** The store of a process that has been elected. */
  watch(store: Store, who: string): Store {
    let last = Number(store.tables.get(TABLE)?.get(KEY) ?? 0)
    if (last < this.#acknowledged)
      this.#problem(
        `${this.#name}: ${who} leads with ${last} writes, and ${this.#acknowledged} were acknowledged`,
      )
    // The last writes of the process before may have been stored without an answer.
    this.#stored(
      [...store.tables].flatMap(([table, records]) =>
        [...records].map(([key, value]) => ({ table, key, value })),
      ),
    )
    return {
      tables: store.tables,
      isLeader: store.isLeader,
      commit: async changes => {
        if (changes.length === 0) return store.commit(changes)
        const number = ++last
        await store.commit([...changes, { table: TABLE, key: KEY, value: number }])
        this.#writes++
        if (number <= this.#acknowledged)
          this.#problem(`${this.#name}: ${who} has written number ${number}, as another one did`)
        this.#acknowledged = Math.max(this.#acknowledged, number)
        this.#stored(changes)
      },
    }
  }
}
