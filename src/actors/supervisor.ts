// Restarts failed child actors with exponential backoff, and fails itself if they fail too often.

import { assert } from '../base/assert.ts'
import { backoffMs } from '../base/backoff.ts'
import { Actor } from './actor.ts'
import type { Timer } from './clock.ts'
import type { ExitReason } from './mailbox.ts'
import { idOf, type Pid } from './pid.ts'
import type { Served } from './protocol.ts'

/** How to start and restart an actor. */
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
  /**
   * The delay before the first restart. It doubles with each restart within the window. Default
   * 100.
   */
  readonly backoffMs?: number
  /** The maximum delay. Default 10 s. */
  readonly maxBackoffMs?: number
}

/**
 * Starts its children in order. A child that fails (a handler threw) is restarted under the same
 * id, without affecting the others. A child that terminates normally is removed. Until a failed
 * child is back, messages to it are lost and `ask` rejects with `NO_SUCH_ACTOR`. Linked actors are
 * notified of each failure, and must link again.
 *
 * After too many failures the supervisor itself fails and terminates its children. Its own
 * supervisor then restarts the whole group, or the process exits (`failureEnds`). A child with
 * `failureEnds: 'process'` is not restarted.
 *
 * For a fixed set of children, `new Supervisor({ children: [{ id: 'counter', start: () => new
 * Counter() }] })` is enough. A subclass can serve messages, and add children with `supervise`.
 */
export class Supervisor extends Actor {
  override readonly idPrefix: string = 'supervisor'
  readonly serves: readonly Served[] = []

  readonly #options: Required<SupervisorOptions>
  readonly #children = new Map<Pid, Child>()
  /** Restart timers of failed children. */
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

  /** Terminates a child and stops supervising it. */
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
        `${idOf(pid)} failed after ${earlier} restarts within ${windowMs} ms, so ${idOf(this.self)} gives up; see the earlier log lines for the cause`,
      )
    }
    this.#restartsMs.push(nowMs)
    const delayMs = backoffMs({ firstMs, maxMs }, earlier)
    this.log.warn({ child: pid, delayMs, restarts: earlier + 1 }, 'restarting failed actor')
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
