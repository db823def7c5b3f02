// Registers, pings and removes agents. Reregistration is in reregistration.ts.

import { formatDuration } from '../../base/duration.ts'
import { withFields } from '../../base/with-fields.ts'
import type { Pid } from '../../actors/pid.ts'
import type { RegisterAgent } from '../../messages/agent-registration.ts'
import type { AgentInfo } from '../../messages/agent.ts'
import { stateFor } from '../../messages/status.ts'
import { Resources } from '../../resources/resources.ts'
import type { MasterContext } from '../state/context.ts'
import { expireReplaced, broadcastAgentFailure } from './recovered.ts'
import { refuseAgent, validateAgent } from './refusals.ts'
import { drainOf, updateAvailability, isOnDownMachine, machineOf } from './availability.ts'
import type { AgentRecord, FrameworkRecord } from '../state/records.ts'
import { mergeAgentOperations, abandonOperations } from '../operations/recovery.ts'
import { usedOn } from '../operations/use.ts'
import { removeExecutor } from '../tasks/executors.ts'
import { endTask, endUnreachable } from '../tasks/tasks.ts'

/** Registers a new agent. The response is sent after the registry has admitted the agent. */
export async function registerAgent(
  m: MasterContext,
  message: RegisterAgent,
  from: Pid,
): Promise<void> {
  const { state } = m
  const existing = state.agentsByPid.get(from)
  if (existing?.connected) return sendRegistered(m, existing)
  const refusal = validateAgent(m, message.agent, from)
  if (refusal !== undefined) return refuseAgent(m, from, refusal)
  // The agent retries until it gets a response.
  if (state.registering.has(from) || (existing && state.registering.has(existing.id))) return
  state.registering.add(from)
  const watch = watchConnection(m, from)
  try {
    if (existing) {
      await replaceAgent(m, existing, message)
      // Dropping the old agent removed the link to this address, which the new agent needs.
      m.link(from)
    }
    const id = newId(m)
    const info: AgentInfo = withFields(message.agent, { id: { value: id } })
    await m.registry({ type: 'admit_agent', info, cause: { by: from, why: 'registration' } })
    const agent = addAgent(m, info, from, message)
    if (watch.lost) disconnectAgent(m, agent)
    else sendRegistered(m, agent)
    m.metrics.count('slave_registrations')
    m.log.info({ agent_id: id, pid: from, hostname: info.hostname }, 'agent registered')
    await shutDownIfMachineDown(m, agent)
    await expireReplaced(m, info)
  } finally {
    state.registering.delete(from)
    state.pendingConnections.delete(from)
  }
}

/**
 * Watches an agent's connection during its registry write. If the connection breaks, another
 * process may take over the address. That process must not receive the response, or it would adopt
 * the agent's id.
 */
export function watchConnection(m: MasterContext, from: Pid): { readonly lost: boolean } {
  const watch = { lost: false }
  m.state.pendingConnections.set(from, watch)
  m.link(from)
  return watch
}

/** Reasons for dropping an agent. */
export const REPLACED = 'a new agent registered at the same address'
export const UNREGISTERED = 'it unregistered'

/** Returns an unused agent id. Agents may come back with ids that look like this master's, so each id is checked. */
function newId(m: MasterContext): string {
  const { agents, unreachable, gone } = m.registryView
  for (;;) {
    const id = `${m.info.id}-S${m.state.nextAgent++}`
    if (!agents.has(id) && !unreachable.has(id) && !gone.has(id)) return id
  }
}

function sendRegistered(m: MasterContext, agent: AgentRecord): void {
  m.sendToAgent(agent, 'registered', {
    agent_id: { value: agent.id },
    connection: connectionInfo(m),
    registration: newRegistration(m, agent.id),
    ...drainOf(m, agent.id),
  })
}

/** Creates a unique token for a registration response, and stores it as the agent's latest. */
export function newRegistration(m: MasterContext, agentId: string): string {
  const name = `${m.info.id}-R${m.state.nextRegistration++}`
  m.state.registrations.set(agentId, name)
  return name
}

/**
 * The timeout after which an agent considers this master lost: the time this master needs to mark
 * the agent unreachable, but at least two ping intervals, since a ping may be slightly late.
 */
export const connectionInfo = ({ config }: MasterContext) => ({
  total_ping_timeout_seconds:
    (config.agentPingTimeoutMs * Math.max(config.maxAgentPingTimeouts, MIN_PINGS)) / 1000,
})

const MIN_PINGS = 2

/** Adds an agent that the registry has admitted to the master's state. */
export function addAgent(
  m: MasterContext,
  info: AgentInfo,
  pid: Pid,
  from: RegisterAgent,
): AgentRecord {
  const agent: AgentRecord = {
    id: info.id!.value,
    info,
    pid,
    version: from.version,
    capabilities: from.agent_capabilities,
    containerSupport: from.container_support,
    machineFingerprint: from.machine,
    process: from.process,
    total: Resources.of(info.resources),
    stored: Resources.empty,
    origins: undefined,
    operations: new Map(),
    supportsOperations: false,
    connected: true,
    registeredAtMs: m.now(),
    reregisteredAtMs: undefined,
    offers: new Map(),
    tasks: new Map(),
    machine: machineOf(info, pid),
    inverseOffers: new Map(),
    lostResources: Resources.empty,
    pinged: false,
    missedPongs: 0,
    pingTimer: undefined,
  }
  m.state.agents.set(agent.id, agent)
  m.state.agentsByPid.set(pid, agent)
  m.allocator.addAgent(agent.id, agent.total, info)
  mergeAgentOperations(m, agent, from)
  m.link(pid)
  // The first ping must follow the answer to the registration: the agent's pong contains the id from that answer.
  agent.pingTimer = m.delay(0, () => pingLoop(m, agent))
  updateAvailability(m, agent)
  m.changed()
  m.publish({ type: 'AGENT_ADDED', agent })
  return agent
}

/** Asks the sender of a message to register again: its agent is not connected, or was removed while it was unreachable. */
export function requestReregistration(m: MasterContext, agentId: string, from: Pid): void {
  const { registering } = m.state
  m.log.debug({ from, agent_id: agentId }, 'ignored message from an unregistered agent')
  if (!registering.has(agentId) && !registering.has(from)) {
    m.sendToAgent(from, 'ping', { connected: false })
  }
}

/** Handles a broken connection. The agent may be back soon, so only tasks of frameworks without checkpointing are ended. */
export function disconnectAgent(m: MasterContext, agent: AgentRecord): void {
  agent.onProbeResult?.(false)
  if (!agent.connected) return
  agent.connected = false
  updateAvailability(m, agent)
  m.log.warn({ agent_id: agent.id, pid: agent.pid }, 'agent disconnected')
  const before = usedOn(m, agent)
  for (const framework of m.state.frameworks.values()) {
    if (framework.info.checkpoint) continue
    loseTasks(m, agent, framework, {
      state: 'TASK_UNREACHABLE',
      reason: 'REASON_AGENT_DISCONNECTED',
      message: `Agent ${agent.info.hostname} disconnected`,
    })
  }
  agent.lostResources = m.allocator.asOwned(agent.id, before.subtract(usedOn(m, agent)))
  m.changed()
}

/** Ends a framework's tasks and executors on an agent. Unreachable tasks may return with the agent; others are gone. */
function loseTasks(
  m: MasterContext,
  agent: AgentRecord,
  framework: FrameworkRecord,
  { state, reason, message }: Loss,
): void {
  const end = {
    state: stateFor(framework.info, state),
    reason,
    message,
    mayReturn: state === 'TASK_UNREACHABLE',
  }
  for (const record of [...(agent.tasks.get(framework.id)?.values() ?? [])]) {
    endTask(m, framework, record, end)
  }
  for (const id of [...(framework.executors.get(agent.id)?.keys() ?? [])]) {
    removeExecutor(m, framework, agent.id, id)
  }
}

interface Loss {
  readonly state: 'TASK_UNREACHABLE' | 'TASK_GONE' | 'TASK_GONE_BY_OPERATOR'
  readonly reason:
    | 'REASON_AGENT_DISCONNECTED'
    | 'REASON_AGENT_REMOVED'
    | 'REASON_AGENT_REMOVED_BY_OPERATOR'
  readonly message: string
}

/**
 * Pings the agent until it is removed, and counts consecutive timeouts. Any message from the agent
 * resets the count.
 */
function pingLoop(m: MasterContext, agent: AgentRecord): void {
  m.sendToAgent(agent, 'ping', { connected: agent.connected })
  agent.pinged = true
  agent.pingTimer = m.delay(m.config.agentPingTimeoutMs, async () => {
    if (agent.pinged) agent.missedPongs++
    const { unresponsiveAgents } = m.state
    if (isUnresponsive(m, agent) && !unresponsiveAgents.has(agent)) {
      const waitMs = m.removals.waitMs(m.monotonicMs(), unresponsiveAgents.size)
      m.log.warn(
        {
          agent_id: agent.id,
          pid: agent.pid,
          missed: agent.missedPongs,
          ...(waitMs > 0 && { unreachable_in: formatDuration(Math.ceil(waitMs)) }),
        },
        'agent does not answer pings',
      )
      m.metrics.count('slave_unreachable_scheduled')
      unresponsiveAgents.add(agent)
      // If other agents are already queued, a timer is set for the first of them.
      if (unresponsiveAgents.size === 1) await removeUnresponsive(m)
    }
    // An agent that was to be marked unreachable is still here if it reregistered in time.
    if (m.state.agents.get(agent.id) === agent) pingLoop(m, agent)
  })
}

const isUnresponsive = (m: MasterContext, agent: AgentRecord): boolean =>
  agent.missedPongs >= m.config.maxAgentPingTimeouts && m.state.agents.get(agent.id) === agent

/**
 * Marks as many unresponsive agents unreachable as the rate limit allows. Agents that respond again
 * do not count against the limit.
 */
async function removeUnresponsive(m: MasterContext): Promise<void> {
  const { unresponsiveAgents } = m.state
  const removals: Promise<boolean>[] = []
  for (const agent of unresponsiveAgents) {
    const isLost = isUnresponsive(m, agent)
    const waitMs = isLost ? m.removals.take(m.monotonicMs()) : 0
    if (waitMs > 0) {
      m.delay(waitMs, () => removeUnresponsive(m))
      break
    }
    unresponsiveAgents.delete(agent)
    removals.push(
      isLost ? markUnreachable(m, agent, 'health check timed out') : Promise.resolve(false),
    )
  }
  for (const done of await Promise.all(removals)) {
    m.metrics.count(done ? 'slave_unreachable_completed' : 'slave_unreachable_canceled')
  }
}

/**
 * Treats any message as a sign of life. Pongs alone are not enough: on a busy master they queue
 * behind the agent's status updates.
 */
export function recordActivity(agent: AgentRecord): void {
  agent.pinged = false
  agent.missedPongs = 0
}

export function pong(m: MasterContext, agent: AgentRecord, unfit?: string): void {
  recordActivity(agent)
  agent.onProbeResult?.(true)
  if (agent.unfit === unfit) return
  agent.unfit = unfit
  const fields = { agent_id: agent.id, hostname: agent.info.hostname }
  if (unfit === undefined) m.log.info(fields, 'agent can launch tasks again')
  else m.log.warn({ ...fields, why: unfit }, 'agent cannot launch tasks, suspending its offers')
  updateAvailability(m, agent)
  m.changed()
}

/** Marks an agent unreachable, first in the registry, then its tasks. False if it is reregistering or was removed. */
async function markUnreachable(
  m: MasterContext,
  agent: AgentRecord,
  why: string,
): Promise<boolean> {
  const { agents, registering } = m.state
  if (registering.has(agent.id) || agents.get(agent.id) !== agent) return false
  registering.add(agent.id)
  try {
    await m.registry({
      type: 'mark_agent_unreachable',
      agent_id: { value: agent.id },
      time_ms: m.now(),
      cause: { why },
    })
    const message = `Agent ${agent.info.hostname} is unreachable: ${why}`
    removeAgent(m, agent, { state: 'TASK_UNREACHABLE', reason: 'REASON_AGENT_REMOVED', message })
    m.metrics.count('slave_removals/reason_unhealthy')
    return true
  } finally {
    registering.delete(agent.id)
  }
}

/**
 * Removes an agent permanently: it unregistered, another agent took its address, or its machine is
 * down. Its tasks are reported as gone. An agent that did not unregister may still run them, so the
 * registry marks it gone to keep it from reregistering. A task launched on a replaced agent in the
 * meantime reaches the agent that now has the address.
 */
export async function dropAgent(m: MasterContext, agent: AgentRecord, why: string): Promise<void> {
  const { agents, registering } = m.state
  if (registering.has(agent.id) || agents.get(agent.id) !== agent) return
  registering.add(agent.id)
  try {
    const fields = { agent_id: { value: agent.id }, cause: { by: agent.pid, why } }
    await m.registry(
      why === UNREGISTERED || (why === REPLACED && !hasTasks(m, agent))
        ? { type: 'remove_agent', ...fields }
        : { type: 'mark_agent_gone', time_ms: m.now(), ...fields },
    )
    const message = `Agent ${agent.info.hostname} removed: ${why}`
    removeAgent(m, agent, { state: 'TASK_GONE', reason: 'REASON_AGENT_REMOVED', message })
    endUnreachable(m, agent.id, { reason: 'REASON_AGENT_REMOVED', message })
    m.state.registrations.delete(agent.id)
    m.metrics.count(
      why === REPLACED ? 'slave_removals/reason_registered' : 'slave_removals/reason_unregistered',
    )
  } finally {
    registering.delete(agent.id)
  }
}

/**
 * Handles a new agent at the address of `agent`. If both are on the same machine, nothing of the old agent is left. An address that has moved to
 * another machine says nothing about the old agent: it stays disconnected, and may come back from elsewhere.
 */
export async function replaceAgent(
  m: MasterContext,
  agent: AgentRecord,
  by: Pick<RegisterAgent, 'machine'>,
): Promise<void> {
  const { machineFingerprint: fingerprint } = agent
  if (fingerprint === undefined || by.machine === undefined || fingerprint === by.machine) {
    return dropAgent(m, agent, REPLACED)
  }
  disconnectAgent(m, agent)
  m.state.agentsByPid.delete(agent.pid)
  m.unlink(agent.pid)
  m.log.warn(
    { agent_id: agent.id, pid: agent.pid },
    'address of the agent now belongs to another host',
  )
  // Port 0 cannot be dialled, so messages for the old agent reach nobody.
  agent.pid = agent.pid.replace(/:\d+$/, ':0') as Pid
  m.changed()
}

function hasTasks({ state }: MasterContext, { id, tasks }: AgentRecord): boolean {
  if (tasks.size > 0) return true
  return [...state.frameworks.values()].some(({ unreachableTasks }) =>
    [...unreachableTasks.values()].some(({ agent_id }) => agent_id.value === id),
  )
}

/** Shuts an agent down if an operator declared its machine DOWN, which may have happened during the registration. */
export async function shutDownIfMachineDown(m: MasterContext, agent: AgentRecord): Promise<void> {
  if (!isOnDownMachine(m, agent.info, agent.pid)) return
  m.allocator.setAgentActive(agent.id, false, 'the machine is down')
  m.sendToAgent(agent, 'shutdown', { message: "Operator initiated 'Machine DOWN'" })
  await dropAgent(m, agent, "Operator initiated 'Machine DOWN'")
}

/** Removes an agent and everything on it from the master's state. The registry must have recorded the removal before. */
export function removeAgent(m: MasterContext, agent: AgentRecord, loss: Loss): void {
  const { state } = m
  agent.pingTimer?.cancel()
  agent.connected = false
  updateAvailability(m, agent)
  for (const framework of state.frameworks.values()) loseTasks(m, agent, framework, loss)
  abandonOperations(m, agent, loss.state === 'TASK_UNREACHABLE')
  m.allocator.removeAgent(agent.id)
  state.agents.delete(agent.id)
  state.rememberAgent(agent.id, agent.info)
  state.agentsByPid.delete(agent.pid)
  m.unlink(agent.pid)
  broadcastAgentFailure(m, agent.id)
  m.metrics.count('slave_removals')
  m.log.warn({ agent_id: agent.id, pid: agent.pid }, loss.message)
  m.changed()
  m.publish({ type: 'AGENT_REMOVED', agent })
}
