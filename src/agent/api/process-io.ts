// The output of a program as records for an HTTP client, with a heartbeat while there is no output.

import type { Clock, Timer } from '../../actors/clock.ts'
import type { ProcessIO } from '../../messages/agent-api.ts'
import { processIO } from '../../messages/v1/codecs.ts'
import { type Form, record } from '../../messages/v1/exchange.ts'
import type { Output, Outputs } from '../containers/spec/program-io.ts'

/** Longest time without a record, after which a heartbeat is sent; as in Mesos. */
const HEARTBEAT_MS = 30_000

const NS_PER_MS = 1_000_000

const HEARTBEAT: ProcessIO = {
  type: 'CONTROL',
  control: {
    type: 'HEARTBEAT',
    heartbeat: { interval: { nanoseconds: HEARTBEAT_MS * NS_PER_MS } },
  },
}

const dataOf = ({ stream, data }: Output): ProcessIO => ({
  type: 'DATA',
  data: { type: stream, data: Buffer.from(data).toString('base64') },
})

/** The body of a response. `left` is called when its reader has gone, or there is nothing more to read. */
export class ProcessIoStream implements AsyncIterable<Uint8Array> {
  readonly #outputs: AsyncIterator<Output>
  readonly #clock: Pick<Clock, 'delay'>
  readonly #onClose: () => void
  readonly #form: Form
  /** Whether the next output has been asked for and not been handed over. */
  #isPending = false
  #arrived: { readonly result: IteratorResult<Output> } | { readonly error: unknown } | undefined
  #wake = (): void => {}

  constructor(outputs: Outputs, clock: Pick<Clock, 'delay'>, onClose: () => void, form: Form) {
    this.#outputs = outputs[Symbol.asyncIterator]()
    this.#clock = clock
    this.#onClose = onClose
    this.#form = form
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    return {
      next: async () => {
        this.#requestNext()
        if (!this.#arrived) await this.#arrivalOrHeartbeat()
        const arrived = this.#arrived
        // The output that was asked for is still to come.
        if (!arrived) return this.#piece(HEARTBEAT)
        this.#arrived = undefined
        this.#isPending = false
        if ('error' in arrived) throw arrived.error
        if (!arrived.result.done) return this.#piece(dataOf(arrived.result.value))
        this.#onClose()
        return { done: true, value: undefined }
      },
      return: async () => {
        this.#onClose()
        // A source that nobody has begun to read would not notice its end, and keep its pipes open: so begin to read it.
        this.#requestNext()
        // The source may be waiting for output. It notices its end after that.
        void this.#outputs.return?.()
        return { done: true, value: undefined }
      },
    }
  }

  #piece(io: ProcessIO): IteratorResult<Uint8Array> {
    return { done: false, value: record(processIO, this.#form, io) }
  }

  #requestNext(): void {
    if (this.#isPending) return
    this.#isPending = true
    this.#outputs.next().then(
      result => {
        this.#arrived = { result }
        this.#wake()
      },
      (error: unknown) => {
        this.#arrived = { error }
        this.#wake()
      },
    )
  }

  #arrivalOrHeartbeat(): Promise<void> {
    return new Promise(resolve => {
      const timer: Timer = this.#clock.delay(HEARTBEAT_MS, resolve)
      this.#wake = () => {
        timer.cancel()
        resolve()
      }
    })
  }
}
