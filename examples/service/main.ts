// A service: keeps three instances of a program running when instances exit, agents are lost, or this scheduler is restarted.
//
//     node dist/examples/service/main.js 127.0.0.1:5050
//
// Ctrl-C stops only the scheduler. Restarted within ten minutes, it finds its instances: the id of the framework is in the file
// that the second argument names.

import { randomUUID } from 'node:crypto'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import {
  type FrameworkDescription,
  type FrameworkID,
  isTerminal,
  masterFromCommandLine,
  type Offer,
  runScheduler,
  Scheduler,
  TaskQueue,
  type TaskStatus,
} from 'mesos-ts'

const INSTANCES = 3
const [, ID_FILE = 'service-framework-id'] = process.argv.slice(2)

class Service extends Scheduler {
  readonly #queue = new TaskQueue(this)
  /** The ids of all instances that wait, start or run. */
  readonly #instances = new Set<string>()
  #isReconciled = false

  protected override subscribed({ value }: FrameworkID): void {
    const isNew = !existsSync(ID_FILE)
    writeFileSync(ID_FILE, value)
    // Finds the running instances. Their states arrive in `update`, which takes some seconds after
    // a master failover.
    this.reconcile()
    this.delay(isNew ? 0 : 5_000, () => {
      this.#isReconciled = true
      this.#start()
    })
  }

  protected override offers(offers: readonly Offer[]): void {
    this.#queue.launch(offers)
  }

  protected override update({ task_id, state }: TaskStatus): void {
    console.log(task_id.value, state)
    const isKnown = this.#instances.has(task_id.value)
    if (isTerminal(state)) this.#instances.delete(task_id.value)
    else if (isKnown || this.#instances.size < INSTANCES) this.#instances.add(task_id.value)
    // This task was reported lost and replaced, but is still running.
    else this.kill(task_id)
    if (this.#isReconciled) this.#start()
  }

  #start(): void {
    while (this.#instances.size < INSTANCES) {
      const task_id = { value: `web.${randomUUID()}` }
      this.#instances.add(task_id.value)
      const command = { value: 'exec sleep 1000' }
      this.#queue.add({ name: 'web', task_id, command, needs: { cpus: 0.1, mem: 32 } })
    }
  }

  protected override error(message: string): void {
    console.error(message)
    // `failover_timeout` has expired, and the master has removed the framework. Without the file,
    // the next start registers a new one.
    if (message === 'Framework has been removed') rmSync(ID_FILE, { force: true })
  }
}

const framework: FrameworkDescription = {
  name: 'service',
  // In seconds: how long the instances survive without a scheduler.
  failover_timeout: 600,
  // The instances survive a restart of their agent.
  checkpoint: true,
  ...(existsSync(ID_FILE) && { id: { value: readFileSync(ID_FILE, 'utf8') } }),
}
const master = masterFromCommandLine({ name: 'service', summary: 'Keeps three instances up.' })
process.exitCode = await runScheduler(new Service({ master, framework }), { onSignal: 'leave' })
