// The build farm: workers run as tasks, and each runs one build after the other. How many workers there are is decided as in the example
// `build-farm`; only the builds are virtual.

import { Fifo } from '../../../src/base/fifo.ts'
import { isTerminal, type Offer, type TaskInfo, type TaskStatus } from 'mesos-ts'
import { nextWorker, staffing, type StaffingRules, type Worker } from '../../build-farm/staffing.ts'
import type { Build } from '../load.ts'
import { type OpenWork, TeamScheduler } from './team.ts'

interface WaitingBuild {
  readonly durationMs: number
  readonly work: OpenWork
}

interface BuildWorker extends Worker {
  readonly id: string
  state: Worker['state']
  sinceMs: number
  build: WaitingBuild | undefined
}

/** Scheduling rounds per day: one every five seconds of a full day. */
const ROUNDS_PER_DAY = 24 * 60 * 12
/** An idle worker ends after three minutes of a full day. */
const IDLE_ROUNDS = 36
const START_ROUNDS = 120

export class BuildTeam extends TeamScheduler {
  override readonly team = 'builds'
  readonly #workers = new Map<string, BuildWorker>()
  readonly #idle = new Set<BuildWorker>()
  readonly #waiting = new Fifo<WaitingBuild>()

  override get waiting(): number {
    return this.#waiting.length
  }

  get #roundMs(): number {
    return this.load.dayMs / ROUNDS_PER_DAY
  }

  protected override initialize(): void | Promise<void> {
    this.play<Build>(this.load.builds, ({ durationMs }) => {
      this.#waiting.push({ durationMs, work: this.submit() })
      this.#assign()
    })
    this.#schedule()
    return super.initialize()
  }

  #schedule(): void {
    const rules: StaffingRules = {
      most: Number.POSITIVE_INFINITY,
      idleMs: IDLE_ROUNDS * this.#roundMs,
      startMs: START_ROUNDS * this.#roundMs,
    }
    const workers = [...this.#workers.values()]
    const { start, end } = staffing(this.#waiting.length, workers, rules, this.nowMs)
    for (const worker of end) this.#stopWorker(worker)
    for (let i = 0; i < start; i++) {
      const id = this.addTask('worker')
      const worker = { id, state: 'wanted', sinceMs: this.nowMs, build: undefined } as const
      this.#workers.set(id, worker)
    }
    this.delay(this.#roundMs, () => this.#schedule())
  }

  #stopWorker(worker: BuildWorker): void {
    this.#idle.delete(worker)
    const value = worker.id
    if (this.queue.remove({ value })) this.#workers.delete(value)
    else {
      this.#setState(worker, 'ending')
      this.kill({ value })
    }
  }

  protected override offers(offers: readonly Offer[]): void {
    for (const { task_id } of this.queue.launch(offers)) this.#launched(task_id)
  }

  #launched({ value }: TaskInfo['task_id']): void {
    const worker = this.#workers.get(value)
    if (worker) this.#setState(worker, 'starting')
  }

  protected override update({ task_id, state }: TaskStatus): void {
    const worker = this.#workers.get(task_id.value)
    if (!worker) return
    if (state === 'TASK_RUNNING' && worker.state === 'starting') this.#setIdle(worker)
    if (!isTerminal(state)) return
    this.#workers.delete(worker.id)
    this.#idle.delete(worker)
    const { build } = worker
    worker.build = undefined
    if (!build) return
    // The build has to begin again, behind those that wait already.
    build.work.startedMs = undefined
    this.#waiting.push(build)
  }

  #setIdle(worker: BuildWorker): void {
    this.#setState(worker, 'idle')
    this.#idle.add(worker)
    this.#assign()
  }

  /** Gives waiting builds to idle workers. */
  #assign(): void {
    while (this.#waiting.length > 0 && this.#idle.size > 0) {
      const worker = nextWorker([...this.#idle])
      const build = worker && this.#waiting.shift()
      if (!build) return
      this.#idle.delete(worker)
      this.#setState(worker, 'busy')
      worker.build = build
      build.work.startedMs = this.nowMs
      this.delay(build.durationMs, () => this.#built(worker, build))
    }
  }

  #built(worker: BuildWorker, build: WaitingBuild): void {
    if (worker.build !== build) return
    build.work.endedMs = this.nowMs
    worker.build = undefined
    this.#setIdle(worker)
  }

  #setState(worker: BuildWorker, state: Worker['state']): void {
    worker.state = state
    worker.sinceMs = this.nowMs
  }
}
