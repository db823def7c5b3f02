// Output of commands: text, or JSON with --json.

import { flag } from '../../base/flags.ts'

/** The `--json` flag of every command that shows something. */
export const jsonFlag = {
  json: flag.boolean({
    help: 'Print JSON. Streaming output is one object per line.',
    default: false,
  }),
}

/** `--json` of commands that always print JSON. */
export const oneLineFlag = {
  json: flag.boolean({ help: 'Print the JSON on one line.', default: false }),
}

/** The output of a command that always prints JSON: indented, unless `isOneLine`. */
export const objectText = (isOneLine: boolean, value: object): string =>
  `${JSON.stringify(value, undefined, isOneLine ? 0 : 4)}\n`

/** Prints `value` as JSON if `json` is set, and otherwise the text, which should end with a line ending. */
export function show(json: boolean, value: unknown, text: () => string): void {
  process.stdout.write(json ? `${JSON.stringify(value)}\n` : text())
}

/** Whether output to the stream may use colours and redraw lines: only in a terminal, and never with NO_COLOR. */
export function isInteractive(
  { isTTY }: { readonly isTTY?: boolean } = process.stdout,
  env: Readonly<Record<string, string | undefined>> = process.env,
): boolean {
  return isTTY === true && !env['NO_COLOR'] && env['TERM'] !== 'dumb'
}
