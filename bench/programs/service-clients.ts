// Clients that find a service's instances through `mesos-dns`, and clients that poll its scheduler.

import { Agent, get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '../../src/base/errors.ts'
import { serveCommands } from '../program.ts'

/** The TTL of the names. */
const TTL_MS = 1_000
const TIMEOUT_MS = 5_000

interface Endpoint {
  readonly ip: string
  readonly port: string
}

/** A page that is polled, with a pause after each response. */
export interface Page {
  readonly url: string
  readonly pauseMs: number
}

let isRunning = false
let sent = 0
let lost = 0
const reasons = new Map<string, number>()
/** By page: how long each answer took. */
let latencies: number[][] = []
let running: Promise<unknown>[] = []

/** Reads an answer to its end. Rejects unless the status is 200. */
function read(url: string, agent: Agent | false, timeout = 0): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const request = get(url, { agent, timeout }, answer => {
      const pieces: Buffer[] = []
      answer.on('data', (piece: Buffer) => pieces.push(piece))
      answer.once('error', reject)
      answer.once('end', () => {
        if (answer.statusCode === 200) resolve(Buffer.concat(pieces))
        else reject(new Error(`status ${answer.statusCode}`))
      })
    })
    request.once('timeout', () => request.destroy(new Error('timeout')))
    request.once('error', reject)
  })
}

async function endpointsOf(url: string, agent: Agent): Promise<readonly Endpoint[]> {
  const endpoints = JSON.parse(String(await read(url, agent))) as readonly Endpoint[]
  // Mesos-DNS has one empty entry where there is none.
  return endpoints.filter(({ port }) => port !== '')
}

/** Requests are not retried: a failure counts as lost. */
async function visit({ ip, port }: Endpoint): Promise<void> {
  sent++
  try {
    await read(`http://${ip}:${port}/`, false, TIMEOUT_MS)
  } catch (error) {
    lost++
    const reason = messageOf(error).replace(/ [\d.:]+$/, '')
    reasons.set(reason, (reasons.get(reason) ?? 0) + 1)
  }
}

async function poll({ url, pauseMs }: Page, times: number[]): Promise<void> {
  const agent = new Agent({ keepAlive: true })
  while (isRunning) {
    const fromMs = performance.now()
    await read(url, agent)
    times.push(performance.now() - fromMs)
    await sleep(pauseMs)
  }
  agent.destroy()
}

/** The endpoints of a service, resolved again after the TTL. */
class Names {
  readonly #url: string
  readonly #agent = new Agent({ keepAlive: true })
  #resolvedAtMs = -Infinity
  #endpoints: Promise<readonly Endpoint[]> = Promise.resolve([])

  constructor(url: string) {
    this.#url = url
  }

  endpoints(): Promise<readonly Endpoint[]> {
    const nowMs = performance.now()
    if (nowMs - this.#resolvedAtMs >= TTL_MS) {
      this.#resolvedAtMs = nowMs
      this.#endpoints = endpointsOf(this.#url, this.#agent)
    }
    return this.#endpoints
  }

  close(): void {
    this.#agent.destroy()
  }
}

/** Sends requests at a steady pace, each to any instance that the names lead to. The next request does not wait for the last answer. */
async function visitAll(url: string, perSecond: number): Promise<void> {
  const names = new Names(url)
  const visits = new Set<Promise<void>>()
  const fromMs = performance.now()
  while (isRunning) {
    while (sent < ((performance.now() - fromMs) / 1_000) * perSecond) {
      const endpoints = await names.endpoints()
      const endpoint = endpoints[Math.floor(Math.random() * endpoints.length)]
      if (!endpoint) throw new Error('DNS returned no instance')
      const visited = visit(endpoint)
      visits.add(visited)
      void visited.then(() => visits.delete(visited))
    }
    await sleep(1)
  }
  await Promise.all(visits)
  names.close()
}

const commands = serveCommands({
  /** Number of instances in DNS. */
  async found({ names }: { names: string }): Promise<number> {
    return (await endpointsOf(names, new Agent())).length
  },

  /** Visits a service, and polls pages, until `stop`. `names`: the address that lists the service's instances. */
  start(o: { names: string; perSecond: number; pages: readonly Page[] }): void {
    isRunning = true
    sent = 0
    lost = 0
    reasons.clear()
    latencies = o.pages.map(() => [])
    running = [
      visitAll(o.names, o.perSecond),
      ...o.pages.map((page, i) => poll(page, latencies[i]!)),
    ]
  },

  async stop() {
    isRunning = false
    await Promise.all(running)
    return { sent, lost, reasons: [...reasons], latencies }
  },
})

export type ServiceClientsProgram = typeof commands
