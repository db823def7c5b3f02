// Apps that have one instance on every agent.

import t from 'tap'
import type { App } from '../../../src/services/model/app.ts'
import type { Instance } from '../../../src/services/model/instance.ts'
import { GlobalApps } from '../../../src/services/state/global-apps.ts'
import { OfferedAgents } from '../../../src/services/state/offered-agents.ts'
import { ServiceState } from '../../../src/services/state/state.ts'
import { offerOf } from '../placement/fixtures.ts'
import { appOf, instanceOf, NOW, plant } from '../reconcile/samples.ts'

const labels = { MARATHON_ON_EVERY_AGENT: 'true' }

function everywhereWith(fields: Partial<App> = {}) {
  const app = appOf({ labels, ...fields })
  const state = plant(new ServiceState(new Map()), app)
  const agents = new OfferedAgents()
  const everywhere = new GlobalApps(state, agents)
  const size = (nowMs = NOW) => everywhere.sized(app, nowMs).instances
  return { app, state, agents, everywhere, size }
}

t.test('an app on every agent counts the agents that suit it', async t => {
  const { app, state, agents, everywhere, size } = everywhereWith({
    constraints: [['hostname', 'UNLIKE', 'odd']],
  })
  t.equal(size(), 1, 'it waits for the first agent')
  const offers = [...['a', 'b', 'c', 'odd'].map(host => offerOf(host)), offerOf('d', { role: 'x' })]
  agents.offered(offers, NOW)
  t.equal(size(), 3)
  t.equal(everywhere.sized(app, NOW), everywhere.sized(app, NOW))
  for (const host of ['a', 'b', 'c']) agents.lost(`S-${host}`)
  everywhere.lost('S-a')
  t.strictSame(everywhere.ids, ['/web'])
  t.equal(size(NOW + agents.memoryMs - 1), 2)
  t.equal(size(NOW + agents.memoryMs), 1)
  const others = [appOf({ labels, instances: 0 }), appOf({ id: '/plain' })]
  plant(state, ...others)
  t.strictSame(everywhere.ids, [])
  for (const other of others) t.equal(everywhere.sized(other, NOW), other)
})

t.test('an app that is removed and comes again counts its agents anew', async t => {
  const { state, agents, everywhere, size } = everywhereWith()
  agents.offered([offerOf('a'), offerOf('b')], NOW)
  t.equal(size(), 2)
  for (const id of ['S-a', 'S-b']) agents.lost(id)
  plant(state)
  t.strictSame([everywhere.ids, size()], [[], 1])
})

t.test('an instance shows that its agent is there, unless it is over or given up', async t => {
  const patient = { inactiveAfterSeconds: 60, expungeAfterSeconds: 600 }
  const away = (ms: number) =>
    ({ state: 'TASK_UNREACHABLE', unreachableSinceMs: NOW - ms }) as const
  const cases: readonly (readonly [Partial<Instance>, boolean, App['unreachableStrategy']?])[] = [
    [{ goal: 'stop' }, true],
    [{ goal: 'expunge' }, false],
    [{ state: 'TASK_FAILED' }, false],
    [{ state: 'TASK_FAILED', goal: 'rest' }, true],
    [away(59_999), true],
    [away(60_000), false],
    [{ ...away(0), goal: 'stop' }, false],
    [away(1e9), true, 'disabled'],
  ]
  for (const [fields, isThere, unreachableStrategy = patient] of cases) {
    const { state, size } = everywhereWith({ unreachableStrategy })
    state.put(instanceOf())
    state.put(instanceOf({ agentId: 'other', ...fields }))
    t.equal(size(), isThere ? 2 : 1, JSON.stringify(fields))
  }
})
