// The processes of one scheduler, as `serveScheduler` runs them, and people who ask any of them.

import { bodyText } from '../../../src/actors/http.ts'
import type { Address, Pid } from '../../../src/actors/pid.ts'
import type { Runtime } from '../../../src/actors/runtime/runtime.ts'
import { messageOf } from '../../../src/base/errors.ts'
import type { Random } from '../../../src/base/random.ts'
import { startWithFailover } from '../../../src/failover/start.ts'
import type { Change, Store } from '../../../src/failover/store.ts'
import type { Scheduler } from '../../../src/framework/scheduler.ts'
import type { World } from '../../../src/sim/world.ts'
import { Server } from './server.ts'
import { StoreWatch } from './watched-store.ts'

export interface GroupOptions {
  readonly name: 'marathon' | 'chronos'
  readonly world: World
  readonly random: Random
  readonly addresses: readonly Address[]
  readonly paths: readonly string[]
  readonly make: (store: Store, runtime: Runtime, end: () => void) => Scheduler
  /** Gets acknowledged changes of records. */
  readonly stored?: (changes: readonly Change[]) => void
  readonly note: (text: string) => void
  readonly problem: (text: string) => void
}

export interface Answer {
  /** 0: there was none. */
  readonly status: number
  readonly text: string
}

const NO_ANSWER: Answer = { status: 0, text: '' }
/** Longer than a standby waits for the leader. */
const TIMEOUT_MS = 45_000

export class SchedulerGroup {
  readonly servers: readonly Server[]
  readonly store: StoreWatch
  readonly #o: GroupOptions

  constructor(options: GroupOptions) {
    this.#o = options
    const { name, world, random, addresses, note, problem, stored } = options
    this.store = new StoreWatch(name, problem, stored)
    this.servers = addresses.map(
      address =>
        new Server({
          world,
          random,
          address,
          note,
          problem,
          group: addresses,
          boot: (runtime, log, members) => {
            const server = this.servers.find(each => each.address === address)!
            const started = startWithFailover(runtime, {
              log,
              ...(members && { members }),
              paths: options.paths,
              header: `x-${name}-leader`,
              start: store => this.#begin(server, runtime, store),
              ended: () => {
                if (server.runtime === runtime) server.ended('its scheduler has ended')
              },
            })
            started.catch((error: unknown) => {
              if (server.runtime === runtime) server.ended(`it cannot start: ${messageOf(error)}`)
            })
          },
        }),
    )
  }

  #begin(server: Server, runtime: Runtime, store: Store): Pid {
    const { name, make, note } = this.#o
    note(`${name} leads at ${server.address}`)
    const watched = this.store.watch(store, server.address)
    const scheduler = make(watched, runtime, () => {
      if (server.runtime === runtime) server.ended('told')
    })
    scheduler.fillIn({ user: 'root', hostname: 'client' })
    return runtime.spawn(scheduler, name)
  }

  /**
   * Asks one of the processes. There is no answer if it dies meanwhile, or nobody leads for long.
   */
  ask(method: string, path: string, body?: unknown): Promise<Answer> {
    const { random, world } = this.#o
    const { runtime } = this.servers[random.integer(this.servers.length)]!
    if (!runtime) return Promise.resolve({ status: 503, text: NOT_DONE })
    const { pathname, searchParams } = new URL(path, 'http://scheduler')
    return new Promise(resolve => {
      const timer = world.clock.delay(TIMEOUT_MS, () => resolve(NO_ANSWER))
      const request = {
        method,
        path: decodeURIComponent(pathname),
        query: searchParams,
        headers: { 'content-type': 'application/json' },
        body: new TextEncoder().encode(body === undefined ? '' : JSON.stringify(body)),
      }
      void runtime.http(request).then(response => {
        timer.cancel()
        resolve({ status: response.status, text: bodyText(response) })
      })
    })
  }

  /** The JSON of an answer with status 200; otherwise undefined. */
  async get<T>(path: string): Promise<T | undefined> {
    const { status, text } = await this.ask('GET', path)
    return status === 200 ? (JSON.parse(text) as T) : undefined
  }
}

const NOT_DONE = 'No process leads at present.'

/** Whether a request was certainly not carried out, although nobody has refused it. */
export const isUndone = ({ status, text }: Answer): boolean =>
  status === 503 && text.startsWith(NOT_DONE)
