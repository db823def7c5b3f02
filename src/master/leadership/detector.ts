// Tells agents and schedulers which master leads, and where the others are. They can ask any of the masters. Actor id: `detector`.

import { Actor } from '../../actors/actor.ts'
import type { Address } from '../../actors/pid.ts'
import { type RequestOf, serve } from '../../actors/protocol.ts'
import { minutes } from '../../base/duration.ts'
import type { MasterInfo } from '../../messages/agent.ts'
import { type Detected, DETECT_LIMIT_MS, MasterDetector } from '../../messages/detector.ts'

/** Maximum number of requests that wait for a change of the leader. Further ones are answered immediately, and their senders ask again. */
const MAX_WAITING = 100_000
const MAX_WAIT_MS = minutes(10)

export interface DetectorOptions {
  /** The id of this master. */
  readonly id: string
  readonly leader: MasterInfo | undefined
  /** The addresses of all masters that are known at this moment. */
  readonly masters: () => readonly Address[]
}

export class Detector extends Actor {
  override readonly idPrefix = 'detector'
  readonly #options: DetectorOptions
  #leader: MasterInfo | undefined
  /** Ends the wait of each request that waits for a change. */
  readonly #waiting = new Set<() => void>()
  readonly serves = [serve(MasterDetector, { detect: request => this.#detect(request) })]

  constructor(options: DetectorOptions) {
    super()
    this.#options = options
    this.#leader = options.leader
  }

  /** May be called in any actor's turn: waiting requests are answered later, in this actor's own turns. */
  appoint(leader: MasterInfo | undefined): void {
    if (leader?.pid === this.#leader?.pid && leader?.id === this.#leader?.id) return
    this.#leader = leader
    this.changed()
  }

  /** Answers all waiting requests, for example because the list of masters has changed. May be called in any actor's turn. */
  changed(): void {
    this.dispatch(() => {
      for (const end of [...this.#waiting]) end()
    })
  }

  async #detect({
    known,
    wait_ms = DETECT_LIMIT_MS,
  }: RequestOf<(typeof MasterDetector)['entries']['detect']>): Promise<Detected> {
    if (known === this.#leader?.id && this.#waiting.size < MAX_WAITING) {
      await this.#change(Math.min(wait_ms, MAX_WAIT_MS))
    }
    const { id, masters } = this.#options
    return { ...(this.#leader && { leader: this.#leader }), id, masters: [...masters()] }
  }

  #change(timeoutMs: number): Promise<void> {
    return new Promise(resolve => {
      const end = (): void => {
        timer.cancel()
        this.#waiting.delete(end)
        resolve()
      }
      const timer = this.delay(timeoutMs, end)
      this.#waiting.add(end)
    })
  }
}
