// Agents that do not reregister are marked unreachable, and pruned later.

import t from 'tap'
import { countExpected } from '../../../src/master/agents/recovered.ts'
import { collectGarbage } from '../../../src/master/agents/registry-gc.ts'
import type { MasterContext } from '../../../src/master/state/context.ts'
import { collectingLogger } from '../../../src/base/log.ts'
import { MemoryDisk } from '../../../src/sim/memory-storage.ts'
import { Cluster, executor, reborn } from '../cluster.ts'

t.test(
  'quota is applied in full when at most a fifth of the expected agents is missing',
  async t => {
    const seen: unknown[] = []
    const state = { agentsExpected: 10, recoveredAgents: new Map<string, object>() }
    const m = {
      state,
      allocator: { setIncomplete: (is: boolean) => seen.push(is) },
      allocateSoon: () => seen.push('allocates'),
    } as unknown as MasterContext
    for (const id of ['a', 'b', 'c']) state.recoveredAgents.set(id, {})
    countExpected(m)
    t.strictSame([seen, state.agentsExpected], [[], 10])
    state.recoveredAgents.delete('c')
    countExpected(m)
    t.strictSame([seen, state.agentsExpected], [[false, 'allocates'], 0])
    state.recoveredAgents.clear()
    countExpected(m)
    t.equal(seen.length, 2, 'once')
  },
)

t.test(
  'pruning removes agents above the maximum age, and the oldest above the maximum count',
  async t => {
    const written: object[] = []
    const state = {
      registrations: new Map(['a', 'b', 'c', 'd', 'e', 'f'].map(id => [id, `R-${id}`])),
    }
    const registryView = {
      unreachable: new Map([
        ['a', 10],
        ['b', 20],
        ['c', 30],
      ]),
      gone: new Map([
        ['d', 5],
        ['e', 19],
      ]),
    }
    let [isWritten, changes] = [true, 0]
    const m = {
      state,
      registryView,
      log: collectingLogger(),
      now: () => 120,
      config: { registryMaxAgentAgeMs: 100, registryMaxAgentCount: 2 },
      registry: async (operation: object) => {
        written.push(operation)
        return isWritten
      },
      changed: () => changes++,
    } as unknown as MasterContext
    await collectGarbage(m)
    t.match(written, [
      { type: 'prune', unreachable: [{ value: 'a' }], gone: [{ value: 'd' }, { value: 'e' }] },
    ])
    t.match(written, [{ unreachable: { length: 1 }, gone: { length: 2 } }])
    t.strictSame([[...state.registrations.keys()].join(''), changes], ['bcf', 1])
    isWritten = false
    registryView.unreachable.set('f', 40)
    registryView.unreachable.delete('a')
    registryView.gone.clear()
    await collectGarbage(m)
    t.match(written[1], { unreachable: [{ value: 'b' }], gone: { length: 0 } })
    t.strictSame([state.registrations.size, changes], [3, 1], 'nothing was written')
    registryView.unreachable.delete('b')
    await collectGarbage(m)
    t.equal(written.length, 2, 'nothing to write')
  },
)

t.test('an agent that is reregistering is not marked unreachable', async t => {
  const disk = new MemoryDisk()
  const c = await Cluster.start({
    disk,
    flags: { agent_ping_timeout: '1secs', max_agent_ping_timeouts: '1' },
  })
  const agent = await c.registered()
  agent.answersPings = false
  disk.syncMs = 5_000
  Object.assign(agent.options, { info: { hostname: 'renamed' } })
  agent.reregister()
  await c.world.advance(4_000)
  t.equal(agent.of('reregistered').length, 0, 'the registry is being written')
  agent.answersPings = true
  disk.syncMs = 1
  await c.world.advance(4_000)
  t.equal(agent.of('reregistered').length, 1)
  const metrics = await c.json('/metrics/snapshot')
  t.match(metrics, {
    'master/slave_unreachable_canceled': metrics['master/slave_unreachable_scheduled'],
    'master/slave_removals': 0,
    'master/slaves_active': 1,
  })
  t.ok(metrics['master/slave_unreachable_canceled'] > 0)
})

t.test('an agent whose connection breaks during reregistration is disconnected', async t => {
  const disk = new MemoryDisk()
  const c = await Cluster.start({ disk })
  const agent = await c.registered()
  c.world.crash(agent.runtime.address)
  await c.settle()
  const again = reborn(c, agent, agent.runtime.address)
  Object.assign(again.options, { info: { hostname: 'renamed' } })
  disk.syncMs = 1_000
  again.reregister()
  await c.world.advance(500)
  c.world.crash(agent.runtime.address)
  await c.settle()
  const next = reborn(c, agent, agent.runtime.address)
  await c.world.advance(5_000)
  t.strictSame(next.of('reregistered'), [], 'the answer is not for whoever is there now')
  const record = c.masterContext.state.agents.get(agent.id!)!
  t.match(record, { connected: false, info: { hostname: 'renamed' } })
  t.equal(c.masterContext.state.pendingConnections.size, 0)
  t.equal(again.of('reregistered').length, 0)
})

t.test('tasks and executors of a gone agent hold no resources', async t => {
  const c = await Cluster.start()
  const agent = await c.registered()
  const scheduler = await c.subscribed()
  const own = { command: undefined, executor: executor('e', 'cpus:0.5') }
  await c.running(scheduler, agent, 't', own)
  const framework = c.masterContext.state.frameworks.get(scheduler.id!)!
  t.equal(framework.executors.size, 1)
  c.world.crash(agent.runtime.address)
  await c.settle()
  t.strictSame([framework.executors.size, framework.tasks.size], [0, 0])
  t.equal(c.masterContext.state.agents.get(agent.id!)!.tasks.size, 0)
})
