// Inspects the cgroup hierarchy at the agent's start, through short-lived child processes.

import { runScript } from '../processes/run-script.ts'
import { DESCRIBE_HIERARCHY } from './cgroup-script.ts'

export interface Hierarchy {
  readonly version: 1 | 2
  /** The available controllers. In v1, controllers with the same value share their cgroups. */
  readonly controllers: ReadonlyMap<string, string | undefined>
}

/** A path without cgroups is described as a v1 hierarchy without controllers. */
export function describeHierarchy(path: string): Hierarchy {
  const [version, ...lines] = runScript(DESCRIBE_HIERARCHY, path).output.trim().split('\n')
  return {
    version: version === '2' ? 2 : 1,
    controllers: new Map(
      lines.map(line => line.split(' ') as [string, string?]).map(([name, mount]) => [name, mount]),
    ),
  }
}
