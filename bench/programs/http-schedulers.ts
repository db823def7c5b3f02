// Frameworks as in `schedulers.ts` that speak the scheduler API over HTTP, in JSON or protobuf.

import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { RecordDecoder } from '../../src/base/record-io.ts'
import type { Offer } from '../../src/messages/offer.ts'
import type { Call, Event } from '../../src/messages/scheduler-api.ts'
import type { TaskStatus } from '../../src/messages/status.ts'
import { schedulerCall, schedulerEvent } from '../../src/messages/v1/codecs.ts'
import type { Form } from '../../src/messages/v1/exchange.ts'
import { HttpCalls } from '../http-calls.ts'
import { serveCommands } from '../program.ts'
import { tasksFor } from '../small-tasks.ts'

const CONNECTIONS = 32
/** No more tasks are launched while so many have not ended. It is as many as 1,000 agents have room for. */
const MAX_TASKS = 20_000
const MAX_RECORD_BYTES = 256 * 1024 * 1024
const TYPES = { json: 'application/json', protobuf: 'application/x-protobuf' } as const

let isLaunching = false
let launched = 0
let ended = 0
let offersSeen = 0
let messages = 0
/** When each task was launched whose delay is measured. */
const launchedAtMs = new Map<string, number>()
let delaysMs: number[] = []

class HttpScheduler {
  readonly #form: Form
  readonly #held = new Map<string, Offer>()
  #id: { readonly value: string } | undefined
  #calls!: HttpCalls

  constructor(form: Form) {
    this.#form = form
  }

  async subscribe(port: number, name: string): Promise<void> {
    const type = TYPES[this.#form]
    const asked = request({
      port,
      host: '127.0.0.1',
      path: '/api/v1/scheduler',
      method: 'POST',
      headers: { 'content-type': type, accept: type },
    })
    const framework_info = { name, user: 'nobody' }
    asked.end(this.#encode({ type: 'SUBSCRIBE', subscribe: { framework_info } }))
    const [answer] = (await once(asked, 'response')) as [IncomingMessage]
    const stream = answer.headers['mesos-stream-id']
    if (answer.statusCode !== 200) throw new Error(`SUBSCRIBE is answered ${answer.statusCode}`)
    const headers = `Content-Type: ${type}\r\nMesos-Stream-Id: ${String(stream)}\r\n`
    this.#calls = new HttpCalls(port, headers, CONNECTIONS)
    const records = new RecordDecoder(MAX_RECORD_BYTES)
    answer.on('data', (piece: Buffer) => {
      for (const record of records.take(piece)) this.#serve(this.#decode(record))
    })
    while (!this.#id) await tick()
  }

  /** Fills the offers that are there, as far as tasks are wanted. */
  use(): void {
    for (const [id, offer] of this.#held) {
      if (!isLaunching || launched - ended >= MAX_TASKS) return
      this.#held.delete(id)
      this.#fill(offer)
    }
  }

  /** Launches one task. False if there is no offer. */
  launchOne(): boolean {
    const [offer] = this.#held.values()
    if (!offer) return false
    this.#held.delete(offer.id.value)
    launchedAtMs.set(this.#fill(offer, 1)!, performance.now())
    return true
  }

  #serve(event: Event): void {
    switch (event.type) {
      case 'SUBSCRIBED':
        this.#id = event.subscribed.framework_id
        return
      case 'OFFERS': {
        const { offers = [] } = event.offers
        messages++
        offersSeen += offers.length
        for (const offer of offers) this.#held.set(offer.id.value, offer)
        return this.use()
      }
      case 'RESCIND':
        this.#held.delete(event.rescind.offer_id.value)
        return
      case 'UPDATE':
        return this.#update(event.update.status)
      case 'HEARTBEAT':
        return
      default:
        throw new Error(`unexpected: ${JSON.stringify(event)}`)
    }
  }

  #update({ task_id, agent_id, uuid, state, message }: TaskStatus): void {
    // And the acknowledgement that follows.
    messages += 2
    if (state === 'TASK_FINISHED') {
      ended++
      const fromMs = launchedAtMs.get(task_id.value)
      if (fromMs !== undefined) delaysMs.push(performance.now() - fromMs)
      launchedAtMs.delete(task_id.value)
    } else if (state !== 'TASK_RUNNING') {
      throw new Error(`${task_id.value}: ${state}: ${message}`)
    }
    const acknowledge = { agent_id: agent_id!, task_id, uuid: uuid! }
    this.#call({ type: 'ACKNOWLEDGE', acknowledge })
    if (state === 'TASK_FINISHED') this.use()
  }

  /** Returns the id of the last task. */
  #fill(offer: Offer, most?: number): string | undefined {
    const task_infos = tasksFor(offer, most)
    messages++
    launched += task_infos.length
    this.#call({
      type: 'ACCEPT',
      accept: {
        offer_ids: [offer.id],
        operations: [{ type: 'LAUNCH', launch: { task_infos } }],
        filters: { refuse_seconds: 0 },
      },
    })
    return task_infos.at(-1)?.task_id.value
  }

  #call(call: Call): void {
    this.#calls.send(this.#encode({ ...call, framework_id: this.#id }))
  }

  #encode(call: Call): Uint8Array {
    return this.#form === 'json'
      ? Buffer.from(JSON.stringify(call))
      : schedulerCall.toProtobuf(call)
  }

  #decode(record: Uint8Array): Event {
    return this.#form === 'json'
      ? (JSON.parse(Buffer.from(record).toString()) as Event)
      : schedulerEvent.fromProtobuf(record)
  }
}

const schedulers: HttpScheduler[] = []

const commands = serveCommands({
  /** Starts `count` frameworks; resolves when all are subscribed. */
  async start(o: { master: string; count: number; form: Form }): Promise<void> {
    const port = Number(o.master.split(':')[1])
    for (let i = 1; i <= o.count; i++) {
      const scheduler = new HttpScheduler(o.form)
      await scheduler.subscribe(port, `bench-${i}`)
      schedulers.push(scheduler)
    }
  },

  launch(): void {
    isLaunching = true
    for (const scheduler of schedulers) scheduler.use()
  },

  /** Launches no more; resolves when all tasks have ended. */
  async stop(): Promise<void> {
    isLaunching = false
    while (ended < launched) await tick()
  },

  count: () => ({ offers: offersSeen, launched, messages }),

  /** Launches so many tasks a second, one at a time; resolves to the times until each has finished. */
  async pace({ perSecond, forMs }: { perSecond: number; forMs: number }): Promise<number[]> {
    delaysMs = []
    const fromMs = performance.now()
    for (let i = 0; i < (perSecond * forMs) / 1_000; i++) {
      while (performance.now() < fromMs + (i * 1_000) / perSecond) await tick(1)
      schedulers.some(scheduler => scheduler.launchOne())
    }
    while (ended < launched) await tick()
    return delaysMs
  },
})

export type HttpSchedulersProgram = typeof commands

function tick(ms = 10): Promise<void> {
  return new Promise(resolve => setTimeout(resolve, ms))
}
