// Logs the steps in the life of each task: launched on an agent, kill requested, and each change of its state. An operator can trace a task by its id.
//
// A master may see tens of thousands of steps a second, and a line for each would cost more than the steps. So equal steps within a tenth of a second
// (under load, within a second) share a line. A lone task gets its own lines.

import { type Logger, logs } from '../../base/log.ts'
import type { TaskStatus } from '../../messages/status.ts'
import type { Task } from '../../messages/task.ts'

const BATCH_MS = 100
const BATCH_UNDER_LOAD_MS = 1_000
/** More steps than this in one `BATCH_MS` count as load. */
const MANY_STEPS = 50
/** Maximum number of tasks in one line. Logs cut off or refuse lines that are too long. */
const MAX_TASKS = 100

type TaskIds = Pick<Task, 'task_id' | 'framework_id' | 'agent_id'>

interface Line {
  readonly step: string
  readonly of: TaskIds
  readonly why: Pick<TaskStatus, 'reason' | 'message'> | undefined
  readonly tasks: string[]
}

export class TaskJournal {
  readonly #log: Logger
  readonly #delay: (ms: number, run: () => void) => unknown
  readonly #lines = new Map<string, Line>()
  /** The line that was used last for each step. Tasks of one agent often come in a row. */
  readonly #last = new Map<string, Line>()
  #batchMs = BATCH_MS
  /** Steps since the timer was set; 0 while there is no timer. */
  #steps = 0

  constructor(log: Logger, delay: (ms: number, run: () => void) => unknown) {
    this.#log = log
    this.#delay = delay
  }

  /** `step`: the task's new state, or what was done. */
  note(step: string, task: TaskIds, why?: Pick<TaskStatus, 'reason' | 'message'>): void {
    // The timer is set at any log level: a recorded master may be replayed at another level, and must behave the same.
    if (this.#steps++ === 0) this.#delay(this.#batchMs, () => this.#writeAll())
    if (!logs(this.#log.level, 'info')) return
    const last = this.#last.get(step)
    if (last && last.tasks.length < MAX_TASKS && isSame(last, task, why)) {
      return void last.tasks.push(task.task_id.value)
    }
    const key = `${step} ${task.agent_id.value} ${task.framework_id.value} ${why?.message ?? ''}`
    let line = this.#lines.get(key)
    if (line && line.tasks.length < MAX_TASKS) line.tasks.push(task.task_id.value)
    else {
      if (line) this.#write(line)
      line = { step, of: task, why, tasks: [task.task_id.value] }
      this.#lines.set(key, line)
    }
    this.#last.set(step, line)
  }

  /** As `note`, for a status. Reason and message are left out for tasks that start, run or finish normally. */
  noteStatus(task: TaskIds, { state, reason, message }: TaskStatus): void {
    const isUsual =
      state === 'TASK_FINISHED' || state === 'TASK_RUNNING' || state === 'TASK_STARTING'
    this.note(state, task, isUsual ? undefined : { reason, message })
  }

  #writeAll(): void {
    this.#batchMs = this.#steps > MANY_STEPS ? BATCH_UNDER_LOAD_MS : BATCH_MS
    this.#steps = 0
    for (const line of this.#lines.values()) this.#write(line)
    this.#lines.clear()
    this.#last.clear()
  }

  #write({ step, of, why, tasks }: Line): void {
    const fields = {
      task_id: tasks.join(' '),
      ...(tasks.length > 1 && { tasks: tasks.length }),
      agent_id: of.agent_id.value,
      framework_id: of.framework_id.value,
      ...(why?.reason && { reason: why.reason }),
      ...(why?.message && { message: why.message }),
    }
    this.#log.info(fields, step)
  }
}

function isSame(line: Line, task: TaskIds, why: Line['why']): boolean {
  return (
    line.of.agent_id.value === task.agent_id.value &&
    line.of.framework_id.value === task.framework_id.value &&
    line.why?.message === why?.message
  )
}
