// After a failover, fetches completed tasks from the agents, since the registry does not store
// them. Agents are queried one at a time, so that thousands of them add little load.

import type { Pid } from '../../actors/pid.ts'
import { AskError, type Ref } from '../../actors/protocol.ts'
import { Fifo } from '../../base/fifo.ts'
import type { AgentHistory } from '../../messages/history.ts'
import type { MasterContext } from '../state/context.ts'
import type { FrameworkRecord } from '../state/records.ts'
import type { Task } from '../../messages/task.ts'
import { mergeCompleted } from './completed.ts'

export type HistoryRef = Ref<(typeof AgentHistory)['entries']>

/** Delay before the first agent is asked. Returning schedulers, and agents that report running tasks, are more urgent. */
const INITIAL_DELAY_MS = 1_000
const PAUSE_MS = 20
const REQUEST_TIMEOUT_MS = 10_000

export class CompletedTaskFetcher {
  readonly #m: MasterContext
  readonly #refOf: (of: Pid) => HistoryRef
  readonly #found: (framework: FrameworkRecord, task: Task) => void
  readonly #waiting = new Fifo<string>()
  #isRunning = false

  /** `found`: called with each task that this master did not know. */
  constructor(
    m: MasterContext,
    refOf: (of: Pid) => HistoryRef,
    found: (framework: FrameworkRecord, task: Task) => void,
  ) {
    this.#m = m
    this.#refOf = refOf
    this.#found = found
  }

  /** Called when an agent reregisters that is not in this master's state. */
  returned(agentId: string): void {
    this.#waiting.push(agentId)
    if (this.#isRunning) return
    this.#isRunning = true
    this.#m.delay(INITIAL_DELAY_MS, () => this.#next())
  }

  async #next(): Promise<void> {
    const agentId = this.#waiting.shift()
    this.#isRunning = agentId !== undefined
    if (agentId === undefined) return
    await this.#fetch(agentId)
    this.#m.delay(PAUSE_MS, () => this.#next())
  }

  /** Fetches an agent's completed tasks. Stops early when the master's lists are full of tasks that ended later. */
  async #fetch(agentId: string): Promise<void> {
    for (let skip = 0; ; ) {
      const agent = this.#m.state.agents.get(agentId)
      if (!agent?.connected) return
      try {
        const limit = { timeoutMs: REQUEST_TIMEOUT_MS }
        const past = await this.#refOf(agent.pid).ask('completed', { skip }, limit)
        const { frameworks = [], tasks = [], left } = past
        const { added, isFull } = mergeCompleted(this.#m, { frameworks, tasks })
        for (const [framework, task] of added) this.#found(framework, task)
        if (left === 0 || tasks.length === 0 || (isFull && added.length === 0)) return
        skip += tasks.length
      } catch (error) {
        // An agent of an older version does not support this request.
        if (error instanceof AskError) return
        throw error
      }
    }
  }
}
