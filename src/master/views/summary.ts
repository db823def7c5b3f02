// `/state-summary`: agents and frameworks with the number of their tasks in each state, for dashboards that poll.

import type { Pieces } from '../../actors/http.ts'
import type { Steps } from '../../base/steps.ts'
import type { TaskState } from '../../messages/status.ts'
import type { Task } from '../../messages/task.ts'
import type { MasterContext } from '../state/context.ts'
import type { AgentRecord, FrameworkRecord } from '../state/records.ts'
import { Compound, encodeCompound, joined, Runs } from './compound.ts'
import type { EncodedRecords } from './encoded.ts'
import { frameworkJson, frameworkView } from './frameworks.ts'
import type { EncodingCache } from './encoding-cache.ts'

/** States that are counted, as in Mesos. */
const COUNTED = [
  'TASK_STAGING',
  'TASK_STARTING',
  'TASK_RUNNING',
  'TASK_KILLING',
  'TASK_FINISHED',
  'TASK_KILLED',
  'TASK_FAILED',
  'TASK_LOST',
  'TASK_ERROR',
  'TASK_UNREACHABLE',
] as const satisfies readonly TaskState[]

const INDEX = new Map<TaskState, number>(COUNTED.map((state, index) => [state, index]))

class Tally {
  readonly #tasks: number[] = COUNTED.map(() => 0)

  add(state: TaskState): void {
    const index = INDEX.get(state)
    if (index !== undefined) this.#tasks[index]!++
  }

  /** The counts as fields of JSON. */
  get text(): string {
    return this.#tasks.map((count, index) => `"${COUNTED[index]!}":${count}`).join(',')
  }
}

/** The tasks of an agent. */
class AgentTally extends Tally {
  /** An agent runs tasks of few frameworks. */
  readonly frameworks: string[] = []
}

const NONE = new AgentTally()

/** Agents with their counts. */
export type Summaries = EncodingCache<AgentRecord>

export function* summary(
  m: MasterContext,
  records: EncodedRecords,
  cache: Summaries,
): Steps<Pieces> {
  const byAgent = new Map<string, AgentTally>()
  const rows: string[] = []
  for (const framework of m.state.frameworks.values()) {
    const tally = new Tally()
    const agentIds = new Set<string>()
    for (const { agent_id, state } of tasksOf(framework)) {
      const agentId = agent_id.value
      tally.add(state)
      agentIds.add(agentId)
      let agentTally = byAgent.get(agentId)
      if (!agentTally) byAgent.set(agentId, (agentTally = new AgentTally()))
      agentTally.add(state)
      if (agentTally.frameworks.at(-1) !== framework.id) agentTally.frameworks.push(framework.id)
      yield
    }
    rows.push(frameworkRow(framework, [...agentIds], tally.text))
  }
  const slaves = cache.list(0)
  for (const [agent, piece] of records.eachAgent()) {
    const { frameworks, text } = byAgent.get(agent.id) ?? NONE
    const more = `,"framework_ids":${JSON.stringify(frameworks)},${text}}`
    slaves.add(agent, [piece, more], () => String(piece).slice(0, -1) + more)
    yield
  }
  const { info, config } = m
  const about = { hostname: info.hostname, ...(config.cluster && { cluster: config.cluster }) }
  const frameworks = new Runs([joined(0, rows)])
  return encodeCompound(
    'json',
    new Compound(JSON.stringify(about), [
      ['frameworks', 0, frameworks],
      ['slaves', 0, slaves.end()],
    ]),
  )
}

function* tasksOf(framework: FrameworkRecord): Generator<Task> {
  for (const { task } of framework.tasks.values()) yield task
  yield* framework.unreachableTasks.values()
  yield* framework.completedTasks
}

function frameworkRow(framework: FrameworkRecord, agentIds: string[], counts: string): string {
  const {
    id,
    name,
    pid,
    used_resources,
    offered_resources,
    capabilities,
    hostname,
    webui_url,
    active,
    connected,
    recovered,
  } = frameworkJson(frameworkView(framework))
  const row = {
    id,
    name,
    pid,
    used_resources,
    offered_resources,
    capabilities,
    hostname,
    webui_url,
    active,
    connected,
    recovered,
    slave_ids: agentIds,
  }
  return `${JSON.stringify(row).slice(0, -1)},${counts}}`
}
