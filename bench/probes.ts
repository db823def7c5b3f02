// Sends probes to a master at a fixed rate, and measures their latencies. Probes do not wait for
// each other, so a stall of one second delays fifty of them, as it would fifty users.

import { Agent, get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Address } from '../src/actors/pid.ts'
import { systemRuntime } from '../src/actors/system-runtime.ts'
import { createLogger } from '../src/base/logger.ts'
import { Scheduler } from '../src/framework/scheduler.ts'
import type { TaskStatus } from '../src/messages/status.ts'
import type { Scope } from './scope.ts'

const PAUSE_MS = 20

/** Latencies, in ms. */
export interface Waits {
  /** `GET /health`. */
  readonly healthMs: readonly number[]
  /** RECONCILE of a task that the master does not know, until its TASK_LOST. */
  readonly reconcileMs: readonly number[]
}

/** A framework that wants no offers, and asks for the states of tasks. */
class Prober extends Scheduler {
  readonly #pending = new Map<string, (status: TaskStatus) => void>()
  #count = 0

  protected override subscribed(): void {
    this.suppress()
  }

  protected override update(status: TaskStatus): void {
    this.#pending.get(status.task_id.value)?.(status)
    this.#pending.delete(status.task_id.value)
  }

  ask(): Promise<TaskStatus> {
    const value = `unknown-${this.#count++}`
    return new Promise(resolve => {
      this.#pending.set(value, resolve)
      this.dispatch(() => this.reconcile([{ task_id: { value } }]))
    })
  }
}

/** Connects to a master. Resolves to a function that probes for `forMs`, and resolves after the last response. */
export async function openProbes(
  scope: Scope,
  master: Address,
): Promise<(forMs: number) => Promise<Waits>> {
  const log = createLogger({ level: 'warn', format: 'text', name: 'prober' })
  const runtime = await systemRuntime({ log })
  const agent = new Agent({ keepAlive: true })
  scope.defer(() => {
    agent.destroy()
    return runtime.shutdown()
  })
  const prober = new Prober({ master, framework: { name: 'prober', user: 'nobody' } })
  runtime.spawn(prober)
  while (!prober.isSubscribed) await sleep(10)

  const health = (): Promise<void> =>
    new Promise((resolve, reject) => {
      get(`http://${master}/health`, { agent }, response => {
        response.resume().once('end', resolve)
      }).once('error', reject)
    })
  return async forMs => {
    const healthMs: number[] = []
    const reconcileMs: number[] = []
    const pending: Promise<unknown>[] = []
    const timed = async (answer: Promise<unknown>, waits: number[]): Promise<void> => {
      const fromMs = performance.now()
      await answer
      waits.push(performance.now() - fromMs)
    }
    const endMs = performance.now() + forMs
    while (performance.now() < endMs) {
      pending.push(timed(health(), healthMs), timed(prober.ask(), reconcileMs))
      await sleep(PAUSE_MS)
    }
    await Promise.all(pending)
    return { healthMs, reconcileMs }
  }
}
