// Web services: as many instances as their visitors need at this time of the day.

import { isTerminal, type TaskStatus } from 'mesos-ts'
import type { Service } from '../load.ts'
import { type OpenWork, TeamScheduler } from './team.ts'

interface Instance {
  readonly service: string
  readonly work: OpenWork
}

export class ServiceTeam extends TeamScheduler {
  override readonly team = 'services'
  /** Instances that wait or run, by the id of their task, the oldest first. */
  readonly #instances = new Map<string, Instance>()

  override get waiting(): number {
    return this.queue.waiting.length
  }

  protected override initialize(): void | Promise<void> {
    for (const { name, wanted } of this.load.services) {
      this.play(wanted, ({ instances }) => this.#scale(name, instances))
    }
    return super.initialize()
  }

  #scale(service: Service['name'], wanted: number): void {
    const ids = [...this.#instances].flatMap(([id, it]) => (it.service === service ? id : []))
    for (let missing = wanted - ids.length; missing > 0; missing--) this.#start(service)
    for (const value of ids.slice(wanted)) this.#end(value)
  }

  #start(service: string): void {
    this.#instances.set(this.addTask(service), { service, work: this.submit() })
  }

  #end(value: string): void {
    const instance = this.#instances.get(value)
    this.#instances.delete(value)
    if (instance) instance.work.endedMs = this.nowMs
    if (!this.queue.remove({ value })) this.kill({ value })
  }

  protected override update({ task_id, state }: TaskStatus): void {
    const instance = this.#instances.get(task_id.value)
    if (!instance) return
    if (state === 'TASK_RUNNING') instance.work.startedMs ??= this.nowMs
    if (!isTerminal(state)) return
    // The instance terminated unexpectedly.
    this.#end(task_id.value)
    this.#start(instance.service)
  }
}
