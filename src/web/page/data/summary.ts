// The overview's figures: agent and task counts, and resource usage.

import type { ListedAmounts, Overview } from '../../../messages/list.ts'

/** One resource, summed over all active agents. `used + offered + free` equals `total`. */
export interface Usage {
  readonly used: number
  readonly offered: number
  readonly free: number
  readonly total: number
}

export interface Summary {
  readonly agents: {
    readonly active: number
    readonly inactive: number
    readonly unreachable: number
  }
  /** Task counts by state. The common states are always present, others only if non-zero. */
  readonly tasks: readonly { readonly state: string; readonly count: number }[]
  readonly usage: Readonly<Record<keyof ListedAmounts, Usage>>
}

const COMMON_STATES = [
  'TASK_STAGING',
  'TASK_STARTING',
  'TASK_RUNNING',
  'TASK_UNREACHABLE',
  'TASK_KILLING',
  'TASK_FINISHED',
  'TASK_KILLED',
  'TASK_FAILED',
  'TASK_LOST',
]

function countOf(counts: Readonly<Record<string, number>>, without: readonly string[]): number {
  let sum = 0
  for (const [state, count] of Object.entries(counts)) if (!without.includes(state)) sum += count
  return sum
}

/** Agents that have registered with this master. */
export const presentAgents = ({ agents }: Overview): number =>
  countOf(agents, ['awaited', 'unreachable', 'gone'])

export const presentFrameworks = ({ frameworks }: Overview): number =>
  countOf(frameworks, ['completed'])

export function summaryOf(overview: Overview): Summary {
  const { agents, tasks, resources } = overview
  const counts = new Map(COMMON_STATES.map(name => [name, 0]))
  for (const [state, count] of Object.entries(tasks)) counts.set(state, count)
  const active = agents['active'] ?? 0
  const { used, offered, total } = resources
  const usage = (name: keyof ListedAmounts) => usageOf(used[name], offered[name], total[name])
  return {
    agents: {
      active,
      inactive: presentAgents(overview) - active,
      unreachable: agents['unreachable'] ?? 0,
    },
    tasks: [...counts].map(([state, count]) => ({ state, count })),
    usage: {
      cpus: usage('cpus'),
      gpus: usage('gpus'),
      mem: usage('mem'),
      disk: usage('disk'),
    },
  }
}

/**
 * Rounds away floating-point errors, so that a full cluster shows 0 free and not -1e-15.
 */
export function usageOf(used: number, offered: number, total: number): Usage {
  const free = Math.max(0, Math.round((total - used - offered) * 1e6) / 1e6)
  return { used, offered, free, total }
}

const NAMES = ['cpus', 'gpus', 'mem', 'disk'] as const

/** The dominant share: the largest share, 0 to 1, of any one resource of the cluster. The master uses it to decide who gets offers next. */
export function largestShare(
  used: Readonly<Partial<ListedAmounts>>,
  total: ListedAmounts,
): { readonly share: number; readonly name: string } {
  const shares = NAMES.map(name => ({
    name,
    share: total[name] > 0 ? (used[name] ?? 0) / total[name] : 0,
  }))
  return shares.reduce((most, one) => (one.share > most.share ? one : most))
}
