// The executor of the test framework. Each of its tasks waits for as many milliseconds as its `data` says, and finishes.
// An agent starts one process for the first task, and gives it all later ones.

import { Executor, runExecutor, type TaskID, type TaskInfo } from 'mesos-ts'
import type { Timer } from 'mesos-ts/actors'

class TestExecutor extends Executor {
  readonly #timers = new Map<string, Timer>()

  protected override launch({ task_id, name, data = '' }: TaskInfo): void {
    console.log(`Starting ${name}`)
    this.update({ task_id, state: 'TASK_STARTING' })
    this.update({ task_id, state: 'TASK_RUNNING' })
    const timer = this.delay(Number(atob(data)), () => {
      this.#timers.delete(task_id.value)
      console.log(`Finished ${name}`)
      this.update({ task_id, state: 'TASK_FINISHED' })
    })
    this.#timers.set(task_id.value, timer)
  }

  protected override kill(task_id: TaskID): void {
    this.#timers.get(task_id.value)?.cancel()
    if (this.#timers.delete(task_id.value)) this.update({ task_id, state: 'TASK_KILLED' })
  }

  protected override shutdown(): void {
    for (const value of [...this.#timers.keys()]) this.kill({ value })
  }
}

process.exitCode = await runExecutor(environment => new TestExecutor(environment))
