// Batch jobs: each task runs once, whenever there is room. A preempted task restarts.

import { isTerminal, type TaskStatus } from 'mesos-ts'
import { type OpenWork, TeamScheduler } from './team.ts'

interface BatchTask {
  readonly job: string
  readonly durationMs: number
  readonly work: OpenWork
}

export class BatchTeam extends TeamScheduler {
  override readonly team = 'batch'
  /** Tasks that are not done, by the id of their current attempt. */
  readonly #open = new Map<string, BatchTask>()

  override get waiting(): number {
    return this.queue.waiting.length
  }

  protected override initialize(): void | Promise<void> {
    this.play(this.load.jobs, ({ id, tasks }) => {
      for (const durationMs of tasks) this.#add({ job: id, durationMs, work: this.submit() })
    })
    return super.initialize()
  }

  #add(task: BatchTask): void {
    this.#open.set(this.addTask(task.job, task.durationMs), task)
  }

  protected override update({ task_id, state }: TaskStatus): void {
    const task = this.#open.get(task_id.value)
    if (!task) return
    if (state === 'TASK_RUNNING') task.work.startedMs = this.nowMs
    if (!isTerminal(state)) return
    this.#open.delete(task_id.value)
    const { work } = task
    if (state === 'TASK_FINISHED') work.endedMs = this.nowMs
    else {
      work.lostMs += this.nowMs - (work.startedMs ?? this.nowMs)
      work.startedMs = undefined
      this.#add(task)
    }
  }
}
