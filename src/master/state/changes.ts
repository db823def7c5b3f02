// Tracks which records have changed since the last read, so that lists of 100,000 tasks stay current without a scan of all tasks.
// Nothing is tracked while there is no reader.

import type { Task } from '../../messages/task.ts'
import type { FrameworkRecord } from './records.ts'

export interface ChangeSet {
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

export const emptyChangeSet = (): ChangeSet => ({
  tasks: new Map(),
  frameworks: new Map(),
  agents: new Set(),
  offers: new Set(),
  executors: new Map(),
})

export class Changes {
  #pending: ChangeSet | undefined

  /** Starts tracking changes, unless they are tracked already. */
  start(): void {
    this.#pending ??= emptyChangeSet()
  }

  stop(): void {
    this.#pending = undefined
  }

  /**
   * All changes since the last call. Undefined if tracking is off, or was stopped because there
   * were too many changes.
   */
  take(): ChangeSet | undefined {
    const pending = this.#pending
    if (pending) this.#pending = emptyChangeSet()
    return pending
  }

  task(task: Task, framework: FrameworkRecord | undefined): void {
    if (!this.#pending) return
    this.#pending.tasks.set(task, framework)
    if (this.#pending.tasks.size > MAX_TASKS) this.stop()
  }

  framework(framework: FrameworkRecord): void {
    this.#pending?.frameworks.set(framework, true)
  }

  /** Records that a framework and all its tasks were removed from the state. */
  frameworkRemoved(framework: FrameworkRecord): void {
    if (!this.#pending) return
    this.#pending.frameworks.set(framework, false)
    for (const task of framework.unreachableTasks.values()) this.task(task, undefined)
    for (const task of framework.completedTasks) this.task(task, undefined)
  }

  agent(id: string): void {
    this.#pending?.agents.add(id)
  }

  offer(id: string): void {
    this.#pending?.offers.add(id)
  }

  executors(framework: FrameworkRecord, agentId: string): void {
    if (!this.#pending) return
    const { executors } = this.#pending
    const agents = executors.get(framework)
    if (agents) agents.add(agentId)
    else executors.set(framework, new Set([agentId]))
  }
}
