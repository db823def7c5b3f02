// Encodes agents, frameworks and tasks one by one, and caches the unchanged ones. The first pass
// over a large cluster is slow, so it yields between records.

import type { Steps } from '../../base/steps.ts'
import type { Task } from '../../messages/task.ts'
import type { MasterContext } from '../state/context.ts'
import type { AgentRecord, ExecutorRecord, FrameworkRecord } from '../state/records.ts'
import { addAgentSources, type AgentView, agentView, executorsByAgent } from './agents.ts'
import type { Runs } from './compound.ts'
import { frameworkSources, type FrameworkView, frameworkView } from './frameworks.ts'
import { EncodingCache, type Piece } from './encoding-cache.ts'

/** How records of each kind are encoded. */
export interface Encoders {
  agent(view: AgentView): Piece
  framework(view: FrameworkView): Piece
  task(task: Task): Piece
}

const NONE: readonly ExecutorRecord[] = []

type RecordFilter = (record: { readonly id: string }) => boolean

export class EncodedRecords {
  readonly #m: MasterContext
  readonly #encoders: Encoders
  readonly #agents = new EncodingCache<AgentRecord>()
  readonly #frameworks = new EncodingCache<FrameworkRecord>()
  readonly #tasks = new EncodingCache<Task>()

  constructor(m: MasterContext, encoders: Encoders) {
    this.#m = m
    this.#encoders = encoders
  }

  /** `number`: as in `Field`. */
  *agents(number: number, filter: RecordFilter): Steps<Runs> {
    const list = this.#agents.list(number)
    for (const [agent, sources, encode] of this.#sourcesOfAgents()) {
      if (filter(agent)) list.add(agent, sources, encode)
      yield
    }
    return list.end()
  }

  *eachAgent(): Generator<readonly [AgentRecord, Piece]> {
    for (const [agent, sources, encode] of this.#sourcesOfAgents()) {
      yield [agent, this.#agents.of(agent, sources, encode)]
    }
  }

  *#sourcesOfAgents(): Generator<readonly [AgentRecord, readonly unknown[], () => Piece]> {
    const m = this.#m
    const executors = executorsByAgent(m)
    const sources: unknown[] = []
    for (const agent of m.state.agents.values()) {
      const own = executors.get(agent.id) ?? NONE
      sources.length = 0
      addAgentSources(m, agent, own, sources)
      yield [agent, sources, () => this.#encoders.agent(agentView(m, agent, own))]
    }
  }

  frameworks(number: number, frameworks: Iterable<FrameworkRecord>): Runs {
    const list = this.#frameworks.list(number)
    for (const framework of frameworks) {
      const view = frameworkView(framework)
      list.add(framework, frameworkSources(view), () => this.#encoders.framework(view))
    }
    return list.end()
  }

  framework(framework: FrameworkRecord): Piece {
    const view = frameworkView(framework)
    return this.#frameworks.of(framework, frameworkSources(view), () =>
      this.#encoders.framework(view),
    )
  }

  *tasks(number: number, tasks: Iterable<Task>): Steps<Runs> {
    const list = this.#tasks.list(number)
    const sources: unknown[] = []
    for (const task of tasks) {
      const { statuses } = task
      sources[0] = task.state
      sources[1] = task.status_update_state
      sources[2] = task.status_update_uuid
      // Statuses are only added, or the latest is replaced, or an old one is dropped when a new one is added.
      sources[3] = statuses?.length
      sources[4] = statuses?.[statuses.length - 1]
      list.add(task, sources, () => this.#encoders.task(task))
      yield
    }
    return list.end()
  }
}
