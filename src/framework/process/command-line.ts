// Reads the master's address from the command line of a framework.

import { readFileSync } from 'node:fs'
import { defineFlags, flag, parseFlags } from '../../base/flags.ts'
import { helpText } from '../../base/flags-help.ts'
import { decodeText } from '../../base/text.ts'
import { MASTER_OPTIONS } from '../../detector/flags.ts'

/** The master that `mesos-master` and `mesos-local` start if they are not told otherwise. */
const DEFAULT_MASTER = '127.0.0.1:5050'

const flags = defineFlags({ master: flag.string(MASTER_OPTIONS) })
const MASTER = { name: 'master', help: 'The same as --master.' }
const OTHERS = { name: 'others', help: '', rest: true }

/** Help text of a program. */
export interface ProgramHelp {
  readonly name: string
  readonly summary: string
}

/**
 * The master's address, for the option `master` of a Scheduler. It comes from the first argument, or `--master`, or the environment
 * variable MESOS_MASTER; the default is 127.0.0.1:5050, with a notice on standard error. More arguments are left to the program.
 *
 * Ends the process after `--help`, and with status 1 if the given value is not the address of a master.
 */
export function masterFromCommandLine(program: ProgramHelp): string {
  const readFile = (path: string): string => decodeText(readFileSync(path))
  const read = (argv: readonly string[], env: NodeJS.ProcessEnv) =>
    parseFlags(flags, { argv, env, readFile, positionals: [MASTER, OTHERS] })
  const given = read(process.argv.slice(2), process.env)
  if (!given.ok && given.wants !== undefined) {
    process.stdout.write(helpText({ ...program, flags, positionals: [MASTER] }))
    process.exit(0)
  }
  const argument = given.ok ? given.positional[0] : undefined
  const parsed = argument === undefined ? given : read([`--master=${argument}`], {})
  if (!parsed.ok) {
    process.stderr.write(`${program.name}: ${parsed.errors.join('\n')}\n`)
    process.exit(1)
  }
  const { master } = parsed.values
  if (master !== undefined) return master
  process.stderr.write(
    `${program.name}: trying the master at ${DEFAULT_MASTER}. Pass another address as the first argument, or in MESOS_MASTER.\n`,
  )
  return DEFAULT_MASTER
}
