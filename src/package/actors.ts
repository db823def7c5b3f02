// `import … from 'mesos-ts/actors'`: what authors of actors use, with or without Mesos. docs/developing/actors.md explains it.

import type { Actor, TerminateOptions, WaitOptions } from '../actors/actor.ts'
import type { Address, Pid } from '../actors/pid.ts'
import type { Entries, Protocol, Ref, Refs } from '../actors/protocol.ts'
import * as system from '../actors/system-runtime.ts'

export { Actor } from '../actors/actor.ts'
export type { Timer } from '../actors/clock.ts'
export {
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  json,
  text,
} from '../actors/http.ts'
export type { ExitReason } from '../actors/mailbox.ts'
export { type Address, addressOf, idOf, type Pid, pid } from '../actors/pid.ts'
export {
  AskError,
  call,
  cast,
  protocol,
  type Protocol,
  type Ref,
  type Refs,
  serve,
} from '../actors/protocol.ts'
export { Supervisor, type SupervisorOptions } from '../actors/supervisor.ts'
export type { SystemRuntimeOptions } from '../actors/system-runtime.ts'
export { type Logger, silentLogger } from '../base/log.ts'
export { createLogger, type LoggerOptions } from '../base/logger.ts'

/** The actors of one process, and their connections to actors of other processes. */
export interface Runtime {
  /** `host:port` by which other processes know this one. */
  readonly address: Address
  /** The id of the actor that also serves HTTP paths which name no actor. */
  delegate: string | undefined
  /** Starts an actor. Throws if the id is taken. Without an id, one is generated from the actor's `idPrefix`. */
  spawn(actor: Actor, id?: string): Pid
  /** Ends an actor of this process. Messages in its mailbox are dropped, or handled first with `{ drain: true }`. */
  terminate(of: Pid, options?: TerminateOptions): void
  /** Resolves to true when an actor of this process has ended; to false if there is no such actor, or it does not end within `timeoutMs`. */
  wait(of: Pid, options?: WaitOptions): Promise<boolean>
  /** A typed address, for code outside of actors. */
  ref<E extends Entries>(definition: Protocol<E>, to: Pid): Ref<E>
  /** Typed addresses of many actors, for sending the same message to all of them. */
  refs<E extends Entries>(definition: Protocol<E>, to: readonly Pid[]): Refs<E>
  /** Ends all actors and connections, and stops listening. */
  shutdown(): Promise<void>
}

/**
 * Starts the actor runtime of this process. The runtime can reach other processes, and listens if `listen` gives an address. Rejects if it cannot
 * listen there, with an error that says what to do.
 */
export function systemRuntime(options: system.SystemRuntimeOptions): Promise<Runtime> {
  return system.systemRuntime(options)
}
