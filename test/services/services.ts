// Marathon on a whole cluster, in virtual time.

import { bodyText } from '../../src/actors/http.ts'
import { agentsIn } from '../../src/services/deployment/agent-count.ts'
import type { Probe } from '../../src/services/reconcile/checker.ts'
import type { CheckResponse } from '../../src/services/state/context.ts'
import { DEFAULT_SETTINGS } from '../../src/services/state/settings.ts'
import { Marathon } from '../../src/services/marathon.ts'
import { MASTER } from '../../src/sim/cluster.ts'
import type { VirtualProgram } from '../../src/sim/virtual-processes.ts'
import { type BedOptions, SchedulerBed } from '../failover/scheduler-bed.ts'

export interface ServiceOptions extends Omit<BedOptions, 'make'> {
  readonly settings?: Partial<typeof DEFAULT_SETTINGS>
  /** The effect of an instance's command. Default: it runs until it is killed. */
  readonly program?: (command: string) => VirtualProgram
  /** Answers of instances to the leader. Default: all is well. */
  readonly ask?: (question: Probe) => Promise<number | CheckResponse>
  /** How long it takes until the number of agents is known. */
  readonly countingMs?: number
}

export interface ShownTask {
  readonly id: string
  readonly state: string
  readonly slaveId: string
  readonly host: string
  readonly localVolumes: readonly unknown[]
  readonly ports: readonly number[]
}

export interface ShownApp {
  readonly version: string
  readonly instances: number
  readonly tasksRunning: number
  readonly tasksHealthy: number
  readonly deployments: readonly { readonly id: string }[]
  readonly waitsFor?: string
}

export class Services extends SchedulerBed {
  resigned = 0
  readonly asked: Probe[] = []

  constructor({ settings, program, ask, countingMs = 0, ...options }: ServiceOptions = {}) {
    super({
      ...options,
      cluster: {
        ...options.cluster,
        program: (_, { argv }) => program?.(argv.at(-1) ?? '') ?? {},
      },
      make: store =>
        new Marathon({
          store,
          master: MASTER,
          framework: { name: 'marathon', failover_timeout: 604_800 },
          settings: { ...DEFAULT_SETTINGS, ...settings },
          about: { name: 'marathon', version: '1', flags: {} },
          sendProbe: async question => {
            this.asked.push(question)
            const answer = (await ask?.(question)) ?? 200
            return typeof answer === 'number' ? { status: answer } : answer
          },
          countAgents: async () => {
            await new Promise<void>(go => void this.cluster.world.clock.delay(countingMs, go))
            const path = '/metrics/snapshot'
            const asked = { method: 'GET', path, query: new URLSearchParams(), headers: {} }
            const answer = await this.cluster.master.http({ ...asked, body: new Uint8Array() })
            return agentsIn(JSON.parse(bodyText(answer)))
          },
          resign: () => this.resigned++,
        }),
    })
  }

  /** Posts an app that has to be accepted. */
  async post(app: object): Promise<void> {
    const { status, body } = await this.ask('POST', '/v2/apps', app)
    if (status !== 201) throw new Error(`${status}: ${bodyText({ ...(body && { body }) })}`)
  }

  async app(id: string): Promise<ShownApp> {
    return (await this.json<{ app: ShownApp }>('GET', `/v2/apps${id}`)).app
  }

  async tasks(app: string): Promise<ShownTask[]> {
    const { tasks } = await this.json<{ tasks: ShownTask[] }>('GET', `/v2/apps${app}/tasks`)
    return tasks
  }

  async running(app: string): Promise<string[]> {
    const tasks = await this.tasks(app)
    return tasks.filter(({ state }) => state === 'TASK_RUNNING').map(({ id }) => id)
  }
}
