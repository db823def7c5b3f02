// Clients that poll a master's state continuously, like dashboards, and one that polls its health.

import { Agent, type IncomingMessage, request } from 'node:http'
import { connect } from 'node:net'
import { serveCommands } from '../program.ts'
import { median } from '../statistics.ts'

const HEALTH_EVERY_MS = 20
const TIMES = 5

const PIECE_BYTES = 256 * 1024

let isPolling = false
let done: Promise<unknown> = Promise.resolve()

interface RequestOptions {
  readonly agent: Agent
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string
}

/** Resolves at the end of the response. */
function ask(
  url: string,
  { agent, headers = {}, body }: RequestOptions,
): Promise<{ ms: number; answer: IncomingMessage }> {
  const fromMs = performance.now()
  return new Promise((resolve, reject) => {
    const outgoing = request(
      url,
      { agent, headers, method: body === undefined ? 'GET' : 'POST' },
      answer => {
        answer.resume()
        answer.once('end', () => resolve({ ms: performance.now() - fromMs, answer }))
      },
    )
    outgoing.once('error', reject)
    outgoing.end(body)
  })
}

const pause = (ms: number): Promise<void> => new Promise(resolve => setTimeout(resolve, ms))
const oneConnection = (): Agent => new Agent({ keepAlive: true, maxSockets: 1 })

/**
 * Polls the state, and only counts the bytes of the responses. Twenty clients that parsed them
 * would use all CPUs.
 */
function poll(url: string): Promise<void> {
  const { hostname, port, host } = new URL(url)
  const requestText = `GET /state HTTP/1.1\r\nHost: ${host}\r\n\r\n`
  return new Promise((resolve, reject) => {
    let leftBytes = 0
    const take = (length: number, buffer: Uint8Array): boolean => {
      if (leftBytes === 0) {
        const piece = Buffer.from(buffer.buffer, buffer.byteOffset, length)
        const end = piece.indexOf('\r\n\r\n') + 4
        const [, size] = /^HTTP\/1\.1 200[^]*content-length: (\d+)/i.exec(
          piece.toString('latin1', 0, end),
        )!
        leftBytes = end + Number(size)
      }
      leftBytes -= length
      if (leftBytes === 0) {
        if (isPolling) socket.write(requestText)
        else socket.end()
      }
      return true
    }
    const onread = { buffer: Buffer.alloc(PIECE_BYTES), callback: take }
    const socket = connect({ host: hostname, port: Number(port), onread })
    socket.once('connect', () => socket.write(requestText))
    socket.once('close', () => resolve()).once('error', reject)
  })
}

const commands = serveCommands({
  /** Median response times of an idle master. */
  async answers({ url }: { url: string }) {
    const agent = oneConnection()
    const json = { 'content-type': 'application/json', accept: 'application/json' }
    const state = async () => (await ask(`${url}/state`, { agent })).ms
    const getState = async () =>
      (await ask(`${url}/api/v1`, { agent, headers: json, body: '{"type":"GET_STATE"}' })).ms
    const unchanged = async () => {
      const { answer } = await ask(`${url}/state`, { agent })
      const { ms, answer: second } = await ask(`${url}/state`, {
        agent,
        headers: { 'if-none-match': String(answer.headers.etag) },
      })
      if (second.statusCode !== 304) throw new Error(`answered ${second.statusCode}, not 304`)
      return ms
    }
    const often = async (once: () => Promise<number>): Promise<number> => {
      const all: number[] = []
      for (let i = 0; i < TIMES; i++) all.push(await once())
      return median(all)
    }
    const stateMs = await often(state)
    return { stateMs, getStateMs: await often(getState), unchangedMs: await often(unchanged) }
  },

  /** `count` clients ask for the state until `stop`, each again as soon as it has the answer. */
  poll({ url, count }: { url: string; count: number }): void {
    isPolling = true
    done = Promise.all(Array.from({ length: count }, () => poll(url)))
  },

  /** Asks whether the master is healthy until `stop`, and resolves to the times of all answers. */
  async health({ url }: { url: string }): Promise<readonly number[]> {
    isPolling = true
    const agent = oneConnection()
    const healthMs: number[] = []
    while (isPolling) {
      healthMs.push((await ask(`${url}/health`, { agent })).ms)
      await pause(HEALTH_EVERY_MS)
    }
    return healthMs
  },

  async stop(): Promise<void> {
    isPolling = false
    await done
  },
})

export type PollersProgram = typeof commands
