// The commands of mesos task: show the cluster's tasks, run commands in them, and attach to them.

import { randomUUID } from 'node:crypto'
import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import { defineFlags, flag } from '../../base/flags.ts'
import { message } from '../../messages/schema.ts'
import type { Command } from '../shell/main.ts'
import { clientFlags } from '../client/client-flags.ts'
import { agentAuthorization } from '../client/authorization.ts'
import { findLeader } from '../client/caller.ts'
import { allTasks } from '../client/resolve.ts'
import { TASK as ANY_TASK } from './flags.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { table } from '../shell/table.ts'
import { shellStatus } from '../shell/task-end.ts'
import { AgentCalls } from './session/agent-calls.ts'
import { passInput, passOutput, requireTerminal, windowSize } from './session/stdio.ts'
import { runningTask } from './session/find-task.ts'

const TASK = { ...ANY_TASK, required: true }

const listFlags = defineFlags({
  ...clientFlags,
  ...jsonFlag,
  all: flag.boolean({ help: 'Include tasks that are not running.' }),
})

/** The fields in the table. `--json` prints all others too. */
const Row = message({
  id: v.string(),
  state: v.string(),
  framework_id: v.string(),
  executor_id: v.string(),
})

export const listCommand: Command<typeof listFlags> = {
  name: 'mesos task list',
  summary: 'List running tasks, or all with --all.',
  flags: listFlags,
  short: { a: 'all' },
  examples: ['mesos task list --all'],
  run: async flags => {
    const tasks = await allTasks(await findLeader(flags), Row)
    const shown = flags.all ? tasks : tasks.filter(({ state }) => state === 'TASK_RUNNING')
    show(flags.json, shown, () => (shown.length === 0 ? NO_TASKS : tableOf(shown)))
    return 0
  },
}

const NO_TASKS = 'There are no tasks running in the cluster.\n'
const HEAD = ['ID', 'State', 'Framework ID', 'Executor ID']

function tableOf(tasks: readonly v.InferOutput<typeof Row>[]): string {
  const rows = tasks.map(({ id, state, framework_id, executor_id }) => [
    id,
    state,
    framework_id,
    // The executor of a command task has the task's id, and the master leaves it out.
    executor_id === '' ? id : executor_id,
  ])
  return table([HEAD, ...rows])
}

const execFlags = defineFlags({
  ...clientFlags,
  interactive: flag.boolean({ help: 'Forward standard input to the command.' }),
  tty: flag.boolean({ help: 'Allocate a terminal for the command.' }),
})

export const execCommand: Command<typeof execFlags> = {
  name: 'mesos task exec',
  summary:
    "Run a command in the container of a running task, as the task's user. Exits with the command's status (128+N for signal N).",
  flags: execFlags,
  short: { i: 'interactive', t: 'tty' },
  positionals: [
    TASK,
    {
      name: 'COMMAND',
      required: true,
      rest: true,
      isCommand: true,
      help: 'Executable in the container, and its arguments.',
    },
  ],
  examples: ['mesos task exec web.1 ps aux', 'mesos task exec -it web.1 sh'],
  run: async (flags, { positional: [id = '', program = '', ...args] }) => {
    if (flags.tty) requireTerminal()
    const { containerId: parent, address } = await runningTask(flags, id)
    const calls = new AgentCalls({ address, authorization: agentAuthorization(flags) })
    const containerId = { value: randomUUID(), parent }
    const output = await calls.output({
      type: 'LAUNCH_NESTED_CONTAINER_SESSION',
      launch_nested_container_session: {
        container_id: containerId,
        command: { shell: false, value: program, arguments: [program, ...args] },
        ...(flags.tty && {
          container: { type: 'MESOS', tty_info: { window_size: windowSize() } },
        }),
      },
    })
    const ended = new AbortController()
    const input = calls.input(containerId, why => {
      if (why !== undefined && !ended.signal.aborted) process.stderr.write(`mesos: ${why}\n`)
    })
    let release = (): void => input.close()
    if (flags.interactive) {
      release = passInput(input, { isTerminal: flags.tty, canDetach: false }, () => {})
    } else if (!flags.tty) input.endOfInput()
    try {
      await passOutput(output, new Promise(() => {}))
      const wait = { container_id: containerId }
      return statusOf(
        await calls.call({ type: 'WAIT_NESTED_CONTAINER', wait_nested_container: wait }),
      )
    } finally {
      ended.abort()
      release()
    }
  },
}

const attachFlags = defineFlags({
  ...clientFlags,
  stdin: flag.boolean({
    default: true,
    help: 'Forward standard input to the task, which must have a terminal. Ctrl-p Ctrl-q detaches.',
  }),
})

export const attachCommand: Command<typeof attachFlags> = {
  name: 'mesos task attach',
  summary: 'Attach to the output and terminal of a running task.',
  flags: attachFlags,
  positionals: [TASK],
  examples: ['mesos task attach shell.1', 'mesos task attach --no-stdin web.1'],
  run: async (flags, { positional: [id = ''] }) => {
    const { containerId, address } = await runningTask(flags, id)
    const calls = new AgentCalls({ address, authorization: agentAuthorization(flags) })
    const output = await calls.output({
      type: 'ATTACH_CONTAINER_OUTPUT',
      attach_container_output: { container_id: containerId },
    })
    let leave = (): void => {}
    let refused: string | undefined
    const left = new Promise<void>(resolve => {
      leave = resolve
    })
    let release = (): void => {}
    if (flags.stdin) {
      const input = calls.input(containerId, why => {
        refused = why
        if (why !== undefined) leave()
      })
      release = passInput(input, { isTerminal: true, canDetach: true }, leave)
    }
    try {
      await passOutput(output, left)
    } finally {
      release()
    }
    if (refused === undefined) return 0
    throw new UserError('unavailable', refused, {
      hint: 'To attach to the output only, pass --no-stdin.',
    })
  },
}

const Waited = v.object({
  wait_nested_container: v.object({ exit_status: v.optional(v.number()) }),
})

function statusOf(answer: string): number {
  const { exit_status: status } = v.parse(Waited, JSON.parse(answer)).wait_nested_container
  if (status === undefined) return 1
  return shellStatus(status)
}
