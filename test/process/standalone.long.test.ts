// Containers that belong to no framework, on real agents: they outlive `kill -9`, and leave nothing behind.

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { whyNoCgroups } from '../../src/agent/containers/launchers/linux/cgroup-tree.ts'
import { groupAt } from '../agent/containers.ts'
import { type Command, RealCluster, until } from './real-cluster.ts'

const noCgroups = whyNoCgroups('/sys/fs/cgroup')
const root = `mesos_test_${process.pid}_alone`
const contained = [
  '--launcher=linux',
  `--cgroups_root=${root}`,
  '--isolation=cgroups/cpu,cgroups/mem,namespaces/pid',
]
const launchers: readonly { name: string; flags: readonly string[]; skip?: string }[] = [
  { name: 'posix', flags: ['--launcher=posix'] },
  { name: 'linux', flags: contained, ...(noCgroups !== undefined && { skip: noCgroups }) },
]

for (const [index, { name, flags, skip = false }] of launchers.entries()) {
  t.test(name, { skip }, async t => {
    const port = 10_000 + ((process.pid + index) % 20_000)
    const cluster = new RealCluster()
    const sandboxes = join(cluster.dir, 'agent', 'containers')
    const call = async (type: string, container_id: object, more: object = {}) => {
      const response = await fetch(`http://127.0.0.1:${port}/api/v1`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ type, [type.toLowerCase()]: { container_id, ...more } }),
      })
      return { status: response.status, body: await response.text() }
    }
    const launch = async (value: string, script: string, more: object = {}) => {
      const id = { value, ...more }
      const container = { type: 'MESOS' }
      const command = { value: `echo here; ${script}` }
      const { status, body } = await call('LAUNCH_CONTAINER', id, { command, container })
      t.equal(status, 200, body)
    }
    const isHere = (name: string) => {
      const path = `${sandboxes}/${name}/stdout`
      return until(
        () => existsSync(path) && readFileSync(path, 'utf8') === 'here\n',
        `${name} runs`,
      )
    }
    const exitStatus = async (value: string): Promise<number> =>
      JSON.parse((await call('WAIT_CONTAINER', { value })).body).wait_container.exit_status
    const recorded = () => readdirSync(join(cluster.dir, 'agent-run', 'containers'))
    let agent: Command | undefined
    try {
      await cluster.startMaster()
      agent = await cluster.restartAgent('agent', port, ...flags)
      await agent.says(/registered with the master/)
      const waits = 'until [ -e go ]; do sleep 0.1; done; exit'
      await launch('alone', `${waits} 3`)
      await launch('late', `${waits} 4`)
      await launch('long', 'setsid sleep 1000 & wait')
      for (const name of ['alone', 'late', 'long']) await isHere(name)
      await launch('inner', 'sleep 1000', { parent: { value: 'long' } })

      agent.kill('SIGKILL')
      await agent.exited
      writeFileSync(`${sandboxes}/alone/go`, '')
      const isOver = () => cluster.leftovers().every(line => !line.includes('exit 3'))
      await until(isOver, 'one ends while there is no agent')
      agent = await cluster.restartAgent('agent', port, ...flags)
      await agent.says(/reregistered with the master/)
      t.equal(await exitStatus('alone'), 3 << 8)
      writeFileSync(`${sandboxes}/late/go`, '')
      t.equal(await exitStatus('late'), 4 << 8)
      t.equal((await call('REMOVE_CONTAINER', { value: 'long' })).status, 500, 'it runs')
      t.equal((await call('KILL_CONTAINER', { value: 'long' })).status, 200)
      t.equal(await exitStatus('long'), 9)
      for (const value of ['alone', 'late', 'long']) {
        t.equal((await call('REMOVE_CONTAINER', { value })).status, 200)
      }
      t.strictSame(readdirSync(sandboxes), [], 'also of what was nested in them')
      await until(() => recorded().length === 0, 'nothing is on record')

      await launch('last', 'sleep 1000')
    } finally {
      agent?.kill('SIGKILL')
      await agent?.exited
      const cleanup = await cluster.restartAgent('agent', port, ...flags, '--recover=cleanup')
      await cleanup.exited
      t.strictSame(recorded(), [])
      t.same(await cluster.stop(), [], 'no process is left behind')
    }
    if (name === 'linux') t.notOk(existsSync(groupAt('freezer', root)), 'nor a control group')
  })
}
