// Lets a simulated scheduler, which is an actor, speak with the master over HTTP, as clients of the v1 API do. To the scheduler the
// gateway looks like a leading master in the same process. A gateway lives as long as one subscription; then a new gateway starts.

import { Actor } from '../actors/actor.ts'
import type { Transport } from '../actors/peers/transport.ts'
import { type Address, type Pid, pid } from '../actors/pid.ts'
import { serve } from '../actors/protocol.ts'
import type { Runtime } from '../actors/runtime/runtime.ts'
import { RecordDecoder } from '../base/record-io.ts'
import { seconds } from '../base/duration.ts'
import { Detector } from '../master/leadership/detector.ts'
import { DETECTOR_ID } from '../messages/detector.ts'
import { type Call, MasterScheduler, SchedulerEvents } from '../messages/scheduler-api.ts'
import { schedulerCall, schedulerEvent } from '../messages/v1/codecs.ts'
import type { Form } from '../messages/v1/exchange.ts'
import { type Head, HttpClient } from './virtual-http.ts'

/** Timeout of SUBSCRIBE. After it the gateway ends, and the next gateway tries again. */
const ANSWER_LIMIT_MS = seconds(10)
const MAX_RECORD_BYTES = 64 * 1024 * 1024

class HttpGateway extends Actor {
  override readonly idPrefix = 'master'
  readonly #transport: Transport
  readonly #master: Address
  readonly #form: Form
  #stream: HttpClient | undefined
  #calls: HttpClient | undefined
  #streamId: string | undefined
  readonly serves = [serve(MasterScheduler, { call: (call, from) => this.#call(call, from) })]

  constructor(transport: Transport, master: Address, form: Form) {
    super()
    this.#transport = transport
    this.#master = master
    this.#form = form
  }

  protected override finalize(): void {
    this.#stream?.close()
    this.#calls?.close()
  }

  #call(call: Call, from: Pid): void {
    if (call.type !== 'SUBSCRIBE') {
      this.#calls ??= this.#connect(({ status, body }) => {
        if (status < 300) return
        if (body.startsWith('Failed to')) throw new Error(`${status} ${body}`)
        // The subscription is gone: the master has failed over, or another scheduler has taken over the framework.
        this.terminate()
      })
      return this.#calls.send(this.#request(call))
    }
    // A scheduler repeats SUBSCRIBE until it is answered.
    if (this.#stream) return
    const scheduler = this.ref(SchedulerEvents, from)
    const records = new RecordDecoder(MAX_RECORD_BYTES)
    this.#stream = this.#connect(
      ({ headers }) => {
        this.#streamId = headers?.['Mesos-Stream-Id']
        // Without a stream there is no leading master at present.
        if (this.#streamId === undefined) this.terminate()
      },
      bytes => {
        for (const record of records.take(bytes)) {
          const event =
            this.#form === 'json'
              ? schedulerEvent.fromJson(record)
              : schedulerEvent.fromProtobuf(record)
          scheduler.tell('event', event)
        }
      },
    )
    this.#stream.send(this.#request(call))
    this.delay(ANSWER_LIMIT_MS, () => {
      if (this.#streamId === undefined) this.terminate()
    })
  }

  #connect(
    answered: (response: Head) => void,
    piece: (bytes: Uint8Array) => void = () => {},
  ): HttpClient {
    return new HttpClient(this.#transport, this.#master, {
      answered: this.defer(answered),
      piece: this.defer(piece),
      closed: this.defer(() => this.terminate()),
    })
  }

  #request(call: Call) {
    const isJson = this.#form === 'json'
    const type = isJson ? 'application/json' : 'application/x-protobuf'
    return {
      method: 'POST',
      path: '/api/v1/scheduler',
      headers: {
        'content-type': type,
        accept: type,
        ...(call.type !== 'SUBSCRIBE' && { 'mesos-stream-id': this.#streamId ?? '' }),
      },
      body: isJson ? Buffer.from(schedulerCall.toJson(call)) : schedulerCall.toProtobuf(call),
    }
  }
}

/** Starts a gateway and a detector that names it as the leader. The gateway forwards the scheduler's calls to the real master over HTTP. */
export function startGateway(
  runtime: Runtime,
  transport: Transport,
  master: Address,
  form: Form,
): void {
  const leader = { id: 'gateway', ip: 0, port: 0, pid: pid('master', runtime.address) }
  runtime.spawn(new Detector({ id: leader.id, leader, masters: () => [] }), DETECTOR_ID)
  const next = (): void => {
    const gateway = runtime.spawn(new HttpGateway(transport, master, form), 'master')
    void runtime.wait(gateway).then(() => {
      // When the process ends, its detector ends too.
      if (runtime.actors.includes(DETECTOR_ID)) next()
    })
  }
  next()
}
