// Containers that run inside of another one, their *host*. Their cgroups are below the host's, so the host's limits apply to them,
// and they are found and killed with it.

import { UserError } from '../../../base/errors.ts'
import type { Isolator } from '../isolators/isolator.ts'
import type { Launcher } from '../launchers/launcher.ts'
import type { Amounts } from '../spec/container.ts'
import type { LaunchedProcess, LaunchSpec } from '../spec/processes.ts'

export interface Host {
  readonly resources: Amounts
  readonly limits: Partial<Amounts>
  /** First processes of the programs and containers inside the host. They are killed with the host. */
  readonly joined: Set<number>
}

/**
 * Resources and limits of a container inside of a host. Amounts that the container does not name are the host's. Throws a `UserError` if the host does not run.
 */
export function amountsInside(
  { resources, limits = {} }: Pick<LaunchSpec, 'resources' | 'limits'>,
  host: Host | undefined,
): { readonly resources: Amounts; readonly limits: Partial<Amounts> } {
  if (!host) throw new UserError('not_found', 'The parent container is not running.')
  if (!resources) return { resources: host.resources, limits: host.limits }
  // For a resource that the container did not request, the host's amounts apply. Ports belong to the machine: the container may use its host's.
  const { cpus, memMb, diskMb = 0, ports } = host.resources
  return {
    resources: {
      cpus: resources.cpus || cpus,
      memMb: resources.memMb || memMb,
      diskMb: resources.diskMb || diskMb,
      ...(ports && { ports }),
    },
    limits: {
      ...(!resources.cpus && host.limits.cpus !== undefined && { cpus: host.limits.cpus }),
      ...(!resources.memMb && host.limits.memMb !== undefined && { memMb: host.limits.memMb }),
      ...limits,
    },
  }
}

/** Whether an isolator has nothing to do because the host's cgroups already limit the container, which has no limit of its own. */
export function isLimitedByHost(
  { controllers }: Pick<Isolator, 'controllers'>,
  { inside, resources }: LaunchSpec,
): boolean {
  return inside !== undefined && resources === undefined && controllers !== undefined
}

/** Makes sure that a started container is killed when its host ends. `isRunning`: whether the host still runs; it may have ended during the launch. */
export function killWithHost(
  { joined }: Host,
  { pid, exited }: LaunchedProcess,
  {
    launcher,
    isRunning,
  }: { readonly launcher: Pick<Launcher, 'killTree'>; readonly isRunning: boolean },
): void {
  if (!isRunning) return launcher.killTree(pid, 'SIGKILL')
  joined.add(pid)
  void exited.then(() => joined.delete(pid))
}
