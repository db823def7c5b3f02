// Agents that an operator drains, with their remaining tasks and what each drain waits for.

import { plural } from '../../base/plural.ts'
import type { AgentDrain, DrainingTask, Drains } from '../../messages/draining.ts'
import { isTerminal } from '../../messages/status.ts'
import { durationMs } from '../../messages/values.ts'
import type { MasterContext } from '../state/context.ts'
import type { AgentRecord, FrameworkRecord, TaskRecord } from '../state/records.ts'
import type { Deactivation } from '../registry/operations.ts'
import { killDeadline } from './grace.ts'
import { hostOf } from './member-rows.ts'

/** Number of listed tasks of an agent; the others are counted. */
const MAX_LISTED = 20
const MAX_NAMED = 5

export function drains(m: MasterContext): Drains {
  return {
    drains: [...m.registryView.deactivated].flatMap(([id, deactivation]) =>
      deactivation.drain_info ? drainOn(m, id, deactivation, deactivation.drain_info) : [],
    ),
  }
}

function drainOn(
  m: MasterContext,
  id: string,
  { since_ms: sinceMs }: Deactivation,
  { state, config }: NonNullable<Deactivation['drain_info']>,
): AgentDrain {
  const agent = m.state.agents.get(id)
  const { max_grace_period: maxGrace, mark_gone = false } = config
  const maxGraceMs = maxGrace && durationMs(maxGrace)
  const isDrained = state === 'DRAINED'
  const tasks = agent ? tasksOn(m, agent) : []
  const listed = tasks.map(({ framework, record }) => {
    const until = killDeadline(framework, record, { maxGraceMs, sinceMs })
    return { ...entryOf(framework, record), ...(until !== undefined && { until }) }
  })
  const last = listed.reduce((most, { until = 0 }) => Math.max(most, until), 0)
  const waits = isDrained ? undefined : waitsFor(agent, tasks)
  return {
    agent_id: id,
    ...hostOf(m.state.agentInfo(id)),
    state: isDrained ? 'drained' : 'draining',
    ...(sinceMs !== undefined && { since: sinceMs / 1000 }),
    ...(maxGraceMs !== undefined && { max_grace_period: maxGraceMs / 1000 }),
    mark_gone,
    tasks: tasks.length,
    left: listed.slice(0, MAX_LISTED),
    ...(last > 0 && { until: last }),
    ...(waits !== undefined && { waits_for: waits }),
  }
}

interface RemainingTask {
  readonly framework: FrameworkRecord
  readonly record: TaskRecord
}

const tasksOn = ({ state }: MasterContext, { tasks }: AgentRecord): RemainingTask[] =>
  [...tasks].flatMap(([frameworkId, records]) => {
    const framework = state.frameworks.get(frameworkId)
    return framework ? [...records.values()].map(record => ({ framework, record })) : []
  })

const entryOf = ({ id, info }: FrameworkRecord, { task }: TaskRecord): DrainingTask => ({
  framework_id: id,
  framework: info.name,
  id: task.task_id.value,
  name: task.name,
  state: task.state,
})

/** A task whose drain delay has ended is in TASK_KILLING, or about to end. */
const awaitsReplacement = ({ task, kill }: TaskRecord): boolean =>
  task.state === 'TASK_RUNNING' && !kill && (task.kill_policy?.drain_delay?.nanoseconds ?? 0) > 0

function waitsFor(agent: AgentRecord | undefined, tasks: readonly RemainingTask[]): string {
  if (!agent?.connected) {
    return 'the agent is disconnected; its tasks will be killed when it reconnects. If it is permanently lost, mark it gone, which abandons the data in its volumes'
  }
  const running = tasks.filter(({ record }) => !isTerminal(record.task.state))
  const delayed = running.filter(({ record }) => awaitsReplacement(record))
  if (delayed.length > 0) {
    const names = [...new Set(delayed.map(({ record }) => `'${record.task.name}'`))]
    const more = names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : ''
    return `waits for the replacement of ${names.slice(0, MAX_NAMED).join(', ')}${more}`
  }
  if (running.length > 0) {
    return `${plural(running.length, 'task has', 'tasks have')} not ended`
  }
  if (tasks.length > 0) {
    const owners = new Set(tasks.map(({ framework }) => framework))
    const names = Array.from(
      owners,
      ({ info, connected }) => `'${info.name}'${connected ? '' : ', which is not connected'}`,
    )
    const ends = `the final status of ${plural(tasks.length, 'task')}`
    return `${names.join(' and ')} ${owners.size === 1 ? 'has' : 'have'} not acknowledged ${ends}`
  }
  const open = [...agent.operations.values()].filter(({ ended }) => !ended).length
  if (open > 0) return `${plural(open, 'operation')} on its resources`
  return 'the registry is being written'
}
