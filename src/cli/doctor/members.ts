// Problems that the leading master knows of: agents, frameworks, tasks. Pure.

import { minutes, seconds } from '../../base/duration.ts'
import type { ListedAgent, ListedFramework, Overview } from '../../messages/list.ts'
import { addressText } from '../../lists/address.ts'
import { quote } from '../servers/work-dir.ts'
import { ageText } from '../shell/age.ts'
import { whyEnded } from '../shell/task-end.ts'
import { type Finding, note, plural, spanText, wrong } from './finding.ts'

export function agentFinding(agent: ListedAgent, nowMs: number): Finding | undefined {
  const { id, hostname, state, unfit, since } = agent
  const where = hostname === '' ? id : addressText(agent)
  const start = "Start its machine, or there 'systemctl start mesos-agent'."
  const gone = `${start} If it never comes back: mesos agent gone ${where}`
  const ago = since === undefined ? '' : ` for ${ageText(since, nowMs / 1000)}`
  switch (state) {
    case 'unfit':
      return wrong(
        where,
        `the agent can launch nothing: ${unfit}`,
        'Mend that on its machine; it is offered again within a minute.',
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

export function frameworkFinding(framework: ListedFramework): Finding | undefined {
  const { id, name, state, tasks, failover_timeout: timeout } = framework
  if (tasks === 0) return undefined
  if (state === 'disconnected' || state === 'recovered') {
    const what = `its scheduler is away, and ${plural(tasks, 'task')} will be killed ${spanText(seconds(timeout))} after it left`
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
  { agents, refused, failed }: Overview,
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
  const { count, latest } = failed
  if (latest) {
    const why = whyEnded({ message: latest.message, reason: latest.state })
    const what = `${plural(count, 'task')} failed or ${count === 1 ? 'was' : 'were'} lost within ${spanText(minutes(15))}, the last for: ${why}`
    const todo =
      latest.state === 'TASK_FAILED'
        ? `Read what it said: mesos task logs ${quote(latest.id)}`
        : 'Its framework should start it again elsewhere.'
    found.push(note(latest.name, what, todo))
  }
  return found
}
