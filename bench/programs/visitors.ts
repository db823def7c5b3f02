// Clients of a service that find its instances by `mesos-dns`, as docs/using/dns.md tells them to; and people who look at its scheduler.

import { Agent, get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '../../src/base/errors.ts'
import { serveCommands } from '../program.ts'

/** Names may be remembered for so long, by their TTL. */
const REMEMBERED_MS = 1_000
/** An instance that takes longer has not answered. */
const TIMEOUT_MS = 5_000

interface Place {
  readonly ip: string
  readonly port: string
}

/** A page that somebody looks at again and again, with a pause after each answer. */
export interface Page {
  readonly url: string
  readonly pauseMs: number
}

let isAsking = false
let sent = 0
let lost = 0
const reasons = new Map<string, number>()
/** By page: how long each answer took. */
let looks: number[][] = []
let going: Promise<unknown>[] = []

/** Reads an answer to its end. Rejects unless the status is 200. */
function read(url: string, agent: Agent | false, timeout = 0): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const asked = get(url, { agent, timeout }, answer => {
      const pieces: Buffer[] = []
      answer.on('data', (piece: Buffer) => pieces.push(piece))
      answer.once('error', reject)
      answer.once('end', () => {
        if (answer.statusCode === 200) resolve(Buffer.concat(pieces))
        else reject(new Error(`status ${answer.statusCode}`))
      })
    })
    asked.once('timeout', () => asked.destroy(new Error('no answer in time')))
    asked.once('error', reject)
  })
}

async function placesOf(url: string, agent: Agent): Promise<readonly Place[]> {
  const places = JSON.parse(String(await read(url, agent))) as readonly Place[]
  // Mesos-DNS has one empty entry where there is none.
  return places.filter(({ port }) => port !== '')
}

/** A request that is not answered by the first instance it goes to is lost: nobody tries again. */
async function visit({ ip, port }: Place): Promise<void> {
  sent++
  try {
    await read(`http://${ip}:${port}/`, false, TIMEOUT_MS)
  } catch (error) {
    lost++
    const reason = messageOf(error).replace(/ [\d.:]+$/, '')
    reasons.set(reason, (reasons.get(reason) ?? 0) + 1)
  }
}

async function look({ url, pauseMs }: Page, times: number[]): Promise<void> {
  const agent = new Agent({ keepAlive: true })
  while (isAsking) {
    const fromMs = performance.now()
    await read(url, agent)
    times.push(performance.now() - fromMs)
    await sleep(pauseMs)
  }
  agent.destroy()
}

/** The places of a service, asked for anew when the last answer is too old. */
class Names {
  readonly #url: string
  readonly #agent = new Agent({ keepAlive: true })
  #askedAtMs = -Infinity
  #places: Promise<readonly Place[]> = Promise.resolve([])

  constructor(url: string) {
    this.#url = url
  }

  places(): Promise<readonly Place[]> {
    const nowMs = performance.now()
    if (nowMs - this.#askedAtMs >= REMEMBERED_MS) {
      this.#askedAtMs = nowMs
      this.#places = placesOf(this.#url, this.#agent)
    }
    return this.#places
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
  while (isAsking) {
    while (sent < ((performance.now() - fromMs) / 1_000) * perSecond) {
      const places = await names.places()
      const place = places[Math.floor(Math.random() * places.length)]
      if (!place) throw new Error('the names lead to no instance')
      const visited = visit(place)
      visits.add(visited)
      void visited.then(() => visits.delete(visited))
    }
    await sleep(1)
  }
  await Promise.all(visits)
  names.close()
}

const commands = serveCommands({
  /** How many instances the names lead to. */
  async found({ names }: { names: string }): Promise<number> {
    return (await placesOf(names, new Agent())).length
  },

  /** Visits a service, and looks at pages, until `stop`. `names`: the address that lists the service's instances. */
  start(o: { names: string; perSecond: number; pages: readonly Page[] }): void {
    isAsking = true
    sent = 0
    lost = 0
    reasons.clear()
    looks = o.pages.map(() => [])
    going = [visitAll(o.names, o.perSecond), ...o.pages.map((page, i) => look(page, looks[i]!))]
  },

  async stop() {
    isAsking = false
    await Promise.all(going)
    return { sent, lost, reasons: [...reasons], looks }
  },
})

export type VisitorsProgram = typeof commands
