// The nights of docs/operating/incidents.md, played with real processes.

import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { freePorts } from '../../bench/ports.ts'
import { skip } from '../agent/containers.ts'
import { Ensemble } from './ensemble.ts'
import { end, execute, IMPATIENT, LIMITS, scene, testFramework } from './night-scene.ts'
import { play } from './night.ts'

t.setTimeout(600_000)

t.test('A task fails again and again', skip, async t => {
  const { cluster, start } = await scene(t)
  await start()
  for (let i = 0; i < 3; i++) {
    await execute(cluster, 'web', 'echo "no database at db-1" >&2; exit 3').exited
  }
  const mend = () => execute(cluster, 'web', 'sleep 1000').says(/TASK_RUNNING/)
  const machines = { 'db-1# systemctl start postgresql': mend }
  await play(t, 'A task fails again and again', { cluster, machines })
})

t.test('A task runs out of memory', skip, async t => {
  const { cluster, start } = await scene(t)
  await start()
  // The task stays near its limit for a while, so that the agent sees who has the memory. A busy agent looks only every few seconds.
  const slowly = '(head -c 55m /dev/zero; sleep 10; head -c 100m /dev/zero) | tail'
  await execute(cluster, 'greedy', slowly).exited
  await play(t, 'A task runs out of memory', { cluster })
})

t.test("An agent's machine is gone", skip, async t => {
  const { cluster, names, start } = await scene(t, IMPATIENT)
  await cluster.startAgent('cpus:1;mem:512', '--hostname=host-8', ...LIMITS)
  await end(await start(), 'SIGKILL')
  await play(t, "An agent's machine is gone", { cluster, names })
})

const mayMount = process.geteuid?.() === 0 ? skip : { skip: 'only root may mount' }

t.test("An agent's disk is full", mayMount, async t => {
  const { cluster, names, start } = await scene(t)
  const disk = join(cluster.dir, 'agent-7')
  mkdirSync(disk)
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'none', disk])
  try {
    const agent = await start('--disk_watch_interval=1secs')
    // Files on a tmpfs count as memory of the task.
    execute(cluster, 'dump', 'head -c 100m /dev/zero > core; sleep 1000', 512)
    const du = 'du -xsh /var/lib/mesos/agent/slaves/*/frameworks/*/executors/*'
    const look = () => {
      const line = du.replace('/var/lib/mesos/agent', disk)
      return execFileSync('sh', ['-c', line], { encoding: 'utf8' }).replaceAll(
        disk,
        '/var/lib/mesos/agent',
      )
    }
    await play(t, "An agent's disk is full", {
      cluster,
      names,
      machines: { [`host-7# ${du}`]: look },
    })
    await end(agent)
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
  await e.cluster.startAgent('cpus:1;mem:512', '--hostname=host-7', ...LIMITS)
  const sorted = [leader, ...e.addresses.filter(each => each !== leader)]
  e.cluster.address = sorted.join()
  for (const address of sorted.slice(0, dead)) await end(e.masters.get(address)!, 'SIGKILL')
  const names = Object.fromEntries(sorted.map((own, i) => [`10.0.0.${i + 1}:5050`, own]))
  const starts = sorted
    .slice(0, dead)
    .map((own, i) => [`10.0.0.${i + 1}# systemctl start mesos-master`, () => e.startMaster(own)])
  return { cluster: e.cluster, names, machines: Object.fromEntries(starts) }
}

t.test('The leading master died', skip, async t => {
  await play(t, 'The leading master died', await threeMasters(t, 1))
})

t.test('Two of three masters are gone', skip, async t => {
  await play(t, 'Two of three masters are gone', await threeMasters(t, 2))
})

t.test('A framework gets no offers', skip, async t => {
  const { cluster, names, start } = await scene(t)
  await start()
  await cluster.command('mesos', ['deactivate', 'host-7', `--master=${cluster.address}`]).exited
  await execute(cluster, 'late', 'sleep 1000').says(/Subscribed/)
  await play(t, 'A framework gets no offers', { cluster, names })
})

t.test('A machine has to be taken down', skip, async t => {
  const { cluster, names, start } = await scene(t)
  const agent = await start()
  await execute(cluster, 'web', 'sleep 1000').says(/TASK_RUNNING/)
  const machines = {
    'host-7# poweroff': () => end(agent),
    'host-7# systemctl start mesos-agent': () => start(),
  }
  await play(t, 'A machine has to be taken down', { cluster, names, machines })
})

t.test('The secret was changed on one side', skip, async t => {
  const dir = t.testdir({})
  const secret = (name: string): string => {
    const path = join(dir, name)
    writeFileSync(path, `${name.padEnd(40, '.')}\n`, { mode: 0o600 })
    return `--cluster_secret=file://${path}`
  }
  const [old, next] = [secret('old'), secret('next')]
  const { cluster, names, start } = await scene(t, [next])
  const [port = 0] = await freePorts(1)
  const lost = await cluster.restartAgent('agent-7', port, '--hostname=host-7', ...LIMITS, old)
  const restart = async () => {
    await end(lost)
    await start(next)
  }
  const machines = { 'host-7# systemctl restart mesos-agent': restart }
  await play(t, 'The secret was changed on one side', { cluster, names, machines })
})

t.test('A scheduler is away, and its tasks are orphans', skip, async t => {
  const { cluster, names, start } = await scene(t)
  await start()
  const framework = await testFramework(cluster)
  await end(framework, 'SIGKILL')
  await play(t, 'A scheduler is away, and its tasks are orphans', { cluster, names })
})
