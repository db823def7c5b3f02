// Records every event that an actor handles and all that it does, from its first event on, so that it can be replayed.

import * as v from 'valibot'
import type { Context } from '../actor.ts'
import type { Pid } from '../pid.ts'
import { decode, encode } from '../wire/codec.ts'
import { type Input, capture, captureError, type Output, type Read, Tape } from './tape.ts'
import { TapedContext } from './taped-context.ts'

/** One event, and what the actor did in its turn. */
export interface RecordedEvent {
  readonly input: Input
  /** Whether promises could run between the previous event and this one. */
  readonly fresh: boolean
  /** Everything that the actor read, in order: the clock, random numbers, ids of actors that it spawned. */
  readonly reads: readonly (readonly [Read, unknown])[]
  readonly outputs: readonly Output[]
}

export interface Recording {
  readonly self: Pid
  /** The name of the actor's class. */
  readonly actor: string
  /** Whether later events are missing, because the record grew too large. */
  readonly truncated: boolean
  readonly events: readonly RecordedEvent[]
}

export interface RecorderOptions {
  /** Size limit of the whole record. Later events are left out, and the record says so. Default 16 MiB. */
  readonly maxBytes?: number
  /** Called after the actor's last event. */
  readonly onEnd?: (recorder: Recorder) => void
}

const VERSION = 1
const MAX_BYTES = 16 * 1024 * 1024

/**
 * Records one actor for a `replay` (src/sim/replay.ts): `runtime.spawn(actor, id, { record: new Recorder() })`. The
 * record has every event with its body, all readings of the clock and of random numbers, the result of each `ask` and
 * `resume`, and all that the actor did. `toBytes` returns it as msgpack, at any time.
 *
 * Recording does not change what the actor does, nor the order of events in its process. It makes the actor slower,
 * since every body is encoded once more.
 *
 * Only what goes through the actor's context can be recorded. A replay differs, or misses something, if the actor uses:
 * - methods that others call directly (let them `tell`, or give them callbacks made by `defer`)
 * - objects that it shares with others
 * - the state of a stream that it writes to (`isOpen`, `bufferedBytes`)
 * - timers of `clock.delay` instead of its own `delay`
 * - values that are more than data (classes, functions, `Map`): the record marks them, and a replay ends there
 *
 * An error that the actor gets is kept with its name, message and code, but not its class. Metrics and log
 * lines are not compared.
 *
 * A record has the bodies of all messages, secrets included.
 */
export class Recorder extends Tape {
  readonly #maxBytes: number
  readonly #onEnd: ((recorder: Recorder) => void) | undefined
  #self = '' as Pid
  #actor = ''
  readonly #sealed: Uint8Array[] = []
  #bytes = 0
  #truncated = false
  #events = 0
  #current:
    | { input: Input; fresh: boolean; reads: [Read, unknown][]; outputs: Output[] }
    | undefined
  #fresh = true

  constructor(options: RecorderOptions = {}) {
    super()
    this.#maxBytes = options.maxBytes ?? MAX_BYTES
    this.#onEnd = options.onEnd
  }

  /** Called by the runtime. Returns a context for the actor that records all calls and passes them on. */
  attach(context: Context, actor: string): Context {
    this.#self = context.self
    this.#actor = actor
    return new TapedContext(this, context)
  }

  /** Whether later events are missing, because the record grew too large. */
  get truncated(): boolean {
    return this.#truncated
  }

  /** The record up to now. Not to be called by the actor itself, since its current turn is not complete. */
  toBytes(): Uint8Array {
    this.#seal()
    return encode({
      version: VERSION,
      self: this.#self,
      actor: this.#actor,
      truncated: this.#truncated,
      events: this.#sealed,
    })
  }

  protected get event(): number {
    return this.#events - 1
  }

  protected input(input: Input): void {
    this.#seal()
    this.#events++
    this.#current = { input, fresh: this.#fresh, reads: [], outputs: [] }
    this.#fresh = false
    void Promise.resolve().then(() => {
      this.#fresh = true
    })
  }

  did(output: Output): void {
    this.#current?.outputs.push(output)
  }

  read<T>(kind: Read, real: () => T): T {
    const value = real()
    this.#current?.reads.push([kind, value])
    return value
  }

  awaited<T>(op: number, real: () => Promise<T>): Promise<T> {
    const noted = real().then(
      value => {
        this.input({ on: 'resume', op, value: capture(value) })
        return value
      },
      (error: unknown) => {
        this.input({ on: 'reject', op, error: captureError(error) })
        throw error
      },
    )
    // If the actor awaits two promises, the second may fail first. Node must not take that for an unhandled rejection.
    noted.catch(() => {})
    return noted
  }

  protected override ended(): void {
    this.#seal()
    this.#onEnd?.(this)
  }

  #seal(): void {
    const current = this.#current
    this.#current = undefined
    if (!current || this.#truncated) return
    const bytes = encode(current)
    if (this.#bytes + bytes.length > this.#maxBytes) {
      this.#truncated = true
      return
    }
    this.#bytes += bytes.length
    this.#sealed.push(bytes)
  }
}

const Header = v.object({
  version: v.literal(VERSION),
  self: v.string(),
  actor: v.string(),
  truncated: v.boolean(),
  events: v.array(v.instance(Uint8Array)),
})

/**
 * Parses the result of `toBytes`; throws for other data or another version. Only for trusted files.
 */
export function parseRecording(bytes: Uint8Array): Recording {
  const parsed = v.safeParse(Header, decode(bytes))
  if (!parsed.success) throw new Error(`not an actor recording: ${parsed.issues[0].message}`)
  const { self, actor, truncated, events } = parsed.output
  return {
    self: self as Pid,
    actor,
    truncated,
    events: events.map(event => decode(event) as RecordedEvent),
  }
}
