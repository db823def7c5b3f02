// Formats cluster events as lines of text. Pure.

import * as v from 'valibot'
import { clean } from '../shell/table.ts'

const Id = v.object({ value: v.string() })
const AgentInfo = v.object({ id: v.optional(Id), hostname: v.optional(v.string(), '') })
const FrameworkInfo = v.object({ id: v.optional(Id), name: v.optional(v.string(), '') })
const Agent = v.object({ agent_info: AgentInfo })
const Framework = v.object({
  framework_info: FrameworkInfo,
  active: v.optional(v.boolean(), true),
  connected: v.optional(v.boolean(), true),
})

/** The parts of an event that lines are made from. */
export const MasterEvent = v.looseObject({
  type: v.string(),
  subscribed: v.optional(
    v.object({
      get_state: v.optional(
        v.object({
          get_agents: v.optional(v.object({ agents: v.optional(v.array(Agent), []) })),
          get_frameworks: v.optional(v.object({ frameworks: v.optional(v.array(Framework), []) })),
        }),
      ),
    }),
  ),
  task_added: v.optional(
    v.object({
      task: v.object({ task_id: Id, framework_id: Id, agent_id: Id, state: v.string() }),
    }),
  ),
  task_updated: v.optional(
    v.object({
      framework_id: Id,
      state: v.string(),
      status: v.object({
        task_id: Id,
        agent_id: v.optional(Id),
        message: v.optional(v.string(), ''),
      }),
    }),
  ),
  agent_added: v.optional(v.object({ agent: Agent })),
  agent_removed: v.optional(v.object({ agent_id: Id })),
  framework_added: v.optional(v.object({ framework: Framework })),
  framework_updated: v.optional(v.object({ framework: Framework })),
  framework_removed: v.optional(v.object({ framework_info: FrameworkInfo })),
})
export type MasterEvent = v.InferOutput<typeof MasterEvent>

/** Remembers the names of agents and frameworks, which most events do not repeat. */
export class EventLines {
  readonly #names = new Map<string, string>()

  /** The event as a line, without a newline. Undefined for heartbeats and the initial SUBSCRIBED event. */
  take(event: MasterEvent): string | undefined {
    const line = this.#line(event)
    return line === undefined ? undefined : clean(line)
  }

  #line(event: MasterEvent): string | undefined {
    const { type } = event
    if (event.subscribed) {
      const { get_agents: agents, get_frameworks: frameworks } = event.subscribed.get_state ?? {}
      for (const agent of agents?.agents ?? []) this.#agent(agent)
      for (const framework of frameworks?.frameworks ?? []) this.#framework(framework)
      return undefined
    }
    if (event.task_added) {
      const { task_id: task, framework_id: of, agent_id: on, state } = event.task_added.task
      return `task ${task.value}  ${state}  on ${this.#name(on)}, of ${this.#name(of)}`
    }
    if (event.task_updated) {
      const { framework_id: of, state, status } = event.task_updated
      const { task_id: task, agent_id: on, message } = status
      const where = on ? `on ${this.#name(on)}, ` : ''
      const why = message === '' ? '' : `: ${message}`
      return `task ${task.value}  ${state}  ${where}of ${this.#name(of)}${why}`
    }
    if (event.agent_added) return `agent ${this.#agent(event.agent_added.agent)}  registered`
    if (event.agent_removed) return `agent ${this.#name(event.agent_removed.agent_id)}  removed`
    if (event.framework_removed) {
      const { framework_info: info } = event.framework_removed
      return `framework ${this.#framework({ framework_info: info })}  removed`
    }
    const changed = event.framework_added ?? event.framework_updated
    if (!changed) return type === 'HEARTBEAT' ? undefined : type
    const { active, connected } = changed.framework
    const state = connected ? (active ? 'subscribed' : 'inactive') : 'disconnected'
    return `framework ${this.#framework(changed.framework)}  ${state}`
  }

  #name({ value }: { readonly value: string }): string {
    return this.#names.get(value) ?? value
  }

  #agent({ agent_info: { id, hostname } }: v.InferOutput<typeof Agent>): string {
    if (id && hostname !== '') this.#names.set(id.value, hostname)
    return hostname || (id?.value ?? '?')
  }

  #framework({
    framework_info: { id, name },
  }: Pick<v.InferOutput<typeof Framework>, 'framework_info'>): string {
    if (id && name !== '') this.#names.set(id.value, `'${name}'`)
    return name === '' ? (id?.value ?? '?') : `'${name}'`
  }
}
