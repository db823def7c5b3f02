// Checks at the agent's start that cgroups support everything a launch needs: they may be read-only
// in a container, a controller may not be delegated, or the kernel may not account for swap. A
// problem that would fail every task stops the agent from starting instead.

import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { messageOf, UserError } from '../../../../base/errors.ts'
import type { Isolator } from '../../isolators/isolator.ts'
import { emptyPlan } from '../../spec/launch-plan.ts'
import type { CgroupTree } from './cgroup-tree.ts'

const run = promisify(execFile)

/** No container has this id, because ids have no dots. */
const NAME = 'agent.trial.'
const MAX_TRIES = 100
const RETRY_MS = 5
const SIZE = { cpus: 0.1, memMb: 32 }

/** Joins the cgroups whose join files are the arguments. */
const ENTER = 'for file; do echo 0 >"$file" || exit 1; done'

/** Puts a trial container into cgroups. If that fails, rejects with a `UserError` that says what to do. */
export async function checkCgroups(
  tree: CgroupTree,
  controllers: readonly string[],
  isolators: readonly Isolator[],
): Promise<void> {
  const containerId = `${NAME}${process.pid}`
  try {
    await tree.create(containerId, controllers)
    for (const isolator of isolators) {
      if (!isolator.name.startsWith('cgroups/')) continue
      await isolator.prepare?.({ containerId, resources: SIZE, limits: {} } as never, emptyPlan())
    }
    await run('/bin/sh', ['-c', ENTER, 'sh', ...tree.joinFiles(containerId, controllers)])
  } catch (error) {
    const why = messageOf(error)
    throw new UserError('not_permitted', `Failed to put a test container into cgroups: ${why}.`, {
      hint: adviceFor(why),
      cause: error,
    })
  } finally {
    // The kernel needs a moment until a process that has exited is out of its cgroup.
    for (
      let tries = 0;
      tries < MAX_TRIES && !(await tree.remove(containerId, controllers));
      tries++
    ) {
      await new Promise(resolve => setTimeout(resolve, RETRY_MS))
    }
  }
}

function adviceFor(why: string): string {
  if (/memsw|swap/.test(why)) {
    return "Boot the kernel with 'swapaccount=1', or remove '--cgroups_limit_swap'."
  }
  if (why.includes('subtree_control')) {
    return "A cgroup that must be empty has processes: set '--cgroups_root' to a path outside of it. In a container, mount /sys/fs/cgroup writable, in a private cgroup namespace (docker run --privileged --cgroupns=private)."
  }
  return "Remove the isolator from '--isolation', set another '--cgroups_hierarchy', or use '--launcher=posix' without cgroups isolators."
}
