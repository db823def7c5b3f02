// An app runs its lowest replicas. Where something else decides which ones run, they are
// renumbered.

import type { App } from '../model/app.ts'
import type { Instance } from '../model/instance.ts'
import type { ServiceContext } from '../state/context.ts'
import type { ServiceState } from '../state/state.ts'

/** The idle instances of replicas that were scaled away. They keep their reservations. */
export function scaledAway(state: ServiceState, app: App, agentId: string): readonly Instance[] {
  const claims = state.volumes.claims(app)
  return [...state.instancesOf(app.id).values()].filter(instance => {
    if (instance.goal !== 'rest' || instance.agentId !== agentId) return false
    const replica = state.volumes.replicaOf(claims, instance) ?? Infinity
    return replica >= app.instances && replica !== Infinity
  })
}

/** Makes these the app's highest replicas, which a scale-down stops. */
export function moveReplicasLast(s: ServiceContext, app: App, chosen: ReadonlySet<number>): void {
  const first = app.instances - chosen.size
  const lower = [...chosen].filter(replica => replica < first)
  for (let high = first; lower.length > 0; high++)
    if (!chosen.has(high)) swap(s.state, app, lower.pop()!, high)
}

/**
 * A global app runs the replicas of the agents that are there, and new ones on agents without any.
 */
export function renumberByAgent(s: ServiceContext, app: App): void {
  const { volumes } = s.state
  const present = new Set<number>()
  const absent = new Set<number>()
  const agents = new Map<string, number>()
  const all = volumes.claims(app).flatMap(({ name }) => volumes.named(name))
  for (const { replica, site } of all.toSorted((a, b) => (a.replica ?? 0) - (b.replica ?? 0))) {
    if (replica === undefined) continue
    if (!agents.has(site.agentId)) agents.set(site.agentId, replica)
    const runs = agents.get(site.agentId) === replica && s.globalApps.counts(app.id, site.agentId)
    ;(runs ? present : absent).add(replica)
  }
  let spare = [...present, ...absent].reduce((max, it) => Math.max(max, it + 1), app.instances)
  for (const replica of absent) if (replica < app.instances) swap(s.state, app, replica, spare++)
  let low = 0
  for (const replica of present) {
    if (replica < app.instances) continue
    while (present.has(low)) low++
    swap(s.state, app, replica, low++)
  }
}

/** Moves running replicas that count as scaled away to lower numbers that have no task. */
export function keepRunningReplicas(state: ServiceState, app: App): void {
  const claims = state.volumes.claims(app)
  const running = new Set(
    [...state.instancesOf(app.id).values()]
      .filter(({ goal }) => goal === 'run')
      .flatMap(instance => state.volumes.replicaOf(claims, instance) ?? []),
  )
  let low = 0
  for (const replica of running) {
    while (running.has(low)) low++
    if (replica >= app.instances && low < app.instances) swap(state, app, replica, low++)
  }
}

function swap({ volumes }: ServiceState, app: App, a: number, b: number): void {
  for (const { name } of volumes.claims(app)) {
    const [first, second] = [volumes.replica(name, a), volumes.replica(name, b)]
    if (first) volumes.assign(first, b)
    if (second) volumes.assign(second, a)
  }
}
