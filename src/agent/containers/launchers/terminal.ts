// A terminal for a container. script(1) of util-linux holds the master side and passes on what goes in and out. The container's first
// process has the other side as its standard input, output and error, and as its controlling terminal.
//
//   agent ═▶ script ─▶ sh ─▶ what would be started without a terminal
//
// In a root file system of its own this terminal has no name. There the program gets a second terminal from a script(1) inside the
// container, which has no more privileges than the program, and which passes on the first terminal's size (linux/toolbox.ts).

import { shellQuote } from '../../machine/processes/shell-quote.ts'
import { findProgram } from '../../machine/programs.ts'
import type { WindowSize } from '../spec/program-io.ts'

interface TerminalPrograms {
  readonly script: string
  readonly stty: string
  readonly tty: string
  readonly chown: string
  readonly mkfifo: string
}

/** Paths of the programs that terminals need. Throws a `UserError` if one is missing. */
export function terminalPrograms(): TerminalPrograms {
  const find = (name: string): string => findProgram(name, 'a terminal')
  return {
    script: find('script'),
    stty: find('stty'),
    tty: find('tty'),
    chown: find('chown'),
    mkfifo: find('mkfifo'),
  }
}

export interface TerminalOptions {
  readonly size: WindowSize
  /** The user who is to own the terminal; absent: the agent's own. */
  readonly uid?: number
  /** A file to which the path of the terminal's device is written. */
  readonly noted: string
}

/** The command line that starts `argv` in a terminal. `argv` gets the same environment as it would without one. */
export function inTerminal(
  argv: readonly string[],
  { size, uid, noted }: TerminalOptions,
): [string, ...string[]] {
  const { script, stty, tty, chown } = terminalPrograms()
  const start = [
    `name=$(${tty}) && printf '%s\\n' "$name" >${shellQuote(noted)} || exit 125`,
    // Turns echo on: script(1) leaves it off if its own input is not a terminal.
    `${stty} ${sizeArguments(size).join(' ')} echo`,
    ...(uid === undefined ? [] : [`${chown} ${uid} "$name"`]),
    `unset name`,
    `exec ${argv.map(shellQuote).join(' ')}`,
  ].join('\n')
  // The log of script(1) goes to /dev/null.
  return [script, '-q', '-e', '-f', '-c', start, '/dev/null']
}

/** Arguments of stty(1) that set a size. */
export function sizeArguments({ rows, columns }: WindowSize): string[] {
  return ['rows', String(rows), 'cols', String(columns)]
}
