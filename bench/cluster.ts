// A cluster that measures the master: a real master, agents whose tasks take no time, and frameworks that always want more tasks.
// Each of the three runs in a process of its own, over loopback.

import type { Form } from '../src/messages/v1/exchange.ts'
import { breakdownText } from './profile.ts'
import type { AgentsProgram } from './programs/agents.ts'
import type { MasterProgram } from './programs/master.ts'
import type { HttpSchedulersProgram } from './programs/http-schedulers.ts'
import type { SchedulersProgram } from './programs/schedulers.ts'
import type { Scope } from './scope.ts'

/** Exactly twenty tasks of 0.1 cpus and 32 MB fit, so that no unusable remainder is offered. */
const AGENT_CPUS = 2
const AGENT_MEM_MB = 640

export interface Measurement {
  readonly tasksPerSecond: number
  /** Messages that the master received or sent. */
  readonly messagesPerTask: number
  readonly tasksPerOffer: number
  /** CPU time of each process for one task. */
  readonly cpuMicroseconds: Readonly<Record<'master' | 'agents' | 'schedulers', number>>
  /** Lines of text that say where the master's time went. */
  readonly profile: string | undefined
}

export type Cluster = Awaited<ReturnType<typeof openCluster>>

export interface ClusterSize {
  readonly agents: number
  readonly frameworks: number
  /** How frameworks speak over HTTP; absent: they are actors. */
  readonly form?: Form
}

/** Starts the processes. Resolves when all agents are registered and all frameworks are subscribed. */
export async function openCluster(scope: Scope, size: ClusterSize) {
  const { form } = size
  const master = scope.program<MasterProgram>('master')
  const agents = scope.program<AgentsProgram>('agents')
  const workDir = scope.temporaryFolder()
  const address = await master.call('start', { workDir })
  const each = { master: address, cpus: AGENT_CPUS, memMb: AGENT_MEM_MB }
  const fromMs = performance.now()
  await agents.call('start', { ...each, count: size.agents })
  const registrationMs = performance.now() - fromMs
  // Both programs have the same commands, but only frameworks over HTTP keep a pace.
  const schedulers = scope.program<SchedulersProgram & Pick<HttpSchedulersProgram, 'pace'>>(
    form ? 'http-schedulers' : 'schedulers',
  )
  const subscribers = { master: address, count: size.frameworks, form }
  await schedulers.call('start', subscribers)

  const launch = () => schedulers.call('launch')
  /** Ends launching, and waits until the agents have the last acknowledgement of each task. */
  async function stop(): Promise<void> {
    await schedulers.call('stop')
    const { launched } = await schedulers.call('count')
    while ((await agents.call('count')).finished < launched) await sleep(10)
  }

  async function count() {
    const [atAgents, atSchedulers, ...cpuMs] = await Promise.all([
      agents.call('count'),
      schedulers.call('count'),
      master.call('cpuMs'),
      agents.call('cpuMs'),
      schedulers.call('cpuMs'),
    ])
    const [masterMs, agentsMs, schedulersMs] = cpuMs
    return {
      ...atAgents,
      ...atSchedulers,
      messages: atAgents.messages + atSchedulers.messages,
      cpuMs: { master: masterMs, agents: agentsMs, schedulers: schedulersMs },
    }
  }

  /**
   * Launches tasks for `forMs`, and counts from the first message to the last. A shorter window
   * would mislead, because tasks start and finish in waves of thousands.
   */
  async function measure(
    forMs: number,
    options: { profiled?: boolean } = {},
  ): Promise<Measurement> {
    if (options.profiled) await master.call('startProfile')
    const before = await count()
    await launch()
    await sleep(forMs)
    await stop()
    const after = await count()
    const profile = options.profiled
      ? await master.call('stopProfile', { file: process.env['BENCH_PROFILE'] })
      : undefined
    const finished = after.finished - before.finished
    const cpu = (of: keyof typeof after.cpuMs): number =>
      ((after.cpuMs[of] - before.cpuMs[of]) / finished) * 1_000
    return {
      tasksPerSecond: (finished / (after.atMs - before.atMs)) * 1_000,
      messagesPerTask: (after.messages - before.messages) / finished,
      tasksPerOffer: (after.launched - before.launched) / (after.offers - before.offers),
      cpuMicroseconds: {
        master: cpu('master'),
        agents: cpu('agents'),
        schedulers: cpu('schedulers'),
      },
      profile: profile && breakdownText(profile, 12),
    }
  }
  /** Kills the master. Returns how long the next one needs to read the registry and to take over all agents, with a task each. */
  async function failover(): Promise<number> {
    master.kill()
    const next = scope.program<MasterProgram>('master')
    const startedMs = performance.now()
    await agents.call('move', { master: await next.call('start', { workDir }) })
    return performance.now() - startedMs
  }
  return { address, master, schedulers, registrationMs, launch, stop, count, measure, failover }
}

function sleep(ms: number): Promise<void> {
  return new Promise(resolve => setTimeout(resolve, ms))
}
