// A batch scheduler: runs commands in the cluster, retries those that fail, and tears down after
// the last one.

import { isTerminal, type Offer, Scheduler, TaskQueue, type TaskStatus } from 'mesos-ts'

const ATTEMPTS = 3

export interface Job {
  readonly name: string
  readonly command: string
  readonly attempt: number
}

export class Batch extends Scheduler {
  readonly #queue = new TaskQueue(this)
  /** The jobs that are not done, by the id of their current task. */
  readonly #open = new Map<string, Job>()
  hasFailed = false

  /** Each attempt is a new task with an id of its own. */
  run(job: Job, delayMs = 0): void {
    const task_id = { value: `${job.name}.${job.attempt}` }
    this.#open.set(task_id.value, job)
    const command = { value: job.command }
    const task = { name: job.name, task_id, command, needs: { cpus: 0.1, mem: 32 } }
    if (delayMs === 0) this.#queue.add(task)
    else this.delay(delayMs, () => this.#queue.add(task))
  }

  protected override offers(offers: readonly Offer[]): void {
    this.#queue.launch(offers)
  }

  protected override update({ task_id, state, message = '' }: TaskStatus): void {
    const job = this.#open.get(task_id.value)
    // A lost attempt has returned with its agent, but was already replaced.
    if (!job && !isTerminal(state)) this.kill(task_id)
    if (!job || !isTerminal(state)) return
    console.log(task_id.value, state, message)
    this.#open.delete(task_id.value)
    if (state !== 'TASK_FINISHED') this.#failed(job, state)
    if (this.#open.size === 0) this.teardown()
  }

  #failed(job: Job, state: string): void {
    // After TASK_ERROR, the master would refuse the same task again.
    if (state === 'TASK_ERROR' || job.attempt === ATTEMPTS) this.hasFailed = true
    else this.run({ ...job, attempt: job.attempt + 1 }, 500 * 2 ** job.attempt)
  }
}
