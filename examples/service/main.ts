// A service: keeps three instances of a program running when instances end, agents are lost, or this scheduler is restarted.
//
//     node dist/examples/service/main.js 127.0.0.1:5050
//
// Ctrl-C ends the scheduler only. Started again within ten minutes, it finds its instances: the id of the framework is in the file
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
  #isCounted = false

  protected override subscribed({ value }: FrameworkID): void {
    const isNew = !existsSync(ID_FILE)
    writeFileSync(ID_FILE, value)
    // Which instances run already? The answers come to `update`; after a new master is elected that takes some seconds.
    this.reconcile()
    this.delay(isNew ? 0 : 5_000, () => {
      this.#isCounted = true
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
    // This task was taken for lost and replaced, but it still runs.
    else this.kill(task_id)
    if (this.#isCounted) this.#start()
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
    // The scheduler was away for longer than `failover_timeout`, and the master has ended the framework. Without the file, the next start
    // makes a new one.
    if (message === 'Framework has been removed') rmSync(ID_FILE, { force: true })
  }
}

const framework: FrameworkDescription = {
  name: 'service',
  // In seconds: how long the instances live on without a scheduler.
  failover_timeout: 600,
  // The instances live on while their agent is restarted.
  checkpoint: true,
  ...(existsSync(ID_FILE) && { id: { value: readFileSync(ID_FILE, 'utf8') } }),
}
const master = masterFromCommandLine({ name: 'service', summary: 'Keeps three instances up.' })
process.exitCode = await runScheduler(new Service({ master, framework }), { onSignal: 'leave' })
