// Places ready runs on offers.

import { encode } from '../../actors/wire/codec.ts'
import { type Offer, pack, type TaskInfo, type TaskRequest } from '../../framework/framework.ts'
import { whyNotRunnable } from '../../framework/runnable.ts'
import type { Job } from '../definition/job.ts'
import type { JobState } from '../runs/state.ts'
import type { Run } from '../runs/run.ts'
import { meetsConstraints } from './constraints.ts'
import { containerInfo } from './container.ts'
import { taskOf } from './task.ts'

/** Limits of the tasks for one offer, which have to fit into one message to the master. */
const MAX_TASKS = 200
const MAX_BYTES = 4 * 1024 * 1024
/** How long a retry waits for an agent other than the one on which it failed. */
const OTHER_AGENT_TIMEOUT_MS = 10_000
/** An agent without an offer for this long, while others made some, is busy or gone. */
const AGENT_TIMEOUT_MS = 10 * 60_000

export interface Placed {
  readonly tasks: readonly TaskInfo[]
  /** A run may still need this offer, so it is declined only briefly. */
  readonly isDeferred: boolean
}

interface Agent {
  readonly offer: Offer
  readonly free: Pick<Job, 'cpus' | 'mem' | 'disk'>
  readonly offeredMs: number
}

export class Placement {
  readonly #jobState: JobState
  /** The latest offer of each agent. */
  readonly #agents = new Map<string, Agent>()
  /** When a retry first passed over an offer. */
  readonly #waitsSinceMs = new WeakMap<Run, number>()

  constructor(jobState: JobState) {
    this.#jobState = jobState
  }

  /** Call this with all offers of an event, before `place`. */
  offered(offers: readonly Offer[], nowMs: number): void {
    for (const offer of offers) {
      this.#agents.set(offer.agent_id.value, {
        offer,
        free: freeResources(offer),
        offeredMs: nowMs,
      })
    }
    for (const [id, { offeredMs }] of this.#agents) {
      if (offeredMs < nowMs - AGENT_TIMEOUT_MS) this.#agents.delete(id)
    }
  }

  removeAgent(agentId: string): void {
    this.#agents.delete(agentId)
  }

  /** Runs are tried in the order of `ready`; a run that does not fit does not block later runs. */
  place(offer: Offer, ready: readonly Run[], nowMs: number): Placed {
    const agent = { offer, free: freeResources(offer) }
    const requests: TaskRequest[] = []
    let isDeferred = false
    let bytes = 0
    for (const run of ready) {
      const job = this.#jobState.jobs.get(run.job)
      if (!job || !canRun(agent, job)) continue
      if (this.#waitsForOther(run, job, offer, nowMs)) {
        isDeferred = true
        continue
      }
      const request = taskOf(job, run, offer)
      bytes += encode(request).length
      if (requests.push(request) === MAX_TASKS || bytes > MAX_BYTES) break
    }
    return { tasks: pack(offer, requests).tasks, isDeferred }
  }

  /** Why none of the known agents that meet the job's constraints can run its container. */
  whyNoAgent(job: Job): string | undefined {
    const container = containerOf(job)
    let first: string | undefined
    for (const { offer } of this.#agents.values()) {
      if (!meetsConstraints(offer, job.constraints)) continue
      const why = whyNotRunnable(offer, container)
      if (why === undefined) return undefined
      first ??= `No agent with free resources can run the job. On ${offer.hostname} it ${why}`
    }
    return first
  }

  /** A retry prefers the agent where its run has not failed, or has failed longest ago. */
  #waitsForOther(run: Run, job: Job, offer: Offer, nowMs: number): boolean {
    const sinceMs = this.#waitsSinceMs.get(run) ?? nowMs
    if (run.attempt === 0 || nowMs - sinceMs >= OTHER_AGENT_TIMEOUT_MS) return false
    const attempts = this.#jobState.runsOf(run.job).filter(({ dueMs }) => dueMs === run.dueMs)
    const lastAttempts = new Map(attempts.map(({ agentId, attempt }) => [agentId, attempt]))
    const here = lastAttempts.get(offer.agent_id.value) ?? -1
    const hasBetter = [...this.#agents].some(
      ([id, agent]) => (lastAttempts.get(id) ?? -1) < here && canRun(agent, job),
    )
    if (hasBetter) this.#waitsSinceMs.set(run, sinceMs)
    return hasBetter
  }
}

function freeResources({ resources = [] }: Offer): Agent['free'] {
  const free = (name: string): number =>
    resources
      .filter(resource => resource.name === name)
      .reduce((sum, { scalar }) => sum + (scalar?.value ?? 0), 0)
  return { cpus: free('cpus'), mem: free('mem'), disk: free('disk') }
}

const containerOf = ({ container }: Job): TaskInfo['container'] =>
  container && containerInfo(container)

function canRun({ offer, free }: Pick<Agent, 'offer' | 'free'>, job: Job): boolean {
  // Most jobs are too large for what is left of a busy agent, and this test is faster than `pack`.
  if (job.cpus > free.cpus || job.mem > free.mem || job.disk > free.disk) return false
  return (
    meetsConstraints(offer, job.constraints) &&
    whyNotRunnable(offer, containerOf(job)) === undefined
  )
}
