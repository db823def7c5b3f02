// mesos service logs: prints the output of a service's instances, each line prefixed with its instance's id.

import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import { defineFlags, flag } from '../../base/flags.ts'
import { leaderOf, type Masters, type Server } from '../client/caller.ts'
import { followTask } from '../client/follow-task.ts'
import { Sandbox } from '../client/sandbox.ts'
import { marathonOf, servicesFlags } from '../client/scheduler.ts'
import { wholeTask } from '../client/whole-task.ts'
import { JsonLines } from '../desk/json-lines.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag } from '../shell/output.ts'
import { clean } from '../shell/table.ts'
import { read, Task } from './api.ts'
import { SERVICE, serviceMeant } from './meant.ts'
import { NamedLines, type Printers } from './named-lines.ts'

const STREAMS = ['stdout', 'stderr'] as const
const ASK_MS = 1_000

const flags = defineFlags({
  ...servicesFlags,
  ...jsonFlag,
  follow: flag.boolean({ help: 'Go on until Ctrl-C, also with instances that start later.' }),
  lines: flag.integer({
    min: 0,
    default: 20,
    help: 'Number of last lines of each stream of each instance.',
  }),
})

export const logsCommand: Command<typeof flags> = {
  name: 'mesos service logs',
  summary: 'Prints what the instances of a service say, each line behind the id of its instance.',
  flags,
  short: { f: 'follow', n: 'lines' },
  positionals: [SERVICE],
  examples: ['mesos service logs web', 'mesos service logs -f web'],
  run: async (given, { positional: [said = ''] }) => {
    const server = await marathonOf(given)
    const { id, lastTaskFailure: last } = await serviceMeant(server, said)
    const printed = new Set<string>()
    const { follow, lines, json } = given
    const printers = json ? new JsonLines() : new NamedLines()
    for (;;) {
      const tasks = (await tasksOf(server, id)).filter(task => !printed.has(task))
      for (const task of tasks) printed.add(task)
      const each = tasks.map(task => print(given, task, printers, { follow, lines }))
      if (!follow) {
        await Promise.all(each)
        printers.end()
        if (tasks.length > 0) return 0
        const why = last ? ` The last one ended: ${last.message || last.state}.` : ''
        throw new UserError('not_found', `No instance of ${id} runs.${why}`)
      }
      for (const one of each) one.catch(notice)
      await new Promise(resolve => setTimeout(resolve, ASK_MS))
    }
  },
}

const notice = (error: unknown): void => {
  if (!(error instanceof UserError)) throw error
  process.stderr.write(`mesos service logs: ${clean(error.message)}\n`)
}

/** Ids of the tasks that have begun to run. */
async function tasksOf(server: Server, id: string): Promise<readonly string[]> {
  const { tasks } = await read(server, `/v2/apps${id}/tasks`, v.object({ tasks: v.array(Task) }))
  return tasks.filter(({ state }) => state === 'TASK_RUNNING').map(task => task.id)
}

async function print(
  masters: Masters,
  id: string,
  printers: Printers,
  { follow, lines }: { readonly follow: boolean; readonly lines: number },
): Promise<void> {
  const master = await leaderOf(masters)
  const sandbox = new Sandbox(() => master, await wholeTask(master, { task: id }))
  const files = STREAMS.map(path => ({ path, print: printers.printer(`${id} ${path}`) }))
  if (follow) {
    await followTask({
      masters,
      sandbox,
      files,
      lines,
      notice: text => notice(new UserError('unavailable', text)),
    })
    return
  }
  for (const file of files) {
    await sandbox.copy(file.path, file.print, await sandbox.lastLines(file.path, lines))
  }
}
