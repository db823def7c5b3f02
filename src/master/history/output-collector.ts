// Fetches the last output of each failed task from its agent, so that it outlives the sandbox and
// the agent. The queue is bounded: if too many tasks fail concurrently, the oldest are dropped.

import { addressOf, type Pid, pid } from '../../actors/pid.ts'
import { rateLimited } from '../../base/log.ts'
import type { RetainedOutput } from '../../messages/history.ts'
import type { Task } from '../../messages/task.ts'
import type { MasterContext } from '../state/context.ts'
import type { FrameworkRecord } from '../state/records.ts'
import { runKey } from './terminated-tasks.ts'
import type { Journal } from './journal.ts'
import { OutputStore } from './output-store.ts'
import { type FilesRef, readTails } from './output-reader.ts'

/** Delay before each round of reads. A task's logger may still be writing when its end is reported. */
const ROUND_MS = 100
/** Number of tasks whose output is read in a round. */
const TASKS_PER_ROUND = 10
const MAX_WAITING = 300
const WARNING_INTERVAL_MS = 60_000

export interface OutputCollectorOptions {
  readonly maxBytes: number
  readonly journal: Journal
  readonly filesOf: (of: Pid) => FilesRef
}

export class OutputCollector {
  readonly store: OutputStore
  readonly #m: MasterContext
  readonly #options: OutputCollectorOptions
  /** Tasks whose output is read next, with their frameworks; the oldest first. */
  readonly #waiting = new Map<Task, FrameworkRecord>()
  readonly #rateLimited: ReturnType<typeof rateLimited>
  #isRunning = false
  #missed = 0

  constructor(m: MasterContext, options: OutputCollectorOptions) {
    this.#m = m
    this.#options = options
    this.store = new OutputStore(options.maxBytes)
    this.#rateLimited = rateLimited(() => m.monotonicMs(), WARNING_INTERVAL_MS)
  }

  /** Number of failed tasks whose output was not read, since too many failed concurrently. */
  get missed(): number {
    return this.#missed
  }

  /** Called when a task has ended badly. `isOld`: the task ended long ago, so it must not displace a task that has just ended. */
  failed(framework: FrameworkRecord, task: Task, isOld = false): void {
    if (this.#options.maxBytes === 0) return
    if (isOld && this.#waiting.size >= MAX_WAITING / 2) return
    // The end of a short task is often reported twice: first without the reason.
    if (this.#waiting.has(task)) return
    this.#waiting.set(task, framework)
    if (this.#waiting.size > MAX_WAITING) {
      const [oldest] = this.#waiting.keys()
      this.#waiting.delete(oldest!)
      this.#missed++
      this.#rateLimited(repeats => {
        const why = 'too many tasks failed concurrently, retaining output of the latest only'
        this.#m.log.warn({ missed: this.#missed, ...repeats }, why)
      })
    }
    if (this.#isRunning) return
    this.#isRunning = true
    this.#m.delay(ROUND_MS, () => this.#round())
  }

  #round(): void {
    for (const [task, framework] of [...this.#waiting].slice(0, TASKS_PER_ROUND)) {
      this.#waiting.delete(task)
      void this.#read(framework, task)
    }
    this.#isRunning = this.#waiting.size > 0
    if (this.#isRunning) this.#m.delay(ROUND_MS, () => this.#round())
  }

  /** The record is kept even without output: it says how the task ended. */
  async #read(framework: FrameworkRecord, task: Task): Promise<void> {
    const { state } = this.#m
    const agent = state.agents.get(task.agent_id.value)
    const tails = agent?.connected
      ? await readTails(this.#options.filesOf(pid('files', addressOf(agent.pid))), task)
      : {}
    const info = state.agentInfo(task.agent_id.value)
    const output: RetainedOutput = {
      framework: framework.info,
      task,
      ...(info && { hostname: info.hostname }),
      ...(info?.port !== undefined && { port: info.port }),
      time: this.#m.nowSeconds(),
      ...tails,
    }
    // The task may have run again meanwhile and its output be read already: the later end counts.
    if (!tails.stdout && this.store.has(framework.id, task.task_id.value, runKey(task))) return
    this.#options.journal.append(this.store.add(output))
  }
}
