// How the machines of a simulated cluster start, fail and come back.

import t from 'tap'
import { collectingLogger } from '../../src/base/log.ts'
import { Executor } from '../../src/framework/executor.ts'
import type { TaskInfo } from '../../src/messages/task.ts'
import { Cluster, MASTER } from '../../src/sim/cluster.ts'
import { SimulatedCluster } from '../../src/sim/simulated-cluster.ts'
import { EXECUTOR_COMMAND, SimulatedExecutors } from '../../src/sim/simulated-executors.ts'
import { TaskRuns } from '../../src/sim/task-runs.ts'
import { VirtualDisk } from '../../src/sim/virtual-disk.ts'
import { Batch } from '../cluster/batch.ts'

/** A framework whose tasks run in one executor of its own. */
function employer(...names: readonly string[]): Batch {
  const batch = new Batch([])
  const executor = {
    executor_id: { value: 'staff' },
    command: { value: EXECUTOR_COMMAND },
    needs: { cpus: 0.1, mem: 32 },
  }
  batch.waiting = names.map((name, i) => ({
    name,
    task_id: { value: `t${i}` },
    executor,
    needs: { cpus: 1, mem: 64 },
  }))
  return batch
}

t.test('a master does not start with wrong flags, or on a disk that it cannot read', async t => {
  t.throws(() => new Cluster(1, { masterFlags: ['--nonsense'] }).bootMaster(), /nonsense/)
  const cluster = new Cluster()
  await t.rejects(cluster.state(), /does not lead/)
  cluster.disk.storage = () => ({ open: () => Promise.reject(new Error('unreadable')) }) as never
  await t.rejects(cluster.startMaster(), /^the log did not open: .*unreadable/)
})

t.test('a master on a full disk is started again every second, until there is room', async t => {
  let starts = 0
  const cluster = new Cluster(1, { inspect: () => void starts++ })
  const { disk } = cluster
  const withRoom = disk.storage.bind(disk)
  disk.storage = () => ({ open: () => Promise.reject(new Error('ENOSPC')) }) as never
  await cluster.startMaster()
  await cluster.world.advance(500)
  const first = cluster.master
  t.equal(await cluster.stateIfLeading(), undefined)
  await cluster.world.advance(1_000)
  t.ok(cluster.master !== first)
  cluster.crashMaster()
  await cluster.world.advance(1_000)
  t.ok(cluster.isDown(MASTER), 'a master that was killed meanwhile stays down')
  cluster.bootMaster()
  await cluster.world.advance(500)
  disk.storage = withRoom
  await cluster.world.advance(1_000)
  t.strictSame([(await cluster.state()).slaves, starts, cluster.failures], [[], 1, []])
})

t.test('tasks that checkpoint outlive their agent, but not their machine', async t => {
  const reasons: string[] = []
  const onAgentShutdown = (_: unknown, reason: string) => void reasons.push(reason)
  const cluster = new Cluster(1, { launchMs: 200, onAgentShutdown })
  await cluster.startMaster()
  const host = cluster.startAgent()
  cluster.run(new Batch(['sleep 1000'], { checkpoint: true }))
  await cluster.until(() => host.files.paths.some(path => path.includes('/runs/')), 'a sandbox')
  await cluster.world.advance(150)
  t.equal(host.processes.alive, 0, 'a launch takes its time')
  await cluster.world.advance(100)
  cluster.crashAgent(host)
  t.equal(host.processes.alive, 1)
  cluster.crashMachine(host)
  t.equal(host.processes.alive, 0)
  host.resources = 'cpus:1;mem:64'
  cluster.restartAgent(host)
  await cluster.world.advance(5_000)
  const { id } = (await cluster.state()).slaves.find(({ resources }) => resources.cpus === 1)!
  const mark_agent_gone = { agent_id: { value: id } }
  void cluster.request('/api/v1', { type: 'MARK_AGENT_GONE', mark_agent_gone })
  await cluster.world.advance(1_000)
  t.strictSame(reasons, ['Agent has been marked gone'])
  cluster.crashAgent(host)
  host.checkpoints.failure = new Error('broken')
  host.checkpoints.list = () => Promise.reject(new Error('broken'))
  host.checkpoints.readLink = () => Promise.reject(new Error('broken'))
  cluster.restartAgent(host)
  await cluster.world.advance(100)
  t.match(cluster.failures, [/^an agent did not start: .*broken/])
})

t.test('tasks of a simulated executor end as their names say, or with the executor', async t => {
  for (const end of ['shutdown', 'death'] as const) {
    const runs = new TaskRuns(() => {})
    const staff: SimulatedExecutors = new SimulatedExecutors(() => cluster.world, runs)
    const cluster: Cluster = new Cluster(1, { program: (host, spec) => staff.program(host, spec)! })
    await cluster.startMaster()
    const host = cluster.startAgent()
    const { scheduler } = cluster.run(employer('sleep 1', 'exit 1', 'sleep 1000'))
    await cluster.world.advance(20_000)
    const ids = ['t0', 't1', 't2']
    const over = () => ids.map(id => runs.of(scheduler.frameworkId!.value, id)?.over)
    t.strictSame(
      ids.map(id => scheduler.last(id)),
      ['TASK_FINISHED', 'TASK_FAILED', 'TASK_RUNNING'],
    )
    t.strictSame(over(), [true, true, false])
    const { agent_id } = scheduler.statuses.get('t2')![0]!
    if (end === 'death') host.processes.killAll()
    else scheduler.shutdownExecutor({ value: 'staff' }, agent_id!)
    await cluster.world.advance(1_000)
    t.equal(scheduler.last('t2'), end === 'death' ? 'TASK_FAILED' : 'TASK_KILLED')
    t.strictSame([over(), cluster.isDown('executor-1:0')], [[true, true, true], true])
  }
})

t.test('a partitioned master receives nothing until it is reconnected', async t => {
  const cluster = new SimulatedCluster()
  t.strictSame(cluster.tasks, [])
  const batch = cluster.run(new Batch(['sleep 5']))
  await cluster.until(() => batch.count('TASK_RUNNING') === 1)
  const [before] = cluster.tasks
  for (const machine of [cluster.master, cluster.agents[0]!]) {
    machine.disconnect()
    machine.disconnect()
    await cluster.advance(4_000)
    t.strictSame([cluster.tasks[0]?.state, machine.isRunning], ['TASK_RUNNING', true])
    if (machine === cluster.master) machine.reconnect()
  }
  cluster.agents[0]!.reconnect()
  await cluster.advance(1_000)
  t.strictSame([before?.state, batch.last('t0')], ['TASK_RUNNING', 'TASK_FINISHED'])
  cluster.master.crash()
  cluster.agents[0]!.crash()
  cluster.agents[0]!.restart()
  t.strictSame([cluster.master.isRunning, cluster.agents[0]!.isRunning], [false, true])
  await cluster.stop()
  t.notOk(cluster.agents[0]!.isRunning)
})

t.test(
  'a test sees the commands of tasks and the log, and its executor gets only its own',
  async t => {
    class Failing extends Executor {
      protected override launch(_: TaskInfo): void {
        throw new Error('no such shelf')
      }
    }
    const log = collectingLogger()
    const commands: string[] = []
    const cluster = new SimulatedCluster({
      log,
      program: command => void commands.push(command),
      executor: environment => new Failing(environment),
    })
    const batch = new Batch(['exit 2', ''])
    const command = { shell: false, value: '/bin/train', arguments: ['train', '-c', 'x'] }
    batch.waiting = [batch.waiting[0]!, { ...batch.waiting[1]!, command }]
    const own = employer('a')
    for (const it of [batch, own]) cluster.run(it)
    await cluster.advance(5_000)
    t.strictSame(commands, ['exit 2', '/bin/train -c x'])
    t.strictSame(
      [batch.last('t0'), batch.last('t1'), own.last('t0')],
      ['TASK_FAILED', 'TASK_FINISHED', 'TASK_FAILED'],
    )
    t.ok(log.records.some(({ level }) => level === 'error'))
    await cluster.stop()
  },
)

t.test('a simulated cluster fails its test when a master cannot start', async t => {
  const unreadable = { open: () => Promise.reject(new Error('unreadable')) } as never
  t.capture(VirtualDisk.prototype, 'storage', () => unreadable)
  const cluster = new SimulatedCluster({ agents: 0 })
  await t.rejects(
    cluster.until(() => false),
    /^the log did not open: .*unreadable/,
  )
  t.equal(cluster.elapsedMs, 0)
})

t.test('a simulated cluster has the flags that it is given', async t => {
  t.throws(() => new SimulatedCluster({ masterFlags: ['--nonsense'] }), /nonsense/)
})
