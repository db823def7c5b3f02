// A process with a replica of a log on a virtual disk: a master, or a process of a scheduler. When
// it ends by itself, its supervisor starts it again.

import type { Address } from '../../../src/actors/pid.ts'
import type { Runtime } from '../../../src/actors/runtime/runtime.ts'
import { messageOf, UserError } from '../../../src/base/errors.ts'
import type { Random } from '../../../src/base/random.ts'
import { LostLeadershipError } from '../../../src/failover/leadership.ts'
import { Log, Members } from '../../../src/log/log.ts'
import type { UnsyncedFate } from '../../../src/sim/memory-storage.ts'
import { VirtualDisk } from '../../../src/sim/virtual-disk.ts'
import type { World } from '../../../src/sim/world.ts'

/**
 * How a process ends: with its machine, or `alone`. Then everything that it wrote is still in the
 * machine's memory.
 */
export type End = UnsyncedFate | 'alone'

export interface ServerOptions {
  readonly world: World
  readonly random: Random
  readonly address: Address
  /** All processes of its kind, this one included. */
  readonly group: readonly Address[]
  /** Starts the actors. `members` is absent if the process is the only one of its kind. */
  readonly boot: (runtime: Runtime, log: Log, members: Members | undefined) => void
  readonly note: (text: string) => void
  readonly problem: (text: string) => void
}

/** Small, so that segments are closed, read and given back all the time. */
const SEGMENT_BYTES = 16 * 1024
/** Errors with which a process ends that cannot write, or was not elected again. */
const EXPLAINED: readonly string[] = ['store_failed', 'timeout']

export class Server {
  readonly address: Address
  readonly disk: VirtualDisk
  runtime: Runtime | undefined
  /** Nobody starts the process again. */
  isOver = false
  readonly #o: ServerOptions

  constructor(options: ServerOptions) {
    this.#o = options
    this.address = options.address
    this.disk = new VirtualDisk(options.random)
  }

  start(): void {
    if (this.runtime) return
    const { world, address, group, boot, problem } = this.#o
    const runtime = world.start(address)
    this.runtime = runtime
    runtime.isStarting = true
    const storage = this.disk.storage(runtime.clock, SEGMENT_BYTES)
    const members = group.length > 1 ? Members.fixed(group) : undefined
    const opened = Log.open({ storage, self: address, ...(members && { replicas: members }) })
    opened.then(
      log => {
        if (this.runtime !== runtime) return
        boot(runtime, log, members)
        runtime.isStarting = false
      },
      (error: unknown) => {
        if (this.runtime !== runtime) return
        const why = messageOf(error)
        if (why.includes('ENOSPC')) this.ended('its disk is full')
        else problem(`${address} cannot open its log: ${why}`)
      },
    )
  }

  crash(end: End): void {
    if (!this.runtime) return
    this.runtime = undefined
    this.#o.world.crash(this.address)
    if (end === 'alone') this.disk.release()
    else this.disk.crash(end)
  }

  /** The process ends by itself. */
  ended(why: string): void {
    if (this.isOver) return
    const { world, random, note } = this.#o
    note(`${this.address} ends: ${why}`)
    this.crash('alone')
    world.clock.delay(500 + random.next() * 2_000, () => this.start())
  }

  /**
   * Whether an actor may end the process with this error. If so, the supervisor starts the process
   * again.
   */
  explains(error: unknown): boolean {
    const isExplained =
      error instanceof LostLeadershipError ||
      (error instanceof UserError && EXPLAINED.includes(error.code))
    if (isExplained) this.ended(messageOf(error))
    return isExplained
  }
}
