// A framework's scheduler, as the master's functions see it: an actor in another process, or the reader of an HTTP response.

import type { Pid } from '../../actors/pid.ts'
import type { Event } from '../../messages/scheduler-api.ts'
import type { FrameworkRecord } from './records.ts'

export interface Scheduler {
  /** For the log. */
  readonly name: string
  /** Undefined for an HTTP scheduler. */
  readonly pid: Pid | undefined
  /** Sends an event. Events for a disconnected scheduler are dropped. */
  send(event: Event): void
  /** Binds the scheduler to a framework, which is disconnected when the scheduler is gone. */
  serve(framework: FrameworkRecord): void
  /** Ends the connection after all that was sent. The framework is not disconnected by this. */
  close(): void
}
