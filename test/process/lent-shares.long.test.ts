// One framework fills the cluster while another is idle. The idle one then gets its share back,
// although no task ends by itself.

import t from 'tap'
import {
  type FrameworkInfo,
  isTerminal,
  type Offer,
  Scheduler,
  TaskQueue,
  type TaskStatus,
} from '../../src/framework/framework.ts'
import { realCluster, until } from './real-cluster.ts'

/** Runs as many tasks as it is told to, if there is room. */
class Team extends Scheduler {
  readonly #queue = new TaskQueue(this)
  readonly running = new Set<string>()
  readonly ends: TaskStatus[] = []
  #number = 0

  constructor(master: string, name: string, more: Partial<FrameworkInfo> = {}) {
    super({ master, framework: { name, roles: [name], ...more } })
  }

  start(count: number): void {
    for (let i = 0; i < count; i++) {
      this.#queue.add({
        name: 'work',
        task_id: { value: `${++this.#number}` },
        command: { value: 'exec sleep 3600' },
        needs: { cpus: 0.5, mem: 32 },
      })
    }
  }

  protected override offers(offers: readonly Offer[]): void {
    this.#queue.launch(offers)
  }

  protected override update(status: TaskStatus): void {
    const { task_id, state } = status
    if (state === 'TASK_RUNNING') this.running.add(task_id.value)
    if (!isTerminal(state) || !this.running.delete(task_id.value)) return
    this.ends.push(status)
    this.start(1)
  }
}

t.test('an unused share is lent, and returned soon after its owner needs it', async t => {
  const real = realCluster(t)
  await real.startMaster()
  await real.startAgent('cpus:4;mem:4096;disk:1000;ports:[31000-31999]')
  const web = new Team(real.address, 'web')
  await real.run(web)
  await until(async () => (await real.state()).frameworks.length === 1, 'web is there')
  const batch = new Team(real.address, 'batch', { capabilities: [{ type: 'REVOCABLE_RESOURCES' }] })
  await real.run(batch)
  batch.start(20)
  await until(() => batch.running.size === 8, 'the borrower has everything')
  t.strictSame(batch.ends, [])

  web.start(20)
  await until(() => web.running.size === 4, 'the owner has its share')
  await until(() => batch.ends.length === 4, 'the borrower has lost what it had borrowed')
  for (const { reason, message } of batch.ends) {
    t.equal(reason, 'REASON_CONTAINER_PREEMPTED')
    t.match(message, /^Role 'web' is below its share of the cluster/)
  }
  t.equal(batch.running.size, 4)
  t.strictSame(web.ends, [], 'who has no more than its share keeps it')
})
