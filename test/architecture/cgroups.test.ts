// The agent accesses cgroups only through child processes (src/agent/machine/cgroups/). This test
// checks the sources; test/process/cgroup-access.long.test.ts checks a running agent.

import t from 'tap'
import { fakeProject, readProject } from './project.ts'
import type { Rule } from './rules.ts'
import { codeOf, importsOf } from './source.ts'

/** Files that may know the paths of cgroups. */
const CGROUP_FILES = /cgroup[^/]*(\/.*)?\.ts$/
/** The mount point, the flag that names it, and the kernel's files in a cgroup. */
const CGROUP_PATHS =
  /\/sys\/fs\/cgroup|\bcgroups_hierarchy\b|\b(cgroup\.(procs|controllers|kill|freeze|subtree_control)|freezer\.state)\b/
/** Node.js implements these by reading the process' own cgroup. */
const READS_CGROUPS = /\b(availableParallelism|constrainedMemory|availableMemory)\b/

/** No file that handles cgroup paths can reach the file system. */
const cgroupsByChildProcess: Rule = ({ files }) =>
  [...files]
    .filter(([path]) => path.startsWith('src/agent/'))
    .flatMap(([path, text]) => {
      const uncommented = text.replaceAll(/^\s*(\/\/|\/?\*).*$/gm, '')
      const knowsPaths = CGROUP_FILES.test(path) || CGROUP_PATHS.test(uncommented)
      const imports = importsOf(text).filter(
        ({ specifier, typeOnly }) => knowsPaths && !typeOnly && /^(node:)?fs\b/.test(specifier),
      )
      const [call] = READS_CGROUPS.exec(codeOf(text)) ?? []
      return [
        ...imports.map(
          ({ line }) => `${path}:${line}: handles cgroup paths: use CgroupShell, not node:fs`,
        ),
        ...(call ? [`${path}: ${call} reads cgroup files: run a child process instead`] : []),
      ]
    })

t.test('the agent accesses cgroups through child processes only', async t => {
  t.strictSame(cgroupsByChildProcess(readProject(process.cwd())), [])
  const violations = cgroupsByChildProcess(
    fakeProject({
      'src/agent/cgroup-tree.ts': "import { mkdirSync } from 'node:fs'",
      'src/agent/cgroups/a.ts': "import { readFile } from 'node:fs/promises'",
      'src/agent/b.ts': "import fs from 'fs'\nfs.statSync(flags.cgroups_hierarchy)",
      'src/agent/c.ts': "import fs from 'node:fs'\nfs.statSync(`${dir}/cgroup.procs`)",
      'src/agent/d.ts': 'const cpus = os.availableParallelism()',
      'src/agent/e.ts': "// Not /sys/fs/cgroup.\nimport fs from 'node:fs'",
    }),
  )
  t.strictSame(
    violations.map(violation => violation.split(':')[0]!.slice('src/agent/'.length)),
    ['cgroup-tree.ts', 'cgroups/a.ts', 'b.ts', 'c.ts', 'd.ts'],
  )
})
