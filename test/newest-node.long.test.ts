// Runs the tests that depend most on Node's own modules on the newest Node from conda-forge.
//
// It is installed once into build/newest-node; delete that folder to update it. MESOS_TEST_NODE names another `node`.

import { spawnSync } from 'node:child_process'
import { existsSync, rmSync } from 'node:fs'
import { delimiter, dirname, resolve } from 'node:path'
import t from 'tap'

/** Sockets, HTTP, WebSocket, log output, and the built commands as real processes. */
const FOLDERS = ['test/actors/', 'test/base/', 'test/process/']

const PREFIX = resolve('build/newest-node')
const node = process.env['MESOS_TEST_NODE'] ?? `${PREFIX}/bin/node`

/** Returns the reason if Node cannot be installed. */
function install(): string | undefined {
  if (existsSync(node)) return undefined
  if (!node.startsWith(PREFIX)) throw new Error(`MESOS_TEST_NODE: ${node} does not exist`)
  const args = ['create', '--yes', '--prefix', PREFIX, '--channel', 'conda-forge', 'nodejs']
  const { error, status, stderr } = spawnSync('micromamba', args, {
    encoding: 'utf8',
    timeout: 300_000,
  })
  if (status === 0) return undefined
  rmSync(PREFIX, { recursive: true, force: true })
  const cause = error?.message ?? stderr.trim().split('\n').at(-1)
  return `micromamba could not install Node from conda-forge: ${cause}`
}

t.test('quick tests pass on the newest Node', { skip: install() ?? false }, async t => {
  // Everything is built already, and other tests are using it.
  const script = `
    import { runFiles, select, summarize } from './scripts/dev/test.js'
    import { isLong } from './scripts/dev/test-kinds.js'
    const files = select(process.argv.slice(1)).filter(file => !isLong(file))
    console.log(process.version)
    process.exitCode = summarize(await runFiles(files, {}), [])`
  // The commands in dist/ find their Node on the PATH.
  const env = { ...process.env, PATH: `${dirname(node)}${delimiter}${process.env['PATH']}` }
  const args = ['--input-type=module', '--eval', script, ...FOLDERS]
  const { status, stdout, stderr } = spawnSync(node, args, {
    env,
    encoding: 'utf8',
    maxBuffer: 2 ** 26,
  })
  const lines = stdout.trim().split('\n')
  t.comment(`Node ${lines[0]}: ${lines.at(-1)}`)
  t.equal(status, 0, 'exit status', {
    stdout: lines.filter(it => !it.startsWith('ok ')).join('\n'),
    stderr,
  })
})
