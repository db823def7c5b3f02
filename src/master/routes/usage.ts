// Resource usage of tasks: `/usage` and `/usage/history`. The master does not collect usage; it
// queries the agents on request.

import { type HttpResponse, json, jsonText, Pieces, text } from '../../actors/http.ts'
import type { Pid } from '../../actors/pid.ts'
import { AskError, type Protocol, type Ref } from '../../actors/protocol.ts'
import { messageOf } from '../../base/errors.ts'
import type { Steps } from '../../base/steps.ts'
import type { AgentUsage, TaskUsage } from '../../messages/usage.ts'
import type { MasterContext } from '../state/context.ts'
import type { AgentRecord } from '../state/records.ts'
import { findTask } from '../views/task-details.ts'
import { type AddRoute, reads } from './route-helpers.ts'
import { WorkQueue } from './work-queue.ts'

export type UsageRef = typeof AgentUsage extends Protocol<infer E> ? Ref<E> : never

/** How long a request waits for an agent. */
const REQUEST_TIMEOUT_MS = 300
/** How long a late answer is still accepted. The next request gets it if that agent is late again. */
const LATE_TIMEOUT_MS = 5_000
/** Requests within this time share one answer from an agent. */
const SHARED_MS = 2_000
/** Cached usage older than this is not shown. */
const MAX_AGE_MS = 30_000
/** Rows are encoded in pieces of about this many characters. */
const PIECE = 64 * 1024

interface Row {
  readonly framework: string
  readonly task: string
  readonly json: string
}

interface UsageRequest {
  readonly sentAtMs: number
  /** The agent's last response, possibly to an earlier request. */
  rows: readonly Row[]
  /** Why this request has no response; undefined if it has one. */
  why: string | undefined
  /** Resolves when the agent has answered, or never will. */
  done: Promise<void>
}

type AgentRequest = readonly [AgentRecord, UsageRequest]

interface UnresponsiveAgent {
  readonly slave_id: string
  readonly hostname: string
  readonly why: string
}

interface UsageFilter {
  readonly framework: string | null
  readonly task: string | null
  readonly agent: string | null
}

export function usageRoutes(m: MasterContext, add: AddRoute, refOf: (to: Pid) => UsageRef): void {
  const usage = new Usage(m, refOf)
  add(
    '/usage',
    'Return the resource usage of running tasks, as reported by their agents. Filters: ?framework=&task=&agent=',
    reads(({ query }) =>
      usage.now({
        framework: query.get('framework'),
        task: query.get('task'),
        agent: query.get('agent'),
      }),
    ),
  )
  add(
    '/usage/history',
    'Return the resource usage of a task over the last hour: ?framework=&task=',
    reads(({ query }) => {
      const [framework, task] = [query.get('framework'), query.get('task')]
      if (framework !== null && task !== null) return usage.history(framework, task)
      return text(400, "Expecting 'framework=' and 'task=' in the query.\n")
    }),
  )
}

class Usage {
  readonly #m: MasterContext
  readonly #refOf: (to: Pid) => UsageRef
  readonly #queue: WorkQueue
  readonly #requests = new Map<string, UsageRequest>()

  constructor(m: MasterContext, refOf: (to: Pid) => UsageRef) {
    this.#m = m
    this.#queue = new WorkQueue(m)
    this.#refOf = refOf
  }

  async now(filter: UsageFilter): Promise<HttpResponse> {
    const requests = await this.#queue.run(() => this.#requestAll(filter))
    const late = new Promise<void>(resolve => this.#m.delay(REQUEST_TIMEOUT_MS, resolve))
    await Promise.race([Promise.all(requests.map(([, { done }]) => done)), late])
    return jsonText(new Pieces(await this.#queue.run(() => this.#render(requests, filter))))
  }

  *#requestAll(filter: UsageFilter): Steps<readonly AgentRequest[]> {
    const requests: AgentRequest[] = []
    for (const agent of agentsOf(this.#m, filter)) {
      requests.push([agent, this.#request(agent)])
      yield
    }
    return requests
  }

  *#render(requests: readonly AgentRequest[], filter: UsageFilter): Steps<readonly Uint8Array[]> {
    const silent = absentAgents(this.#m, filter)
    const pieces: Uint8Array[] = []
    let text = '{"tasks":['
    let comma = ''
    for (const [{ id, info }, { rows, why }] of requests) {
      if (why !== undefined) silent.push({ slave_id: id, hostname: info.hostname, why })
      for (const row of rows) {
        if (!matches(row, filter)) continue
        text += comma + row.json
        comma = ','
      }
      if (text.length >= PIECE) {
        pieces.push(Buffer.from(text))
        text = ''
      }
      yield
    }
    pieces.push(Buffer.from(`${text}],"silent":${JSON.stringify(silent)}}`))
    return pieces
  }

  async history(frameworkId: string, taskId: string): Promise<HttpResponse> {
    const task = findTask(this.#m, frameworkId, taskId)?.task
    if (!task) return text(404, `Framework '${frameworkId}' has no task '${taskId}'.\n`)
    const agent = this.#m.state.agents.get(task.agent_id.value)
    if (!agent?.connected) return text(502, `Agent ${task.agent_id.value} is ${NOT_CONNECTED}.\n`)
    try {
      const { framework_id, task_id } = task
      const request = { framework_id, task_id }
      const limit = { timeoutMs: REQUEST_TIMEOUT_MS }
      return json(await this.#refOf(agent.pid).ask('history', request, limit))
    } catch (error) {
      return text(502, `Agent ${agent.id} (${agent.info.hostname}): ${describeFailure(error)}.\n`)
    }
  }

  #request(agent: AgentRecord): UsageRequest {
    const now = this.#m.monotonicMs()
    const before = this.#requests.get(agent.id)
    if (before && now - before.sentAtMs < SHARED_MS) return before
    if (this.#requests.size === 0) this.#m.delay(MAX_AGE_MS, () => this.#evictExpired())
    const rows = before && now - before.sentAtMs < MAX_AGE_MS ? before.rows : []
    const request: UsageRequest = {
      sentAtMs: now,
      rows,
      why: agent.connected ? LATE : NOT_CONNECTED,
      done: Promise.resolve(),
    }
    if (agent.connected) request.done = this.#fetch(agent, request)
    // Deleted first, so that the map stays ordered by age, oldest first.
    this.#requests.delete(agent.id)
    this.#requests.set(agent.id, request)
    return request
  }

  async #fetch(agent: AgentRecord, request: UsageRequest): Promise<void> {
    try {
      const limit = { timeoutMs: LATE_TIMEOUT_MS }
      const { tasks = [] } = await this.#refOf(agent.pid).ask('now', {}, limit)
      request.rows = tasks.map(task => rowOf(agent.id, task))
      request.why = undefined
    } catch (error) {
      request.why = describeFailure(error)
    }
  }

  #evictExpired(): void {
    const now = this.#m.monotonicMs()
    for (const [id, { sentAtMs }] of this.#requests) {
      if (now - sentAtMs < MAX_AGE_MS) break
      this.#requests.delete(id)
    }
    if (this.#requests.size > 0) this.#m.delay(MAX_AGE_MS, () => this.#evictExpired())
  }
}

const NOT_CONNECTED = 'not connected'
const LATE = `no answer within ${REQUEST_TIMEOUT_MS} ms`

/** The agents that run the requested tasks. */
function* agentsOf(
  m: MasterContext,
  { framework, task, agent }: UsageFilter,
): Generator<AgentRecord> {
  const { agents, frameworks } = m.state
  if (task !== null) {
    const owners = framework === null ? frameworks.values() : [frameworks.get(framework)]
    const ids = new Set<string>()
    for (const owner of owners) {
      const id = owner?.tasks.get(task)?.task.agent_id.value
      if (id !== undefined && (agent ?? id) === id) ids.add(id)
    }
    for (const id of ids) if (agents.has(id)) yield agents.get(id)!
    return
  }
  const those = agent === null ? agents.values() : [agents.get(agent)]
  for (const each of those) {
    if (framework === null ? each?.tasks.size : each?.tasks.has(framework)) yield each!
  }
}

/** Agents that a new master has not seen yet. Their tasks are not known, so these agents may run requested tasks. */
function absentAgents(m: MasterContext, { agent }: UsageFilter): UnresponsiveAgent[] {
  return Array.from(m.state.recoveredAgents)
    .filter(([id]) => (agent ?? id) === id)
    .map(([slave_id, { hostname }]) => ({
      slave_id,
      hostname,
      why: 'not reregistered since this master was elected',
    }))
}

const matches = (row: Row, { framework, task }: UsageFilter): boolean =>
  (framework ?? row.framework) === row.framework && (task ?? row.task) === row.task

function rowOf(agentId: string, { framework_id, task_id, ...amounts }: TaskUsage): Row {
  const [framework, task] = [framework_id.value, task_id.value]
  const shown = { framework_id: framework, id: task, slave_id: agentId, ...amounts }
  return { framework, task, json: JSON.stringify(shown) }
}

function describeFailure(error: unknown): string {
  if (!(error instanceof AskError)) return messageOf(error)
  if (error.code === 'REFUSED') return 'its version does not report task usage'
  return error.code === 'TIMEOUT' ? LATE : NOT_CONNECTED
}
