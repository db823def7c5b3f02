// An agent with control groups and namespaces in a real cluster: what the scheduler is told about tasks.

import { existsSync, readdirSync } from 'node:fs'
import t from 'tap'
import { groupAt, HIERARCHY, isUnified, processesIn, skip } from '../agent/containers.ts'
import { Batch } from '../cluster/batch.ts'
import { RealCluster, until } from './real-cluster.ts'

const ROOT = `mesos_test_${process.pid}_cluster`
const ISOLATION = 'cgroups/cpu,cgroups/mem,cgroups/pids,namespaces/pid,namespaces/ipc'

/** Takes 256 MB of memory, though the task has 64. */
const HOG = `x=$(head -c 268435456 /dev/zero | tr '\\0' x)`

t.test('isolated tasks are reported accurately, and leave nothing behind', skip, async t => {
  const cluster = new RealCluster()
  try {
    await cluster.startMaster()
    const agent = await cluster.startAgent(
      'cpus:8;mem:2048;disk:10000',
      '--launcher=linux',
      `--isolation=${ISOLATION}`,
      `--cgroups_root=${ROOT}`,
      '--cgroups_limit_swap',
    )
    const commands = [
      HOG,
      'exit 3',
      'kill -SEGV $$',
      'test $(ls -d /proc/[0-9]* | wc -l) -lt 8',
      'sleep 1000',
    ]
    const scheduler = new Batch(
      [...commands, ...Array.from({ length: 40 }, () => 'true')],
      {},
      {
        master: cluster.address,
        cpus: 0.5,
      },
    )
    await cluster.run(scheduler)
    await until(
      () => scheduler.count('TASK_FINISHED') === 41,
      'the good ones have finished',
      60_000,
    )
    await until(() => scheduler.count('TASK_FAILED') === 3, 'the others have failed')
    const end = (id: string) => scheduler.statuses.get(id)!.at(-1)!
    t.match(end('t0'), {
      reason: 'REASON_CONTAINER_LIMITATION_MEMORY',
      message: /^Memory limit exceeded: Requested: 64MB Maximum Used: 6\dMB/,
      limitation: { resources: [{ name: 'mem', scalar: { value: 64 } }] },
    })
    t.equal(end('t1').message, 'Command exited with status 3')
    t.equal(end('t2').message, 'Command terminated with signal Segmentation fault')
    t.equal(scheduler.last('t4'), 'TASK_RUNNING', 'its neighbours have nothing to do with it')
    await until(() => containers().length === 1, 'the others are gone')
    const statistics = await fetch(`http://${agentAddress(agent.output)}/monitor/statistics`)
    t.match(await statistics.json(), [
      {
        executor_id: 't4',
        source: 't4',
        statistics: {
          cpus_soft_limit: 0.5,
          mem_limit_bytes: 64 * 2 ** 20,
          mem_total_bytes: Number,
        },
      },
    ])
    agent.kill('SIGKILL')
    await until(() => !existsSync(groupAt('memory', ROOT)), 'its guard has removed all groups')
    const isGone = (name: string): boolean => !existsSync(`${HIERARCHY}/${name}/${ROOT}`)
    await until(() => readdirSync(HIERARCHY).every(isGone), 'all')
  } finally {
    t.same(await cluster.stop(), [], 'no process is left behind')
  }
})

t.test('agents with default flags isolate their tasks side by side', skip, async t => {
  const cluster = new RealCluster()
  const root = `mesos_test_${process.pid}_shared`
  const groups = (): string[] =>
    hierarchies.filter(name => existsSync(`${HIERARCHY}/${name}/${root}`))
  try {
    await cluster.startMaster()
    const agents = [
      await cluster.startAgent('cpus:1;mem:512;disk:100', `--cgroups_root=${root}`),
      await cluster.startAgent('cpus:1;mem:512;disk:100', `--cgroups_root=${root}`),
    ]
    for (const agent of agents) t.match(agent.output, /launcher=linux/)
    const flags = await fetch(`http://${agentAddress(agents[0]!.output)}/flags`)
    t.match(await flags.json(), { flags: { launcher: 'linux', isolation: 'posix/cpu,posix/mem' } })
    // Only control groups can find a process that left its session and cleared its environment.
    const runaway = 'setsid env -i sleep 1000 & exec sleep 1000'
    const scheduler = new Batch([runaway, runaway], {}, { master: cluster.address, cpus: 1 })
    await cluster.run(scheduler)
    const members = (): number =>
      groups().length === 0 ? 0 : containers(root).flatMap(id => processesIn(root, id)).length
    // Each of the two containers has two programs, and nothing else.
    await until(() => members() === 4, 'all run')
    if (!isUnified) t.strictSame(groups(), ['freezer'], 'nothing is limited')
    agents[0]!.kill('SIGKILL')
    await until(() => members() === 2, 'what one agent had is gone')
    await until(() => scheduler.count('TASK_RUNNING') === 1, 'that one is lost, the other runs')
    agents[1]!.kill('SIGTERM')
    await until(() => groups().length === 0, 'the last one has taken away the root')
  } finally {
    t.same(await cluster.stop(), [], 'no process is left behind')
  }
})

/** The control group hierarchies: several with v1, one with v2. */
const hierarchies = isUnified ? ['.'] : readdirSync(HIERARCHY).filter(name => name !== 'unified')

function containers(root = ROOT): string[] {
  return readdirSync(groupAt('freezer', root), { withFileTypes: true })
    .filter(entry => entry.isDirectory())
    .map(({ name }) => name)
}

function agentAddress(output: string): string {
  return /listening .*address=(\S+)/.exec(output)![1]!
}
