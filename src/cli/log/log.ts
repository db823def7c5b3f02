// mesos-log: shows the replicated log of a stopped or running master without changing it, and runs, initializes and measures replicas of
// other logs. Each sub-command has its own file, which is loaded only when the command is called.

import { nearest } from '../../base/nearest.ts'
import type { Flags } from '../../base/flags.ts'
import { VERSION_TEXT } from '../../base/version.ts'
import { type Command, main } from '../shell/main.ts'

interface SubCommand {
  /** One line for the list of sub-commands. */
  readonly summary: string
  readonly run: (argv: readonly string[]) => Promise<void>
}

const sub = <F extends Flags>(summary: string, load: () => Promise<Command<F>>): SubCommand => ({
  summary,
  run: async argv => main(await load(), argv),
})

const COMMANDS: Readonly<Record<string, SubCommand>> = {
  read: sub(
    'Print the entries: what is promised, written and chosen at each position.',
    async () => (await import('./inspect/read.ts')).readCommand,
  ),
  replay: sub(
    'Print the history of the registry, or show it in the dashboard (--serve).',
    async () => (await import('./inspect/replay.ts')).replayCommand,
  ),
  verify: sub(
    'Check a log for damage, and report where it is.',
    async () => (await import('./inspect/verify.ts')).verifyCommand,
  ),
  stat: sub(
    'Print statistics of a log.',
    async () => (await import('./inspect/stat.ts')).statCommand,
  ),
  export: sub(
    'Export a log as JSON lines.',
    async () => (await import('./inspect/export.ts')).exportCommand,
  ),
  'dump-state': sub(
    'Print the registry at a position, as JSON.',
    async () => (await import('./inspect/dump-state.ts')).dumpStateCommand,
  ),
  diff: sub(
    'Compare two positions, or two replicas.',
    async () => (await import('./inspect/diff.ts')).diffCommand,
  ),
  backup: sub(
    'Back up the registry of a stopped or running master.',
    async () => (await import('./backup/backup.ts')).backupCommand,
  ),
  restore: sub(
    'Restore the registry from one copy, after the loss of a quorum.',
    async () => (await import('./backup/restore.ts')).restoreCommand,
  ),
  members: sub(
    'List, add or remove the masters that replicate the log.',
    async () => (await import('./replica/members.ts')).membersCommand,
  ),
  initialize: sub(
    'Initialize an empty replica of a new log.',
    async () => (await import('./replica/initialize.ts')).initializeCommand,
  ),
  relocate: sub(
    'Record new addresses of the masters in a log.',
    async () => (await import('./replica/relocate.ts')).relocateCommand,
  ),
  replica: sub(
    'Run a replica of a log.',
    async () => (await import('./replica/replica.ts')).replicaCommand,
  ),
  benchmark: sub(
    'Measure appends to a log.',
    async () => (await import('./benchmark/benchmark.ts')).benchmarkCommand,
  ),
}

/** `mesos-log SUBCOMMAND …`. */
export async function runLog(argv: readonly string[] = process.argv.slice(2)): Promise<void> {
  // The reader of this output may close the pipe early (`| head`).
  process.stdout.on('error', () => process.exit(0))
  const [name = '', ...rest] = argv[0] === 'help' ? [...argv.slice(1), '--help'] : argv
  if (Object.hasOwn(COMMANDS, name)) return COMMANDS[name]!.run(rest)
  switch (name) {
    case '--version':
      process.stdout.write(`mesos-log ${VERSION_TEXT}\n`)
      return
    case '--help':
    case '-h':
      process.stdout.write(usage())
      return
  }
  const guess = nearest(name, Object.keys(COMMANDS))
  const problem = name === '' ? '' : `mesos-log: unknown command '${name}'.`
  process.stderr.write(problem && `${problem}${guess ? ` Did you mean '${guess}'?` : ''}\n\n`)
  process.stderr.write(usage())
  process.exitCode = 1
}

function usage(): string {
  const rows = Object.entries(COMMANDS).map(
    ([name, { summary }]) => `  ${name.padEnd(12)}${summary}`,
  )
  return [
    'Usage: mesos-log <command> [flags]',
    '',
    ...rows,
    '',
    "Run 'mesos-log help <command>' for details. The commands up to backup read the directory of a stopped or running master, and",
    'change nothing there.',
    '',
  ].join('\n')
}
