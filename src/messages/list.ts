// The master's answers to `GET /list/…`: one page of a list that was searched, filtered and sorted at the master, and one small summary.

import * as v from 'valibot'
import { double, flag, mapOf, message, optional, text, unsigned } from './schema.ts'

/** Scalar resources; memory and disk in MB. */
export const ListedAmounts = message({ cpus: double, gpus: double, mem: double, disk: double })
export type ListedAmounts = v.InferOutput<typeof ListedAmounts>

/** All times are in seconds since the epoch. */
export const ListedTask = message({
  id: text,
  name: text,
  framework_id: text,
  /** The framework's name. */
  framework: text,
  slave_id: text,
  /** Host name and port of the task's agent. Both are absent once the master has forgotten that agent. */
  hostname: optional(text),
  port: optional(unsigned),
  /** As in `/tasks`: `TASK_RUNNING`. */
  state: text,
  role: text,
  user: text,
  resources: ListedAmounts,
  /** When the task's first status came; absent for a task that has none, or that never started. */
  started: optional(double),
  /** When the task ended. */
  ended: optional(double),
  healthy: optional(flag),
  /** Message of the last status. */
  message: text,
})
export type ListedTask = v.InferOutput<typeof ListedTask>

export const AGENT_STATES = [
  'active',
  'draining',
  'drained',
  'deactivated',
  'unfit',
  'disconnected',
  'awaited',
  'unreachable',
  'gone',
] as const
/**
 * `unfit`: the agent cannot launch tasks, and reports why. `awaited`: the agent has not re-registered since this master was elected. For unreachable
 * and gone agents the master may know no more than the id and the time.
 */
export type AgentState = (typeof AGENT_STATES)[number]

export const ListedAgent = message({
  id: text,
  hostname: text,
  port: optional(unsigned),
  state: v.picklist(AGENT_STATES),
  /** Why the agent can launch nothing. */
  unfit: optional(text),
  /** Number of tasks that have not ended. */
  tasks: unsigned,
  resources: ListedAmounts,
  used_resources: ListedAmounts,
  offered_resources: ListedAmounts,
  attributes: mapOf(v.union([text, double])),
  registered_time: optional(double),
  reregistered_time: optional(double),
  /** Since when the agent is unreachable or gone. */
  since: optional(double),
})
export type ListedAgent = v.InferOutput<typeof ListedAgent>

export const FRAMEWORK_STATES = [
  'active',
  'inactive',
  'disconnected',
  'recovered',
  'completed',
] as const
/** `recovered`: known from agents only; its scheduler has not subscribed since this master was elected. */
export type FrameworkState = (typeof FRAMEWORK_STATES)[number]

export const ListedFramework = message({
  id: text,
  name: text,
  state: v.picklist(FRAMEWORK_STATES),
  hostname: text,
  webui_url: text,
  user: text,
  principal: text,
  roles: v.array(text),
  /** Number of tasks that have not ended. */
  tasks: unsigned,
  used_resources: ListedAmounts,
  offered_resources: ListedAmounts,
  /** In seconds. */
  failover_timeout: double,
  registered_time: optional(double),
  reregistered_time: optional(double),
  unregistered_time: optional(double),
})
export type ListedFramework = v.InferOutput<typeof ListedFramework>

export const ListedOffer = message({
  id: text,
  framework_id: text,
  framework: text,
  slave_id: text,
  hostname: text,
  port: optional(unsigned),
  role: text,
  resources: ListedAmounts,
})
export type ListedOffer = v.InferOutput<typeof ListedOffer>

/** The row type of each list, by the list's name, as in `GET /list/tasks`. */
export interface Lists {
  readonly tasks: ListedTask
  readonly agents: ListedAgent
  readonly frameworks: ListedFramework
  readonly offers: ListedOffer
}

/** One page of a list. */
export interface ListPage<Row> {
  /** Number of rows that match the search and the filters. */
  readonly total: number
  /** Number of rows that match the filters, ignoring the search. */
  readonly all: number
  /** Position of the first row in the answer. */
  readonly offset: number
  readonly rows: readonly Row[]
}

const pageOf = <const Row extends v.GenericSchema>(row: Row) =>
  message({ total: unsigned, all: unsigned, offset: unsigned, rows: v.array(row) })
export const TaskPage = pageOf(ListedTask)
export const AgentPage = pageOf(ListedAgent)
export const FrameworkPage = pageOf(ListedFramework)
export const OfferPage = pageOf(ListedOffer)

/** How long a failure counts as recent, in seconds. */
export const RECENT_SECONDS = 15 * 60

const Leader = message({ hostname: text, port: unsigned })

/** A change of the registry, at one position of the log. Texts, to be shown as they are. */
const PastOperation = message({
  what: text,
  /** The person or framework that caused the operation, and the reason. */
  who: text,
  /** False: written, but not known to be chosen. */
  learned: flag,
  changes: v.array(text),
  more_changes: unsigned,
})

/** The point in the log at which `mesos-log replay --serve` shows a past state. */
export const Past = message({
  directory: text,
  /** The positions of the log that are known. */
  first: unsigned,
  last: unsigned,
  position: unsigned,
  /** The last position up to `position` at which the registry was written, and when. */
  written_at: unsigned,
  time_ms: double,
  operations: v.array(PastOperation),
  more_operations: unsigned,
})
export type Past = v.InferOutput<typeof Past>

/** The cluster in one small answer: `GET /list/overview`. */
export const Overview = message({
  version: text,
  /** Id of the leading master. */
  id: text,
  cluster: optional(text),
  leader: optional(Leader),
  start_time: double,
  elected_time: double,
  /** Numbers of agents, frameworks and tasks by state. States with a count of zero are left out. */
  agents: v.record(v.string(), unsigned),
  frameworks: v.record(v.string(), unsigned),
  tasks: v.record(v.string(), unsigned),
  offers: unsigned,
  /** Sums over all active agents. */
  resources: message({ total: ListedAmounts, used: ListedAmounts, offered: ListedAmounts }),
  /** Tasks that failed in the last `RECENT_SECONDS`. */
  failed: message({ count: unsigned, latest: optional(ListedTask) }),
  /** Some agents that are disconnected. */
  disconnected_agents: v.array(message({ id: text, hostname: text, port: optional(unsigned) })),
  /** Some frameworks whose schedulers are away. Their tasks are killed after the failover timeout. */
  disconnected_frameworks: v.array(
    message({ id: text, name: text, tasks: unsigned, failover_timeout: double }),
  ),
  /** Processes that were refused lately because they do not know the cluster's secret. */
  refused: v.array(message({ address: text, reason: text })),
  /** Present if the answer shows a past state of the registry, not the live cluster. */
  past: optional(Past),
})
export type Overview = v.InferOutput<typeof Overview>
