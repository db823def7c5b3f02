// Script of a container's first process under the posix launcher, run before its program: a few lines for /bin/sh, which is on every host.
//
// The shell writes its own process id into the container's pid file, and then looks for its lease. When the agent is gone, the guard
// removes the lease and then looks for pid files (guard/guard-script.ts). So, whichever comes first, either the guard finds the process, or
// the process finds that its agent is gone, and ends.

import { EXEC_PROGRAM, REPORT_SIGNALS, UNSET } from '../shell-lines.ts'

/** Exit status of a first process that could not write its pid file, or whose agent had just died. */
export const PRELUDE_FAILED_STATUS = 125

/**
 * Arguments: pid file, lease, token, then the program and its arguments. No variable of the script reaches the program's environment.
 * The 22nd word of /proc/self/stat is the start time; the shell's own name in the second word, `(sh)`, has no blank.
 */
const PRELUDE = `
IFS=' ' read -r _ _ _ _ _ _ _ _ _ _ _ _ _ _ _ _ _ _ _ _ _ start _ </proc/self/stat
if ! { { echo $$; echo "$start $3"; } >"$1" && [ -e "$2" ]; }; then
  echo "mesos: not started: the agent has exited, or $1 could not be written" >&2
  rm -f "$1"
  exit ${PRELUDE_FAILED_STATUS}
fi
shift 3
`

export interface PosixScripts {
  /** The program replaces the shell. */
  readonly exec: string
  /** As `exec`, with one more argument before the program: its `argv[0]`. Only bash can set that. */
  readonly execWithName: string
  /**
   * For a program that outlives its agent. The shell stays and records how the program ended, since there may be no agent then. To live
   * that long, the shell ignores the signals that ask a whole container to end.
   * Arguments: status file, then as for `PRELUDE`.
   */
  readonly supervise: string
}

/** `settling`: the result of `resetInheritedScript`. */
export const posixScripts = (settling: string): PosixScripts => ({
  exec: `${PRELUDE}${settling}${EXEC_PROGRAM}`,
  execWithName: `${PRELUDE}${settling}name=$1
shift
${UNSET}
exec -a "$name" "$@"`,
  supervise: `status=$1
shift
${PRELUDE}${settling}${REPORT_SIGNALS}exec 3>&2 2>"$status"
trap '' HUP INT TERM
( trap - HUP INT TERM; exec 2>&3 3>&-; ${EXEC_PROGRAM} )
echo $? >&2
`,
})
