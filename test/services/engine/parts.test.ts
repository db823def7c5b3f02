// Small parts of the engine: when offers are asked for, how instances are killed, and who runs on every agent.

import t from 'tap'
import { WITHOUT_DELAY } from '../../../src/messages/kill-delay.ts'
import type { OfferOperation } from '../../../src/messages/operation.ts'
import { agentsIn } from '../../../src/services/deployment/agent-count.ts'
import { Appetite } from '../../../src/services/placement/demand.ts'
import { ServiceState } from '../../../src/services/state/state.ts'
import type { Wanted } from '../../../src/services/reconcile/reconciler.ts'
import { Everywhere } from '../../../src/services/state/global-apps.ts'
import { killPolicy } from '../../../src/services/reconcile/kill-policy.ts'
import { OfferNotes } from '../../../src/services/state/offer-notes.ts'
import { isKillUnheard, stillWanted } from '../../../src/services/engine/orders.ts'
import { Pace } from '../../../src/services/reconcile/pace.ts'
import { Reviver } from '../../../src/services/engine/reviver.ts'
import { OfferedAgents } from '../../../src/services/state/offered-agents.ts'
import type { App } from '../../../src/services/model/app.ts'
import type { Instance } from '../../../src/services/model/instance.ts'
import { offerOf } from '../placement/given.ts'
import { appOf, CHECK, ILL, instanceOf, NOW, V2 } from '../reconcile/samples.ts'

function plant(books: ServiceState, ...apps: readonly App[]): ServiceState {
  books.plant({ ...books.tree, apps: new Map(apps.map(app => [app.id, app])) })
  return books
}

t.test('offers are asked for when an app wants more than before, or another version', async t => {
  const appetite = new Appetite()
  const app = appOf()
  const look = (wanted: Partial<Wanted>) =>
    appetite.look(
      new Map([['/web', { app, start: 2, resume: [], sinceMs: 0, ...wanted } as Wanted]]),
      0,
      NOW,
    )
  const steps: readonly (readonly [Partial<Wanted>, string])[] = [
    [{}, 'more'],
    [{}, 'enough'],
    [{ resume: [instanceOf()] }, 'more'],
    [{}, 'enough'],
    [{ heldUntilMs: NOW + 1 }, 'none'],
    [{ heldUntilMs: NOW }, 'more'],
    [{ app: appOf() }, 'more'],
    [{}, 'more'],
  ]
  for (const [wanted, expected] of steps) t.equal(look(wanted), expected)
  appetite.forget()
  t.equal(look({}), 'more')
})

t.test('offers are wanted to give volumes back, and to see agents that come', async t => {
  const appetite = new Appetite()
  const looks = [1, 1, 2, 1, 0, 1].map(abandoned => appetite.look(new Map(), abandoned, NOW))
  t.strictSame(looks, ['more', 'enough', 'more', 'enough', 'none', 'more'])
  appetite.forget()
  t.equal(appetite.look(new Map(), 1, NOW), 'more')
  t.equal(appetite.look(new Map(), 0, NOW, true), 'enough')
})

t.test('the master is told once that no offers are wanted, and again if it forgets', async t => {
  const said: string[] = []
  const reviver = new Reviver({
    now: () => 0,
    delay: () => ({ cancel: () => {} }),
    offers: () => 0,
    revive: () => said.push('revive'),
    suppress: () => said.push('suppress'),
  })
  const follow = (appetite: 'more' | 'enough' | 'none') => {
    reviver.follow(appetite)
    return said.splice(0).join()
  }
  const appetites = ['enough', 'more', 'none', 'none', 'enough', 'enough', 'none'] as const
  t.strictSame(appetites.map(follow), ['', 'revive', 'suppress', '', 'revive', '', 'suppress'])
  reviver.forget()
  t.equal(follow('none'), 'suppress')
})

t.test('a pause of a millisecond between rounds is kept', async t => {
  const pace = new Pace()
  pace.took(0, 1)
  t.equal(pace.restMs(9), 1)
})

t.test('notes about offers are kept only for apps that still wait', async t => {
  const notes = new OfferNotes()
  for (const id of ['/a', '/b']) notes.used(id, NOW)
  notes.keepOnly(new Map([['/a', 1]]))
  t.match(notes.of('/a'), { processed: 1, lastProcessed: 1, unused: 0 })
  t.equal(notes.of('/b'), undefined)
})

t.test('agents are counted with those that may come back', async t => {
  const some = {
    'master/slaves_connected': 1,
    'master/slaves_disconnected': 2,
    'master/slaves_unreachable': 4,
  }
  t.equal(agentsIn({ ...some, 'master/slaves_expected': 8 }), 15)
  t.equal(agentsIn(some), undefined)
  t.equal(agentsIn(null), undefined)
})

t.test('a kill is unheard until the task says that it is being killed', async t => {
  const killed = { goal: 'stop', killedAtMs: NOW } as const
  t.equal(isKillUnheard(instanceOf(killed)), true)
  const others: readonly Partial<Instance>[] = [
    { goal: 'stop' },
    { ...killed, goal: 'expunge' },
    { ...killed, state: 'TASK_KILLING' },
    { ...killed, state: 'TASK_UNREACHABLE' },
  ]
  for (const fields of others) t.equal(isKillUnheard(instanceOf(fields)), false)
})

t.test('a launch is left out if its instance has ended, or has another task by now', async t => {
  const [running, ending] = [instanceOf(), instanceOf({ goal: 'stop' })]
  const launch = (...ids: string[]) =>
    ({
      type: 'LAUNCH',
      launch: { task_infos: ids.map(value => ({ task_id: { value } })) },
    }) as unknown as OfferOperation
  const wanted = [{ type: 'RESERVE', reserve: {} } as OfferOperation, launch(running.taskId)]
  const unwanted = [
    launch(running.taskId, ending.taskId),
    launch(`${running.id}._app.2`),
    launch(instanceOf().taskId),
  ]
  const instances = new Map([running, ending].map(it => [it.id, it]))
  t.strictSame(stillWanted([...wanted, ...unwanted], instances), wanted)
})

t.test('only an instance that clients may still use gets a delay before its end', async t => {
  const portDefinitions = [{ port: 80, protocol: 'tcp', labels: {} }] as const
  const books = plant(new ServiceState(new Map()), appOf({ portDefinitions }))
  plant(books, appOf({ portDefinitions, healthChecks: [CHECK] }, V2))
  const policy = (fields: Partial<Instance>) =>
    killPolicy(books, instanceOf(fields), { shutdownDelayMs: 2_000 })
  t.strictSame(policy({}), { shutdown_delay: { nanoseconds: 2e9 } }, 'it has no checks of its own')
  t.equal(policy({ version: V2, health: [ILL] }), WITHOUT_DELAY)
  t.equal(policy({ appId: '/gone' }), WITHOUT_DELAY)
  t.equal(policy({ state: 'TASK_KILLING' }), undefined)
})

const labels = { MARATHON_ON_EVERY_AGENT: 'true' }

function everywhereWith(fields: Partial<App> = {}) {
  const app = appOf({ labels, ...fields })
  const books = plant(new ServiceState(new Map()), app)
  const agents = new OfferedAgents()
  const everywhere = new Everywhere(books, agents)
  const size = (nowMs = NOW) => everywhere.sized(app, nowMs).instances
  return { app, books, agents, everywhere, size }
}

t.test('an app on every agent counts the agents that suit it', async t => {
  const { app, books, agents, everywhere, size } = everywhereWith({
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
  plant(books, ...others)
  t.strictSame(everywhere.ids, [])
  for (const other of others) t.equal(everywhere.sized(other, NOW), other)
})

t.test('an app that is removed and comes again counts its agents anew', async t => {
  const { books, agents, everywhere, size } = everywhereWith()
  agents.offered([offerOf('a'), offerOf('b')], NOW)
  t.equal(size(), 2)
  for (const id of ['S-a', 'S-b']) agents.lost(id)
  plant(books)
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
    const { books, size } = everywhereWith({ unreachableStrategy })
    books.put(instanceOf())
    books.put(instanceOf({ agentId: 'other', ...fields }))
    t.equal(size(), isThere ? 2 : 1, JSON.stringify(fields))
  }
})
