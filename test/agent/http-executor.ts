// An executor that speaks Mesos' executor API over HTTP, in a simulated world.

import type { HttpResponse } from '../../src/actors/http.ts'
import { RecordDecoder } from '../../src/base/record-io.ts'
import { bytes, JSON_TYPE } from './api/fixture.ts'
import type { Scene } from './world.ts'

const IDS = { framework_id: { value: 'F1' }, executor_id: { value: 'ex' } }

let serial = 0
/** A uuid as executors make them: 16 bytes in base64. */
export const uuid = (): string => Buffer.from(String(++serial).padStart(16, '0')).toString('base64')

export class HttpExecutor {
  readonly events: { readonly type: string }[] = []
  readonly #s: Scene
  #hangUp: (() => void) | undefined
  isOpen = false

  constructor(s: Scene) {
    this.#s = s
  }

  get seen(): string[] {
    return this.events.map(({ type }) => type)
  }

  /** Makes a call. Resolves to the answer; a stream is read from then on. */
  async call(
    call: object | string,
    headers: object = {},
    more: object = {},
  ): Promise<HttpResponse> {
    const body = typeof call === 'string' ? call : JSON.stringify({ ...IDS, ...call })
    const answer = this.#s.agent.http({
      method: 'POST',
      path: '/api/v1/executor',
      query: new URLSearchParams(),
      headers: { ...JSON_TYPE, ...headers },
      body: bytes(body),
      ...more,
    })
    await this.#s.world.settle()
    const response = await answer
    if (response.stream) void this.#read(response.stream)
    await this.#s.world.settle()
    return response
  }

  subscribe(known: object = {}, headers: object = {}): Promise<HttpResponse> {
    return this.call({ type: 'SUBSCRIBE', subscribe: known }, headers)
  }

  async update(task: string, state: string, more: object = {}): Promise<HttpResponse> {
    const status = { task_id: { value: task }, state, source: 'SOURCE_EXECUTOR', uuid: uuid() }
    return this.call({ type: 'UPDATE', update: { status: { ...status, ...more } } })
  }

  /** Closes the stream, as a client does that dies. */
  hangUp(): void {
    this.#hangUp?.()
  }

  async #read(stream: AsyncIterable<string | Uint8Array>): Promise<void> {
    const iterator = stream[Symbol.asyncIterator]()
    this.#hangUp = () => void iterator.return!()
    this.isOpen = true
    for (;;) {
      const { done, value } = await iterator.next()
      if (done) break
      // One record is one piece: clients of Mesos rely on that.
      const decoder = new RecordDecoder(1_000_000)
      const records = decoder.take(value as Uint8Array)
      if (records.length !== 1) throw new Error(`${records.length} records in one piece`)
      this.events.push(JSON.parse(new TextDecoder().decode(records[0])))
    }
    this.isOpen = false
  }
}
