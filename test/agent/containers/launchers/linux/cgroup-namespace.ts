// A program for preflight.test.ts: creates cgroups as an agent does whose container sees only its own part of control groups v2.
// Arguments: the hierarchy's directory, and a controller.

import { fileURLToPath } from 'node:url'
import { CgroupTree } from '../../../../../src/agent/containers/launchers/linux/cgroup-tree.ts'
import { checkCgroups } from '../../../../../src/agent/containers/launchers/linux/preflight.ts'

/** Path of this file, as an argument for node. */
export const IN_NAMESPACE = fileURLToPath(import.meta.url)

if (process.argv[1] === IN_NAMESPACE) {
  const [hierarchy = '', controller = ''] = process.argv.slice(2)
  await checkCgroups(CgroupTree.open({ hierarchy, root: 'mesos' }), [controller], [])
  process.stdout.write('ready\n')
}
