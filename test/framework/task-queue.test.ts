import t from 'tap'
import { collectingLogger } from '../../src/base/log.ts'
import type { TaskRequest } from '../../src/framework/packing.ts'
import { Scheduler } from '../../src/framework/scheduler.ts'
import { TaskQueue } from '../../src/framework/task-queue.ts'
import type { Offer } from '../../src/messages/offer.ts'
import { World } from '../../src/sim/world.ts'
import { offerOf, ScriptedMaster } from './scripted-master.ts'

const MASTER = '10.0.0.1:5050'

const taskOf = (id: string, cpus: number): TaskRequest => ({
  name: id,
  task_id: { value: id },
  command: { value: 'true' },
  needs: { cpus, mem: 10 },
})

class Queueing extends Scheduler {
  readonly queue = new TaskQueue(this)
  readonly launched: string[] = []

  constructor() {
    super({ master: MASTER, framework: { name: 'queueing', user: 'tester' } })
    this.queue.add(taskOf('a', 1), taskOf('big', 4), taskOf('b', 1), taskOf('c', 1))
  }

  protected override offers(offers: readonly Offer[]): void {
    this.launched.push(...this.queue.launch(offers).map(({ task_id }) => task_id.value))
  }
}

t.test('launches fitting tasks in order, and requests offers only while tasks wait', async t => {
  const world = new World({ log: collectingLogger() })
  const master = new ScriptedMaster()
  world.start(MASTER).spawn(master, 'master')
  const scheduler = new Queueing()
  world.start('nat-1:0').spawn(scheduler)
  await world.until(() => scheduler.isSubscribed, 'subscribed')
  const { queue } = scheduler
  const calls = () => master.calls.splice(0).map(({ type }) => type)

  master.offer(offerOf('O1', 'S1', 2, 100), offerOf('O2', 'S2', 0.5, 100))
  await world.advance(10)
  t.same(scheduler.launched, ['a', 'b'])
  t.same(calls(), ['SUBSCRIBE', 'ACCEPT', 'DECLINE'])
  t.same(
    queue.waiting.map(({ name }) => name),
    ['big', 'c'],
  )
  t.ok(queue.remove({ value: 'c' }))
  t.notOk(queue.remove({ value: 'a' }), 'it runs')

  queue.add(taskOf('d', 1))
  queue.add(taskOf('e', 1))
  await world.advance(10)
  t.same(calls(), ['REVIVE'], 'once, until offers are answered again')
  master.offer(offerOf('O3', 'S1', 8, 100))
  await world.advance(10)
  t.same(scheduler.launched, ['a', 'b', 'big', 'd', 'e'])
  t.same(calls(), ['ACCEPT', 'SUPPRESS'], 'nothing waits')
  queue.add()
  await world.advance(10)
  t.same(calls(), [], 'nothing waits now either')
  queue.add(taskOf('f', 1))
  await world.advance(10)
  t.same(calls(), ['REVIVE'])
  master.offer(offerOf('O4', 'S1', 8, 100))
  await world.advance(10)
  world.crash(MASTER)
  await world.advance(10)
  queue.add(taskOf('g', 1))
  const next = new ScriptedMaster()
  world.start(MASTER).spawn(next, 'master')
  await world.until(() => scheduler.isSubscribed, 'subscribed again')
  queue.add(taskOf('h', 1))
  await world.advance(10)
  t.same(
    next.calls.map(({ type }) => type),
    ['SUBSCRIBE', 'REVIVE'],
    'the master that was away did not hear the first',
  )
  await world.stop()
})
