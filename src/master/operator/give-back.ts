// `/give-back`: releases a role's reservations and destroys its volumes with their data,
// immediately on connected agents, and on all others when they reregister.

import { plural } from '../../base/plural.ts'
import type { OfferOperation } from '../../messages/operation.ts'
import type { Resource } from '../../messages/resource.ts'
import { Resources } from '../../resources/resources.ts'
import { isWithinRole, validateRole } from '../../resources/roles.ts'
import type { MasterContext } from '../books/context.ts'
import type { AgentRecord } from '../books/state.ts'
import type { Cause } from '../registry/operations.ts'
import { usedOn } from '../operations/use.ts'
import { type Answer, conflict, invalid } from './answer.ts'
import { operate } from './reservations.ts'

/**
 * The volumes that an agent had when it reregistered. A pending release does not destroy volumes
 * created later.
 */
const volumesAtReturn = new WeakMap<AgentRecord, ReadonlySet<string>>()

interface GivingBack {
  readonly role: string
  readonly agentId?: string | undefined
  readonly keepsData?: boolean
}

/**
 * `agentId`: only on this agent. `keepsData`: release nothing if that would destroy a volume. The
 * result lists what was released, what is pending, and what is in use.
 */
export async function giveBack(
  m: MasterContext,
  { role, agentId, keepsData }: GivingBack,
  cause: Cause,
): Promise<Answer> {
  const why = role === '*' ? "nothing is reserved for role '*'" : validateRole(role)
  if (why !== undefined) return invalid(`${why}\n`)
  const { registryView, state } = m
  const known = [...registryView.agents.keys(), ...registryView.unreachable.keys()]
  const meant = agentId === undefined ? known : known.filter(id => id === agentId)
  if (agentId !== undefined && meant.length === 0) {
    return invalid(`There is no agent '${agentId}'\n`)
  }
  const volumes = meant
    .flatMap(id => heldFor(state.agents.get(id), role).list())
    .flatMap(({ disk }) => disk?.persistence?.id ?? [])
  if (keepsData && volumes.length > 0) {
    return conflict(`Volumes may hold data for role '${role}': ${volumes.slice(0, 5).join(', ')}\n`)
  }
  const lines: string[] = []
  for (const id of meant) {
    const agent = state.agents.get(id)
    if (agent?.connected) lines.push(...giveBackOn(m, agent, role, () => true))
    else if (agent) volumesAtReturn.delete(agent)
  }
  const away = meant.filter(id => !state.agents.get(id)?.connected)
  if (away.length > 0 && keepsData) {
    // The volumes of these agents are unknown.
    lines.push(`skipped ${plural(away.length, 'disconnected agent')}, whose volumes may hold data`)
  } else if (away.length > 0) {
    const agent_ids = away.map(value => ({ value }))
    await m.registry({ type: 'give_back', agent_ids, role, cause })
    lines.push(
      away.length === 1
        ? '1 agent is disconnected; its reservations are released when it reconnects'
        : `${away.length} agents are disconnected; their reservations are released when they reconnect`,
    )
  }
  m.changed()
  if (lines.length === 0) lines.push(`nothing is reserved for role '${role}'`)
  return { status: 200, message: `${lines.join('\n')}\n` }
}

/**
 * Completes a release that was requested while the agent was disconnected. Resources in use are
 * released once the agent has no tasks.
 */
export async function settleGivingBack(m: MasterContext, agent: AgentRecord): Promise<void> {
  const roles = m.registryView.sharing.givingBack.get(agent.id)
  if (!roles || !agent.connected || m.state.agents.get(agent.id) !== agent) return
  const ids =
    volumesAtReturn.get(agent) ??
    new Set(agent.total.list().flatMap(({ disk }) => disk?.persistence?.id ?? []))
  volumesAtReturn.set(agent, ids)
  const isRequested = ({ disk }: Resource): boolean =>
    !disk?.persistence || ids.has(disk.persistence.id)
  for (const role of roles) {
    for (const line of giveBackOn(m, agent, role, isRequested)) m.log.info({ role }, line)
  }
  if (roles.some(role => heldFor(agent, role).list().some(isRequested))) return
  const cause = { why: 'the agent has returned' }
  await m.registry({ type: 'gave_back', agent_id: { value: agent.id }, cause })
}

/** Dynamic reservations and volumes of a role. Static reservations cannot be released. */
const heldFor = (agent: AgentRecord | undefined, role: string): Resources =>
  (agent?.total ?? Resources.empty).filter(({ reservations }) => {
    const top = reservations.at(-1)
    return top?.type === 'DYNAMIC' && isWithinRole(top.role ?? '', role)
  })

/** Returns one line of the result for each resource. */
function giveBackOn(
  m: MasterContext,
  agent: AgentRecord,
  role: string,
  isRequested: (volume: Resource) => boolean,
): string[] {
  const at = agent.info.hostname
  const lines: string[] = []
  const used = usedOn(m, agent)
  const done = (held: Resource, operation: (free: Resource[]) => OfferOperation): void => {
    const free = Resources.of([held]).subtract(used).list()
    const [one] = free
    if (!one) return void lines.push(`${at}: ${inWords(held)} is in use; stop its tasks first`)
    const { status, message = '' } = operate(m, agent.id, operation(free))
    const outcome = status < 300 ? ' was released' : `: ${message.trim()}`
    lines.push(`${at}: ${inWords(one)}${outcome}`)
  }
  // A volume is destroyed first; its disk is then reserved like everything else.
  for (const volume of heldFor(agent, role).list()) {
    if (volume.disk?.persistence && isRequested(volume)) {
      done(volume, volumes => ({ type: 'DESTROY', destroy: { volumes } }))
    }
  }
  // The outermost of refined reservations goes first.
  for (let before = Resources.empty; ; ) {
    const held = heldFor(agent, role).filter(({ disk }) => disk?.persistence === undefined)
    if (held.isEmpty || held.equals(before)) return lines
    before = held
    for (const resource of held.list()) {
      done(resource, resources => ({ type: 'UNRESERVE', unreserve: { resources } }))
    }
  }
}

function inWords({ name, scalar, disk }: Resource): string {
  const amount = scalar ? `${name}:${scalar.value}` : name
  const id = disk?.persistence?.id
  return id === undefined ? amount : `volume '${id}' (${amount})`
}
