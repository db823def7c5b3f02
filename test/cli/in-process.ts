// Runs commands in the test's process, capturing their output and faking terminals and timers.

import { PassThrough } from 'node:stream'
import type { Test } from 'tap'
import { type Flags, parseFlags } from '../../src/base/flags.ts'
import type { Command } from '../../src/cli/shell/main.ts'

interface Outcome {
  readonly status: number
  readonly out: string
  readonly err: string
}

/** Runs commands in the test's own process. `always`: arguments that each of them gets. */
export function inProcessCommands(t: Test, ...always: readonly string[]) {
  // Standard output is written all the same, because it has the test's results, too.
  const out = t.capture(process.stdout, 'write', process.stdout.write.bind(process.stdout))
  const err = t.capture(process.stderr, 'write', () => true)
  const textOf = (written: typeof out): string =>
    written()
      .map(({ args }) => args[0])
      .join('')
  /** Runs a command as with these arguments. Resolves with the errors if its command line is refused. */
  const outcome = async <F extends Flags>(
    command: Command<F>,
    ...argv: string[]
  ): Promise<Outcome | readonly string[]> => {
    const { flags, positionals = [] } = command
    const input = { argv: [...always, ...argv], env: {}, readFile: () => '' }
    const parsed = parseFlags(flags, { ...input, positionals })
    if (!parsed.ok) return parsed.errors
    const errors = command.check?.(parsed.values, parsed.positional) ?? []
    if (errors.length > 0) return errors
    out()
    err()
    const status = await command.run(parsed.values, parsed)
    return { status, out: textOf(out), err: textOf(err) }
  }
  /** The output of a command that ends well. */
  const run = async <F extends Flags>(command: Command<F>, ...argv: string[]) => {
    const ended = await outcome(command, ...argv)
    if (!('status' in ended)) return ended
    t.equal(ended.status, 0, argv.join(' '))
    return ended.out
  }
  return { outcome, run }
}

/** Changes a property for the time of a test. */
export function replace(t: Test, object: object, name: string, value: unknown): void {
  const original = Object.getOwnPropertyDescriptor(object, name)
  Object.defineProperty(object, name, { value, configurable: true, writable: true })
  t.teardown(() => {
    if (original) Object.defineProperty(object, name, original)
    else delete (object as Record<string, unknown>)[name]
  })
}

/** Standard input for the commands of this test. */
export function standardInput(t: Test) {
  const stdin = new PassThrough()
  replace(t, process, 'stdin', stdin)
  return stdin
}

/** Makes standard input and output a terminal. `modes`: whether it was to pass on each key. */
export function terminal(t: Test) {
  const modes: boolean[] = []
  const setRawMode = (isRaw: boolean) => modes.push(isRaw)
  const stdin = Object.assign(standardInput(t), { isTTY: true, setRawMode })
  for (const [name, value] of Object.entries({ isTTY: true, rows: 17, columns: 71 }))
    replace(t, process.stdout, name, value)
  return { stdin, modes }
}

/** Commands that ask again and again do not pause between two questions. Pauses that are longer than `longestMs` stay. */
export function withoutPauses(t: Test, longestMs = Number.POSITIVE_INFINITY): void {
  const wait = globalThis.setTimeout
  const hurry = (work: () => void, ms = 0) => wait(work, ms > longestMs ? ms : 0)
  t.capture(globalThis, 'setTimeout', hurry as typeof wait)
}

/** Removes, when the test ends, the listeners for signals that commands in it have added: in a process of their own they need not. */
export function restoreSignalListeners(t: Test): void {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    const before = process.listeners(signal)
    t.teardown(() => {
      for (const each of process.listeners(signal)) {
        if (!before.includes(each)) process.off(signal, each)
      }
    })
  }
}
