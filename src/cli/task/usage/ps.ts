// mesos ps: lists running tasks with their resource usage.

import { defineFlags } from '../../../base/flags.ts'
import { clientFlags } from '../../client/client-flags.ts'
import { findLeader } from '../../client/caller.ts'
import type { Command } from '../../shell/main.ts'
import { jsonFlag, show } from '../../shell/output.ts'
import { table } from '../../shell/table.ts'
import {
  memoryOf,
  type TaskWithUsage,
  runningTasks,
  missingUsageText,
  taskJson,
} from './running-tasks.ts'
import { bytesText, cpuTimeText } from '../../shell/units.ts'

const flags = defineFlags({ ...clientFlags, ...jsonFlag })

export const psCommand: Command<typeof flags> = {
  name: 'mesos ps',
  summary:
    'List running tasks with their memory usage and limit, CPU time, and allocated CPUs. Usage is omitted for agents that do not respond.',
  flags,
  examples: ['mesos ps', 'mesos ps --json | jq .tasks[].id'],
  run: async values => {
    const { tasks, silent } = await runningTasks(await findLeader(values))
    const shown = values.json && { tasks: tasks.map(taskJson), silent }
    show(values.json, shown, () => table([HEAD, ...tasks.map(rowOf)]))
    if (silent.length > 0) process.stderr.write(`${missingUsageText(silent)}.\n`)
    return 0
  },
}

const HEAD = ['USER', 'FRAMEWORK', 'TASK', 'SLAVE', 'MEM', 'TIME', 'CPU (allocated)']

export function rowOf(running: TaskWithUsage): readonly string[] {
  const { task, used } = running
  const memory = memoryOf(running)
  const bytes = memory.used === undefined ? '-' : bytesText(memory.used)
  return [
    task.user,
    task.framework,
    task.id,
    task.hostname ?? task.slave_id,
    `${bytes}/${bytesText(memory.limit)}`,
    used?.cpu_seconds === undefined ? '-' : cpuTimeText(used.cpu_seconds),
    String(task.resources.cpus),
  ]
}
