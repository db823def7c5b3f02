// Problems that the leading master knows of: agents and frameworks. Pure.

import { plural } from '../../base/plural.ts'
import { seconds } from '../../base/duration.ts'
import type { ListedAgent, ListedFramework, Overview } from '../../messages/list.ts'
import { addressText } from '../../lists/address.ts'
import { goneAdvice } from '../client/agents.ts'
import { ageText } from '../shell/age.ts'
import { type Finding, note, spanText, problem } from './finding.ts'

/** The schedulers that report on their workloads, and what they run. */
export const SCHEDULERS = { marathon: 'services', chronos: 'jobs' } as const
export type SchedulerKind = keyof typeof SCHEDULERS

/** Recognizes a scheduler by its framework's name, as the commands for services and jobs do. */
export const schedulerKind = (name: string): SchedulerKind | undefined =>
  (['marathon', 'chronos'] as const).find(kind => name.toLowerCase().includes(kind))

const isDisconnected = ({ state }: ListedAgent): boolean =>
  state === 'disconnected' || state === 'unreachable' || state === 'awaited'

/** `all`: the cluster's agents, among which this one may be back under a new id. */
export function agentFinding(
  agent: ListedAgent,
  nowMs: number,
  all: readonly ListedAgent[] = [],
): Finding | undefined {
  const { id, hostname, state, unfit, since } = agent
  const where = hostname === '' ? id : addressText(agent)
  const neighbours = isDisconnected(agent)
    ? all.filter(
        other => other.hostname === hostname && !isDisconnected(other) && other.state !== 'gone',
      )
    : []
  const successor = neighbours.find(({ port }) => port === agent.port)
  if (successor) {
    return note(
      where,
      `the agent ${id} is back under the new id ${successor.id}`,
      'With the same work_dir it still has its volumes. The master removes the old ID automatically; do not mark it gone, since frameworks may then delete those volumes.',
    )
  }
  const start = neighbours[0]
    ? `Its machine runs the agent ${addressText(neighbours[0])}: if that agent uses the same work_dir, it has the volumes and no action is needed. Otherwise start this agent.`
    : "Start its machine, or run 'systemctl start mesos-agent' on it."
  const gone = `${start} ${goneAdvice(id)}`
  const ago = since === undefined ? '' : ` for ${ageText(since, nowMs / 1000)}`
  switch (state) {
    case 'unfit':
      return problem(
        where,
        `the agent cannot launch tasks: ${unfit}`,
        'Fix this on its machine; its resources are offered again within a minute.',
      )
    case 'disconnected':
      return problem(where, 'the agent is disconnected', gone)
    case 'unreachable':
      return problem(where, `the agent is unreachable${ago}`, gone)
    case 'awaited':
      return problem(where, 'the agent has not reregistered since this master was elected', gone)
    case 'drained':
    case 'deactivated':
      return note(
        where,
        `the agent is ${state}, so its resources are not offered`,
        `To put it back into service: mesos reactivate ${where}`,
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
  const killed = `${plural(tasks, 'task')} will be killed ${spanText(seconds(timeout))} after the disconnection`
  if (kind && isDisconnected) {
    const isReplaced = all.some(other => other.name === name && other.state === 'active')
    if (isReplaced && tasks === 0) return undefined
    const risk = kind === 'marathon' ? ' and may lose the data in their volumes' : ''
    return problem(
      `${name} (${id})`,
      `the scheduler of ${SCHEDULERS[kind]} is disconnected, so no tasks are started${tasks > 0 ? `, and ${killed}` : ''}`,
      `Restart mesos-${kind} with the same work_dir. To remove it, which stops all its ${SCHEDULERS[kind]}${risk}: mesos framework teardown ${id}`,
    )
  }
  if (tasks === 0) return undefined
  if (isDisconnected) {
    const what = `its scheduler is disconnected, and ${killed}`
    return problem(
      `${name} (${id})`,
      what,
      `Restart the scheduler, or kill its tasks: mesos framework teardown ${id}`,
    )
  }
  if (timeout > 0) return undefined
  const what = 'its tasks are killed as soon as its scheduler fails, or is restarted'
  return note(name, what, "To keep them running, set the framework's failover_timeout.")
}

export function overviewFindings(
  { agents, refused }: Overview,
  leader: string,
): readonly Finding[] {
  const found = refused.map(({ address, reason }) =>
    problem(
      address,
      `the master rejects this process: ${reason}`,
      "Start it with the cluster's secret ('--cluster_secret').",
    ),
  )
  const has = Object.entries(agents).some(([state, count]) => state !== 'gone' && count > 0)
  if (!has)
    found.push(
      problem(
        leader,
        'no agent is registered, so nothing can run',
        `Start agents with '--master=${leader}'; if they do not register, check their logs.`,
      ),
    )
  return found
}
