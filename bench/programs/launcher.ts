// A stateless framework that launches a number of tasks as fast as the master allows.

import type { Address } from '../../src/actors/pid.ts'
import { systemRuntime } from '../../src/actors/system-runtime.ts'
import { createLogger } from '../../src/base/logger.ts'
import { pack, type TaskRequest } from '../../src/framework/packing.ts'
import { Scheduler } from '../../src/framework/scheduler.ts'
import type { Offer } from '../../src/messages/offer.ts'
import type { TaskStatus } from '../../src/messages/status.ts'
import { serveCommands } from '../program.ts'

interface LaunchOptions {
  readonly count: number
  readonly cpus: number
  readonly memMb: number
  /** No offer gets more tasks than this, so that they are spread. */
  readonly each: number
}

class Launcher extends Scheduler {
  serving = 0
  #rest: readonly TaskRequest[]
  readonly #each: number

  constructor(master: Address, { count, cpus, memMb, each }: LaunchOptions) {
    super({ master, framework: { name: 'launcher', user: 'nobody' } })
    this.#each = each
    this.#rest = Array.from({ length: count }, (_, i) => ({
      name: 'web',
      task_id: { value: `web-${i}` },
      command: { value: 'serve' },
      health_check: { type: 'HTTP', http: { port: 80 } },
      needs: { cpus, mem: memMb, ports: 1 },
    }))
  }

  protected override offers(offers: readonly Offer[]): void {
    for (const offer of offers) {
      const { tasks, rest } = pack(offer, this.#rest.slice(0, this.#each))
      this.#rest = [...rest, ...this.#rest.slice(this.#each)]
      this.launch(offer, tasks)
    }
  }

  protected override update({ task_id, state, healthy, message }: TaskStatus): void {
    if (healthy) this.serving++
    else if (state !== 'TASK_STARTING' && state !== 'TASK_RUNNING')
      throw new Error(`${task_id.value}: ${state}: ${message}`)
  }
}

let launcher: Launcher | undefined

const commands = serveCommands({
  async start({ master, ...options }: LaunchOptions & { readonly master: Address }): Promise<void> {
    const runtime = await systemRuntime({
      log: createLogger({ level: 'warn', format: 'text', name: 'launcher' }),
      fatal: (_, error) => {
        throw error
      },
    })
    launcher = new Launcher(master, options)
    runtime.spawn(launcher)
  },

  /** Number of healthy tasks. */
  serving: () => launcher?.serving ?? 0,

  /** Ends the framework with all its tasks. */
  end: () => launcher?.teardown(),
})

export type LauncherProgram = typeof commands
