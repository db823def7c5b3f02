// The command line of the test framework. It is installed as a command, so it uses the flag parser of the other commands,
// which the package does not export. In a copy of this example, replace this file with `masterFromCommandLine`.

import { readFileSync, statSync } from 'node:fs'
import { trustFlags } from '../../src/actors/trust/trust-flags.ts'
import { parseDuration } from '../../src/base/duration.ts'
import { defineFlags, flag, parseFlags, type Positional } from '../../src/base/flags.ts'
import { helpText } from '../../src/base/flags-help.ts'
import { decodeText } from '../../src/base/text.ts'
import { MASTER_OPTIONS } from '../../src/detector/flags.ts'
import { whyNoMasters } from '../../src/detector/location.ts'
import type { FrameworkDescription } from '../../src/framework/framework.ts'

export interface Options {
  readonly master: string
  readonly framework: FrameworkDescription
  readonly totalTasks: number
  readonly taskDurationMs: number
  readonly clusterSecret: string | undefined
}

const flags = defineFlags({
  master: flag.string({ ...MASTER_OPTIONS, help: `${MASTER_OPTIONS.help} Or give <master>.` }),
  total_tasks: flag.integer({
    help: 'Number of tasks to run. Also TOTAL_TASKS.',
    default: 5,
    min: 1,
  }),
  task_duration: flag.string({
    help: 'Duration of each task, with a unit or in seconds. Also TASK_DURATION.',
    default: '1secs',
    validate: text => (toMs(text) > 0 ? undefined : 'it must not be zero'),
  }),
  name: flag.string({ help: 'Name of the framework.', default: 'Test Framework' }),
  ...trustFlags,
  role: flag.string({ help: 'Role to get offers for.', default: '*' }),
  checkpoint: flag.boolean({ help: 'Let tasks survive a restart of their agent.' }),
  failover_timeout: flag.duration({ help: 'How long tasks outlive the scheduler.', default: 0 }),
})

const positionals: readonly Positional[] = [
  { name: 'master', help: 'The same as --master, but each address has its port.' },
]

/** A bare number means seconds. */
function toMs(text: string): number {
  return parseDuration(/^[\d.]+$/.test(text) ? `${text}secs` : text)
}

/** Undefined if there is nothing to run: then help or errors are printed, and the exit status is set. */
export function readOptions(): Options | undefined {
  const { TOTAL_TASKS, TASK_DURATION } = process.env
  const parsed = parseFlags(flags, {
    argv: process.argv.slice(2),
    env: { MESOS_TOTAL_TASKS: TOTAL_TASKS, MESOS_TASK_DURATION: TASK_DURATION, ...process.env },
    readFile: path => decodeText(readFileSync(path)),
    isPublic: path => (statSync(path).mode & 0o004) !== 0,
    positionals,
  })
  if (!parsed.ok && parsed.wants) {
    const summary = 'Runs tasks on an executor of its own, and succeeds if all of them finish.'
    console.log(helpText({ name: 'test-framework', summary, flags, positionals }))
    return undefined
  }
  const master = parsed.ok ? (parsed.positional[0] ?? parsed.values.master) : undefined
  const errors = parsed.ok ? masterErrors(master, parsed.positional[0]) : parsed.errors
  if (!parsed.ok || master === undefined || errors.length > 0) {
    console.error(errors.join('\n'))
    process.exitCode = 1
    return undefined
  }
  const { values, warnings } = parsed
  if (warnings.length > 0) console.error(warnings.join('\n'))
  const { total_tasks, task_duration, name, role, checkpoint, failover_timeout } = values
  return {
    master,
    framework: {
      name,
      roles: [role],
      checkpoint,
      failover_timeout: failover_timeout / 1_000,
    },
    totalTasks: total_tasks,
    taskDurationMs: toMs(task_duration),
    clusterSecret: values.cluster_secret,
  }
}

/** `argument`: a word without a port is refused there, since it is more often a typing error than a host. */
function masterErrors(master: string | undefined, argument: string | undefined): readonly string[] {
  if (master === undefined) {
    return [
      'Argument <master> is missing: write host:port, such as 127.0.0.1:5050, or set MESOS_MASTER.',
    ]
  }
  if (argument === undefined || argument.startsWith('file://')) return []
  const hasPorts = argument.includes('://') || argument.split(',').every(part => part.includes(':'))
  const why = hasPorts ? whyNoMasters(argument) : `'${argument}' is not the address of a master`
  return why === undefined ? [] : [`${why}; write host:port, such as 127.0.0.1:5050.`]
}
