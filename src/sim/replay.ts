// Replays the recorded events of one actor on a fresh actor, and finds the first event at which the new actor behaves differently.

import { isDeepStrictEqual } from 'node:util'
import { type Actor, ATTACH, type Context, type Hooks } from '../actors/actor.ts'
import type { Timer } from '../actors/clock.ts'
import { decode } from '../actors/wire/codec.ts'
import type { HttpHandler } from '../actors/http.ts'
import { BodyStream } from '../actors/http-stream.ts'
import { Metrics } from '../actors/metrics.ts'
import type { Pid } from '../actors/pid.ts'
import type { Envelope, Handler } from '../actors/protocol.ts'
import { parseRecording, type RecordedEvent, type Recording } from '../actors/record/recorder.ts'
import {
  withPlainBytes,
  type Callback,
  type Input,
  type Captured,
  type Output,
  type Read,
  Tape,
  restore,
  restoreError,
  restoreRequest,
} from '../actors/record/tape.ts'
import { TapedContext } from '../actors/record/taped-context.ts'
import { AssertionError } from '../base/assert.ts'
import { type Deferred, deferred } from '../base/deferred.ts'
import { messageOf } from '../base/errors.ts'
import { type Logger, silentLogger } from '../base/log.ts'
import { SeededRandom } from '../base/random.ts'
import { VirtualClock } from './virtual-clock.ts'

export interface Replayed {
  /** Number of events that were fed, up to and including the one with the difference. */
  readonly events: number
  /** The record is incomplete: later events are missing. */
  readonly truncated: boolean
  /** The first difference from the record. Absent if there is none. */
  readonly departure?: Departure
}

export interface Departure {
  /** The event's number, from 0, and what it was. */
  readonly event: number
  readonly input: string
  /** The recorded action, and what the actor did instead; `nothing` if one is missing. */
  readonly recorded: string
  readonly actual: string
}

/**
 * Replays the record of a `Recorder` on an actor that was made like the recorded one. There is no network and no other actor. Answers, time
 * and random numbers come from the record, and the actor's actions are compared with the record, in order. The actor uses what its
 * constructor was given, so those objects must be harmless, for example a simulated disk. Their results are ignored if they come through
 * `resume`.
 */
export async function replay(
  record: Uint8Array,
  actor: Actor,
  options: { readonly log?: Logger } = {},
): Promise<Replayed> {
  const recording = parseRecording(record)
  const tape = new Playback(recording, actor, options.log ?? silentLogger)
  return tape.run()
}

/** Ends the turn of an actor that cannot be given what it needs. */
class Departed extends Error {}

/** Stands for the object by which an actor answers a question later. */
const REPLY = {}

class Playback extends Tape {
  readonly #recording: Recording
  readonly #actor: Actor
  readonly #hooks: Hooks
  readonly #routes = new Map<string, HttpHandler>()
  readonly #callbacks = new Map<number, (...args: unknown[]) => unknown>()
  readonly #awaited = new Map<number, Deferred<unknown>>()
  readonly #envelopes = new Map<number, Envelope>()
  /** All recorded outputs with the numbers of their events. The first `#done` of them have been matched. */
  readonly #outputs: readonly (readonly [number, Output])[]
  #done = 0
  readonly #reads: Record<Exclude<Read, 'now'>, unknown[]>
  #times: unknown[] = []
  #now: unknown
  #departure: Departure | undefined
  protected event = -1

  constructor(recording: Recording, actor: Actor, log: Logger) {
    super()
    this.#recording = recording
    this.#actor = actor
    const { events } = recording
    this.#outputs = events.flatMap(({ outputs }, at) =>
      outputs.map(output => [at, output] as const),
    )
    const all = events.flatMap(({ reads }) => reads)
    const of = (kind: Read): unknown[] => all.flatMap(([k, value]) => (k === kind ? [value] : []))
    this.#reads = { draw: of('draw'), spawn: of('spawn'), waiting: of('waiting') }
    this.#now = of('now')[0] ?? 0
    const nowhere = this.#nowhere(recording.self, log)
    this.#hooks = actor[ATTACH](new TapedContext(this, nowhere))
  }

  async run(): Promise<Replayed> {
    const { events, truncated } = this.#recording
    const clock = new VirtualClock()
    for (const event of events) {
      // Promises settle where they settled in the recorded run, so that continuations come between the same events.
      if (event.fresh) await this.#settled(clock)
      if (this.#departure) break
      this.event++
      this.#feed(event)
    }
    if (!this.#departure) await this.#settled(clock)
    return {
      events: this.event + 1,
      truncated,
      ...(this.#departure && { departure: this.#departure }),
    }
  }

  async #settled(clock: VirtualClock): Promise<void> {
    await clock.settle()
    const missing = this.#outputs[this.#done]
    if (missing && missing[0] <= this.event) this.#note(missing[1], undefined)
  }

  #feed({ input, reads }: RecordedEvent): void {
    this.#times = reads.flatMap(([kind, value]) => (kind === 'now' ? [value] : []))
    try {
      const result = this.#serve(input)
      // A rejection is an output, and has been compared. The handler only keeps it from being reported as unhandled.
      if (result instanceof Promise) result.catch(() => {})
    } catch (error) {
      if (!(error instanceof Departed || this.#failed())) throw error
    }
  }

  /** Whether the last compared output was the actor's failure. */
  #failed(): boolean {
    return this.#departure !== undefined || this.#outputs[this.#done - 1]?.[1].did === 'fail'
  }

  #serve(input: Input): unknown {
    const hooks = this.hooks(this.#hooks)
    switch (input.on) {
      case 'initialize':
        return hooks.initialize()
      case 'finalize':
        return hooks.finalize()
      case 'exited':
        return hooks.exited(input.pid, input.why)
      case 'message':
      case 'ask': {
        const { name, from, body } = input
        const envelope = { from, ...(input.on === 'ask' && { reply: REPLY }) }
        this.#envelopes.set(this.event, envelope)
        return this.handler(name, this.#handler(name))(this.#value(body) as never, from, envelope)
      }
      case 'http':
        return this.#known(this.#routes, input.route)(this.#request(input.request))
      case 'resume':
        return this.#known(this.#awaited, input.op).resolve(this.#value(input.value))
      case 'reject':
        return this.#known(this.#awaited, input.op).reject(restoreError(input.error))
      default:
        return this.#known(this.#callbacks, input.op)(...(this.#value(input.args) as unknown[]))
    }
  }

  #handler(wire: string): Handler {
    for (const { protocol, handlers } of this.#actor.serves) {
      const found = Object.entries(protocol.wire).find(([, name]) => name === wire)
      if (found) return handlers[found[0]]!
    }
    return this.#depart(undefined, `does not serve ${wire}`)
  }

  #known<K, T>(all: ReadonlyMap<K, T>, key: K): T {
    return all.get(key) ?? this.#depart(undefined, 'never asked for it')
  }

  #value(kept: Captured): unknown {
    return this.#orDepart(() => restore(kept))
  }

  #request(kept: Captured): ReturnType<typeof restoreRequest> {
    return this.#orDepart(() => restoreRequest(kept))
  }

  #orDepart<T>(read: () => T): T {
    try {
      return read()
    } catch (error) {
      return this.#depart(undefined, `cannot be served this: ${messageOf(error)}`)
    }
  }

  /** Keeps the first difference only, since later ones follow from it. */
  #note(recorded: Output | undefined, actual: Output | string | undefined): void {
    this.#departure ??= {
      event: this.event,
      input: describe(this.#recording.events[this.event]?.input),
      recorded: describe(recorded),
      actual: typeof actual === 'string' ? actual : describe(actual),
    }
  }

  #depart(recorded: Output | undefined, actual: string): never {
    this.#note(recorded, actual)
    throw new Departed(actual)
  }

  protected input(): void {}

  did(output: Output): void {
    if (this.#departure) return
    const [event = 0, recorded] = this.#outputs[this.#done] ?? []
    // After a difference the actor gets no more events, and its outputs are ignored.
    if (recorded && same(recorded, output)) this.#done++
    else this.#note(event > this.event ? undefined : recorded, output)
  }

  read<T>(kind: Read, _real: () => T): T {
    if (kind === 'now') {
      // Changed code may read the clock more or less often. That alone is no difference.
      if (this.#times.length > 0) this.#now = this.#times.shift()
      return this.#now as T
    }
    const values = this.#reads[kind]
    if (values.length === 0) this.#depart(undefined, `needs one more '${kind}' than is on record`)
    return withPlainBytes(values.shift()) as T
  }

  awaited<T>(op: number, _real: () => Promise<T>): Promise<T> {
    const answer = deferred<unknown>()
    answer.promise.catch(() => {})
    this.#awaited.set(op, answer)
    return answer.promise as Promise<T>
  }

  override callback<A extends unknown[]>(
    on: Callback,
    op: number,
    run: (...args: A) => unknown,
  ): (...args: A) => unknown {
    const wrapped = super.callback(on, op, run)
    this.#callbacks.set(op, wrapped as (...args: unknown[]) => unknown)
    return wrapped
  }

  override http(route: string, real: HttpHandler): HttpHandler {
    const wrapped = super.http(route, real)
    this.#routes.set(route, wrapped)
    return wrapped
  }

  /** A context in which nothing happens. */
  #nowhere(self: Pid, log: Logger): Context {
    const never: Timer = { cancel: () => {} }
    const nothing = (): void => {}
    /* c8 ignore next 3 -- what is read comes from the tape; only a bug in here would ask this context. */
    const unread = (): never => {
      throw new AssertionError('the tape has what is read')
    }
    return {
      self,
      log,
      clock: { now: unread, wall: unread, delay: () => never, soon: nothing },
      random: new SeededRandom(0),
      metrics: new Metrics().scope(),
      ref: (_definition, to) => ({
        pid: to,
        tell: nothing,
        ask: unread,
        forward: () => undefined as never,
      }),
      refs: (_definition, to) => ({ pids: [...to], tell: nothing }),
      delay: () => never,
      dispatch: nothing,
      resume: unread,
      waitFor: unread,
      // Only other actors call deferred functions, and there are none.
      defer: () => nothing,
      link: nothing,
      unlink: nothing,
      route: nothing,
      stream: () => new BodyStream({ maxBufferedBytes: Number.POSITIVE_INFINITY }),
      waiting: unread,
      spawn: unread,
      terminate: nothing,
    }
  }
}

/** Whether two bodies have equal members, in any order. */
function same(a: unknown, b: unknown): boolean {
  return isDeepStrictEqual(readable(a), readable(b))
}

function readable(thing: unknown): unknown {
  if (typeof thing !== 'object' || thing === null) return thing
  return Object.fromEntries(
    Object.entries(thing).map(([key, value]) => [
      key,
      value instanceof Uint8Array ? shown(decode(value)) : value,
    ]),
  )
}

/** Turns all kinds of byte arrays into one form, so that they can be compared. */
function shown(value: unknown): unknown {
  if (value instanceof Uint8Array) return { bytes: Buffer.from(value).toString('base64') }
  if (Array.isArray(value)) return value.map(shown)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, shown(member)]))
}

const LONGEST_TEXT = 2_000

/** JSON for one line, cut if it is too long. */
function describe(thing: Input | Output | undefined): string {
  if (thing === undefined) return 'nothing'
  const text = JSON.stringify(readable(thing))
  return text.length > LONGEST_TEXT ? `${text.slice(0, LONGEST_TEXT)}…` : text
}
