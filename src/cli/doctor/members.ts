// Problems that the leading master knows of: agents and frameworks. Pure.

import { seconds } from '../../base/duration.ts'
import type { ListedAgent, ListedFramework, Overview } from '../../messages/list.ts'
import { addressText } from '../../lists/address.ts'
import { goneAdvice } from '../client/agents.ts'
import { ageText } from '../shell/age.ts'
import { type Finding, note, plural, spanText, wrong } from './finding.ts'

/** The schedulers that report on their workloads, and what they run. */
export const SCHEDULERS = { marathon: 'services', chronos: 'jobs' } as const
export type SchedulerKind = keyof typeof SCHEDULERS

/** Recognizes a scheduler by its framework's name, as the commands for services and jobs do. */
export const schedulerKind = (name: string): SchedulerKind | undefined =>
  (['marathon', 'chronos'] as const).find(kind => name.toLowerCase().includes(kind))

const isAway = ({ state }: ListedAgent): boolean =>
  state === 'disconnected' || state === 'unreachable' || state === 'awaited'

/** `all`: the cluster's agents, among which this one may be back under a new id. */
export function agentFinding(
  agent: ListedAgent,
  nowMs: number,
  all: readonly ListedAgent[] = [],
): Finding | undefined {
  const { id, hostname, state, unfit, since } = agent
  const where = hostname === '' ? id : addressText(agent)
  const neighbours = isAway(agent)
    ? all.filter(other => other.hostname === hostname && !isAway(other) && other.state !== 'gone')
    : []
  const successor = neighbours.find(({ port }) => port === agent.port)
  if (successor) {
    return note(
      where,
      `the agent ${id} is back under the new id ${successor.id}`,
      'With the same work_dir it has kept its volumes. The master forgets the old id by itself; do not mark it gone, since frameworks may then delete those volumes.',
    )
  }
  const start = neighbours[0]
    ? `Its machine runs the agent ${addressText(neighbours[0])}: if that one has its work_dir, it has its volumes, and nothing needs to be done. Otherwise start it.`
    : "Start its machine, or there 'systemctl start mesos-agent'."
  const gone = `${start} ${goneAdvice(id)}`
  const ago = since === undefined ? '' : ` for ${ageText(since, nowMs / 1000)}`
  switch (state) {
    case 'unfit':
      return wrong(
        where,
        `the agent can launch nothing: ${unfit}`,
        'Fix that on its machine; it is offered again within a minute.',
      )
    case 'disconnected':
      return wrong(where, 'the agent has lost its connection', gone)
    case 'unreachable':
      return wrong(where, `the agent is unreachable${ago}`, gone)
    case 'awaited':
      return wrong(where, 'the agent has not come back since this master was elected', gone)
    case 'drained':
    case 'deactivated':
      return note(
        where,
        `the agent is ${state}, and offered to nobody`,
        `If it is to work again: mesos reactivate ${where}`,
      )
    case 'active':
    case 'draining':
    case 'gone':
      return undefined
  }
}

/** `all`: the cluster's frameworks, among which this one may have a successor. */
export function frameworkFinding(
  framework: ListedFramework,
  all: readonly ListedFramework[] = [],
): Finding | undefined {
  const { id, name, state, tasks, failover_timeout: timeout } = framework
  const isDisconnected = state === 'disconnected' || state === 'recovered'
  const kind = schedulerKind(name)
  const killed = `${plural(tasks, 'task')} will be killed ${spanText(seconds(timeout))} after it left`
  if (kind && isDisconnected) {
    const isReplaced = all.some(other => other.name === name && other.state === 'active')
    if (isReplaced && tasks === 0) return undefined
    const risk = kind === 'marathon' ? ' and may lose the data in their volumes' : ''
    return wrong(
      `${name} (${id})`,
      `the scheduler of ${SCHEDULERS[kind]} is away: it starts nothing${tasks > 0 ? `, and ${killed}` : ''}`,
      `Start mesos-${kind} again, with its work_dir. To retire it, which ends all its ${SCHEDULERS[kind]}${risk}: mesos framework teardown ${id}`,
    )
  }
  if (tasks === 0) return undefined
  if (isDisconnected) {
    const what = `its scheduler is away, and ${killed}`
    return wrong(
      `${name} (${id})`,
      what,
      `Start the scheduler again; or end its tasks: mesos framework teardown ${id}`,
    )
  }
  if (timeout > 0) return undefined
  const what = 'its tasks are killed as soon as its scheduler fails, or is restarted'
  return note(name, what, "If they should not be, set the framework's failover_timeout.")
}

export function overviewFindings(
  { agents, refused }: Overview,
  leader: string,
): readonly Finding[] {
  const found = refused.map(({ address, reason }) =>
    wrong(
      address,
      `the master refuses this process: ${reason}`,
      "Start it with the cluster's secret ('--cluster_secret').",
    ),
  )
  const has = Object.entries(agents).some(([state, count]) => state !== 'gone' && count > 0)
  if (!has)
    found.push(
      wrong(
        leader,
        'no agent is registered, so nothing can run',
        `Start agents with '--master=${leader}'; their logs say why they cannot register.`,
      ),
    )
  return found
}
