// Options and startup failures of a local cluster.

import { readdirSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { parseFlags } from '../../../src/base/flags.ts'
import { portsOf, startCluster } from '../../../src/cli/cluster/cluster.ts'
import { clusterFlags, clusterOptions } from '../../../src/cli/cluster/local.ts'
import { freePorts } from '../../../bench/ports.ts'
import { listen } from '../../agent/web-servers.ts'

const options = {
  ip: '127.0.0.1',
  port: 0,
  agents: 1,
  workDir: undefined,
  resources: undefined,
  secret: undefined,
}

t.test('a cluster that fails to start reports why', async t => {
  const { signal } = new AbortController()
  const begin = (more: object) => startCluster({ ...options, ...more }, () => {}, signal)
  // Beside this test's modules there are no programs.
  const workDir = t.testdir()
  // Another test's master may get a port that the kernel has chosen for this one, and answer in its place.
  const [unused] = await freePorts(1)
  await t.rejects(begin({ workDir, port: unused }), {
    code: 'internal',
    message: /^The process (master|agent-0) exited during startup:$/,
    hint: /Cannot find module .*\/mesos-(master|agent)\.js/,
  })
  t.strictSame(readdirSync(workDir).toSorted(), ['agent-0.log', 'agents', 'master', 'master.log'])
  const other = createServer()
  const port = await listen(t, other)
  await t.rejects(begin({ port }), {
    code: 'address_in_use',
    message: `Port ${port} on 127.0.0.1 is in use by another process.`,
  })
  await t.rejects(begin({ workDir: join(workDir, 'none') }), { code: 'path_missing' })
})

t.test('flags are converted to cluster options', async t => {
  const read = (...argv: readonly string[]) => {
    const parsed = parseFlags(clusterFlags, { argv, env: {}, readFile: () => '' })
    if (!parsed.ok) throw new Error(parsed.errors.join())
    return clusterOptions(parsed.values)
  }
  const secret = 'x'.repeat(32)
  const common = { ip: '127.0.0.1', workDir: undefined, resources: undefined }
  t.strictSame(read(), {
    ...common,
    agents: 1,
    port: 5050,
    secret: undefined,
    authorization: undefined,
  })
  const { authorization, ...rest } = read(
    '--num_slaves=3',
    '--port=0',
    `--cluster_secret=${secret}`,
  )
  t.strictSame(rest, { ...common, agents: 3, port: 0, secret })
  t.match(authorization, /^Bearer /)
  t.strictSame([0, 2].map(portsOf), ['ports:[31000-31999]', 'ports:[33000-33999]'])
})
