// The alerts at the top of the overview, each with a link to the details.

import type { Overview } from '../../../messages/list.ts'
import { addressText } from '../../../lists/address.ts'
import { parseStatusMessage } from './status-message.ts'
import { formatDuration, plural, stateName } from './format.ts'
import { agentHref, frameworkHref, taskHref } from './routes.ts'

export interface Alert {
  readonly tone: 'bad' | 'unsure'
  readonly text: string
  readonly href?: string
}

/** The master counts a task's failure as recent for this long. */
export const RECENT_MS = 15 * 60_000

/** Sorted by severity. Empty for a healthy cluster. */
export function alertsFor(overview: Overview): Alert[] {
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

function failedTasks({ failed }: Overview): Alert[] {
  const { count, latest } = failed
  if (!latest) return []
  const cause = parseStatusMessage(latest.message ?? '').sentence || stateName(latest.state)
  return [
    {
      tone: 'bad',
      text: `${plural(count, 'task')} failed in the last ${formatDuration(RECENT_MS)}; the latest, “${latest.name}”: ${cause}`,
      href: taskHref(latest.framework_id, latest.id),
    },
  ]
}

function refusedProcesses({ refused }: Overview): Alert[] {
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

function unreachable({ agents, tasks }: Overview): Alert[] {
  const unreachableAgents = agents['unreachable'] ?? 0
  const unreachableTasks = tasks['TASK_UNREACHABLE'] ?? 0
  const are = unreachableAgents === 1 ? 'is' : 'are'
  // Tasks may stay listed as unreachable after their agents have reconnected or been removed.
  if (unreachableAgents === 0) return []
  const text =
    unreachableTasks === 0
      ? `${plural(unreachableAgents, 'agent')} ${are} unreachable`
      : `${plural(unreachableAgents, 'agent')} ${are} unreachable, affecting ${plural(unreachableTasks, 'task')}`
  return [{ tone: 'bad', text, href: '#/agents' }]
}

function disconnectedAgents({ agents, disconnected_agents: named }: Overview): Alert[] {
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

function unfitAgents({ agents }: Overview): Alert[] {
  const unfit = agents['unfit'] ?? 0
  if (unfit === 0) return []
  const text = `${plural(unfit, 'agent')} cannot launch tasks`
  return [{ tone: 'bad', text, href: '#/agents?agents.search=unfit' }]
}

function awaitedAgents({ agents }: Overview): Alert[] {
  const awaited = agents['awaited'] ?? 0
  if (awaited === 0) return []
  const have = awaited === 1 ? 'has' : 'have'
  const text = `${plural(awaited, 'agent')} ${have} not re-registered since the master started`
  return [{ tone: 'unsure', text, href: '#/agents?agents.search=awaited' }]
}

function disconnectedFrameworks({ disconnected_frameworks: named }: Overview): Alert[] {
  return named.map(({ id, name, tasks, failover_timeout: seconds }) => {
    const consequence =
      tasks > 0
        ? `: ${plural(tasks, 'task')} will be killed unless it reconnects within ${formatDuration(seconds * 1000)} of disconnecting`
        : ''
    return {
      tone: 'unsure',
      text: `Framework “${name}” is disconnected${consequence}`,
      href: frameworkHref(id),
    }
  })
}
