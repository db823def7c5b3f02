// Decides how to respond to an offer, given the pending workers. Offers are never held, because no
// other framework could use their resources.

import type { Call, Id, Offer, Resource } from './api.ts'
import type { Kind } from './kinds.ts'
import { WORKER } from './worker.ts'

export interface Wanted {
  readonly id: string
  readonly kind: Kind
}

export interface Answer<W extends Wanted> {
  readonly call: Call
  /** Workers that are launched by this call. */
  readonly launched: readonly W[]
}

/** The filter when no worker is left pending. REVIVE clears it when that changes. */
const LONG_SECONDS = 600
const SHORT_SECONDS = 5

export function answer<W extends Wanted>(
  offer: Offer,
  wanted: readonly W[],
  farmUrl: string,
): Answer<W> {
  const launched: W[] = []
  const task_infos: object[] = []
  let { resources } = offer
  for (const worker of wanted) {
    const part = take(resources, worker.kind)
    if (!part) continue
    resources = part.rest
    launched.push(worker)
    task_infos.push(taskFor(worker, offer.agent_id, part.taken, farmUrl))
  }
  const refuse_seconds = launched.length === wanted.length ? LONG_SECONDS : SHORT_SECONDS
  const common = { offer_ids: [offer.id], filters: { refuse_seconds } }
  const operations = [{ type: 'LAUNCH', launch: { task_infos } }]
  const call: Call =
    launched.length > 0
      ? { type: 'ACCEPT', accept: { ...common, operations } }
      : { type: 'DECLINE', decline: common }
  return { call, launched }
}

function taskFor(
  { id }: Wanted,
  agent_id: Id,
  resources: readonly Resource[],
  farmUrl: string,
): object {
  const variables = [
    { name: 'FARM', value: farmUrl },
    { name: 'WORKER', value: id },
  ]
  const command = { value: WORKER, environment: { variables } }
  return { name: id, task_id: { value: id }, agent_id, resources, command }
}

/**
 * Takes a worker's resources out of an offer; undefined if they do not suffice. Each part keeps the
 * fields of its resource, so reservations are preserved.
 */
export function take(
  resources: readonly Resource[],
  { cpus, mem }: { readonly cpus: number; readonly mem: number },
): { readonly taken: readonly Resource[]; readonly rest: readonly Resource[] } | undefined {
  const missing: Record<string, number> = { cpus, mem }
  const taken: Resource[] = []
  const rest = resources.map(resource => {
    const has = resource.scalar?.value ?? 0
    const part = Math.min(has, missing[resource.name] ?? 0)
    if (part <= 0) return resource
    missing[resource.name] = exact((missing[resource.name] ?? 0) - part)
    taken.push({ ...resource, scalar: { value: part } })
    return { ...resource, scalar: { value: exact(has - part) } }
  })
  return Object.values(missing).some(amount => amount > 0) ? undefined : { taken, rest }
}

/** Mesos counts in thousandths. Without this, 0.3 - 0.1 would be too little for two workers of 0.1. */
const exact = (amount: number): number => Math.round(amount * 1_000) / 1_000
