// The two forms of a scheduler. Both get the same events, and their calls reach the same functions (calls.ts).

import type { BodyStream } from '../../actors/http-stream.ts'
import type { Pid } from '../../actors/pid.ts'
import type { Ref } from '../../actors/protocol.ts'
import type { Event, SchedulerEvents } from '../../messages/scheduler-api.ts'
import type { MasterContext } from '../state/context.ts'
import type { Scheduler, FrameworkRecord } from '../state/records.ts'

/** A scheduler that is an actor. `Master.exited` disconnects its framework when the link to it ends. */
export class ActorScheduler implements Scheduler {
  readonly pid: Pid
  readonly #m: MasterContext
  readonly #ref: Ref<(typeof SchedulerEvents)['entries']>

  constructor(m: MasterContext, pid: Pid, ref: Ref<(typeof SchedulerEvents)['entries']>) {
    this.#m = m
    this.pid = pid
    this.#ref = ref
  }

  get name(): string {
    return this.pid
  }

  send(event: Event): void {
    this.#ref.tell('event', event)
  }

  serve(framework: FrameworkRecord): void {
    this.#m.state.frameworksByPid.set(this.pid, framework)
    this.#m.link(this.pid)
  }

  close(): void {
    if (this.#m.state.frameworksByPid.delete(this.pid)) this.#m.unlink(this.pid)
  }
}

/** A scheduler that reads its events from the response to its SUBSCRIBE, each as one record. */
export class HttpScheduler implements Scheduler {
  readonly pid = undefined
  /** The value of `Mesos-Stream-Id`, which all later calls of this scheduler must carry. */
  readonly streamId: string
  readonly #body: BodyStream
  readonly #encode: (event: Event) => Uint8Array
  #framework: FrameworkRecord | undefined

  constructor(streamId: string, body: BodyStream, encode: (event: Event) => Uint8Array) {
    this.streamId = streamId
    this.#body = body
    this.#encode = encode
  }

  get name(): string {
    return `HTTP stream ${this.streamId}`
  }

  /** The framework that has to be disconnected if the response's reader is gone. */
  get framework(): FrameworkRecord | undefined {
    return this.#framework?.scheduler === this ? this.#framework : undefined
  }

  send(event: Event): void {
    if (!this.#body.isOpen) return
    this.#body.write(this.#encode(event))
    // Nothing follows an error, so the client need not find out by itself that it has to resubscribe.
    if (event.type === 'ERROR') this.#body.end()
  }

  serve(framework: FrameworkRecord): void {
    this.#framework = framework
  }

  close(): void {
    this.#body.end()
  }
}
