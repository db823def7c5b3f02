// mesos task kill: kills tasks as an operator, without asking their frameworks.

import { messageOf, UserError } from '../../base/errors.ts'
import { defineFlags, flag } from '../../base/flags.ts'
import { clientFlags } from '../client/client-flags.ts'
import { leaderOf, type Server } from '../client/caller.ts'
import { answerOf, refusal } from '../client/http-answer.ts'
import { hasEnded, type MeantTask, taskMeant } from '../client/meant.ts'
import { endText } from '../shell/task-end.ts'
import { taskNow } from '../client/whole-task.ts'
import { TASK } from '../desk/task-flags.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { clean } from '../shell/table.ts'

const flags = defineFlags({
  ...clientFlags,
  ...jsonFlag,
  grace: flag.duration({
    help: 'Time between SIGTERM and SIGKILL. Default: the kill policy of the task or its framework.',
    example: '30secs',
  }),
  wait: flag.boolean({
    help: 'Wait until the tasks have terminated, and print their final states.',
  }),
})

const ASK_MS = 300

export const killCommand: Command<typeof flags> = {
  name: 'mesos task kill',
  summary:
    'Kill tasks. Their frameworks are notified and may start replacements. Exits with 1 if a task cannot be killed.',
  flags,
  positionals: [{ ...TASK, required: true, rest: true }],
  examples: ['mesos task kill web.1', 'mesos task kill --wait --grace=5secs web.1 web.2'],
  run: async (values, { positional }) => {
    const master = await leaderOf(values)
    // If a name is wrong, nothing is killed.
    const tasks = await Promise.all(positional.map(said => taskMeant(master, said)))
    let status = 0
    await Promise.all(
      tasks.map(async task => {
        try {
          const note = await kill(master, task, values.grace)
          const told: Said = { said: note || `${task.id}: kill requested` }
          const { said, state } = values.wait ? await endOf(master, task) : told
          const done = { framework_id: task.framework_id, task_id: task.id, state, message: said }
          show(values.json, done, () => `${clean(said)}\n`)
        } catch (error) {
          if (!(error instanceof UserError)) throw error
          status = 1
          process.stderr.write(`mesos task kill: ${clean(messageOf(error))}\n`)
        }
      }),
    )
    return status
  },
}

/** Resolves with the master's note on the kill, which may be empty. */
async function kill(master: Server, task: MeantTask, graceMs: number | undefined): Promise<string> {
  const form = {
    framework: task.framework_id,
    task: task.id,
    ...(graceMs !== undefined && { grace: String(graceMs / 1_000) }),
  }
  const answer = await answerOf(master, '/kill', { form })
  const text = answer.text.trim()
  if (answer.status === 202) return text
  if (answer.status === 409) throw new UserError('conflict', text)
  throw refusal(`The master at ${master.address}`, answer)
}

interface Said {
  readonly said: string
  readonly state?: string
}

async function endOf(master: Server, task: MeantTask): Promise<Said> {
  for (;;) {
    const now = await taskNow(master, task)
    if (!now) return { said: `Task '${task.id}' is gone.` }
    if (hasEnded(now)) {
      const end = now.statuses.findLast(hasEnded) ?? now
      return { said: endText(now.id, end), state: end.state }
    }
    await new Promise(resolve => setTimeout(resolve, ASK_MS))
  }
}
