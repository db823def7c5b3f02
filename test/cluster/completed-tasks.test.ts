// Completed tasks and frameworks are known after failovers and restarts.

import t from 'tap'
import { Batch } from './batch.ts'
import { cluster, repeat } from './random-kills.ts'

t.test('completed tasks and frameworks survive a failover and restarts of agents', async t => {
  const c = await cluster()
  const { scheduler } = c.run(
    new Batch([...repeat('echo hi; sleep 1', 20), 'echo why; exit 3'], { failover_timeout: 600 }),
  )
  const other = c.run(new Batch(repeat('sleep 1', 3), { name: 'other' }))
  const isDone = () =>
    scheduler.count('TASK_FINISHED') === 20 && other.scheduler.count('TASK_FINISHED') === 3
  await c.until(() => isDone() && scheduler.last('t20') === 'TASK_FAILED', 'all have ended')
  await c.world.advance(1_000)
  const before = await c.state()
  const idOf = (name: string) =>
    [...before.frameworks, ...before.completed_frameworks].find(
      framework => (framework as unknown as { name: string }).name === name,
    )!.id
  const otherId = idOf('other')
  other.scheduler.teardown()
  await c.world.advance(1_000)

  const [first] = c.agents
  c.crashAgent(first!)
  c.restartAgent(first!)
  await c.world.advance(20_000)
  c.crashMaster()
  await c.startMaster()
  await c.world.advance(60_000)

  const after = await c.state()
  const [batch] = after.frameworks
  t.equal(batch?.completed_tasks.length, 21)
  t.same(batch?.completed_tasks.map(task => task.state).toSorted(), [
    'TASK_FAILED',
    ...repeat('TASK_FINISHED', 20),
  ])
  const past = after.completed_frameworks as typeof after.frameworks
  t.same(
    past.map(({ id, completed_tasks: tasks }) => [id, tasks.length]),
    [[otherId, 3]],
  )
  t.same(c.world.fatalities, [])
})
