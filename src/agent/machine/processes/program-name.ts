// The name that a program sees as its own (`argv[0]`).

import { existsSync } from 'node:fs'

export const BASH = '/bin/bash'

/**
 * A command line that starts the program with `argv0` as its name. That requires bash; on a host without one the program sees its path
 * as its name, which nearly all programs are content with. `bash`: how bash is called in a container with a root file system of its own.
 */
export function withArgv0(
  { argv, argv0 }: { readonly argv: readonly string[]; readonly argv0?: string | undefined },
  bash: readonly string[] = [BASH],
): readonly string[] {
  const [path = ''] = argv
  // An env(1) in front would take a path with this character for a variable.
  if ((argv0 === undefined || argv0 === path) && !path.includes('=')) return argv
  if (!existsSync(BASH)) return argv
  return [...bash, '-c', 'name=$1; shift; exec -a "$name" "$@"', 'bash', argv0 ?? path, ...argv]
}
