// Real masters with --log_dir: on a disk that works, and on one that takes nothing.

import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { realCluster } from './real-cluster.ts'

t.test('the last lines before the end are in the file', async t => {
  const real = realCluster(t)
  const directory = join(real.dir, 'logs')
  await real.startMaster([`--log_dir=${directory}`])
  real.master.kill('SIGTERM')
  await real.master.exited
  t.equal(real.master.exit?.code, 0)
  t.equal(readFileSync(join(directory, 'mesos-master.INFO'), 'utf8'), real.master.stderr)
})

t.test('a master serves and exits even if its log disk accepts no writes', async t => {
  const real = realCluster(t)
  const directory = join(real.dir, 'logs')
  mkdirSync(directory)
  execFileSync('mkfifo', [join(directory, 'mesos-master.INFO')])
  await real.startMaster([`--log_dir=${directory}`])
  const { status } = await fetch(`http://${real.address}/health`)
  t.equal(status, 200)
  const metrics = await (await fetch(`http://${real.address}/metrics`)).text()
  t.match(metrics, /^process_lost_log_lines_total 0$/m)
  real.master.kill('SIGTERM')
  await real.master.exited
  t.equal(real.master.exit?.signal, 'SIGKILL', 'no thread is left that waits for the disk')
})
