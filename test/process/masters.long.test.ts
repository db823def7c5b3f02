// The leader of three masters is killed. Its successor is paused, and exits because another master
// took over.

import t from 'tap'
import { Batch } from '../cluster/batch.ts'
import { Ensemble } from './ensemble.ts'
import { until } from './real-cluster.ts'

t.test('tasks and framework survive a killed leader, then a paused one', async t => {
  const e = new Ensemble()
  const { cluster } = e
  try {
    await e.start()
    const first = await e.leader()
    await cluster.startAgent()
    const scheduler = new Batch(
      [...Array.from({ length: 2 }, () => 'sleep 12'), ...Array.from({ length: 8 }, () => 'true')],
      { failover_timeout: 60 },
      { again: true, master: cluster.address },
    )
    await cluster.run(scheduler)
    await until(() => scheduler.last('t0') === 'TASK_RUNNING', 'a long task runs')

    e.masters.get(first)!.kill('SIGKILL')
    await e.masters.get(first)!.exited
    const second = await e.leader(first)
    t.not(second, first)
    e.startMaster(first)
    await until(async () => {
      const state = (await (await fetch(`http://${second}/state`)).json()) as {
        slaves: { active: boolean }[]
        frameworks: { active: boolean }[]
      }
      return state.slaves.some(a => a.active) && state.frameworks.some(f => f.active)
    }, 'agent and framework have found it')
    await e.masters.get(first)!.says(/listening/)
    let to = await fetch(`http://${first}/redirect`, { redirect: 'manual' })
    // The restarted master learns who leads when the lease is renewed.
    await until(async () => {
      to = await fetch(`http://${first}/redirect`, { redirect: 'manual' })
      return to.status === 307
    }, 'it knows who leads')
    t.equal(to.headers.get('location'), `//${second}`)

    const paused = e.masters.get(second)!
    paused.kill('SIGSTOP')
    const third = await e.leader(second)
    t.not(third, second)
    paused.kill('SIGCONT')
    await paused.exited
    t.equal(paused.exit?.code, 1, 'it ends, for another one leads')

    await until(() => scheduler.count('TASK_FINISHED') === 10, 'all tasks finish', 60_000)
    t.equal(scheduler.ends('t0'), 1)
    t.strictSame(scheduler.errors, [])
  } catch (error) {
    for (const [address, { output }] of e.masters) t.comment(`${address}:\n${output}`)
    throw error
  } finally {
    t.same(await cluster.stop(), [], 'no process is left behind')
  }
})
