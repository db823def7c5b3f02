// The job scheduler across failovers, store failures and lost agents, in a simulated cluster.

import t from 'tap'
import type { Job } from '../../src/jobs/definition/job.ts'
import type { Run } from '../../src/jobs/runs/run.ts'
import { MINUTE } from './fixture.ts'
import { TestBed } from './test-bed.ts'

for (const [retryMs, starts] of [
  [10 * MINUTE, 1],
  [1_000, 2],
] as const) {
  t.test(`an agent returns after two minutes, with a retry delay of ${retryMs} ms`, async t => {
    const bed = new TestBed({
      agents: 2,
      program: () => ({ durationMs: 10 * MINUTE }),
      flags: [`--failure_retry=${retryMs}`],
    })
    await bed.advance(5_000)
    await bed.post({ name: 'a', command: 'x' })
    await bed.advance(MINUTE)
    const agent = bed.cluster.agents.find(
      ({ address }) => address.split(':')[0] === bed.starts[0]!.environment['HOST'],
    )!
    const cut = bed.cluster.world.partition([agent.address], ['10.0.0.1:5050'])
    await bed.advance(2 * MINUTE)
    t.match(await bed.get('/job/history/a'), [{}, { message: /./, status: 'Fail' }])
    cut.mend()
    await bed.advance(20 * MINUTE)
    t.equal(bed.starts.length, starts)
    t.match(await bed.job('a'), { successCount: 1, errorCount: 0 })
    await bed.stop()
  })
}

t.test('a lost task counts once, however often it is reported', async t => {
  const bed = new TestBed({ program: () => ({ durationMs: 10 * MINUTE }) })
  await bed.advance(5_000)
  await bed.post({ name: 'a', command: 'x', retries: 0 })
  await bed.advance(MINUTE)
  const [agent] = bed.cluster.agents
  bed.cluster.crashMachine(agent!)
  await bed.advance(5 * MINUTE)
  t.equal((await bed.job('a')).errorCount, 1)
  const [run] = (await bed.get('/job/history/a')) as { taskId: string; slaveId: string }[]
  const task = { task_id: { value: run!.taskId }, agent_id: { value: run!.slaveId } }
  bed.scheduler.reconcile([task])
  await bed.advance(MINUTE)
  t.equal((await bed.job('a')).errorCount, 1)
  await bed.stop()
})

t.test('a removed framework registers with a new id, and reruns its killed tasks', async t => {
  const bed = new TestBed({ program: () => ({ durationMs: 5 * MINUTE }) })
  await bed.advance(5_000)
  await bed.post({ name: 'constructor', command: 'x' })
  await bed.advance(MINUTE)
  const id = bed.scheduler.frameworkId!.value
  bed.kill()
  bed.start()
  await bed.advance(MINUTE)
  t.equal(bed.scheduler.frameworkId!.value, id)
  void bed.cluster.request('/teardown', new URLSearchParams({ frameworkId: id }))
  await bed.advance(MINUTE)
  t.equal(bed.scheduler.ended, 'error')
  bed.kill()
  bed.start()
  await bed.advance(10 * MINUTE)
  t.not(bed.scheduler.frameworkId!.value, id)
  t.equal(bed.starts.length, 2)
  t.same(bed.duplicates, [])
  t.match(await bed.job('constructor'), { successCount: 1, errorCount: 0 })
  await bed.stop()
})

t.test('a scheduler whose store fails stops without killing its tasks', async t => {
  const bed = new TestBed({ program: () => ({ durationMs: 5 * MINUTE }) })
  await bed.advance(5_000)
  await bed.post({ name: 'a', command: 'x' })
  await bed.advance(MINUTE)
  bed.isStoreBroken = true
  await bed.advance(5 * MINUTE)
  t.equal(bed.scheduler.ended, 'stop')
  bed.isStoreBroken = false
  bed.kill()
  bed.start()
  await bed.advance(MINUTE)
  t.equal(bed.starts.length, 1)
  t.match(await bed.job('a'), { successCount: 1 })
  await bed.stop()
})

t.test('a task that was stored but never launched is launched after a failover', async t => {
  const bed = new TestBed()
  await bed.advance(5_000)
  await bed.post({ name: 'a', command: 'x', cpus: 64 })
  const [agent] = (await bed.cluster.state()).slaves
  bed.kill()
  const [key, run] = [...bed.tables.get('runs')!][0]!
  bed.tables.get('runs')!.set(key, { ...(run as Run), state: 'launched', agentId: agent!.id })
  const job = bed.tables.get('jobs')!.get('a') as Job
  bed.tables.get('jobs')!.set('a', { ...job, cpus: 1 })
  // A new master gives no answer before it has heard of the agent.
  bed.cluster.crashMaster()
  const [host] = bed.cluster.agents
  bed.cluster.crashAgent(host!)
  bed.cluster.bootMaster()
  bed.start()
  await bed.advance(MINUTE)
  t.same(bed.starts, [])
  bed.cluster.restartAgent(host!)
  await bed.advance(MINUTE)
  t.same(bed.startsOf('a').length, 1)
  await bed.stop()
})

t.test('510 jobs that are due at the same time each run once', async t => {
  const bed = new TestBed({ agents: 5 })
  await bed.advance(5_000)
  const count = 510
  for (let i = 0; i < count; i++) {
    const schedule = 'R1/2026-01-01T00:30:00Z/PT1H'
    await bed.post({ name: `job-${i}`, schedule, command: 'x', cpus: 0.01, mem: 1, disk: 1 })
  }
  await bed.advance(31 * MINUTE)
  t.equal(new Set(bed.starts.map(({ job }) => job)).size, count)
  t.equal(bed.starts.length, count)
  await bed.stop()
})

t.test('reconciliation during a launch starts no duplicate task', async t => {
  const bed = new TestBed({
    commitMs: 3_000,
    flags: ['--reconciliation_interval=1'],
    cluster: { launchMs: 4_000 },
    program: () => ({ durationMs: 20_000 }),
  })
  await bed.advance(5_000)
  await bed.post({ name: 'a', schedule: 'R20/2026-01-01T00:01:00Z/PT1M', command: 'x' })
  await bed.advance(30 * MINUTE)
  t.equal(bed.starts.length, 20)
  t.match(await bed.job('a'), { successCount: 20 })
  await bed.stop()
})
