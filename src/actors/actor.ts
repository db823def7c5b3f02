// The base class of all actors. An actor has private state and handles one event at a time;
// handling one event is a "turn". See docs/developing/actors.md.

import type { Logger } from '../base/log.ts'
import type { Random } from '../base/random.ts'
import type { Clock, Timer } from './clock.ts'
import type { HttpHandler, Realm } from './http.ts'
import type { BodyStream } from './http-stream.ts'
import type { ExitReason } from './mailbox.ts'
import type { MetricsScope } from './metrics.ts'
import type { Pid } from './pid.ts'
import type { Entries, Envelope, Handler, Protocol, Ref, Refs, Served } from './protocol.ts'

/** Services of the runtime for one actor, given to it when it is spawned. `Actor` explains each member under the same name. */
export interface Context {
  readonly self: Pid
  readonly clock: Clock
  readonly random: Random
  readonly log: Logger
  ref<E extends Entries>(definition: Protocol<E>, to: Pid): Ref<E>
  refs<E extends Entries>(definition: Protocol<E>, to: readonly Pid[]): Refs<E>
  delay(ms: number, run: () => unknown): Timer
  dispatch(run: () => unknown, name?: string): void
  resume<T>(promise: Promise<T>, label?: string): Promise<T>
  link(to: Pid, options?: LinkOptions): void
  unlink(to: Pid): void
  route(path: string, help: string, handler: HttpHandler, realm?: Realm): void
  stream(options: StreamOptions): BodyStream
  /** Metrics of this actor. They are removed when the actor ends. */
  readonly metrics: MetricsScope
  /** How many events of this type wait in the actor's mailbox. */
  waiting(type: 'message' | 'dispatch' | 'http'): number
  spawn(actor: Actor, id?: string): Pid
  terminate(of: Pid, options?: TerminateOptions): void
  waitFor(of: Pid, options: WaitOptions): Promise<boolean>
  defer<A extends unknown[]>(run: (...args: A) => unknown): (...args: A) => void
}

export interface TerminateOptions {
  /**
   * Handle the queued events before terminating. Otherwise they are dropped, and pending `ask`s
   * reject with `AskError`.
   */
  readonly drain?: boolean
}

export interface LinkOptions {
  /**
   * Ping the other process immediately, in case it died silently. If nothing arrives within
   * `greetingLimitMs` (10 s), the connection is closed, all links over it break, and the next
   * message or link reconnects. Without this option (libprocess' REUSE) only the periodic pings
   * detect a dead connection.
   */
  readonly reconnect?: boolean
}

export interface WaitOptions {
  /** Absent: there is no limit. */
  readonly timeoutMs?: number
}

export interface StreamOptions {
  /** A client that leaves more than this unread is disconnected. Default 16 MiB. */
  readonly maxBufferedBytes?: number
  /** Called once, in a turn of the actor, when the client has disconnected (`gone`) or was disconnected (`slow`). */
  readonly onClosed?: (why: 'gone' | 'slow') => unknown
}

/** The methods of an actor that the runtime calls. */
export interface Hooks {
  initialize(): unknown
  finalize(): void
  exited(pid: Pid, why: ExitReason): unknown
  /** Wraps each message handler, for a recorder. Absent: handlers are called directly. */
  [WRAP]?(name: string, handler: Handler): Handler
}

/** A symbol, since an actor may have a method of any name. */
export const WRAP = Symbol('wrap')

/** Called by the runtime when it spawns an actor. Not for authors of actors. */
export const ATTACH = Symbol('attach')

/**
 * To write an actor, subclass this, declare the protocols it serves, and spawn it. Events are
 * handled one at a time, in order. A handler may be `async`: results of `ask` and `resume` arrive
 * through the mailbox, so each continuation is a separate turn and never runs after the actor has
 * terminated. State may change between two turns.
 */
export abstract class Actor {
  /** The protocols that this actor serves: `[serve(SomeProtocol, { … })]`. */
  abstract readonly serves: readonly Served[]
  /** Actors that are spawned without an id are called `prefix(1)`, `prefix(2)` … */
  readonly idPrefix: string = 'actor'
  /**
   * What an exception in a handler terminates: this actor, or the whole process if it cannot work
   * without this actor.
   */
  readonly failureEnds: 'actor' | 'process' = 'actor'

  #context: Context | undefined;

  [ATTACH](context: Context): Hooks {
    if (this.#context) throw new Error('an actor can be spawned only once')
    this.#context = context
    // The hooks are protected methods, hence the cast. A wrapper object would be a quarter of an
    // idle actor's memory.
    return this as unknown as Hooks
  }

  /** The runtime's services. These and the methods below are available from `initialize` on. */
  protected get context(): Context {
    if (!this.#context) throw new Error('the actor has not been spawned')
    return this.#context
  }

  get self(): Pid {
    return this.context.self
  }

  protected get clock(): Clock {
    return this.context.clock
  }

  protected get random(): Random {
    return this.context.random
  }

  protected get log(): Logger {
    return this.context.log
  }

  /** The actor's first turn. */
  protected initialize(): void | Promise<void> {}

  /** The actor's last turn. It is synchronous: nothing that is awaited here comes back. */
  protected finalize(): void {}

  /**
   * Called when a linked actor terminated, failed, does not exist or became unreachable (it may
   * still run). Called once per link, even after several `link` calls; the link is then removed.
   */
  protected exited(_pid: Pid, _why: ExitReason): void | Promise<void> {}

  /** A typed reference to another actor, for `tell` and `ask`. */
  protected ref<E extends Entries>(definition: Protocol<E>, to: Pid): Ref<E> {
    return this.context.ref(definition, to)
  }

  /** A typed reference for broadcasting to many actors. Each message is encoded only once. */
  protected refs<E extends Entries>(definition: Protocol<E>, to: readonly Pid[]): Refs<E> {
    return this.context.refs(definition, to)
  }

  /** Runs `run` in `ms` milliseconds, as a turn of this actor, unless the actor has ended by then. */
  protected delay(ms: number, run: () => unknown): Timer {
    return this.context.delay(ms, run)
  }

  /**
   * Suspends a handler (`await this.sleep(100)`) while other events are handled. Never resolves if
   * the actor terminates first.
   */
  protected sleep(ms: number): Promise<void> {
    return new Promise(resolve => this.context.delay(ms, resolve))
  }

  /**
   * Puts `run` at the end of this actor's mailbox. Code outside of the actor uses what `defer`
   * returns. `name` identifies the event in the flight recorder.
   */
  protected dispatch(run: () => unknown, name?: string): void {
    this.context.dispatch(run, name)
  }

  /**
   * Wraps a callback for outside code: `child.on('exit', this.defer(status => …))`. Each call
   * queues `run`, with the same arguments, in this actor's mailbox. Calls after termination are
   * ignored.
   */
  protected defer<A extends unknown[]>(run: (...args: A) => unknown): (...args: A) => void {
    return this.context.defer(run)
  }

  /**
   * Awaits a promise of the outside world (a disk, a child process) so that its result comes
   * through the mailbox. With a `label`, the flight recorder notes the start of the operation, and
   * `mesos actors` lists it as pending until the promise settles. Labels must not contain secrets.
   */
  protected resume<T>(promise: Promise<T>, label?: string): Promise<T> {
    return this.context.resume(promise, label)
  }

  /**
   * Serves a protocol by forwarding all its messages to another actor: `serves = [serve(Mine, { …
   * }), this.delegate(Theirs, () => this.#worker)]`. Responses go directly to the requester.
   */
  protected delegate<E extends Entries>(definition: Protocol<E>, to: () => Pid): Served {
    const handler = (name: keyof E) => (body: never, _: Pid, envelope: Envelope) =>
      this.ref(definition, to()).forward(envelope, name, body)
    const names = Object.keys(definition.entries)
    return {
      protocol: definition,
      handlers: Object.fromEntries(names.map(name => [name, handler(name)])),
    }
  }

  /**
   * Requests one call of `exited` when an actor terminates, or immediately if it does not exist.
   */
  protected link(to: Pid, options?: LinkOptions): void {
    this.context.link(to, options)
  }

  /** Removes a link. `exited` is not called for that actor, even if its `exited` event is already in the mailbox. */
  protected unlink(to: Pid): void {
    this.context.unlink(to)
  }

  /**
   * Answers HTTP requests for `/<id><path>`, and for `<path>` itself if this actor is the runtime's `delegate`. `realm` decides who may
   * call it, if the process authenticates callers; by default `readonly`.
   */
  protected route(path: string, help: string, handler: HttpHandler, realm?: Realm): void {
    this.context.route(path, help, handler, realm)
  }

  /**
   * Creates a streaming response body: `return { status: 200, stream }`, then write to it. The
   * connection is aborted when the actor terminates.
   */
  protected stream(options: StreamOptions = {}): BodyStream {
    return this.context.stream(options)
  }

  /** Counters, gauges and timings of this actor, shown at `/metrics` until the actor ends. */
  protected get metrics(): MetricsScope {
    return this.context.metrics
  }

  /** Starts another actor in this process. Throws if the id is taken. It outlives this actor; see `Supervisor`. */
  protected spawn(actor: Actor, id?: string): Pid {
    return this.context.spawn(actor, id)
  }

  /**
   * Terminates a local actor; by default this one, after the current turn. Queued events are
   * dropped, or handled first with `{ drain: true }`.
   */
  protected terminate(of: Pid = this.self, options?: TerminateOptions): void {
    this.context.terminate(of, options)
  }

  /**
   * Resolves to true when a local actor has terminated; to false if it does not exist or the
   * timeout expires. An actor that waits for itself waits forever.
   */
  protected waitFor(of: Pid, options: WaitOptions = {}): Promise<boolean> {
    return this.context.waitFor(of, options)
  }
}
