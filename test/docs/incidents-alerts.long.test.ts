// More runbooks of docs/operating/incidents.md. Each test's title is a heading there.

import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { stop, execute, ISOLATION, incidentCluster, testFramework } from './incident-cluster.ts'
import { followRunbook } from './incident-runner.ts'
import { until } from '../process/real-cluster.ts'

t.setTimeout(600_000)

const WORK_DIR = '/var/lib/mesos'
const mayMount = { skip: process.geteuid?.() !== 0 && 'only root may mount' }

const shell = (line: string): string => execFileSync('sh', ['-c', line], { encoding: 'utf8' })

t.test('A process keeps restarting', async t => {
  const { cluster, names, start } = await incidentCluster(t, [], [])
  const missing = join(cluster.dir, 'missing')
  const flags = [`--master=${cluster.address}`, '--port=0', `--work_dir=${missing}/agent`]
  const failing = cluster.command('mesos-agent', flags)
  await failing.exited
  const hosts = {
    'host-7# journalctl -u mesos-agent -n 3': () => failing.stderr.replaceAll(missing, WORK_DIR),
    [`host-7# mount ${WORK_DIR}`]: () => start(),
  }
  await followRunbook(t, { cluster, names, hosts })
})

t.test('An agent cannot launch tasks', mayMount, async t => {
  const { cluster, names, start } = await incidentCluster(t, [], [])
  const disk = join(cluster.dir, 'agent-7')
  mkdirSync(disk)
  const agent = await start()
  // The agent makes its directories after it has registered.
  const links = ['slaves/latest', 'meta/slaves/latest'].map(link => join(disk, link))
  await until(() => links.every(link => existsSync(link)), 'the agent has its directories')
  shell(`mount --bind ${disk} ${disk} && mount -o remount,bind,ro ${disk}`)
  try {
    await execute(cluster, 'web', 'sleep 1000').exited
    const open = () => shell(`mount -o remount,bind,rw ${disk}`)
    const hosts = { [`host-7# mount -o remount,rw ${WORK_DIR}`]: open }
    await followRunbook(t, { cluster, names, hosts })
    await stop(agent)
  } finally {
    shell(`umount -l ${disk}`)
  }
})

t.test('The cluster is full', async t => {
  const { cluster, names, start } = await incidentCluster(t, [], [])
  await start()
  const master = `--master=${cluster.address}`
  const request = ['--role=web', '--resources=cpus:64;mem:64', '--command=sleep 1000']
  await cluster.command('mesos-execute', [master, '--name=web', ...request]).says(/TASK_RUNNING/)
  await execute(cluster, 'late', 'sleep 1000').says(/Subscribed/)
  const another = () => cluster.startAgent('cpus:1;mem:512', '--hostname=host-8')
  const hosts = { 'host-8# systemctl start mesos-agent': another }
  await followRunbook(t, { cluster, names, hosts })
})

t.test('A drain does not finish', async t => {
  const { cluster, names, start } = await incidentCluster(t, [], [])
  await start()
  await stop(await testFramework(cluster), 'SIGKILL')
  await followRunbook(t, { cluster, names })
})

t.test('A framework overloads the master', async t => {
  const { cluster, names, start } = await incidentCluster(t, [], [])
  await start()
  await testFramework(cluster)
  const count =
    'curl -s 127.0.0.1:5050/metrics | grep ^master_framework_calls_total | sort -t} -nk2 | tail -1'
  const countCalls = () => shell(count.replace('127.0.0.1:5050', cluster.address))
  const hosts = { [`10.0.0.1# ${count}`]: countCalls }
  await followRunbook(t, { cluster, names, hosts })
})

t.test("The registry's disk is slow", async t => {
  const { cluster, names, start } = await incidentCluster(t, [], ISOLATION)
  await start()
  const path = join(cluster.dir, 'benchmark')
  const measure = async () => {
    const command = cluster.command('mesos-log', ['benchmark', `--path=${path}`, '--count=100'])
    await command.exited
    return command.stdout
  }
  const hosts = {
    [`10.0.0.1# mesos-log benchmark --path=${WORK_DIR}/benchmark --count=100`]: measure,
    [`10.0.0.1# rm -r ${WORK_DIR}/benchmark`]: () => rmSync(path, { recursive: true }),
  }
  await followRunbook(t, { cluster, names, hosts })
})
