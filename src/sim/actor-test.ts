// For the test of one actor: it runs in a process of its own, under a clock that moves only when the test says so.

import type { Actor } from '../actors/actor.ts'
import type { Pid } from '../actors/pid.ts'
import type { Entries, Protocol, Ref } from '../actors/protocol.ts'
import type { Runtime } from '../actors/runtime/runtime.ts'
import { type Logger, silentLogger } from '../base/log.ts'
import { World } from './world.ts'

export class ActorTest {
  /** The address of the actor under test. */
  readonly pid: Pid
  readonly #world: World
  readonly #runtime: Runtime
  /** Settles when the virtual clock stands still. Only one caller at a time may move it. */
  #clockMoves: Promise<void> = Promise.resolve()

  /** Starts the actor. `log` receives the actor's log entries, and its error if it fails. */
  constructor(actor: Actor, { log = silentLogger }: { readonly log?: Logger } = {}) {
    this.#world = new World({ log })
    this.#runtime = this.#world.start('127.0.0.1:1')
    this.pid = this.#runtime.spawn(actor)
  }

  /** Starts another actor in the same process, such as a stand-in for one that the actor under test talks to. */
  spawn(actor: Actor, id?: string): Pid {
    return this.#runtime.spawn(actor, id)
  }

  /**
   * Sends to the actor under test, or to another one. `ask` moves the clock only if the answer needs time,
   * and rejects if there is none within a virtual minute.
   */
  ref<E extends Entries>(definition: Protocol<E>, to: Pid = this.pid): Ref<E> {
    const ref = this.#runtime.ref(definition, to)
    return {
      pid: to,
      tell: ref.tell.bind(ref),
      ask: async (name, request, options) => {
        let isSettled = false
        const settled = (): void => void (isSettled = true)
        const answer = ref.ask(name, request, options)
        answer.then(settled, settled)
        const what = `an answer to ${String(name)}`
        await this.#move(() => this.#world.until(() => isSettled, what))
        return answer
      },
      forward: ref.forward.bind(ref),
    }
  }

  /** Moves the clock: all events due within `ms` milliseconds run, in order. With 0, only the events that are due now run. */
  advance(ms: number): Promise<void> {
    return this.#move(() => this.#world.advance(ms))
  }

  /** Ends all actors of the test. */
  stop(): Promise<void> {
    return this.#move(() => this.#world.stop())
  }

  #move(run: () => Promise<void>): Promise<void> {
    const moved = this.#clockMoves.then(run)
    this.#clockMoves = moved.catch(() => {})
    return moved
  }
}
