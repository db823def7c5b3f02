// The rows of all lists, updated incrementally from tracked changes. A full scan happens once, when somebody begins to watch. It runs in steps; a
// change between two steps is tracked, and applied by the next refresh.

import type { Steps } from '../../base/steps.ts'
import { KINDS } from '../../lists/kinds.ts'
import { LiveList } from '../../lists/live-list.ts'
import type { AgentInfo } from '../../messages/agent.ts'
import type { ListedAgent, ListedAmounts, Lists } from '../../messages/list.ts'
import { isTerminal } from '../../messages/status.ts'
import type { Task } from '../../messages/task.ts'
import type { Resources } from '../../resources/resources.ts'
import { type ChangeSet, emptyChangeSet } from '../state/changes.ts'
import type { MasterContext } from '../state/context.ts'
import type { FrameworkRecord } from '../state/records.ts'
import { agentRow, absentAgentRow, frameworkRow, Held, hostOf } from './member-rows.ts'
import { ownAmounts, Sums } from './sums.ts'
import { taskRow } from './task-rows.ts'

/** A task, an offer or the executors of a framework on an agent. It is counted for both framework and agent. */
interface Holding {
  readonly framework: FrameworkRecord
  readonly agentId: string
  readonly used?: ListedAmounts | undefined
  readonly offered?: ListedAmounts
  /** 1 for a task that has not ended. */
  readonly tasks: 0 | 1
}

/** Number of records processed in one step. */
const STEP = 64

export class LiveLists {
  readonly tasks = new LiveList(KINDS.tasks)
  readonly agents = new LiveList(KINDS.agents)
  readonly frameworks = new LiveList(KINDS.frameworks)
  readonly offers = new LiveList(KINDS.offers)
  /** Sums over all active agents. */
  readonly active = { total: new Sums(), used: new Sums(), offered: new Sums() }
  readonly #m: MasterContext
  /** By task, by offer id, and by framework and agent for executors. */
  readonly #holdings = new Map<unknown, Holding>()
  readonly #onAgents = new Map<string, Held>()
  readonly #ofFrameworks = new Map<FrameworkRecord, Held>()
  /** The agents and frameworks as the rows of their tasks and offers show them. */
  readonly #hosts = new Map<string, AgentInfo | undefined>()
  readonly #infos = new Map<FrameworkRecord, FrameworkRecord['info']>()
  /** Resources are values, and many tasks and agents share one. */
  readonly #amounts = new WeakMap<Resources, ListedAmounts>()

  constructor(m: MasterContext) {
    this.#m = m
  }

  /** Applies the tracked changes. False if the lists fell too far behind, and must be rebuilt. */
  *refresh(): Steps<boolean> {
    const changes = this.#m.state.changes.take()
    if (!changes) return false
    yield* this.#apply(changes)
    return true
  }

  /** Forgets sort orders and searches that were not requested since `beforeMs`. */
  evictUnused(beforeMs: number): void {
    for (const list of [this.tasks, this.agents, this.frameworks, this.offers]) {
      list.forget(beforeMs)
    }
  }

  /** Builds all rows by a full scan. Change tracking must have begun before. */
  *fill(): Steps<void> {
    const { state, registryView } = this.#m
    const all = emptyChangeSet()
    let seen = 0
    for (const framework of [...state.frameworks.values(), ...state.completedFrameworks]) {
      all.frameworks.set(framework, true)
      all.executors.set(framework, new Set(framework.executors.keys()))
      for (const task of tasksOf(framework)) {
        all.tasks.set(task, framework)
        if (++seen % (16 * STEP) === 0) yield
      }
    }
    for (const id of state.offers.keys()) all.offers.add(id)
    yield
    const { unreachable, gone } = registryView
    for (const agents of [state.agents, state.recoveredAgents, unreachable, gone]) {
      for (const id of agents.keys()) all.agents.add(id)
      yield
    }
    yield* this.#apply(all)
  }

  *#apply({ tasks, frameworks, agents, offers, executors }: ChangeSet): Steps<void> {
    yield* this.#findMoved(agents, frameworks, tasks, offers)
    const changed = { agents: new Set(agents), frameworks: new Set(frameworks.keys()) }
    let seen = 0
    const hold = (key: unknown, now: Holding | undefined): void => {
      const before = this.#holdings.get(key)
      if (now) this.#holdings.set(key, now)
      else this.#holdings.delete(key)
      if (before && now && isSame(before, now)) return
      for (const [holding, times] of [[before, -1] as const, [now, 1] as const]) {
        if (!holding) continue
        this.#count(holding, times)
        changed.agents.add(holding.agentId)
        changed.frameworks.add(holding.framework)
      }
    }
    for (const [task, framework] of tasks) {
      hold(task, this.#task(task, framework))
      if (++seen % STEP === 0) yield
    }
    for (const id of offers) {
      hold(id, this.#offer(id))
      if (++seen % STEP === 0) yield
    }
    for (const [framework, ids] of executors) {
      for (const agentId of ids) {
        hold(`${framework.id} ${agentId}`, this.#executors(framework, agentId))
        if (++seen % STEP === 0) yield
      }
    }
    for (const id of changed.agents) {
      this.#agent(id)
      if (++seen % STEP === 0) yield
    }
    for (const framework of changed.frameworks) {
      this.#framework(framework, frameworks.get(framework))
      if (++seen % STEP === 0) yield
    }
  }

  /** Adds the tasks and offers whose agent's host name or framework's name has changed. Both seldom change. */
  *#findMoved(
    agents: ReadonlySet<string>,
    frameworks: ReadonlyMap<FrameworkRecord, boolean>,
    tasks: Map<Task, FrameworkRecord | undefined>,
    offers: Set<string>,
  ): Steps<void> {
    const moved = new Set<unknown>()
    for (const id of agents) {
      if (!this.#hosts.has(id)) continue
      const before = this.#hosts.get(id)
      const now = this.#m.state.agentInfo(id)
      if (before?.hostname !== now?.hostname || before?.port !== now?.port) moved.add(id)
      this.#hosts.set(id, now)
    }
    for (const framework of frameworks.keys()) {
      const before = this.#infos.get(framework)
      const { info } = framework
      if (before && (before.name !== info.name || before.user !== info.user)) moved.add(framework)
      this.#infos.set(framework, info)
    }
    if (moved.size === 0) return
    let seen = 0
    for (const [key, { framework, agentId }] of this.#holdings) {
      if (++seen % (16 * STEP) === 0) yield
      if (!moved.has(agentId) && !moved.has(framework)) continue
      if (typeof key !== 'string') {
        if (!tasks.has(key as Task)) tasks.set(key as Task, framework)
      } else if (this.offers.get(key)) offers.add(key)
    }
  }

  #hostOf(agentId: string): AgentInfo | undefined {
    if (!this.#hosts.has(agentId)) this.#hosts.set(agentId, this.#m.state.agentInfo(agentId))
    return this.#hosts.get(agentId)
  }

  #task(task: Task, framework: FrameworkRecord | undefined): Holding | undefined {
    const agentId = task.agent_id.value
    this.tasks.set(task, framework && taskRow(task, framework, this.#hostOf(agentId)))
    if (!framework) return undefined
    const record = framework.tasks.get(task.task_id.value)
    if (record?.task !== task) return { framework, agentId, tasks: 0 }
    const used = record.holdsResources ? this.#amountsOf(record.resources) : undefined
    return { framework, agentId, used, tasks: isTerminal(task.state) ? 0 : 1 }
  }

  #offer(id: string): Holding | undefined {
    const { state } = this.#m
    const offer = state.offers.get(id)
    const framework = offer && state.frameworks.get(offer.frameworkId)
    if (!framework) {
      this.offers.set(id, undefined)
      return undefined
    }
    const { agentId, role } = offer
    const offered = this.#amountsOf(offer.resources)
    this.offers.set(id, {
      id,
      framework_id: framework.id,
      framework: framework.info.name,
      slave_id: agentId,
      hostname: '',
      ...hostOf(this.#hostOf(agentId)),
      role,
      resources: offered,
    })
    return { framework, agentId, offered, tasks: 0 }
  }

  #executors(framework: FrameworkRecord, agentId: string): Holding | undefined {
    const here = framework.executors.get(agentId)
    if (!here) return undefined
    const used = new Sums()
    for (const { resources } of here.values()) used.add(this.#amountsOf(resources))
    return { framework, agentId, used: used.amounts, tasks: 0 }
  }

  #framework(framework: FrameworkRecord, isKnown = this.frameworks.get(framework) !== undefined) {
    const held = this.#ofFrameworks.get(framework) ?? new Held()
    this.frameworks.set(framework, isKnown ? frameworkRow(framework, held) : undefined)
    if (isKnown) return
    this.#ofFrameworks.delete(framework)
    this.#infos.delete(framework)
  }

  #agent(id: string): void {
    const before = this.agents.get(id)
    const now = this.#agentRow(id)
    this.agents.set(id, now)
    if (before?.state === 'active') this.#sum(before, -1)
    if (now?.state === 'active') this.#sum(now, 1)
  }

  #agentRow(id: string): ListedAgent | undefined {
    const { state, registryView } = this.#m
    const agent = state.agents.get(id)
    if (agent) {
      const held = this.#onAgents.get(id) ?? new Held()
      const deactivation = registryView.deactivated.get(id)
      return agentRow(agent, deactivation, this.#amountsOf(agent.total), held)
    }
    const info = state.agentInfo(id)
    if (state.recoveredAgents.has(id)) return absentAgentRow('awaited', id, info)
    const unreachableMs = registryView.unreachable.get(id)
    if (unreachableMs !== undefined) return absentAgentRow('unreachable', id, info, unreachableMs)
    const goneMs = registryView.gone.get(id)
    return goneMs === undefined ? undefined : absentAgentRow('gone', id, info, goneMs)
  }

  #sum(row: Lists['agents'], times: 1 | -1): void {
    this.active.total.add(row.resources, times)
    this.active.used.add(row.used_resources, times)
    this.active.offered.add(row.offered_resources, times)
  }

  #count({ framework, agentId, used, offered, tasks }: Holding, times: 1 | -1): void {
    for (const held of [heldBy(this.#ofFrameworks, framework), heldBy(this.#onAgents, agentId)]) {
      held.tasks += times * tasks
      if (used) held.used.add(used, times)
      if (offered) held.offered.add(offered, times)
    }
  }

  #amountsOf(resources: Resources): ListedAmounts {
    let amounts = this.#amounts.get(resources)
    if (!amounts) this.#amounts.set(resources, (amounts = ownAmounts(resources)))
    return amounts
  }
}

function* tasksOf(framework: FrameworkRecord): Generator<Task> {
  for (const { task } of framework.tasks.values()) yield task
  yield* framework.unreachableTasks.values()
  yield* framework.completedTasks
}

const isSame = (a: Holding, b: Holding): boolean =>
  a.framework === b.framework &&
  a.agentId === b.agentId &&
  a.used === b.used &&
  a.offered === b.offered &&
  a.tasks === b.tasks

function heldBy<K>(all: Map<K, Held>, key: K): Held {
  let held = all.get(key)
  if (!held) all.set(key, (held = new Held()))
  return held
}
