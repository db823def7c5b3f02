// What authors of frameworks test with: their scheduler on a cluster that is all in this process.

import t from 'tap'
import { Executor } from '../../src/framework/executor.ts'
import { pack, type TaskRequest } from '../../src/framework/packing.ts'
import { Scheduler } from '../../src/framework/scheduler.ts'
import type { Offer } from '../../src/messages/offer.ts'
import type { TaskStatus } from '../../src/messages/status.ts'
import type { TaskInfo } from '../../src/messages/task.ts'
import { SimulatedCluster } from '../../src/sim/simulated-cluster.ts'

/** Runs each command until it has succeeded once, and ends. */
class Stubborn extends Scheduler {
  readonly attempts: string[] = []
  #waiting: readonly TaskRequest[]
  #left: number

  constructor(master: string, commands: readonly string[], more: Partial<TaskRequest> = {}) {
    super({ master, framework: { name: 'stubborn' } })
    this.#left = commands.length
    this.#waiting = commands.map(value => this.#request(value, more))
  }

  #request(value: string, more: Partial<TaskRequest>): TaskRequest {
    const task_id = { value: `attempt-${this.attempts.push(value)}` }
    const command = more.executor ? {} : { command: { value } }
    return { name: value, task_id, ...command, needs: { cpus: 1, mem: 64 }, ...more }
  }

  protected override offers(offers: readonly Offer[]): void {
    for (const offer of offers) {
      const { tasks, rest } = pack(offer, this.#waiting)
      this.#waiting = rest
      this.launch(offer, tasks)
    }
  }

  protected override update({ task_id, state }: TaskStatus): void {
    if (state === 'TASK_FINISHED' && --this.#left === 0) this.teardown()
    if (state !== 'TASK_FAILED' && state !== 'TASK_LOST') return
    const command = this.attempts[Number(task_id.value.replace('attempt-', '')) - 1] ?? ''
    this.#waiting = [...this.#waiting, this.#request(command, {})]
    this.revive()
  }
}

t.test('tasks of an agent that fails are run elsewhere', async t => {
  const cluster = new SimulatedCluster({ agents: 2, resources: 'cpus:1;mem:256' })
  const stubborn = cluster.run(new Stubborn(cluster.address, ['sleep 600', 'sleep 601']))
  const running = () => cluster.tasks.filter(task => task.state === 'TASK_RUNNING')
  await cluster.until(() => running().length === 2)
  const [first] = cluster.agents
  first?.crash()
  t.equal(first?.isRunning, false)
  await cluster.until(() => stubborn.attempts.length === 3)
  await cluster.until(() => stubborn.ended === 'teardown', 3_600_000)
  t.ok(cluster.elapsedMs > 1_200_000 && cluster.elapsedMs < 2_400_000, 'one after the other')
  t.equal(cluster.tasks.filter(task => task.state === 'TASK_FINISHED').length, 2)
  await cluster.stop()
})

t.test('masters that fail and agents that are cut off for a moment lose no task', async t => {
  const cluster = new SimulatedCluster({ seed: 3 })
  const stubborn = cluster.run(new Stubborn(cluster.address, ['sleep 30', './train.sh']))
  await cluster.until(() => cluster.tasks.some(task => task.state === 'TASK_FINISHED'))
  t.ok(cluster.elapsedMs < 10_000, 'an unknown command takes a second')
  cluster.master.crash()
  await cluster.advance(5_000)
  cluster.master.restart()
  t.throws(() => cluster.master.restart(), { message: '10.0.0.1:5050 is running: crash it first.' })
  cluster.agents[0]?.disconnect()
  await cluster.advance(5_000)
  cluster.agents[0]?.reconnect()
  await cluster.until(() => stubborn.ended === 'teardown')
  t.equal(stubborn.attempts.length, 2)
  await cluster.stop()
})

t.test('programs do what the test says', async t => {
  let runs = 0
  const program = (command: string) =>
    command === 'flaky' ? { durationMs: 100, exitCode: runs++ < 2 ? 1 : 0 } : undefined
  const cluster = new SimulatedCluster({ program })
  const stubborn = cluster.run(new Stubborn(cluster.address, ['flaky', 'true']))
  await cluster.until(() => stubborn.ended === 'teardown')
  t.same(stubborn.attempts, ['flaky', 'true', 'flaky', 'flaky'])
  await cluster.stop()
})

t.test("a framework's own executor", async t => {
  class Quick extends Executor {
    protected override launch({ task_id }: TaskInfo): void {
      this.update({ task_id, state: 'TASK_RUNNING' })
      this.delay(500, () => this.update({ task_id, state: 'TASK_FINISHED' }))
    }
  }
  const cluster = new SimulatedCluster({ executor: environment => new Quick(environment) })
  const executor = {
    executor_id: { value: 'quick' },
    command: { value: './quick' },
    needs: { cpus: 0.1, mem: 32 },
  }
  const stubborn = cluster.run(new Stubborn(cluster.address, ['a', 'b'], { executor }))
  await cluster.until(() => stubborn.ended === 'teardown')
  t.same(
    cluster.tasks.map(task => task.state),
    ['TASK_FINISHED', 'TASK_FINISHED'],
  )
  await cluster.stop()
})

t.test("a scheduler's failure fails the test with its error", async t => {
  class Broken extends Scheduler {
    protected override offers(): void {
      throw new RangeError('no such shelf')
    }
  }
  const cluster = new SimulatedCluster()
  cluster.run(new Broken({ master: cluster.address, framework: { name: 'broken' } }))
  await t.rejects(cluster.advance(10_000), {
    message: 'The scheduler failed: no such shelf',
    cause: { name: 'RangeError' },
  })
})

t.test('a condition that is never met is named in the error', async t => {
  const cluster = new SimulatedCluster({ seed: 5, agents: 0 })
  await t.rejects(
    cluster.until(() => cluster.tasks.length > 0, 1_000),
    { message: 'not within 1000 virtual ms: () => cluster.tasks.length > 0 (seed 5)' },
  )
  await cluster.stop()
})
