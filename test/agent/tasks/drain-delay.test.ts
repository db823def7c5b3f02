// A draining agent gives a scheduler time to replace a task before it kills the task.

import t from 'tap'
import type { DrainConfig } from '../../../src/messages/agent.ts'
import type { TaskInfo } from '../../../src/messages/task.ts'
import { command, framework, type Scene, scene } from '../world.ts'

const OWNER = { ...framework('F1', 'PARTITION_AWARE', 'TASK_KILLING_STATE'), checkpoint: true }
const seconds = (n: number) => ({ nanoseconds: n * 1e9 })
const kill_policy = {
  drain_delay: seconds(60),
  shutdown_delay: seconds(2),
  grace_period: seconds(10),
}

async function running(more: Partial<TaskInfo> = {}): Promise<Scene> {
  const s = await scene({ program: () => ({ ignoresSigterm: true }) })
  s.master.run(OWNER, command('a', 'x', { kill_policy, ...more }))
  await s.reaches('a', 'TASK_RUNNING')
  return s
}

async function drain(s: Scene, config: DrainConfig = {}): Promise<void> {
  s.master.say.tell('drain', { drain: config })
  await s.world.advance(100)
}

async function stateAfter(s: Scene, ms: number): Promise<string | undefined> {
  await s.world.advance(ms)
  return s.master.states('a').at(-1)
}

t.test('the notice keeps health and addresses, and the kill follows after the delay', async t => {
  const s = await running({ health_check: { type: 'TCP', tcp: { port: 80 }, delay_seconds: 0 } })
  s.master.run(OWNER, command('plain', 'x'))
  await s.world.advance(1_000)
  const before = s.master.last('a')!
  t.equal(before.healthy, true)
  await drain(s)
  const notice = s.master.last('a')!
  t.match(notice, { state: 'TASK_RUNNING', reason: 'REASON_AGENT_DRAINING', healthy: true })
  t.strictSame(notice.container_status, before.container_status)
  t.not(notice.uuid, before.uuid)
  t.equal(s.master.last('plain')?.state, 'TASK_KILLING')
  t.equal(await stateAfter(s, 59_000), 'TASK_RUNNING')
  t.equal(await stateAfter(s, 2_000), 'TASK_KILLING')
})

t.test('a task that is not running yet is killed immediately', async t => {
  const s = await scene({ program: () => ({}), launchMs: 500 })
  s.master.run(OWNER, command('a', 'x', { kill_policy }))
  await s.world.advance(100)
  await drain(s)
  t.equal(await stateAfter(s, 2_000), 'TASK_KILLED')
})

t.test('the scheduler ends the delay by its own kill', async t => {
  const s = await running()
  await drain(s)
  s.master.kill(OWNER, 'a')
  t.equal(await stateAfter(s, 13_000), 'TASK_KILLED')
})

t.test('both delays and the grace period fit into max_grace_period', async t => {
  const s = await running()
  await drain(s, { max_grace_period: seconds(30) })
  t.equal(await stateAfter(s, 17_000), 'TASK_RUNNING')
  t.equal(await stateAfter(s, 12_000), 'TASK_KILLING')
  t.equal(await stateAfter(s, 1_500), 'TASK_KILLED')
})

t.test('max_grace_period also bounds a slow kill by the scheduler', async t => {
  const s = await running()
  await drain(s, { max_grace_period: seconds(30) })
  s.master.say.tell('kill_task', {
    framework_id: OWNER.id,
    task_id: { value: 'a' },
    kill_policy: { grace_period: seconds(600) },
  })
  t.equal(await stateAfter(s, 30_000), 'TASK_KILLED')
})

t.test('a second drain without time for the delay ends it', async t => {
  const s = await running()
  await drain(s)
  await drain(s, { max_grace_period: seconds(12) })
  t.equal(s.master.last('a')?.state, 'TASK_KILLING')
})

t.test('a restart of the agent neither moves the deadline nor repeats the notice', async t => {
  const s = await running()
  await drain(s)
  s.master.mode = 'silent'
  s.crashAgent()
  await s.world.advance(30_000)
  await s.restartAgent()
  await s.world.advance(41_000)
  t.equal(s.processes.alive, 1)
  await s.world.advance(2_000)
  t.equal(s.processes.alive, 0)
  s.master.mode = 'answer'
  await s.reaches('a', 'TASK_KILLED')
  const notices = s.master.updates.filter(({ status }) => /is draining/.test(status.message ?? ''))
  t.equal(notices.length, 1)
})

t.test('a task survives a drain that is cancelled', async t => {
  const s = await running()
  await drain(s)
  s.master.say.tell('drain', {})
  t.equal(await stateAfter(s, 120_000), 'TASK_RUNNING')
})
