// The runbooks of docs/operating/incidents.md, with real processes. Each test's title is a heading there.

import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { freePorts } from '../../bench/ports.ts'
import { skip } from '../agent/containers.ts'
import { Ensemble } from '../process/ensemble.ts'
import {
  stop,
  execute,
  SHORT_PING_TIMEOUT,
  ISOLATION,
  incidentCluster,
  testFramework,
} from './incident-cluster.ts'
import { followRunbook } from './incident-runner.ts'

t.setTimeout(600_000)

t.test('A task keeps failing', skip, async t => {
  const { cluster, start } = await incidentCluster(t)
  await start()
  for (let i = 0; i < 3; i++) {
    await execute(cluster, 'web', 'echo "no database at db-1" >&2; exit 3').exited
  }
  const fix = () => execute(cluster, 'web', 'sleep 1000').says(/TASK_RUNNING/)
  const hosts = { 'db-1# systemctl start postgresql': fix }
  await followRunbook(t, { cluster, hosts })
})

t.test('A task runs out of memory', skip, async t => {
  const { cluster, start } = await incidentCluster(t)
  await start()
  // The task stays near its limit for a while, so that the agent samples its processes. A busy agent polls only every few seconds.
  const slowly = '(head -c 55m /dev/zero; sleep 10; head -c 100m /dev/zero) | tail'
  await execute(cluster, 'greedy', slowly).exited
  await followRunbook(t, { cluster })
})

t.test("An agent's host is lost", skip, async t => {
  const { cluster, names, start } = await incidentCluster(t, SHORT_PING_TIMEOUT)
  await cluster.startAgent('cpus:1;mem:512', '--hostname=host-8', ...ISOLATION)
  await stop(await start(), 'SIGKILL')
  await followRunbook(t, { cluster, names })
})

const mayMount = process.geteuid?.() === 0 ? skip : { skip: 'only root may mount' }

t.test("An agent's disk is full", mayMount, async t => {
  const { cluster, names, start } = await incidentCluster(t)
  const disk = join(cluster.dir, 'agent-7')
  mkdirSync(disk)
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'none', disk])
  try {
    const agent = await start('--disk_watch_interval=1secs')
    // Files on a tmpfs count as memory of the task.
    execute(cluster, 'dump', 'head -c 100m /dev/zero > core; sleep 1000', 512)
    const du = 'du -xsh /var/lib/mesos/agent/slaves/*/frameworks/*/executors/*'
    const measure = () => {
      const line = du.replace('/var/lib/mesos/agent', disk)
      return execFileSync('sh', ['-c', line], { encoding: 'utf8' }).replaceAll(
        disk,
        '/var/lib/mesos/agent',
      )
    }
    await followRunbook(t, {
      cluster,
      names,
      hosts: { [`host-7# ${du}`]: measure },
    })
    await stop(agent)
  } finally {
    execFileSync('umount', ['-l', disk])
  }
})

/** Three masters. `dead` of them are killed, the leader first. */
async function threeMasters(t: Test, dead: number) {
  const e = new Ensemble()
  t.teardown(async () => {
    const left = await e.cluster.stop()
    if (left.length > 0) throw new Error(`left behind:\n${left.join('\n')}`)
  })
  await e.start()
  const leader = await e.leader()
  for (const [, master] of e.masters) await master.says(/VOTING/)
  await e.cluster.startAgent('cpus:1;mem:512', '--hostname=host-7', ...ISOLATION)
  const sorted = [leader, ...e.addresses.filter(each => each !== leader)]
  e.cluster.address = sorted.join()
  for (const address of sorted.slice(0, dead)) await stop(e.masters.get(address)!, 'SIGKILL')
  const names = Object.fromEntries(sorted.map((own, i) => [`10.0.0.${i + 1}:5050`, own]))
  const starts = sorted
    .slice(0, dead)
    .map((own, i) => [`10.0.0.${i + 1}# systemctl start mesos-master`, () => e.startMaster(own)])
  return { cluster: e.cluster, names, hosts: Object.fromEntries(starts) }
}

t.test('One master is down', skip, async t => {
  await followRunbook(t, await threeMasters(t, 1))
})

t.test('The quorum is lost', skip, async t => {
  await followRunbook(t, await threeMasters(t, 2))
})

t.test('A framework gets no offers', skip, async t => {
  const { cluster, names, start } = await incidentCluster(t)
  await start()
  await cluster.command('mesos', ['deactivate', 'host-7', `--master=${cluster.address}`]).exited
  await execute(cluster, 'late', 'sleep 1000').says(/Subscribed/)
  await followRunbook(t, { cluster, names })
})

t.test('A host needs maintenance', skip, async t => {
  const { cluster, names, start } = await incidentCluster(t)
  const agent = await start()
  await execute(cluster, 'web', 'sleep 1000').says(/TASK_RUNNING/)
  const hosts = {
    'host-7# poweroff': () => stop(agent),
    'host-7# systemctl start mesos-agent': () => start(),
  }
  await followRunbook(t, { cluster, names, hosts })
})

t.test('An agent has the wrong secret', skip, async t => {
  const dir = t.testdir({})
  const secret = (name: string): string => {
    const path = join(dir, name)
    writeFileSync(path, `${name.padEnd(40, '.')}\n`, { mode: 0o600 })
    return `--cluster_secret=file://${path}`
  }
  const [old, next] = [secret('old'), secret('next')]
  const { cluster, names, start } = await incidentCluster(t, [next])
  const [port = 0] = await freePorts(1)
  const lost = await cluster.restartAgent('agent-7', port, '--hostname=host-7', ...ISOLATION, old)
  const restart = async () => {
    await stop(lost)
    await start(next)
  }
  const hosts = { 'host-7# systemctl restart mesos-agent': restart }
  await followRunbook(t, { cluster, names, hosts })
})

t.test('Tasks have no scheduler', skip, async t => {
  const { cluster, names, start } = await incidentCluster(t)
  await start()
  const framework = await testFramework(cluster)
  await stop(framework, 'SIGKILL')
  await followRunbook(t, { cluster, names })
})
