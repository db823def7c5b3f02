// Three processes with one scheduler between them, which counts requests, in virtual time.

import { Actor } from '../../src/actors/actor.ts'
import { type HttpResponse, json } from '../../src/actors/http.ts'
import type { Address } from '../../src/actors/pid.ts'
import type { Runtime } from '../../src/actors/runtime/runtime.ts'
import { messageOf } from '../../src/base/errors.ts'
import { silentLogger } from '../../src/base/log.ts'
import { startWithFailover } from '../../src/failover/start.ts'
import type { Change, Store } from '../../src/failover/store.ts'
import { Log, Members } from '../../src/log/log.ts'
import { MAX_RECORD_BYTES } from '../../src/log/writer.ts'
import { MemoryDisk } from '../../src/sim/memory-storage.ts'
import { World } from '../../src/sim/world.ts'
import { FakeZooKeeper } from '../zookeeper/fake-zookeeper.ts'

export const HOSTS = ['10.0.0.1:80', '10.0.0.2:80', '10.0.0.3:80'] as const

export const SESSION_MS = 10_000

export const BIG = 700_000

/**
 * Counts requests, and remembers the count. The request "many" changes a record a thousand times, "huge" one that is too large. "big 1" adds
 * a large record, and "end" ends the actor.
 */
class Counter extends Actor {
  readonly serves = []
  readonly #store: Store
  #count: number

  constructor(store: Store) {
    super()
    this.#store = store
    this.#count = Number(store.tables.get('counts')?.get('requests') ?? 0)
  }

  protected override initialize() {
    this.route(
      '/count',
      'Counts.',
      async ({ method, body }) => {
        const value = ++this.#count
        const text = new TextDecoder().decode(body)
        if (text === 'end') this.terminate()
        const count = { table: 'counts', key: 'requests', value }
        try {
          await this.resume(this.#store.commit([count, ...changes(text)]))
        } catch (error) {
          return { status: 413, body: messageOf(error) }
        }
        const texts = [...(this.#store.tables.get('texts')?.values() ?? [])]
        return json({ value, method, text, texts })
      },
      'readwrite',
    )
  }
}

function changes(text: string): Change[] {
  if (text === 'huge')
    return [{ table: 'texts', key: 'huge', value: new Uint8Array(MAX_RECORD_BYTES) }]
  if (text.startsWith('big')) return [{ table: 'big', key: text, value: new Uint8Array(BIG) }]
  const times = text === 'many' ? 1_000 : 1
  return Array.from({ length: times }, () => ({ table: 'texts', key: 'last', value: text }))
}

export class Trio {
  readonly world = new World({ log: silentLogger })
  readonly disks = new Map<Address, MemoryDisk>(HOSTS.map(host => [host, new MemoryDisk()]))
  readonly runtimes = new Map<Address, Runtime>()
  readonly zk = new FakeZooKeeper(this.world.clock)
  readonly #usesZooKeeper: boolean
  leader: Address | undefined
  /** Processes whose scheduler has ended. */
  readonly ended: Address[] = []

  /** The processes elect a leader among themselves, or through ZooKeeper. */
  constructor({ usesZooKeeper = false } = {}) {
    this.#usesZooKeeper = usesZooKeeper
  }

  start(host: Address) {
    const runtime = this.world.start(host)
    this.runtimes.set(host, runtime)
    const disk = this.disks.get(host) ?? new MemoryDisk()
    this.disks.set(host, disk)
    const members = this.#usesZooKeeper ? Members.live(2) : Members.fixed(HOSTS, 2)
    const url = { servers: ['z:2181'], path: '/shared' }
    const zookeeper = { name: 'counter', url, sessionTimeoutMs: SESSION_MS, open: this.zk.open }
    const opened = Log.open({
      storage: disk.storage(runtime.clock),
      replicas: members,
      self: host,
    })
    void opened.then(log =>
      startWithFailover(runtime, {
        log,
        members,
        ...(this.#usesZooKeeper && { zookeeper }),
        paths: ['/count'],
        header: 'x-leader',
        start: store => {
          this.leader = host
          return runtime.spawn(new Counter(store), 'counter')
        },
        ended: () => this.ended.push(host),
      }),
    )
  }

  crash(host: Address) {
    this.world.crash(host)
    this.disks.get(host)!.crash()
    this.leader = undefined
  }

  /** The answer of a process, and who gave it. */
  async ask(host: Address, body = '', headers = {}): Promise<HttpResponse> {
    let answer: HttpResponse | undefined
    const request = {
      method: 'POST',
      path: '/count',
      query: new URLSearchParams('a=b'),
      headers,
      body: new TextEncoder().encode(body),
    }
    void this.runtimes
      .get(host)!
      .http(request)
      .then(given => (answer = given))
    await this.world.until(() => answer !== undefined, 'an answer')
    return answer!
  }
}
