// The alerts at the top of the overview, each with a link to the details.

import type { Overview } from '../../messages/list.ts'
import { addressText } from '../../lists/address.ts'
import { saidIn } from './ending.ts'
import { formatDuration, plural, stateName } from './format.ts'
import { agentHref, frameworkHref, taskHref } from './routes.ts'

export interface Concern {
  readonly tone: 'bad' | 'unsure'
  readonly text: string
  readonly href?: string
}

/** The master counts a task's failure as recent for this long. */
export const recentMs = 15 * 60_000

/** Sorted by severity. Empty for a healthy cluster. */
export function concernsOf(overview: Overview): Concern[] {
  return [
    ...failedTasks(overview),
    ...refusedProcesses(overview),
    ...unreachable(overview),
    ...disconnectedAgents(overview),
    ...unfitAgents(overview),
    ...awaitedAgents(overview),
    ...disconnectedFrameworks(overview),
  ]
}

function failedTasks({ failed }: Overview): Concern[] {
  const { count, latest } = failed
  if (!latest) return []
  const why = saidIn(latest.message ?? '').sentence || stateName(latest.state)
  return [
    {
      tone: 'bad',
      text: `${plural(count, 'task')} failed in the last ${formatDuration(recentMs)}; the latest, “${latest.name}”: ${why}`,
      href: taskHref(latest.framework_id, latest.id),
    },
  ]
}

function refusedProcesses({ refused }: Overview): Concern[] {
  const [first] = refused
  if (!first) return []
  const more = refused.length > 1 ? `, and ${refused.length - 1} more` : ''
  return [
    {
      tone: 'bad',
      text: `The master rejects ${first.address}${more}: ${first.reason}`,
    },
  ]
}

function unreachable({ agents, tasks }: Overview): Concern[] {
  const away = agents['unreachable'] ?? 0
  const lost = tasks['TASK_UNREACHABLE'] ?? 0
  const are = away === 1 ? 'is' : 'are'
  // Tasks may stay listed as unreachable after their agents have reconnected or been removed.
  if (away === 0) return []
  const text =
    lost === 0
      ? `${plural(away, 'agent')} ${are} unreachable`
      : `${plural(away, 'agent')} ${are} unreachable, affecting ${plural(lost, 'task')}`
  return [{ tone: 'bad', text, href: '#/agents' }]
}

function disconnectedAgents({ agents, disconnected_agents: named }: Overview): Concern[] {
  const [first] = named
  if (!first) return []
  const count = agents['disconnected'] ?? named.length
  const names = named.slice(0, 3).map(addressText)
  const more = count > 3 ? ` and ${count - 3} more` : ''
  return [
    {
      tone: 'unsure',
      text: `${plural(count, 'agent')} disconnected: ${names.join(', ')}${more}`,
      href: count === 1 ? agentHref(first.id) : '#/agents?agents.search=disconnected',
    },
  ]
}

function unfitAgents({ agents }: Overview): Concern[] {
  const unfit = agents['unfit'] ?? 0
  if (unfit === 0) return []
  const text = `${plural(unfit, 'agent')} cannot launch tasks`
  return [{ tone: 'bad', text, href: '#/agents?agents.search=unfit' }]
}

function awaitedAgents({ agents }: Overview): Concern[] {
  const awaited = agents['awaited'] ?? 0
  if (awaited === 0) return []
  const have = awaited === 1 ? 'has' : 'have'
  const text = `${plural(awaited, 'agent')} ${have} not re-registered since the master started`
  return [{ tone: 'unsure', text, href: '#/agents?agents.search=awaited' }]
}

function disconnectedFrameworks({ disconnected_frameworks: named }: Overview): Concern[] {
  return named.map(({ id, name, tasks, failover_timeout: seconds }) => {
    const fate =
      tasks > 0
        ? `: ${plural(tasks, 'task')} will be killed unless it reconnects within ${formatDuration(seconds * 1000)} of disconnecting`
        : ''
    return {
      tone: 'unsure',
      text: `Framework “${name}” is disconnected${fate}`,
      href: frameworkHref(id),
    }
  })
}
