// More nights of docs/operating/incidents.md, played with real processes: those that begin with an alert of service/monitoring.

import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { end, execute, LIMITS, scene, testFramework } from './night-scene.ts'
import { play } from './night.ts'
import { until } from './real-cluster.ts'

t.setTimeout(600_000)

const WORK_DIR = '/var/lib/mesos'
const mayMount = { skip: process.geteuid?.() !== 0 && 'only root may mount' }

/** Types a line in a shell. */
const type = (line: string): string => execFileSync('sh', ['-c', line], { encoding: 'utf8' })

t.test('A process ends again and again', async t => {
  const { cluster, names, start } = await scene(t, [], [])
  const missing = join(cluster.dir, 'missing')
  const flags = [`--master=${cluster.address}`, '--port=0', `--work_dir=${missing}/agent`]
  const failing = cluster.command('mesos-agent', flags)
  await failing.exited
  const machines = {
    'host-7# journalctl -u mesos-agent -n 3': () => failing.stderr.replaceAll(missing, WORK_DIR),
    [`host-7# mount ${WORK_DIR}`]: () => start(),
  }
  await play(t, 'A process ends again and again', { cluster, names, machines })
})

t.test('An agent can launch nothing', mayMount, async t => {
  const { cluster, names, start } = await scene(t, [], [])
  const disk = join(cluster.dir, 'agent-7')
  mkdirSync(disk)
  const agent = await start()
  // The agent makes its directories after it has registered.
  const links = ['slaves/latest', 'meta/slaves/latest'].map(link => join(disk, link))
  await until(() => links.every(link => existsSync(link)), 'the agent has its directories')
  type(`mount --bind ${disk} ${disk} && mount -o remount,bind,ro ${disk}`)
  try {
    await execute(cluster, 'web', 'sleep 1000').exited
    const open = () => type(`mount -o remount,bind,rw ${disk}`)
    const machines = { [`host-7# mount -o remount,rw ${WORK_DIR}`]: open }
    await play(t, 'An agent can launch nothing', { cluster, names, machines })
    await end(agent)
  } finally {
    type(`umount -l ${disk}`)
  }
})

t.test('The cluster is full', async t => {
  const { cluster, names, start } = await scene(t, [], [])
  await start()
  const master = `--master=${cluster.address}`
  const wants = ['--role=web', '--resources=cpus:64;mem:64', '--command=sleep 1000']
  await cluster.command('mesos-execute', [master, '--name=web', ...wants]).says(/TASK_RUNNING/)
  await execute(cluster, 'late', 'sleep 1000').says(/Subscribed/)
  const another = () => cluster.startAgent('cpus:1;mem:512', '--hostname=host-8')
  const machines = { 'host-8# systemctl start mesos-agent': another }
  await play(t, 'The cluster is full', { cluster, names, machines })
})

t.test('A drain does not end', async t => {
  const { cluster, names, start } = await scene(t, [], [])
  await start()
  await end(await testFramework(cluster), 'SIGKILL')
  await play(t, 'A drain does not end', { cluster, names })
})

t.test('A framework crowds the master', async t => {
  const { cluster, names, start } = await scene(t, [], [])
  await start()
  await testFramework(cluster)
  const count =
    'curl -s 127.0.0.1:5050/metrics | grep ^master_framework_calls_total | sort -t} -nk2 | tail -1'
  const asked = () => type(count.replace('127.0.0.1:5050', cluster.address))
  const machines = { [`10.0.0.1# ${count}`]: asked }
  await play(t, 'A framework crowds the master', { cluster, names, machines })
})

t.test("The registry's disk is slow", async t => {
  const { cluster, names, start } = await scene(t, [], LIMITS)
  await start()
  const path = join(cluster.dir, 'benchmark')
  const measure = async () => {
    const command = cluster.command('mesos-log', ['benchmark', `--path=${path}`, '--count=100'])
    await command.exited
    return command.stdout
  }
  const machines = {
    [`10.0.0.1# mesos-log benchmark --path=${WORK_DIR}/benchmark --count=100`]: measure,
    [`10.0.0.1# rm -r ${WORK_DIR}/benchmark`]: () => rmSync(path, { recursive: true }),
  }
  await play(t, "The registry's disk is slow", { cluster, names, machines })
})
