// Operators change a working cluster: they drain agents, mark them gone, change reservations and volumes, and take machines down for
// maintenance. They undo it later. `restoreCluster` undoes the rest in the end.

import { seconds } from '../base/duration.ts'
import type { RegistrySnapshot } from '../master/registry/operations.ts'
import type { AgentHost, Cluster, StateView } from './cluster.ts'
import type { FaultContext, FaultInjector } from './fault.ts'
import { leaderResponse } from './operator-requests.ts'
import { changeQuota, otherQuotas, setQuotas } from './sharing-operators.ts'
import { giveBack, useStorage } from './storage-operators.ts'

const PAUSE_MS = seconds(5)
/** Pause before a supervisor starts an agent again. */
const RESTART_MS = seconds(2)
/** Reasons that a master gives when it shuts an agent down at an operator's request. */
const OPERATOR_REASONS = [
  'Agent has been marked gone',
  "Operator initiated 'Machine DOWN'",
  'Machine is `DOWN`',
]

const call = (cluster: Cluster, body: object): Promise<string | undefined> =>
  leaderResponse(cluster, '/api/v1', body)

async function pickAgent(f: FaultContext): Promise<StateView['slaves'][number] | undefined> {
  const text = await leaderResponse(f.cluster, '/state')
  if (text === undefined) return undefined
  const { slaves } = JSON.parse(text) as StateView
  return slaves.length > 0 ? f.pick(slaves) : undefined
}

async function drainOne(f: FaultContext): Promise<void> {
  const { cluster, random, note, later } = f
  const agent = await pickAgent(f)
  if (!agent) return
  const agent_id = { value: agent.id }
  const drains = random.next() < 0.7
  const grace = f.pick([undefined, 0, 1])
  note(`an operator ${drains ? 'drains' : 'deactivates'} ${agent.id}`)
  const max_grace_period = grace === undefined ? {} : { max_grace_period: { seconds: grace } }
  await call(
    cluster,
    drains
      ? { type: 'DRAIN_AGENT', drain_agent: { agent_id, ...max_grace_period } }
      : { type: 'DEACTIVATE_AGENT', deactivate_agent: { agent_id } },
  )
  later(random.next() ** 2 * seconds(120), () => {
    note(`an operator reactivates ${agent.id}`)
    void call(cluster, { type: 'REACTIVATE_AGENT', reactivate_agent: { agent_id } })
  })
}

async function markOneGone(f: FaultContext): Promise<void> {
  const { cluster, random, note } = f
  const agent = await pickAgent(f)
  if (!agent) return
  const agent_id = { value: agent.id }
  note(`an operator gives ${agent.id} up`)
  await call(
    cluster,
    random.next() < 0.5
      ? { type: 'DRAIN_AGENT', drain_agent: { agent_id, mark_gone: true } }
      : { type: 'MARK_AGENT_GONE', mark_agent_gone: { agent_id } },
  )
}

async function maintain(f: FaultContext): Promise<void> {
  const { cluster, random, note, later } = f
  const hosts = cluster.agents.filter(() => random.next() < 0.3).map(hostOf)
  const machine_ids = hosts.map(ip => ({ hostname: ip, ip }))
  const unavailability = { start: { nanoseconds: cluster.world.clock.now() * 1e6 } }
  note(`an operator schedules maintenance of ${hosts.join(', ')}`)
  await leaderResponse(cluster, '/maintenance/schedule', {
    windows: machine_ids.length > 0 ? [{ machine_ids, unavailability }] : [],
  })
  if (machine_ids.length === 0) return
  const one = [f.pick(machine_ids)]
  later(random.next() * seconds(30), () => {
    note(`an operator takes ${one[0]!.ip} down`)
    void leaderResponse(cluster, '/machine/down', one)
  })
  later(seconds(30) + random.next() * seconds(60), () => {
    note(`an operator brings ${one[0]!.ip} up`)
    void leaderResponse(cluster, '/machine/up', one)
  })
}

const hostOf = ({ address }: AgentHost): string => address.split(':')[0]!

const begun =
  (work: (f: FaultContext) => Promise<void>): FaultInjector =>
  f =>
    void work(f)

export const OPERATOR_FAULTS = {
  drain: begun(drainOne),
  'agent gone': begun(markOneGone),
  maintenance: begun(maintain),
  storage: begun(f => useStorage(f)),
  'give back': begun(giveBack),
  quota: begun(changeQuota),
} as const satisfies Record<string, FaultInjector>

/** Whether an operator caused an agent's shutdown. If so, starts another agent in its place. */
export function replacedByOperator(cluster: Cluster, host: AgentHost, reason: string): boolean {
  if (!OPERATOR_REASONS.includes(reason)) return false
  const { clock } = cluster.world
  const { runtime } = host
  clock.delay(RESTART_MS, () => {
    if (host.runtime !== runtime || cluster.isDown(host.address)) return
    cluster.crashAgent(host)
    clock.delay(RESTART_MS, () => {
      if (cluster.isDown(host.address)) cluster.restartAgent(host)
    })
  })
  return true
}

/** Time in which an operator's earlier request may still take effect. */
const LATE_MS = seconds(60)

/**
 * Puts all agents back into service, cancels all maintenance, and restores the standard quota (`PROMISED`). Repeats until that is done, or
 * until `isOver`: a lost agent that was to be drained stays out of service for good.
 */
export async function restoreCluster(
  cluster: Cluster,
  isOver: () => boolean,
  untilMs = cluster.world.clock.now() + LATE_MS,
): Promise<void> {
  const { clock } = cluster.world
  const again = (): void =>
    void clock.delay(PAUSE_MS, () => void restoreCluster(cluster, isOver, untilMs))
  // The request is also retried if the master does not answer at all.
  const found = await Promise.race([
    leaderResponse(cluster, '/registrar(1)/registry'),
    new Promise<undefined>(resolve => {
      clock.delay(PAUSE_MS, () => resolve(undefined))
    }),
  ])
  if (isOver()) return
  if (found === undefined) return again()
  const snapshot = JSON.parse(found) as RegistrySnapshot
  const { deactivated = [], schedule, down = [] } = snapshot
  const quotas = otherQuotas(snapshot)
  if (deactivated.length === 0 && !schedule && quotas.length === 0) {
    if (clock.now() < untilMs) again()
    return
  }
  for (const { id: agent_id } of deactivated) {
    void call(cluster, { type: 'REACTIVATE_AGENT', reactivate_agent: { agent_id } })
  }
  if (quotas.length > 0) void setQuotas(cluster, quotas)
  if (down.length > 0) void leaderResponse(cluster, '/machine/up', down)
  else if (schedule) void leaderResponse(cluster, '/maintenance/schedule', { windows: [] })
  again()
}
