// Starts its child actors again when they fail, after a longer pause each time, and gives up if they fail too often.

import { assert } from '../base/assert.ts'
import { backoffMs } from '../base/backoff.ts'
import { Actor } from './actor.ts'
import type { Timer } from './clock.ts'
import type { ExitReason } from './mailbox.ts'
import { idOf, type Pid } from './pid.ts'
import type { Served } from './protocol.ts'

/** How an actor is started, and started again. */
export interface Child {
  /** The actor has this id each time it is started, so that its address stays valid. */
  readonly id: string
  /** Makes a new actor with fresh state, since the state of a failed one cannot be trusted. */
  readonly start: () => Actor
}

export interface SupervisorOptions {
  readonly children?: readonly Child[]
  /**
   * If the children need more restarts than this within `windowMs`, all together, the supervisor itself fails. Default
   * 5.
   */
  readonly maxRestarts?: number
  /** Default: one minute. */
  readonly windowMs?: number
  /** The pause before a first restart. It doubles with each further restart within the window. Default 100. */
  readonly backoffMs?: number
  /** The longest pause. Default 10 s. */
  readonly maxBackoffMs?: number
}

/**
 * A supervisor starts its children in order when it starts itself. A child that fails (one of its handlers threw) is
 * started again under its id; the other children do not notice. A child that ends in any other way has done its work
 * and is forgotten. Until a failed child is back, messages to its id are lost and an `ask` rejects with
 * `NO_SUCH_ACTOR`. An actor that is linked to a child hears of each end, and has to link again.
 *
 * When failures come too often, restarts do not help: the supervisor itself fails, and ends with all its children. Its
 * own supervisor then starts the whole group anew, or the process ends (`failureEnds`). A child whose failure ends the
 * process is not started again.
 *
 * If all children are known beforehand, `new Supervisor({ children: [{ id: 'counter', start: () => new Counter() }] })`
 * is enough. A subclass can serve messages, and add children with `supervise`.
 */
export class Supervisor extends Actor {
  override readonly idPrefix: string = 'supervisor'
  readonly serves: readonly Served[] = []

  readonly #options: Required<SupervisorOptions>
  readonly #children = new Map<Pid, Child>()
  /** Timers of the failed children that will be started again. */
  readonly #waiting = new Map<Pid, Timer>()
  /** The times of the restarts within the window. */
  #restartsMs: number[] = []

  constructor(options: SupervisorOptions = {}) {
    super()
    this.#options = {
      children: [],
      maxRestarts: 5,
      windowMs: 60_000,
      backoffMs: 100,
      maxBackoffMs: 10_000,
      ...options,
    }
    for (const [name, value] of Object.entries(this.#options)) {
      assert(typeof value !== 'number' || value >= 0, `${name} is not negative`)
    }
  }

  protected override initialize(): void | Promise<void> {
    for (const child of this.#options.children) this.supervise(child)
  }

  /** Starts one more child. Throws if its id is taken. */
  protected supervise(child: Child): Pid {
    const pid = this.spawn(child.start(), child.id)
    this.#children.set(pid, child)
    this.link(pid)
    return pid
  }

  /** Ends a child and forgets it. */
  protected dismiss(pid: Pid): void {
    if (!this.#children.delete(pid)) return
    this.unlink(pid)
    this.#waiting.get(pid)?.cancel()
    if (!this.#waiting.delete(pid)) this.terminate(pid)
  }

  /** A subclass that overrides this, to link to other actors, has to call `super.exited` for its children. */
  protected override exited(pid: Pid, why: ExitReason): void | Promise<void> {
    const child = this.#children.get(pid)
    if (!child) return
    if (why === 'failed') this.#restart(pid, child)
    else this.#children.delete(pid)
  }

  #restart(pid: Pid, child: Child): void {
    const { maxRestarts, windowMs, backoffMs: firstMs, maxBackoffMs: maxMs } = this.#options
    const nowMs = this.clock.now()
    this.#restartsMs = this.#restartsMs.filter(ms => ms > nowMs - windowMs)
    const earlier = this.#restartsMs.length
    if (earlier >= maxRestarts) {
      this.#children.delete(pid)
      throw new Error(
        `${idOf(pid)} failed, after ${earlier} restarts within ${windowMs} ms: ${idOf(this.self)} gives up; why it failed is in the log, before this`,
      )
    }
    this.#restartsMs.push(nowMs)
    const delayMs = backoffMs({ firstMs, maxMs }, earlier)
    this.log.warn({ child: pid, delayMs, restarts: earlier + 1 }, 'a failed actor is started again')
    const again = this.delay(delayMs, () => {
      this.#waiting.delete(pid)
      this.supervise(child)
    })
    this.#waiting.set(pid, again)
  }

  /** Ends the children, the last one first. */
  protected override finalize(): void {
    for (const pid of [...this.#children.keys()].toReversed()) {
      if (!this.#waiting.has(pid)) this.terminate(pid)
    }
  }
}
