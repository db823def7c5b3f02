// Apps with volumes on a whole cluster in virtual time, and what their tasks find in the volumes.

import type { Test } from 'tap'
import type { AgentHost } from '../../../src/sim/cluster.ts'
import type { VirtualProcess } from '../../../src/sim/virtual-processes.ts'
import { type ServiceOptions, Services } from '../services.ts'

export interface ShownVolume {
  readonly id: string
  readonly name: string
  readonly replica: number | null
  readonly size: number
  readonly agentId: string
  readonly host: string
  readonly state: string
  readonly appId: string | null
}

export const database = (id: string, more: object = {}, persistent: object = {}) => ({
  id,
  cmd: 'serve',
  cpus: 0.1,
  mem: 64,
  container: {
    type: 'MESOS',
    volumes: [{ containerPath: 'data', persistent: { name: 'dbdata', size: 100, ...persistent } }],
  },
  ...more,
})

export class Databases extends Services {
  static async start(t: Test, options: ServiceOptions = {}): Promise<Databases> {
    const bed = new Databases({ agents: 2, settings: { role: 'data' }, ...options })
    t.teardown(() => bed.stop())
    await bed.advance(2_000)
    return bed
  }

  /** Sends a request that has to be accepted, and lets the cluster act on it. */
  async change(method: string, path: string, body?: unknown): Promise<void> {
    const { status } = await this.ask(method, path, body)
    if (status >= 300) throw new Error(`${method} ${path}: ${status}`)
    await this.advance(15_000)
  }

  deploy(...apps: readonly object[]): Promise<void> {
    return this.change('PUT', '/v2/groups/shop?force=true', { apps })
  }

  get processes(): readonly VirtualProcess[] {
    return this.cluster.agents.flatMap(({ processes }) => processes.living)
  }

  /** The ids of the volumes that running processes have mounted. */
  get mounted(): readonly string[] {
    return this.processes.flatMap(({ spec }) => spec.volumes ?? []).map(({ id }) => id)
  }

  async volumes(): Promise<readonly ShownVolume[]> {
    return (await this.json<{ volumes: ShownVolume[] }>('GET', '/v2/volumes')).volumes
  }

  /** What is reserved on all agents together, in MB. */
  async reserved(): Promise<{ mem: number; disk: number }> {
    const { slaves } = await this.cluster.state()
    const sum = (name: 'mem' | 'disk') =>
      slaves.reduce((all, it) => all + it.resources[name]! - it.unreserved_resources[name]!, 0)
    return { mem: sum('mem'), disk: sum('disk') }
  }

  hostOf({ host }: ShownVolume): AgentHost {
    return this.cluster.agents.find(({ address }) => address.startsWith(`${host}:`))!
  }
}

export const pathOf = ({ id }: ShownVolume): string => `/v2/volumes/${encodeURIComponent(id)}`
