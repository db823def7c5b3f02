// Accesses the cgroups that Docker created for a container, so that statistics need no docker
// command. They are listed in `/proc/<pid>/cgroup` of its first process.

import { cgroupShell } from '../../machine/cgroups/cgroup-shell.ts'
import { describeHierarchy } from '../../machine/cgroups/hierarchy.ts'
import { readProcFile, readStat } from '../../machine/processes/process-table.ts'
import type { KillSignal } from '../spec/processes.ts'
import type { Cgroup, Cgroups } from '../spec/cgroups.ts'
import { signalTo } from '../../machine/processes/signal-to.ts'

export class DockerCgroups implements Cgroups {
  readonly version: 1 | 2
  readonly #hierarchy: string
  /** For each container the path of its cgroup by controller. Under v2 the controller is ''. */
  readonly #paths = new Map<string, ReadonlyMap<string, string>>()

  constructor(hierarchy: string) {
    this.#hierarchy = hierarchy
    this.version = describeHierarchy(hierarchy).version
  }

  /** Finds the cgroups of a container. Without them the container has no statistics. */
  add(containerId: string, pid: number): void {
    this.#paths.set(containerId, parseCgroups(readProcFile(`${pid}/cgroup`)))
  }

  remove(containerId: string): void {
    this.#paths.delete(containerId)
  }

  of(containerId: string, controller: string): Cgroup {
    const path = this.#paths.get(containerId)?.get(this.version === 2 ? '' : controller)
    // `/` is the host's root cgroup, not the container's.
    if (path === undefined || path === '/')
      throw new Error(`the container has no ${controller} cgroup`)
    const directory = `${this.#hierarchy}${this.version === 2 ? '' : `/${controller}`}${path}`
    return {
      write: (file, value) => cgroupShell.write(`${directory}/${file}`, value),
      read: file => cgroupShell.read(`${directory}/${file}`),
    }
  }
}

/** Reads lines such as `4:memory:/docker/…`, and `0::/…` for v2. */
export function parseCgroups(text: string): ReadonlyMap<string, string> {
  const paths = new Map<string, string>()
  for (const line of text.split('\n')) {
    const [, controllers, path] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? []
    if (path === undefined || path.split('/').includes('..')) continue
    for (const name of controllers!.split(',')) paths.set(name, path)
  }
  return paths
}

/**
 * Signals the processes of a container that have `variable` in their environment, and returns whether there were any. For SIGKILL the
 * search is repeated until no such process is left, since the processes may fork in the meantime, and children inherit the variable.
 */
export async function signalMarked(
  cgroups: DockerCgroups,
  containerId: string,
  variable: string,
  name: KillSignal,
): Promise<boolean> {
  let isAny = false
  for (let sweeps = 0; sweeps < (name === 'SIGKILL' ? MAX_SWEEPS : 1); sweeps++) {
    const pids = (await membersOf(cgroups, containerId)).filter(pid => hasVariable(pid, variable))
    if (pids.length === 0) break
    isAny = true
    for (const pid of pids) signalTo(Number(pid), name)
  }
  return isAny
}

async function membersOf(cgroups: DockerCgroups, containerId: string): Promise<string[]> {
  try {
    const pids = (await cgroups.of(containerId, 'memory').read('cgroup.procs')).split('\n')
    return pids.filter(pid => /^\d+$/.test(pid))
  } catch {
    return []
  }
}

const MAX_SWEEPS = 5

const hasVariable = (pid: string, variable: string): boolean =>
  readProcFile(`${pid}/environ`).split('\0').includes(variable)

/** Start time of a process, which tells it from a later process with the same pid. Undefined if there is no such process. */
export const startTimeOf = (pid: number): string | undefined => readStat(pid)?.start

/** Kills a container's first process, and with it the container, when Docker does not do it. */
export function killDirectly(pid: number, start: string | undefined): void {
  if (start !== undefined && startTimeOf(pid) === start) signalTo(pid, 'SIGKILL')
}
