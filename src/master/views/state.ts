// The bodies of `/state`, `/frameworks` and `/slaves`, with the names and structure of Mesos.

import type { Pieces } from '../../actors/http.ts'
import type { Steps } from '../../base/steps.ts'
import { VERSION_INFO } from '../../base/version.ts'
import type { AgentInfo } from '../../messages/agent.ts'
import type { Task } from '../../messages/task.ts'
import { taskJson } from '../../resources/task-json.ts'
import type { MasterContext } from '../state/context.ts'
import type { ExecutorRecord, FrameworkRecord, OfferRecord } from '../state/records.ts'
import { agentDetailsJson, agentJson, recoveredAgentJson, seconds } from './agents.ts'
import { Compound, encodeCompound, type Field, type Runs } from './compound.ts'
import { EncodedRecords } from './encoded.ts'
import { executorJson, type FrameworkView, frameworkJson, offerJson } from './frameworks.ts'
import { EncodingCache } from './encoding-cache.ts'
import { type Summaries, summary } from './summary.ts'

/** When the master's process started, and when it was elected. */
export interface Times {
  readonly startedAtMs: number
  readonly electedAtMs: number
}

type RecordFilter = (record: { readonly id: string }) => boolean
const ALL: RecordFilter = () => true

export class StateViews {
  readonly #m: MasterContext
  readonly #records: EncodedRecords
  /** The same with agents as in `/slaves`. */
  readonly #details: EncodedRecords
  readonly #summaries: Summaries = new EncodingCache()
  readonly #offers = new EncodingCache<OfferRecord>()
  readonly #executors = new EncodingCache<ExecutorRecord>()
  readonly #recoveredAgents = new EncodingCache<AgentInfo>()

  constructor(m: MasterContext) {
    this.#m = m
    const others = {
      framework: (view: FrameworkView) => JSON.stringify(frameworkJson(view)),
      task: (task: Task) => JSON.stringify(taskJson(task)),
    }
    this.#records = new EncodedRecords(m, {
      agent: view => JSON.stringify(agentJson(view)),
      ...others,
    })
    this.#details = new EncodedRecords(m, {
      agent: view => JSON.stringify(agentDetailsJson(view)),
      ...others,
    })
  }

  *state(times: Times): Steps<Pieces> {
    const slaves = yield* this.#records.agents(0, ALL)
    const frameworks = yield* this.#frameworks(ALL)
    return encodeCompound(
      'json',
      new Compound(JSON.stringify(this.#about(times)), [
        ['slaves', 0, slaves],
        ['recovered_slaves', 0, this.#recovered(ALL)],
        ...frameworks,
      ]),
    )
  }

  summary(): Steps<Pieces> {
    return summary(this.#m, this.#records, this.#summaries)
  }

  *slaves(filter: RecordFilter): Steps<Pieces> {
    const slaves = yield* this.#details.agents(0, filter)
    return encodeCompound(
      'json',
      new Compound(JSON.stringify({}), [
        ['slaves', 0, slaves],
        ['recovered_slaves', 0, this.#recovered(filter)],
      ]),
    )
  }

  *frameworks(filter: RecordFilter): Steps<Pieces> {
    const frameworks = yield* this.#frameworks(filter)
    return encodeCompound(
      'json',
      new Compound(JSON.stringify({ unregistered_frameworks: [] }), frameworks),
    )
  }

  /** Fields of `/state` beside its lists. */
  #about({ startedAtMs, electedAtMs }: Times): object {
    const { state, info, config, registryView } = this.#m
    const { deactivated, unreachable } = registryView
    let activated = 0
    for (const { id, connected } of state.agents.values()) {
      if (connected && !deactivated.has(id)) activated++
    }
    return {
      ...VERSION_INFO,
      start_time: seconds(startedAtMs),
      elected_time: seconds(electedAtMs),
      id: info.id,
      pid: info.pid,
      hostname: info.hostname,
      capabilities: (info.capabilities ?? []).map(c => c.type),
      activated_slaves: activated,
      deactivated_slaves: state.agents.size - activated,
      unreachable_slaves: unreachable.size,
      leader: info.pid,
      leader_info: { id: info.id, pid: info.pid, port: info.port, hostname: info.hostname },
      ...(config.cluster !== undefined && { cluster: config.cluster }),
      flags: config.printable,
      orphan_tasks: [],
      unregistered_frameworks: [],
    }
  }

  #recovered(filter: RecordFilter): Runs {
    const list = this.#recoveredAgents.list(0)
    for (const [id, info] of this.#m.state.recoveredAgents) {
      if (filter({ id })) list.add(info, [], () => JSON.stringify(recoveredAgentJson(id, info)))
    }
    return list.end()
  }

  *#frameworks(filter: RecordFilter): Steps<readonly Field[]> {
    const { frameworks, completedFrameworks } = this.#m.state
    const lists: Compound[][] = []
    for (const list of [frameworks.values(), completedFrameworks]) {
      const some: Compound[] = []
      for (const framework of list) {
        if (filter(framework)) some.push(yield* this.#framework(framework))
      }
      lists.push(some)
    }
    return [
      ['frameworks', 0, lists[0]!],
      ['completed_frameworks', 0, lists[1]!],
    ]
  }

  *#framework(framework: FrameworkRecord): Steps<Compound> {
    const { id, tasks, unreachableTasks, completedTasks, offers, executors } = framework
    const running = Array.from(tasks.values(), ({ task }) => task)
    const offerList = this.#offers.list(0)
    for (const offer of offers.values()) {
      offerList.add(offer, [], () => JSON.stringify(offerJson(offer)))
    }
    const executorList = this.#executors.list(0)
    for (const [agentId, byId] of executors) {
      for (const executor of byId.values()) {
        executorList.add(executor, [], () => JSON.stringify(executorJson(id, agentId, executor)))
      }
    }
    const records = this.#records
    return new Compound(records.framework(framework), [
      ['tasks', 0, yield* records.tasks(0, running)],
      ['unreachable_tasks', 0, yield* records.tasks(0, unreachableTasks.values())],
      ['completed_tasks', 0, yield* records.tasks(0, completedTasks)],
      ['offers', 0, offerList.end()],
      ['executors', 0, executorList.end()],
    ])
  }
}
