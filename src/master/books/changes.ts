// Tracks which records have changed since the last read, so that lists of 100,000 tasks stay current without a scan of all tasks.
// Nothing is tracked while there is no reader.

import type { Task } from '../../messages/task.ts'
import type { FrameworkRecord } from './state.ts'

export interface Noted {
  /** Changed tasks with their frameworks; undefined if the task was removed from the state. */
  readonly tasks: Map<Task, FrameworkRecord | undefined>
  /** Changed frameworks, each with whether the master still knows it. */
  readonly frameworks: Map<FrameworkRecord, boolean>
  /** Ids of changed agents, including removed ones. */
  readonly agents: Set<string>
  readonly offers: Set<string>
  /** Agents on which a framework's executors have changed. */
  readonly executors: Map<FrameworkRecord, Set<string>>
}

/** With more changed tasks than this, a full scan is cheaper. */
const MAX_TASKS = 100_000

export const nothing = (): Noted => ({
  tasks: new Map(),
  frameworks: new Map(),
  agents: new Set(),
  offers: new Set(),
  executors: new Map(),
})

export class Changes {
  #noted: Noted | undefined

  /** Starts tracking changes, unless they are tracked already. */
  begin(): void {
    this.#noted ??= nothing()
  }

  end(): void {
    this.#noted = undefined
  }

  /**
   * All changes since the last call. Undefined if tracking is off, or was stopped because there
   * were too many changes.
   */
  take(): Noted | undefined {
    const noted = this.#noted
    if (noted) this.#noted = nothing()
    return noted
  }

  task(task: Task, framework: FrameworkRecord | undefined): void {
    if (!this.#noted) return
    this.#noted.tasks.set(task, framework)
    if (this.#noted.tasks.size > MAX_TASKS) this.end()
  }

  framework(framework: FrameworkRecord): void {
    this.#noted?.frameworks.set(framework, true)
  }

  /** Records that a framework and all its tasks were removed from the state. */
  forgotten(framework: FrameworkRecord): void {
    if (!this.#noted) return
    this.#noted.frameworks.set(framework, false)
    for (const task of framework.unreachableTasks.values()) this.task(task, undefined)
    for (const task of framework.completedTasks) this.task(task, undefined)
  }

  agent(id: string): void {
    this.#noted?.agents.add(id)
  }

  offer(id: string): void {
    this.#noted?.offers.add(id)
  }

  executors(framework: FrameworkRecord, agentId: string): void {
    if (!this.#noted) return
    const { executors } = this.#noted
    const agents = executors.get(framework)
    if (agents) agents.add(agentId)
    else executors.set(framework, new Set([agentId]))
  }
}
