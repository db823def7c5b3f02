// Asks for confirmation before an action that cannot be undone.

import { createInterface } from 'node:readline/promises'
import { UserError } from '../../base/errors.ts'
import { flag } from '../../base/flags.ts'
import { clean } from './table.ts'

/** The `--yes` flag of commands that ask for confirmation. */
export const yesFlag = {
  yes: flag.boolean({
    help: 'Skip the confirmation prompt. Required without a terminal.',
    default: false,
  }),
}

/**
 * Whether the user confirms. `action` completes a sentence that begins with "This": `destroys
 * volume 'x'`. Throws a `UserError` without a terminal.
 */
export async function confirm(
  { yes }: { readonly yes: boolean },
  action: string,
  { stdin, stderr }: Pick<typeof process, 'stdin' | 'stderr'> = process,
): Promise<boolean> {
  if (yes) return true
  if (!stdin.isTTY || !stderr.isTTY) {
    throw new UserError(
      'invalid_flags',
      `Nothing was changed: confirmation is required, but there is no terminal. This ${action}.`,
      { hint: "Pass '--yes' to confirm." },
    )
  }
  const terminal = createInterface({ input: stdin, output: stderr })
  try {
    const answer = await terminal.question(clean(`This ${action}. Continue? [y/N] `))
    if (/^\s*y(es)?\s*$/i.test(answer)) return true
    stderr.write('Nothing was changed.\n')
    return false
  } finally {
    terminal.close()
  }
}
