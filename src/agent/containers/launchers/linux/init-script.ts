// The process between the agent and a task under the linux launcher: one /bin/sh for each container, its *init*. It enters the container's
// cgroups, mounts, runs the program, waits for it, and records how it ended.
//
//   agent ─▶ unshare ─▶ sh (init) ─▶ the program          with a pid namespace: the init is its process 1
//   agent ─▶ sh (init) ─▶ the program                     without a pid namespace
//   agent ─▶ sh, which becomes the program                without any namespace, if nothing outlives the agent
//   agent ─▶ nsenter ─▶ …                                 with a network of its own, which exists before the container
//
// The init enters the cgroups before anything else runs in the container: a process that is born in a cgroup has never been outside. The init
// also reports the exit status, since it outlives an agent that dies: the next agent process finds the file. As process 1 the init reaps orphaned
// processes, and when the init ends, the kernel kills the rest of the namespace.
//
// A shell reports a child that a signal ended only as `128 + signal`, which a program may also exit with. But it prints a message about
// most signals. So the status file is also the init's standard error: a message before the number means a signal. About SIGINT and
// SIGPIPE a shell prints nothing; 130 and 141 are taken for these signals, which they nearly always are.

import { resetInheritedScript } from '../../../machine/processes/own-process.ts'
import { NEVER_STARTED, NEVER_STARTED_STATUS } from '../../guard/recorded-exit.ts'
import type { Joining, LaunchPlan } from '../../spec/launch-plan.ts'
import { SECRETS_FD } from '../secrets-socket.ts'
import { EXEC_PROGRAM, REPORT_SIGNALS } from '../shell-lines.ts'
import type { MountArgs } from './mount-order.ts'
import { mountArguments, mountScript } from './mount-script.ts'
import type { LaunchSpec } from '../../spec/processes.ts'
import type { LinuxPrograms } from './programs.ts'

const SHELL = '/bin/sh'

/** The init has this file descriptor open until its container is complete. Until then nobody may enter the container. */
export const UNFINISHED_FD = 4

/**
 * Arguments: status file, lease, value for oom_score_adj (may be empty), number of cgroups, for each of them a file to write to,
 * the arguments of `mounting`, then the program and its arguments.
 *
 * The init looks for the lease after it has entered the cgroups, and a guard removes the lease before it looks into the cgroups. So,
 * whichever comes first, either the guard finds the init, or the init finds that its agent is gone, and ends.
 */
function initScript(mounting: string, running: string): string {
  return `
status=$1 lease=$2 adj=$3 groups=$4
shift 4
exec 3>&2 ${UNFINISHED_FD}<&0 2>"$status"
never() {
  echo "${NEVER_STARTED}$1" >&2
  echo ${NEVER_STARTED_STATUS} >&2
  exit ${NEVER_STARTED_STATUS}
}
while [ "$groups" -gt 0 ]; do
  echo 0 >"$1" || never "failed to join the cgroup $1"
  shift
  groups=$((groups - 1))
done
[ -e "$lease" ] || never 'the agent exited during the launch'
${resetInheritedScript()}[ -z "$adj" ] || echo "$adj" >/proc/self/oom_score_adj || never 'failed to set oom_score_adj'
${mounting}exec ${UNFINISHED_FD}<&- ${SECRETS_FD}<&-
${running}`
}

const DIRECT = `exec 2>&3 3>&-\n${EXEC_PROGRAM}\n`

const WAITING = `${REPORT_SIGNALS}( exec 2>&3 3>&-; ${EXEC_PROGRAM} )
echo $? >&2
`

/** Tells an init that its container is being terminated. Processes ignore this signal by default. */
export const LINGER_SIGNAL = 'SIGURG'

/**
 * For process 1, whose exit would kill processes that are still in their grace period. An image may
 * have no sleep(1), so a subshell blocks on a pipe until the agent terminates it.
 */
const LINGERING = `lingers=
trap lingers=1 ${LINGER_SIGNAL.slice(3)}
${WAITING}exec 2>/dev/null
trap '' ${LINGER_SIGNAL.slice(3)}
[ -z "$lingers" ] || ! kill -0 -1 || : | read -r _ <>/proc/self/fd/0
exit 0
`

/**
 * Whether the init execs the program, which saves a process. The init must stay if it is process 1 of a namespace, if other programs enter
 * the container through it, or if it has to record the program's exit because no agent may be running then.
 */
export const isDirect = (
  { survives }: Pick<LaunchSpec, 'survives'>,
  { namespaces, root, network, joins, terminal }: LaunchPlan,
): boolean => !survives && namespaces.size === 0 && !root && !network && !joins && !terminal

export interface InitOptions {
  readonly programs: LinuxPrograms
  readonly plan: LaunchPlan
  /** The result of the function `isDirect`. */
  readonly isDirect: boolean
  readonly mounts: readonly MountArgs[]
  readonly sandbox: string
  readonly statusPath: string
  readonly leasePath: string
  /** The join files of the container's cgroups. */
  readonly joinFiles: readonly string[]
  /** Gives the program the rest of its environment; may be empty. See `splitEnvironment`. */
  readonly front: readonly string[]
  /** The program and its arguments. */
  readonly argv: readonly string[]
}

/** The command line of a container's first process. */
export function initCommand(options: InitOptions): [string, ...string[]] {
  const { programs, plan, mounts, sandbox, statusPath, leasePath, joinFiles, front, argv } = options
  const { nsenter, setsid, unshare } = programs
  const { namespaces, root, network, oomScoreAdj, joins } = plan
  const waiting = namespaces.has('pid') ? LINGERING : WAITING
  const init = [
    '-c',
    initScript(mountScript(mounts, plan, programs), options.isDirect ? DIRECT : waiting),
    'sh',
    statusPath,
    leasePath,
    String(oomScoreAdj ?? ''),
    String(joinFiles.length),
    ...joinFiles,
    ...mountArguments(mounts, root, sandbox),
    // The init of a program that joins a container stays outside the namespaces, except for the network's, because it has to write the
    // status file.
    ...(joins ? through(nsenter, namespaceFlags(joins, root)) : []),
    ...(plan.terminal
      ? inTerminal(plan, setsid, front, argv)
      : [...wrappers(plan, front), ...argv]),
  ]
  const entered = (...words: [string, ...string[]]): [string, ...string[]] =>
    network ? [...network.entrance, ...words] : words
  if (namespaces.size === 0) return entered(SHELL, ...init)
  const flags: string[] = []
  if (namespaces.has('ipc')) flags.push('--ipc')
  // The container sees what the host mounts later; the host does not see what the container mounts.
  if (namespaces.has('mount')) flags.push('--mount', '--propagation', 'slave')
  // unshare stays outside and waits.
  if (namespaces.has('pid')) flags.push(...programs.pidFlags)
  return entered(unshare, ...flags, '--', SHELL, ...init)
}

function inTerminal(
  plan: LaunchPlan,
  setsid: string,
  front: readonly string[],
  argv: readonly string[],
): readonly string[] {
  // The program gets a session of its own, which takes over the terminal. Keys such as Ctrl-C then do not reach the init.
  const prefix = [[setsid, '--ctty'], ...plan.prefix]
  const { root } = plan
  if (!root) return [...wrappers({ ...plan, prefix }, front), ...argv]
  const program = [...wrappers({ ...plan, prefix: [] }, front), ...argv]
  return [...wrappers({ ...plan, prefix }, []), ...root.toolbox.inTerminal(program)]
}

/** The wrappers in front of a container's program, called by their paths inside the container. `front` comes from `splitEnvironment`. */
export function wrappers({ prefix, root }: LaunchPlan, front: readonly string[]): string[] {
  const inside = ([program, ...args]: readonly string[]): readonly string[] => {
    if (program === undefined) return []
    return root ? [...root.toolbox.command(program), ...args] : [program, ...args]
  }
  return [...prefix, front].flatMap(inside)
}

/** Arguments: number of cgroups, for each of them a file to write to, then the command line that enters the namespaces. */
const ENTER = `
groups=$1
shift
while [ "$groups" -gt 0 ]; do
  echo 0 >"$1" || exit ${NEVER_STARTED_STATUS}
  shift
  groups=$((groups - 1))
done
`

export interface EnterOptions {
  readonly nsenter: string
  /** A process of the container. */
  readonly pid: number
  readonly plan: Pick<LaunchPlan, 'namespaces' | 'root' | 'network'>
  /** As in `InitOptions`. */
  readonly joinFiles: readonly string[]
}

/**
 * Command prefix that runs a program in a container. The process enters the cgroups first, so that the container's limits apply to
 * all that it does there. Then it enters the namespaces and the root file system. nsenter(1) has all privileges of the agent while it is
 * inside; the kernel does not let processes with fewer privileges inspect it.
 */
export function enterCommand({ nsenter, pid, plan, joinFiles }: EnterOptions): string[] {
  const { namespaces, root, network } = plan
  const flags = namespaceFlags({ pid, namespaces }, root, network)
  const script = ENTER + resetInheritedScript() + EXEC_PROGRAM
  return [
    SHELL,
    '-c',
    script,
    'sh',
    String(joinFiles.length),
    ...joinFiles,
    ...through(nsenter, flags),
  ]
}

/** The nsenter(1) that enters namespaces; empty if there are none. */
function through(nsenter: string, flags: readonly string[]): readonly string[] {
  return flags.length === 0 ? [] : [nsenter, ...flags]
}

function namespaceFlags(
  { pid, namespaces }: Joining,
  root: LaunchPlan['root'],
  network?: LaunchPlan['network'],
): string[] {
  const flags: string[] = []
  if (namespaces.has('ipc')) flags.push('--ipc')
  if (namespaces.has('mount')) flags.push('--mount')
  if (namespaces.has('pid')) flags.push('--pid')
  if (network) flags.push('--net', '--uts')
  if (root) flags.push('--root')
  return flags.length === 0 ? [] : [`--target=${pid}`, '--wd', ...flags, '--']
}
