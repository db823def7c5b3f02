// The parts of the operator API's `SUBSCRIBE` events from which DNS records are derived.

import * as v from 'valibot'
import type { Steps } from '../../base/steps.ts'
import { AgentID, FrameworkID } from '../../messages/ids.ts'
import { message, optional, repeated, text } from '../../messages/schema.ts'
import { TaskState, TaskStatus } from '../../messages/status.ts'
import { Task } from '../../messages/task.ts'
import { pruneTask } from './instance.ts'

const AgentInfo = message({ id: optional(AgentID), hostname: optional(text) })
export const AgentEntry = message({ agent_info: AgentInfo, pid: optional(text) })
export type AgentEntry = v.InferOutput<typeof AgentEntry>

const FrameworkInfo = message({
  id: optional(FrameworkID),
  name: optional(text),
  hostname: optional(text),
  webui_url: optional(text),
})
export type FrameworkInfo = v.InferOutput<typeof FrameworkInfo>
/** `connected`: whether the framework has a scheduler at present. */
const FrameworkEntry = message({
  framework_info: FrameworkInfo,
  connected: optional(v.boolean()),
})
export type FrameworkEntry = v.InferOutput<typeof FrameworkEntry>

export const ClusterState = message({
  get_tasks: optional(message({ tasks: repeated(Task) })),
  get_frameworks: optional(
    message({
      frameworks: repeated(FrameworkEntry),
      recovered_frameworks: repeated(FrameworkInfo),
    }),
  ),
  get_agents: optional(
    message({ agents: repeated(AgentEntry), recovered_agents: repeated(AgentInfo) }),
  ),
})
export type ClusterState = v.InferOutput<typeof ClusterState>

export const MasterEvent = message({
  type: text,
  subscribed: optional(message({ get_state: optional(ClusterState) })),
  task_added: optional(message({ task: Task })),
  task_updated: optional(
    message({ framework_id: FrameworkID, status: TaskStatus, state: TaskState }),
  ),
  agent_added: optional(message({ agent: AgentEntry })),
  agent_removed: optional(message({ agent_id: AgentID })),
  framework_added: optional(message({ framework: FrameworkEntry })),
  framework_updated: optional(message({ framework: FrameworkEntry })),
  framework_removed: optional(message({ framework_info: FrameworkInfo })),
})
export type MasterEvent = v.InferOutput<typeof MasterEvent>

/** Lists in the cluster state that DNS does not need. */
const UNUSED: ReadonlySet<string> = new Set([
  'completed_frameworks',
  'completed_tasks',
  'executors',
  'orphan_tasks',
  'pending_tasks',
  'unreachable_tasks',
])

/**
 * Shrinks the cluster state while `parseInSteps` reads it: the histories of ten thousand tasks cost
 * much time and memory.
 */
export function prune(value: unknown, name: string): unknown {
  if (UNUSED.has(name)) return undefined
  return name === 'tasks' && v.is(Task, value) ? pruneTask(value) : value
}

interface Subscription {
  readonly subscribed?: { readonly get_state?: { readonly get_tasks?: { tasks?: unknown } } }
}

/**
 * Parses an event, one step for each task in it. Invalid tasks are passed to `report` and omitted;
 * any other invalid part throws a `ValiError`.
 */
export function* readEvent(json: unknown, report: (why: string) => void): Steps<MasterEvent> {
  const listed = (json as Subscription | null)?.subscribed?.get_state?.get_tasks
  const all = listed?.tasks
  if (!listed || !Array.isArray(all)) return v.parse(MasterEvent, json)
  const tasks: Task[] = []
  for (const each of all) {
    const parsed = v.safeParse(Task, each)
    if (parsed.success) tasks.push(parsed.output)
    else report(parsed.issues[0].message)
    yield
  }
  listed.tasks = []
  const event = v.parse(MasterEvent, json)
  const state = event.subscribed?.get_state
  return { ...event, subscribed: { get_state: { ...state, get_tasks: { tasks } } } }
}
