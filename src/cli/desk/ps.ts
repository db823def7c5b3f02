// mesos ps: lists running tasks with their resource usage.

import { defineFlags } from '../../base/flags.ts'
import { clientFlags } from '../client/client-flags.ts'
import { leaderOf } from '../client/caller.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { table } from '../shell/table.ts'
import { memoryOf, type Running, runningTasks, silenceText, wholeOf } from './running.ts'
import { bytesText, timeText } from './words.ts'

const flags = defineFlags({ ...clientFlags, ...jsonFlag })

export const psCommand: Command<typeof flags> = {
  name: 'mesos ps',
  summary:
    'List running tasks with their memory usage and limit, CPU time, and allocated CPUs. Usage is omitted for agents that do not respond.',
  flags,
  examples: ['mesos ps', 'mesos ps --json | jq .tasks[].id'],
  run: async values => {
    const { tasks, silent } = await runningTasks(await leaderOf(values))
    const shown = values.json && { tasks: tasks.map(wholeOf), silent }
    show(values.json, shown, () => table([HEAD, ...tasks.map(rowOf)]))
    if (silent.length > 0) process.stderr.write(`${silenceText(silent)}.\n`)
    return 0
  },
}

const HEAD = ['USER', 'FRAMEWORK', 'TASK', 'SLAVE', 'MEM', 'TIME', 'CPU (allocated)']

export function rowOf(running: Running): readonly string[] {
  const { task, used } = running
  const memory = memoryOf(running)
  const bytes = memory.used === undefined ? '-' : bytesText(memory.used)
  return [
    task.user,
    task.framework,
    task.id,
    task.hostname ?? task.slave_id,
    `${bytes}/${bytesText(memory.limit)}`,
    used?.cpu_seconds === undefined ? '-' : timeText(used.cpu_seconds),
    String(task.resources.cpus),
  ]
}
