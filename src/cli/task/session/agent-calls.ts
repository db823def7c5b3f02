// Calls to an agent about a container. Some stream their request or response for the whole interactive session.

import { type ClientRequest, type IncomingMessage, request } from 'node:http'
import * as v from 'valibot'
import { messageOf, UserError } from '../../../base/errors.ts'
import { encodeRecord, RecordDecoder } from '../../../base/record-io.ts'
import { ProcessIO } from '../../../messages/agent-api.ts'
import type { ContainerID } from '../../../messages/ids.ts'
import type { Server } from '../../client/caller.ts'
import { connectionError, statusError } from '../../client/request.ts'

const JSON_TYPE = 'application/json'
const STREAM_TYPE = 'application/recordio'
const MAX_RECORD_BYTES = 4 * 1024 * 1024
const HEARTBEAT_MS = 30_000
const NS_PER_MS = 1_000_000
const NOT_FOUND = 404
const MAX_RESPONSE_BYTES = 1024 * 1024
const SLOW_NOTICE_MS = 5_000

export interface AgentOptions extends Server {
  /** Time without a response before a notice is printed. Default: 5 s. */
  readonly noticeAfterMs?: number
  /** Default: prints to standard error. */
  readonly notice?: (text: string) => void
}

const toStandardError = (text: string): unknown => process.stderr.write(`${text}\n`)

export class AgentCalls {
  readonly #o: AgentOptions

  constructor(options: AgentOptions) {
    this.#o = options
  }

  /** Makes a call and reads its whole response. Rejects with a `UserError` if it is refused. */
  async call(call: object): Promise<string> {
    return readBody(await this.#post(call, JSON_TYPE))
  }

  /** Makes a call whose response is the output of a program. */
  async output(call: object): Promise<AsyncIterable<ProcessIO>> {
    const { address, noticeAfterMs = SLOW_NOTICE_MS, notice = toStandardError } = this.#o
    const slowNotice = setTimeout(() => {
      notice(`The agent at ${address} has not responded yet; waiting. Press Ctrl-C to cancel.`)
    }, noticeAfterMs)
    try {
      return recordsOf(await this.#post(call, STREAM_TYPE))
    } finally {
      clearTimeout(slowNotice)
    }
  }

  /** Opens the input of a container. `ended` is called once, with the reason if the input was refused or broke off. */
  input(containerId: ContainerID, ended: (why: string | undefined) => void): ContainerInput {
    const call = this.#request({ 'content-type': STREAM_TYPE, 'message-content-type': JSON_TYPE })
    const done = once(ended)
    call.on('error', error => done(messageOf(error)))
    call.on('response', response => {
      // 404: a short command may have ended before its input arrived.
      if (response.statusCode === NOT_FOUND) {
        response.resume()
        return done(undefined)
      }
      readBody(response).then(
        () => done(undefined),
        (error: unknown) => done(messageOf(error)),
      )
    })
    return new ContainerInput(call, containerId)
  }

  async #post(call: object, accept: string): Promise<IncomingMessage> {
    const sent = this.#request({ 'content-type': JSON_TYPE, accept })
    sent.end(JSON.stringify(call))
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      sent.once('response', resolve)
      sent.once('error', error => reject(connectionError(this.#o.address, error)))
    })
    // If the agent refused the call, `readBody` rejects with the agent's reason.
    if (response.statusCode !== 200) await readBody(response)
    return response
  }

  #request(headers: Readonly<Record<string, string>>): ClientRequest {
    const { address, authorization } = this.#o
    return request(`http://${address}/api/v1`, {
      method: 'POST',
      headers: { ...headers, ...(authorization !== undefined && { authorization }) },
      // Each streaming call needs a connection of its own.
      agent: false,
    })
  }
}

/** The input of a container. */
export class ContainerInput {
  readonly #call: ClientRequest
  readonly #heartbeat: NodeJS.Timeout

  constructor(call: ClientRequest, containerId: ContainerID) {
    this.#call = call
    this.#send({ type: 'CONTAINER_ID', container_id: containerId })
    this.#heartbeat = setInterval(() => {
      const heartbeat = { interval: { nanoseconds: HEARTBEAT_MS * NS_PER_MS } }
      this.#io({ type: 'CONTROL', control: { type: 'HEARTBEAT', heartbeat } })
    }, HEARTBEAT_MS).unref()
  }

  /** Returns false if the caller should wait for `drained` before the next write. */
  write(data: Uint8Array): boolean {
    const text = Buffer.from(data).toString('base64')
    return this.#io({ type: 'DATA', data: { type: 'STDIN', data: text } })
  }

  drained(then: () => void): void {
    this.#call.once('drain', then)
  }

  /** Closes the program's standard input. */
  endOfInput(): void {
    this.#io({ type: 'DATA', data: { type: 'STDIN', data: '' } })
  }

  resize(size: { readonly rows: number; readonly columns: number }): void {
    this.#io({ type: 'CONTROL', control: { type: 'TTY_INFO', tty_info: { window_size: size } } })
  }

  close(): void {
    clearInterval(this.#heartbeat)
    this.#call.end()
  }

  #io(io: ProcessIO): boolean {
    return this.#send({ type: 'PROCESS_IO', process_io: io })
  }

  #send(attach: object): boolean {
    if (this.#call.destroyed || this.#call.writableEnded) return true
    const call = { type: 'ATTACH_CONTAINER_INPUT', attach_container_input: attach }
    return this.#call.write(encodeRecord(JSON.stringify(call)))
  }
}

async function* recordsOf(response: IncomingMessage): AsyncGenerator<ProcessIO> {
  const decoder = new RecordDecoder(MAX_RECORD_BYTES)
  try {
    for await (const chunk of response) {
      for (const record of decoder.take(chunk as Buffer)) {
        yield v.parse(ProcessIO, JSON.parse(new TextDecoder().decode(record)))
      }
    }
  } catch (error) {
    throw new UserError('unavailable', `Failed to read from the agent: ${messageOf(error)}.`)
  }
}

/** Resolves with the whole response. Rejects with the agent's message if the call was refused. */
async function readBody(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of response) {
    chunks.push(chunk as Buffer)
    bytes += (chunk as Buffer).length
    if (bytes > MAX_RESPONSE_BYTES)
      throw new UserError('unavailable', 'The response of the agent is too large.')
  }
  const text = Buffer.concat(chunks).toString()
  const { statusCode: status = 0 } = response
  if (status === 200) return text
  throw statusError('The agent', { status, text })
}

function once<A>(act: (value: A) => void): (value: A) => void {
  let isDone = false
  return value => {
    if (isDone) return
    isDone = true
    act(value)
  }
}
