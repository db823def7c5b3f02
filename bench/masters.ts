// Three real masters over loopback that elect a leader by their replicated log. Their log records say how long each step takes.

import { type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePorts } from './ports.ts'
import type { Scope } from './scope.ts'

const PROGRAM = 'dist/mesos-master.js'
const MASTERS = 3
const TIMEOUT_MS = 30_000
const POLL_MS = 2
/** After this time a started master knows who leads, and may vote. It is a little longer than the interval of lease renewals. */
const SETTLE_MS = 1_500

/** The steps of a failover, in order, and the log records that mark them. */
const STEPS = [
  ['the followers detect the failure', /^the leader's process is gone$/],
  ['a new leader is elected', /^elected$/],
  ['it becomes the log coordinator', /^the coordinator is elected$/],
  ['its first write is committed', /^leading$/],
] as const
export const STEP_NAMES: readonly string[] = STEPS.map(([name]) => name)
export const LEADS = STEP_NAMES.at(-1)!

interface Line {
  readonly master: number
  readonly step: string
  readonly atMs: number
}

interface Running {
  readonly child: ChildProcess
  votes: boolean
}

/** The time of each step, in milliseconds after the kill. */
export type Failover = ReadonlyMap<string, number>

export class Masters {
  readonly #scope: Scope
  readonly #dirs: readonly string[]
  readonly #ports: readonly number[]
  readonly #running: Running[] = []
  #lines: Line[] = []

  private constructor(scope: Scope, dirs: readonly string[], ports: readonly number[]) {
    this.#scope = scope
    this.#dirs = dirs
    this.#ports = ports
  }

  /** Starts the masters. Before that, `prepare` may fill their directories. Resolves when one of them leads. */
  static async open(
    scope: Scope,
    prepare?: (dirs: readonly string[]) => unknown,
  ): Promise<Masters> {
    if (!existsSync(PROGRAM)) throw new Error(`${PROGRAM} is missing: npm run build`)
    const folder = scope.temporaryFolder()
    const dirs = Array.from({ length: MASTERS }, (_, i) => join(folder, String(i)))
    for (const dir of dirs) mkdirSync(dir)
    await prepare?.(dirs)
    const masters = new Masters(scope, dirs, await freePorts(MASTERS))
    for (let i = 0; i < MASTERS; i++) masters.#start(i)
    await masters.#until(() => masters.leader !== undefined && masters.#allVote(), 'a leader')
    return masters
  }

  /** The master that was elected last. */
  get leader(): number | undefined {
    return this.#lines.findLast(line => line.step === LEADS)?.master
  }

  addressOf(master: number): string {
    return `127.0.0.1:${this.#ports[master]}`
  }

  /** Kills the leading master, waits until another one leads, and starts the killed one again. */
  async failover(): Promise<Failover> {
    await sleep(SETTLE_MS)
    const leader = this.leader!
    const { child } = this.#running[leader]!
    this.#lines = []
    const killedMs = performance.timeOrigin + performance.now()
    child.kill('SIGKILL')
    await this.#until(() => this.leader !== undefined, 'a new leader')
    const times = new Map<string, number>()
    for (const { step, atMs } of this.#lines) {
      if (!times.has(step)) times.set(step, atMs - killedMs)
    }
    if (child.exitCode === null && child.signalCode === null) await once(child, 'exit')
    this.#start(leader)
    await this.#until(() => this.#allVote(), 'the restart of the killed master')
    return times
  }

  #allVote(): boolean {
    return this.#running.every(({ votes }) => votes)
  }

  #start(master: number): void {
    const child = this.#scope.start(
      process.execPath,
      [
        PROGRAM,
        '--ip=127.0.0.1',
        `--port=${this.#ports[master]}`,
        `--work_dir=${this.#dirs[master]}`,
        `--masters=${this.#ports.map(port => `127.0.0.1:${port}`).join()}`,
        '--log_format=json',
      ],
      { stdio: ['ignore', 'ignore', 'pipe'] },
    )
    const running = { child, votes: false }
    this.#running[master] = running
    createInterface({ input: child.stderr! }).on('line', line => {
      // A line that is no log record says why the master cannot start.
      if (!line.startsWith('{')) throw new Error(`master ${master}: ${line}`)
      const record = JSON.parse(line) as { time: number; msg: string }
      // A replica that had voted before its process ended may vote again as soon as it listens.
      if (record.msg === 'listening') running.votes = true
      const found = STEPS.find(([, pattern]) => pattern.test(record.msg))
      if (found) this.#lines.push({ master, step: found[0], atMs: record.time })
    })
  }

  async #until(reached: () => boolean, what: string): Promise<void> {
    const endMs = performance.now() + TIMEOUT_MS
    while (!reached()) {
      if (performance.now() > endMs)
        throw new Error(`timed out after ${TIMEOUT_MS} ms waiting for ${what}`)
      await sleep(POLL_MS)
    }
  }
}

/** The median of each step. */
export function stepsText(all: readonly Failover[], median: (values: number[]) => number): string {
  return STEP_NAMES.map(step => {
    const ms = median(all.flatMap(times => times.get(step) ?? []))
    return `  ${String(Math.round(ms)).padStart(5)} ms  ${step}`
  }).join('\n')
}
