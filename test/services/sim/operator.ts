// Somebody who changes things over HTTP, one after the other, and remembers what was acknowledged.

import type { Random } from '../../../src/base/random.ts'
import { PossibleStates, type Change, MAX_DELAY_MS } from './possible-states.ts'
import { type Answer, isUndone, type SchedulerGroup } from './scheduler-group.ts'

export interface OperatorOptions {
  readonly group: Pick<SchedulerGroup, 'ask' | 'get'>
  readonly clock: { now(): number; delay(ms: number, run: () => void): unknown }
  /** How long a request without an answer may be on its way. Default: as in the simulation. */
  readonly maxDelayMs?: number
  readonly random: Random
  /** Mean pause between two acts. */
  readonly pauseMs: number
  readonly note: (text: string) => void
  readonly problem: (text: string) => void
}

/**
 * Whether a correct request may be refused like that: there is no such thing, or something else
 * holds it.
 */
const isRefusal = ({ status, text }: Answer): boolean =>
  status === 404 ||
  status === 409 ||
  (status === 422 && /must not claim the volume/.test(text)) ||
  (status === 400 && /there is no job|do not exist/.test(text))

const isSuccess = ({ status }: Answer): boolean => status >= 200 && status < 300

export abstract class Operator<S, Options extends OperatorOptions = OperatorOptions> {
  readonly belief: PossibleStates<S>
  protected readonly o: Options
  #isActive = true
  #end: Promise<void> = Promise.resolve()

  constructor(options: Options, state: S) {
    this.o = options
    this.belief = new PossibleStates(state, options.maxDelayMs)
  }

  begin(): void {
    this.#isActive = true
    this.#end = this.#live()
  }

  /** The present act is the last one. */
  stop(): Promise<void> {
    this.#isActive = false
    return this.#end
  }

  protected abstract act(): Promise<void>

  async #live(): Promise<void> {
    while (this.#isActive) {
      await this.sleep(-Math.log(1 - this.o.random.next()) * this.o.pauseMs)
      if (this.#isActive) await this.act()
    }
  }

  protected sleep(ms: number): Promise<void> {
    return new Promise(resolve => void this.o.clock.delay(ms, resolve))
  }

  protected chance(part: number): boolean {
    return this.o.random.next() < part
  }

  protected one<T>(list: readonly T[]): T {
    return list[this.o.random.integer(list.length)]!
  }

  /** Sends a request that changes something. Returns the answer if it was carried out. */
  protected async change(
    method: string,
    path: string,
    body: unknown,
    change: Change<S>,
  ): Promise<Answer | undefined> {
    const { answer } = await this.send(method, path, body, change)
    return isSuccess(answer) ? answer : undefined
  }

  /**
   * `untilMs`: the latest time at which the request may take effect; -Infinity if it never does.
   */
  protected async send(
    method: string,
    path: string,
    body: unknown,
    change: Change<S>,
  ): Promise<{ readonly answer: Answer; readonly untilMs: number }> {
    const { group, clock, note, problem, maxDelayMs = MAX_DELAY_MS } = this.o
    const answer = await group.ask(method, path, body)
    const { status, text } = answer
    const nowMs = clock.now()
    const given = body === undefined ? '' : ` ${JSON.stringify(body)}`
    note(`PERSON ${method} ${path}${given}: ${status}`)
    if (isSuccess(answer)) {
      this.belief.confirm(change, nowMs)
      return { answer, untilMs: nowMs }
    }
    if (isRefusal(answer) || isUndone(answer)) return { answer, untilMs: -Infinity }
    if (status >= 400 && status < 500) problem(`${method} ${path}${given}: ${status} ${text}`)
    else this.belief.doubt(change, nowMs)
    return { answer, untilMs: nowMs + maxDelayMs }
  }
}
