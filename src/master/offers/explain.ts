// Explains, for a framework, role, agent or task, what is offered and why the other resources are not. The allocator
// knows the reasons on each agent; here equal reasons are merged, and get names, amounts and times that users understand.

import type { Why, WhyOffered, WhyReason } from '../../messages/why.ts'
import { fromMilli } from '../../resources/milli.ts'
import { addQuantities, type Quantities } from '../../resources/quantities.ts'
import { addressText } from '../../lists/address.ts'
import { isWithinRole } from '../../resources/roles.ts'
import type { OfferBlocker, BlockerQuery } from '../allocator/types.ts'
import type { MasterContext } from '../state/context.ts'
import type { FrameworkRecord, OfferRecord } from '../state/records.ts'

/** Maximum number of frameworks in one answer, since the allocator examines every agent for each framework. */
const MAX_FRAMEWORKS = 10

/** `name`: a framework's id, or a name that several frameworks may share. Undefined if no framework matches. */
export function whyFramework(m: MasterContext, name: string): Why | undefined {
  const one = m.state.frameworks.get(name)
  const matches = one
    ? [one]
    : [...m.state.frameworks.values()].filter(({ info }) => info.name === name)
  const [first] = matches
  if (!first) return undefined
  const about =
    matches.length === 1 ? nameOf(m, first.id) : `${matches.length} frameworks named '${name}'`
  const offers = matches.flatMap(framework => [...framework.offers.values()])
  const queries = matches.map(({ id }) => ({ frameworkId: id }))
  return buildExplanation(m, about, offers, queries)
}

/** Explains the offers of all frameworks in a role and in the roles below it. Undefined if there are none. */
export function whyRole(m: MasterContext, role: string): Why | undefined {
  const queries = [...m.state.frameworks.values()].flatMap(framework =>
    rolesWithin(framework, role).map(each => ({ frameworkId: framework.id, role: each })),
  )
  if (queries.length === 0) return undefined
  const offers = [...m.state.offers.values()].filter(offer => isWithinRole(offer.role, role))
  return buildExplanation(m, `role '${role}'`, offers, queries)
}

const rolesWithin = ({ roles }: FrameworkRecord, role: string): readonly string[] =>
  [...roles].filter(each => isWithinRole(each, role))

/** `name`: the agent's id or host name. Undefined if there is none. */
export function whyAgent(m: MasterContext, name: string): Why | undefined {
  const { agents } = m.state
  const agent = agents.get(name) ?? [...agents.values()].find(({ info }) => info.hostname === name)
  if (!agent) return undefined
  const about = `agent ${agent.info.hostname} (${agent.id})`
  return buildExplanation(m, about, [...agent.offers.values()], [{ agentId: agent.id }])
}

/** Undefined if the master knows no such task: the framework has not launched it, or it ended long ago. */
export function whyTask(m: MasterContext, id: string): Why | undefined {
  for (const framework of m.state.frameworks.values()) {
    const task = framework.tasks.get(id)?.task ?? framework.unreachableTasks.get(id)
    const known =
      task ?? [...framework.completedTasks].findLast(({ task_id: { value } }) => value === id)
    if (!known) continue
    const agent = m.state.agents.get(known.agent_id.value)
    const at = agent ? `on ${agent.info.hostname}` : `on agent ${known.agent_id.value}`
    const last = known.statuses?.at(-1)
    const why = last?.message ? `: ${last.message}` : ''
    const isWaiting = known.state === 'TASK_STAGING'
    const reason = isWaiting
      ? `the task was launched ${at}, and the agent has not reported it as running yet`
      : `the task is ${known.state} ${at}${why}`
    const remedy = 'check the agent log and the sandbox of the task'
    return {
      about: `task '${id}' of ${nameOf(m, framework.id)}`,
      agents: 1,
      offered: [],
      reasons: [
        {
          code: isWaiting ? 'staging' : 'launched',
          reason,
          framework_id: framework.id,
          framework: framework.info.name,
          agents: 1,
          ...(isWaiting && { remedy }),
        },
      ],
    }
  }
  return undefined
}

function buildExplanation(
  m: MasterContext,
  about: string,
  offers: readonly OfferRecord[],
  queries: readonly BlockerQuery[],
): Why {
  const isOneAgent = queries[0]?.agentId !== undefined
  const agents = isOneAgent ? 1 : m.state.agents.size
  const blockers = queries.slice(0, MAX_FRAMEWORKS).flatMap(query => m.allocator.why(query))
  const more = queries.length - MAX_FRAMEWORKS
  const reasons = grouped(m, blockers)
  if (agents === 0) {
    const remedy = 'start an agent, or check the log of an agent that fails to register'
    reasons.unshift({ code: 'no_agents', reason: 'no agent is registered', agents, remedy })
  } else if (m.state.frameworks.size === 0) {
    const reason = 'no framework is subscribed'
    reasons.push({ code: 'no_frameworks', reason, agents })
  } else if (reasons.length === 0 && offers.length === 0) {
    const reason = 'nothing prevents an offer; it will be made in the next allocation'
    reasons.push({ code: 'next', reason, agents })
  }
  return {
    about,
    agents,
    offered: offered(m, offers),
    reasons,
    ...(more > 0 && { more_frameworks: more }),
  }
}

function offered(m: MasterContext, offers: readonly OfferRecord[]): WhyOffered[] {
  const groups = new Map<string, { first: OfferRecord; agents: Set<string>; sum: Quantities }>()
  for (const offer of offers) {
    const key = `${offer.frameworkId} ${offer.role}`
    const group = groups.get(key) ?? { first: offer, agents: new Set(), sum: new Map() }
    groups.set(key, group)
    group.agents.add(offer.agentId)
    group.sum = addQuantities(group.sum, offer.resources.scalars())
  }
  return Array.from(groups.values(), ({ first: { frameworkId, role }, agents, sum }) => ({
    framework_id: frameworkId,
    framework: m.state.frameworks.get(frameworkId)?.info.name ?? '',
    role,
    agents: agents.size,
    resources: plain(sum),
  }))
}

/** A duration at the end of a reason. It differs between agents, so it is ignored when reasons are grouped. */
const DURATION_SUFFIX = / for (?:another )?\d+ s$/

/** Each reason once, in the order of the allocator, with the sum of its amounts. */
function grouped(m: MasterContext, all: readonly OfferBlocker[]): WhyReason[] {
  const groups = new Map<string, { last: OfferBlocker; agents: Set<string>; sum: Quantities }>()
  for (const each of all) {
    const key = `${each.code} ${each.frameworkId} ${each.role} ${each.text.replace(DURATION_SUFFIX, '')}`
    const group = groups.get(key) ?? { last: each, agents: new Set(), sum: new Map() }
    groups.set(key, group)
    group.agents.add(each.agentId)
    if (each.amounts) group.sum = addQuantities(group.sum, each.amounts)
    if ((each.untilMs ?? 0) > (group.last.untilMs ?? 0)) group.last = each
  }
  return Array.from(groups.values(), ({ last, agents, sum }) => {
    const { code, text, frameworkId, role, untilMs } = last
    const remedy = last.remedy ?? reactivateCommand(m, last)
    return {
      code,
      reason: withNames(m, text),
      framework_id: frameworkId,
      framework: m.state.frameworks.get(frameworkId)?.info.name ?? '',
      role,
      agents: agents.size,
      ...(sum.size > 0 && { amounts: plain(sum) }),
      ...(untilMs !== undefined && { until: (m.now() + untilMs - m.monotonicMs()) / 1000 }),
      ...(remedy !== undefined && { remedy: withNames(m, remedy) }),
    }
  })
}

/** The command that puts an agent back into service after an operator took it out. */
function reactivateCommand(m: MasterContext, { code, agentId }: OfferBlocker): string | undefined {
  const deactivation = code === 'agent' ? m.registryView.deactivated.get(agentId) : undefined
  const isOut = deactivation && deactivation.drain_info?.state !== 'DRAINING'
  const agent = m.state.agents.get(agentId)
  return isOut && agent?.connected ? `mesos reactivate ${addressText(agent.info)}` : undefined
}

const plain = (amounts: Quantities): Record<string, number> =>
  Object.fromEntries([...amounts].map(([name, milli]) => [name, fromMilli(milli)]))

/** Adds framework names to a text: the allocator knows frameworks by their ids only. */
const withNames = (m: MasterContext, text: string): string =>
  text.replace(/framework (\S+)/g, (words, id: string) =>
    m.state.frameworks.has(id) ? nameOf(m, id) : words,
  )

const nameOf = ({ state }: MasterContext, id: string): string =>
  `framework '${state.frameworks.get(id)?.info.name ?? ''}' (${id})`
