// Moves processes out of the agent's systemd service. systemd keeps the processes of a service in a cgroup, and when the service
// stops or is restarted, it kills whatever is there. Tasks that outlive their agent, and the guard, must not be there: each such process
// leaves the cgroup by itself before it does anything else, for a cgroup that no service has.
//
//   /system.slice/mesos-agent.service      the agent, and programs that it waits for
//   /<--cgroups_root>/outlives.agent       the first processes of containers, the guard, the log writer
//
// systemd tracks processes in the hierarchy `name=systemd` of cgroups v1, in that of v2, or in both (a hybrid host). The kernel
// lets root move processes there, and systemd leaves cgroups alone that it did not make.

import { dirname } from 'node:path'
import type { Logger } from '../../../base/log.ts'
import { runScript } from './run-script.ts'
import { readProcFile } from './process-table.ts'

/** No container's cgroup has this name: ids of containers have no dots. */
export const ESCAPE_CGROUP = 'outlives.agent'

/** A cgroup by which a service manager tracks processes, and the directory at which its hierarchy is mounted. */
export interface ServiceCgroup {
  readonly version: 1 | 2
  readonly group: string
  readonly mount: string
}

/**
 * The cgroups that a process shares with its service, but not with the host's first process. `own` and `first` are the files
 * `/proc/<pid>/cgroup` of these processes, `mounts` is `/proc/self/mountinfo`. Where both are in the same cgroup, there is no service
 * manager between them; an example is an agent in its own container, where nothing outlives the agent.
 */
export function serviceCgroups(own: string, first: string, mounts: string): ServiceCgroup[] {
  const before = groupsIn(first)
  return [...groupsIn(own)].flatMap(([hierarchy, group]) => {
    if (group === '/' || group === before.get(hierarchy)) return []
    const mount = mountOf(hierarchy, mounts)
    return mount === undefined ? [] : [{ version: hierarchy === '' ? 2 : 1, group, mount }]
  })
}

/** Reads lines such as `1:name=systemd:/system.slice/a.service`, and `0::/system.slice/a.service` for v2. */
function groupsIn(text: string): Map<string, string> {
  const groups = new Map<string, string>()
  for (const line of text.split('\n')) {
    const [, hierarchy, group] = /^\d+:(name=systemd|):(\/.*)$/.exec(line) ?? []
    if (group !== undefined) groups.set(hierarchy!, group)
  }
  return groups
}

/** Where a whole hierarchy is mounted. A mount of only a part of it does not lead out of that part. */
function mountOf(hierarchy: string, mounts: string): string | undefined {
  for (const line of mounts.split('\n')) {
    const [front = '', back = ''] = line.split(' - ')
    const [, , , root, place] = front.split(' ')
    const [type, , options = ''] = back.split(' ')
    if (root !== '/') continue
    const isIt =
      hierarchy === '' ? type === 'cgroup2' : type === 'cgroup' && options.includes(hierarchy)
    if (isIt) return place
  }
  return undefined
}

export interface EscapeOptions {
  /** `--systemd_enable_support`. */
  readonly isEnabled: boolean
  /** `--cgroups_root`. */
  readonly root: string
  readonly log: Logger
}

/**
 * Creates the cgroups outside the service, and returns their join files, to which a process writes
 * `0` to join them. There are none if the agent is not in a service. A failure is logged with
 * advice.
 */
export function createEscapeCgroups({ isEnabled, root, log }: EscapeOptions): readonly string[] {
  if (!isEnabled) return []
  const [own, first, mounts] = ['self/cgroup', '1/cgroup', 'self/mountinfo'].map(readProcFile)
  const followed = serviceCgroups(own!, first!, mounts!)
  if (followed.length === 0) return []
  const joinFiles = followed.map(({ version, mount }) => {
    // In v1, `tasks` moves one thread without a lock that waits forevery fork on the host.
    const file = version === 1 ? 'tasks' : 'cgroup.procs'
    return `${mount}/${root}/${ESCAPE_CGROUP}/${file}`
  })
  const { error } = runScript('exec mkdir -p "$@"', ...joinFiles.map(joinFile => dirname(joinFile)))
  if (error === undefined) {
    log.info(
      { join_files: joinFiles },
      "tasks run outside the cgroup of the agent's systemd service",
    )
    return joinFiles
  }
  const fields = { group: followed[0]?.group, error }
  log.info(
    fields,
    "failed to create a cgroup outside the agent's systemd service; tasks are killed when the service stops, unless its unit has KillMode=process",
  )
  return []
}

/**
 * Arguments: the number of join files, the join files, then the command to exec. Another agent with
 * the same root may have removed an empty cgroup at its exit. `command -p` ignores the task's PATH.
 */
const LEAVE = `
groups=$1
shift
while [ "$groups" -gt 0 ]; do
  [ -e "$1" ] || command -p mkdir -p "\${1%/*}"
  echo 0 >"$1"
  shift
  groups=$((groups - 1))
done 2>/dev/null
exec "$@"`

/**
 * The command line that runs a command outside the service. If joining fails, the command still
 * runs, and is killed with the service.
 */
export function outsideService(
  joinFiles: readonly string[],
  command: readonly [string, ...string[]],
): readonly [string, ...string[]] {
  if (joinFiles.length === 0) return command
  return ['/bin/sh', '-c', LEAVE, 'sh', String(joinFiles.length), ...joinFiles, ...command]
}

/** The cgroups outside the service, children first. */
export const escapeCgroupsOf = (joinFiles: readonly string[]): string[] =>
  joinFiles.map(joinFile => dirname(joinFile)).flatMap(group => [group, dirname(group)])

/**
 * Removes the cgroups outside the service if they are empty: tasks may outlive this agent, and
 * other agents may use them.
 */
export function removeEscapeCgroups(joinFiles: readonly string[]): void {
  // The guard retries a failed removal when it exits.
  if (joinFiles.length > 0) runScript('exec rmdir "$@"', ...escapeCgroupsOf(joinFiles))
}
