// Runs short tasks, up to a desired number at a time, and prints their counts.

import {
  type Offer,
  Scheduler,
  type SchedulerOptions,
  type TaskInfo,
  TaskQueue,
  type TaskStatus,
} from 'mesos-ts'

export interface WorkersOptions extends SchedulerOptions {
  /** How many run at a time, if there is room. */
  readonly desired: number
  readonly seconds: number
}

const REPORT_MS = 2_000
const RECONCILE_MS = 60_000

export class Workers extends Scheduler {
  readonly #o: WorkersOptions
  readonly #queue = new TaskQueue(this)
  readonly #running = new Map<string, TaskInfo>()
  #number = 0
  #finished = 0
  #preempted = 0

  constructor(options: WorkersOptions) {
    super(options)
    this.#o = options
  }

  protected override initialize(): void | Promise<void> {
    this.delay(REPORT_MS, () => this.#report())
    this.delay(RECONCILE_MS, () => this.#reconcilePeriodically())
    return super.initialize()
  }

  protected override subscribed(): void {
    this.#fill()
  }

  protected override offers(offers: readonly Offer[]): void {
    for (const task of this.#queue.launch(offers)) this.#running.set(task.task_id.value, task)
  }

  protected override update({ task_id, state, reason, message = '' }: TaskStatus): void {
    if (state === 'TASK_RUNNING' || state === 'TASK_STARTING' || state === 'TASK_KILLING') return
    if (!this.#running.delete(task_id.value)) return
    if (state === 'TASK_FINISHED') this.#finished++
    else if (reason === 'REASON_CONTAINER_PREEMPTED') {
      if (this.#preempted++ === 0) console.log(`taken back: ${message}`)
    } else console.log(task_id.value, state, message)
    this.#fill()
  }

  #fill(): void {
    const missing = this.#o.desired - this.#running.size - this.#queue.waiting.length
    for (let i = 0; i < missing; i++) {
      this.#queue.add({
        name: 'work',
        task_id: { value: `work.${Date.now()}.${++this.#number}` },
        command: { value: `exec sleep ${this.#o.seconds}` },
        needs: { cpus: 0.25, mem: 32 },
      })
    }
  }

  /** Only reconciliation reveals tasks that were lost with their agent during a master failover. */
  #reconcilePeriodically(): void {
    const tasks = Array.from(this.#running.values(), ({ task_id, agent_id }) => ({
      task_id,
      agent_id,
    }))
    if (tasks.length > 0) this.reconcile(tasks)
    this.delay(RECONCILE_MS, () => this.#reconcilePeriodically())
  }

  #report(): void {
    const waiting = this.#queue.waiting.length
    console.log(
      `${this.#running.size} run, ${waiting} wait, ${this.#finished} are done, ${this.#preempted} were taken back`,
    )
    this.delay(REPORT_MS, () => this.#report())
  }
}
