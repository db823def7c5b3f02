// mesos top: a live list of the tasks that use the most CPU or memory.

import { defineFlags, flag } from '../../../base/flags.ts'
import { messageOf, UserError } from '../../../base/errors.ts'
import { clientFlags } from '../../client/client-flags.ts'
import { findLeader } from '../../client/caller.ts'
import type { Command } from '../../shell/main.ts'
import { isInteractive, jsonFlag } from '../../shell/output.ts'
import { runningTasks, taskJson } from './running-tasks.ts'
import { SORTS, topText } from './top-text.ts'

const flags = defineFlags({
  ...clientFlags,
  ...jsonFlag,
  sort: flag.choice(SORTS, { default: 'cpu', help: 'Resource to sort by.' }),
  interval: flag.duration({ default: 2_000, help: 'Refresh interval.' }),
  rounds: flag.integer({
    min: 1,
    help: 'Number of refreshes before exiting. Default: unlimited in a terminal, otherwise 1.',
  }),
})

/** Clears the terminal from the cursor on. */
const CLEAR_BELOW = '\u001B[J'
const CLEAR_LINE_END = '\u001B[K'
const HOME = '\u001B[H'
/** Switches to the alternate screen, so that the old content returns on exit, and hides the cursor. */
const ENTER = '\u001B[?1049h\u001B[?25l'
const LEAVE = '\u001B[?25h\u001B[?1049l'

export const topCommand: Command<typeof flags> = {
  name: 'mesos top',
  summary:
    'Watch the tasks that use the most CPU or memory. Refreshes until Ctrl-C in a terminal, and prints once to a file or pipe.',
  flags,
  examples: ['mesos top', 'mesos top --sort=mem | head'],
  run: async values => {
    const { stdout } = process
    const isLive = isInteractive() && !values.json
    const rounds = values.rounds ?? (isLive ? Number.POSITIVE_INFINITY : 1)
    const leave = isLive ? enterScreen() : () => {}
    try {
      for (let round = 1; ; round++) {
        const text = await refresh(values, isLive ? stdout.rows : undefined, isLive && round > 1)
        if (isLive) stdout.write(`${HOME}${truncateLines(text, stdout.columns)}${CLEAR_BELOW}`)
        else stdout.write(text)
        if (round >= rounds) return 0
        await new Promise(resolve => setTimeout(resolve, values.interval))
      }
    } finally {
      leave()
    }
  },
}

type Values = Parameters<typeof topCommand.run>[0]

/**
 * The text of one refresh. With `toleratesErrors`, an unavailable master yields a message instead
 * of an error.
 */
async function refresh(
  values: Values,
  rows: number | undefined,
  toleratesErrors: boolean,
): Promise<string> {
  try {
    const { tasks, silent } = await runningTasks(await findLeader(values))
    const now = Date.now() / 1_000
    if (values.json) {
      return `${JSON.stringify({ time: now, tasks: tasks.map(taskJson), silent })}\n`
    }
    return topText({ tasks, silent, now, sort: values.sort, rows })
  } catch (error) {
    if (!toleratesErrors || !(error instanceof UserError)) throw error
    return `${messageOf(error)} Retrying.\n`
  }
}

/** Lines are cut, not wrapped. */
const truncateLines = (text: string, columns: number): string =>
  text
    .trimEnd()
    .split('\n')
    .map(line => `${line.slice(0, columns)}${CLEAR_LINE_END}`)
    .join('\n')

function enterScreen(): () => void {
  const { stdout } = process
  stdout.write(ENTER)
  const leave = (): void => void stdout.write(LEAVE)
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => {
      leave()
      // The handler is removed now, so the signal ends the process, and a shell sees 130 for Ctrl-C.
      process.kill(process.pid, signal)
    })
  }
  return leave
}
