// The text of `mesos top`. Pure, except for reading the time zone.

import { table } from '../../shell/table.ts'
import { stampText } from '../../shell/time.ts'
import { memoryOf, type TaskWithUsage, missingUsageText, type Usage } from './running-tasks.ts'
import { bytesText } from '../../shell/units.ts'

export const SORTS = ['cpu', 'mem'] as const

export interface TopSnapshot {
  readonly tasks: readonly TaskWithUsage[]
  readonly silent: Usage['silent']
  /** In seconds since the epoch. */
  readonly now: number
  readonly sort: (typeof SORTS)[number]
  /** Height of the terminal in lines. Undefined: all tasks are shown. */
  readonly rows?: number | undefined
}

const HEAD = ['CPU', 'OF', 'MEM', 'OF', '%MEM', 'TASK', 'FRAMEWORK', 'AGENT']
/** Number of screen lines that are not available for tasks. */
const HEADER_ROWS = 5

export function topText({ tasks, silent, now, sort, rows }: TopSnapshot): string {
  const by: (each: TaskWithUsage) => number =
    sort === 'cpu' ? ({ used }) => used?.cpus_used ?? -1 : ({ used }) => used?.mem_used ?? -1
  const sorted = tasks.toSorted((a, b) => by(b) - by(a) || (a.task.id < b.task.id ? -1 : 1))
  const shown = rows === undefined ? sorted : sorted.slice(0, Math.max(1, rows - HEADER_ROWS))
  const sum = (of: (each: TaskWithUsage) => number): number => {
    // Each task of a shared container reports the usage of the whole container.
    return tasks.reduce((all, each) => all + of(each) / (each.used?.shared_by ?? 1), 0)
  }
  const cpus = sum(({ used }) => used?.cpus_used ?? 0)
  const bytes = sum(({ used }) => used?.mem_used ?? 0)
  const lines = [
    `${stampText(now * 1_000)}  ${tasks.length} ${tasks.length === 1 ? 'task uses' : 'tasks use'} ${cpus.toFixed(1)} CPUs and ${bytesText(bytes)}`,
    missingUsageText(silent),
    '',
  ]
  return `${lines.join('\n')}${table([HEAD, ...shown.map(rowOf)])}`
}

function rowOf(running: TaskWithUsage): readonly string[] {
  const { task, used } = running
  const memory = memoryOf(running)
  return [
    used?.cpus_used?.toFixed(2) ?? '-',
    String(used?.cpus_limit ?? task.resources.cpus),
    memory.used === undefined ? '-' : bytesText(memory.used),
    bytesText(memory.limit),
    memory.used === undefined ? '-' : `${Math.round((100 * memory.used) / memory.limit)}%`,
    used?.shared_by === undefined ? task.id : `${task.id} (with ${used.shared_by - 1} others)`,
    task.framework,
    task.hostname ?? task.slave_id,
  ]
}
