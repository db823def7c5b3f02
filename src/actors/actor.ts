// The base class of all actors. An actor has state that only its own turns touch, and handlers that serve its messages.
// docs/developing/actors.md shows how to write one.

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
  /** Serve the events in the mailbox before ending. Otherwise they are dropped, and their askers get an `AskError`. */
  readonly drain?: boolean
}

export interface LinkOptions {
  /**
   * Check the connection to the other process, in case it died silently. The process is pinged at once, and the
   * connection is given up if nothing is heard for as long as a greeting may take (`greetingLimitMs`, 10 s): all links
   * over it then break, and the next message or link dials anew. Without this option (libprocess' REUSE) an open
   * connection is trusted, and the ordinary pings find out if it is dead.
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

/** The method by which the runtime takes an actor over. Authors of actors do not call it. */
export const ATTACH = Symbol('attach')

/**
 * To write an actor, subclass this, declare what it serves, and spawn it. One event is served at a time, in order, and
 * to its end. A handler may be `async`: what it awaits from `ask` or `resume` comes back through the mailbox, so its
 * continuation is a turn like any other, and never happens after the actor's end. The actor's state may have changed
 * between two turns.
 */
export abstract class Actor {
  /** The protocols that this actor serves: `[serve(SomeProtocol, { … })]`. */
  abstract readonly serves: readonly Served[]
  /** Actors that are spawned without an id are called `prefix(1)`, `prefix(2)` … */
  readonly idPrefix: string = 'actor'
  /** What an error in a handler ends: only this actor, or the whole process if it is useless without this actor. */
  readonly failureEnds: 'actor' | 'process' = 'actor'

  #context: Context | undefined;

  [ATTACH](context: Context): Hooks {
    if (this.#context) throw new Error('an actor can be spawned once only')
    this.#context = context
    // The hooks are protected methods, so the compiler has to be told. A wrapper object for each actor would be a
    // quarter of an idle actor's memory.
    return this as unknown as Hooks
  }

  /** The runtime's services. They work from `initialize` on, and so does everything below. */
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
   * Called when a linked actor ended, failed, was never there, or cannot be reached any more (it may still live): `why`
   * says which. It is called once for each link, even if `link` was called several times, and the link is gone then.
   */
  protected exited(_pid: Pid, _why: ExitReason): void | Promise<void> {}

  /** The typed address of another actor, by which to tell and ask it. */
  protected ref<E extends Entries>(definition: Protocol<E>, to: Pid): Ref<E> {
    return this.context.ref(definition, to)
  }

  /** Typed addresses of many actors, by which to tell all of them the same. The message is encoded only once. */
  protected refs<E extends Entries>(definition: Protocol<E>, to: readonly Pid[]): Refs<E> {
    return this.context.refs(definition, to)
  }

  /** Runs `run` in `ms` milliseconds, as a turn of this actor, unless the actor has ended by then. */
  protected delay(ms: number, run: () => unknown): Timer {
    return this.context.delay(ms, run)
  }

  /**
   * Pauses a handler (`await this.sleep(100)`) for `ms` milliseconds. Other events are served meanwhile. If the actor
   * ends before that, the handler does not go on.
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
   * Makes a callback for others to call: `child.on('exit', this.defer(status => …))`. Each call puts `run`, with the
   * same arguments, at the end of this actor's mailbox. After the actor's end a call does nothing.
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
   * Serves a protocol by handing all of its messages to another actor, unchanged: `serves = [serve(Mine, { … }),
   * this.delegate(Theirs, () => this.#worker)]`. Answers go straight to the actor that asked.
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

  /** Asks for one call of `exited` when an actor ends. If there is no such actor, `exited` is called at once. */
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
   * The body of an HTTP response that is written piece by piece: `return { status: 200, stream }`, then write to it.
   * The connection is broken off when the actor ends.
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
   * Ends an actor of this process; without an argument, this one, after the current turn. What waits in the actor's
   * mailbox is dropped, or served first with `{ drain: true }`.
   */
  protected terminate(of: Pid = this.self, options?: TerminateOptions): void {
    this.context.terminate(of, options)
  }

  /**
   * Waits for the end of an actor of this process. Resolves to true when it has ended, to false if there is none or it
   * has not ended in time. An actor that waits for itself waits for ever.
   */
  protected waitFor(of: Pid, options: WaitOptions = {}): Promise<boolean> {
    return this.context.waitFor(of, options)
  }
}
