// Apps that run on every agent. Their number of instances is derived from the current agents.

import { isTerminal } from '../../messages/status.ts'
import { constraintViolation } from '../model/constraints.ts'
import type { OfferedAgents } from './offered-agents.ts'
import { siteOf } from '../model/site.ts'
import { type App, type AppId, isGlobalApp, type Tree } from '../model/app.ts'
import { type Instance, inactiveAtMs } from '../model/instance.ts'
import type { ServiceState } from './state.ts'

export class GlobalApps {
  readonly #state: ServiceState
  readonly #offered: OfferedAgents
  /** When an agent for the app was last seen, by app and agent. */
  readonly #agents = new Map<AppId, Map<string, number>>()
  readonly #sized = new WeakMap<App, App>()
  #tree: Tree | undefined
  #ids: readonly AppId[] = []

  constructor(state: ServiceState, offered: OfferedAgents) {
    this.#state = state
    this.#offered = offered
  }

  /** Ids of the apps that run on every agent. Apps with 0 instances are stopped, and left out. */
  get ids(): readonly AppId[] {
    const { tree } = this.#state
    if (tree !== this.#tree) {
      this.#tree = tree
      const all = [...tree.apps.values()]
      this.#ids = all.filter(app => isGlobalApp(app) && app.instances > 0).map(({ id }) => id)
      for (const id of this.#agents.keys()) if (!tree.apps.has(id)) this.#agents.delete(id)
    }
    return this.#ids
  }

  /**
   * The app with one instance for each agent; the same object while their number is the same. Other
   * apps are returned as they are.
   */
  sized(app: App, nowMs: number): App {
    if (!isGlobalApp(app) || app.instances === 0) return app
    const agents = this.#agents.get(app.id) ?? new Map<string, number>()
    this.#agents.set(app.id, agents)
    for (const [id, atMs] of agents) if (atMs <= nowMs - this.#offered.memoryMs) agents.delete(id)
    for (const instance of this.#state.instancesOf(app.id).values()) {
      if (constraintViolation(app, instance) !== undefined) agents.delete(instance.agentId)
      else if (provesAgentPresent(app, instance, nowMs)) agents.set(instance.agentId, nowMs)
    }
    for (const space of this.#offered) {
      const site = siteOf(space)
      const isForApp = (space.offer.allocation_info?.role ?? app.role) === app.role
      if (!isForApp) continue
      if (constraintViolation(app, site) === undefined) agents.set(site.agentId, nowMs)
      else agents.delete(site.agentId)
    }
    // An app that was just added waits for the first offers, and is not done before.
    const instances = Math.max(1, agents.size)
    const last = this.#sized.get(app)
    if (last?.instances === instances) return last
    const sized = { ...app, instances }
    this.#sized.set(app, sized)
    return sized
  }

  /** Whether the last call of `sized` has counted this agent. */
  counts(id: AppId, agentId: string): boolean {
    return this.#agents.get(id)?.has(agentId) ?? false
  }

  lost(agentId: string): void {
    for (const agents of this.#agents.values()) agents.delete(agentId)
  }
}

/**
 * Whether an instance shows that its agent is present. An instance that has just ended does, too:
 * the agent is offered again soon.
 */
function provesAgentPresent(app: App, instance: Instance, nowMs: number): boolean {
  const { state, goal } = instance
  if (state === 'TASK_GONE_BY_OPERATOR') return false
  if (goal === 'expunge' || (isTerminal(state) && goal !== 'rest')) return false
  if (state !== 'TASK_UNREACHABLE') return true
  return goal === 'run' && inactiveAtMs(app, instance, nowMs) > nowMs
}
