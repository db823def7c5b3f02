// Rounds of offers and of upkeep, when there are many.

import t from 'tap'
import { SeededRandom } from '../../src/base/random.ts'
import { ServiceState } from '../../src/services/state/state.ts'
import { Caretaker } from '../../src/services/reconcile/reconciler.ts'
import { Pace } from '../../src/services/reconcile/pace.ts'
import { Placements } from '../../src/services/placement/offers.ts'
import { Reviver } from '../../src/services/engine/reviver.ts'
import { DEFAULT_SETTINGS } from '../../src/services/state/settings.ts'
import { OfferedAgents } from '../../src/services/state/offered-agents.ts'
import { Services } from './services.ts'
import { appWith, NOW_MS, offerOf } from './placement/given.ts'

/** An app that wants so many instances, and whoever places them. */
function wanting(instances: number) {
  const app = appWith({ instances, cpus: 0.1, mem: 32 })
  const books = new ServiceState(new Map())
  books.plant({ ...books.tree, apps: new Map([[app.id, app]]) })
  const agents = new OfferedAgents()
  const caretaker = new Caretaker(books, DEFAULT_SETTINGS, agents)
  caretaker.settle(NOW_MS)
  const placements = new Placements(books, DEFAULT_SETTINGS, new SeededRandom(1), agents)
  const offer = (...hosts: readonly string[]) => {
    const offers = hosts.map(host => offerOf(host))
    const spaces = agents.offered(offers, NOW_MS)
    const placed = placements.place(spaces, caretaker.queue, NOW_MS)
    for (const [id, left] of placed.left) caretaker.placed(id, left)
    return placed
  }
  return { app, books, caretaker, offer }
}

t.test('offers that come before the next decision get only what is left', t => {
  const { books, caretaker, offer } = wanting(6)
  offer('h1')
  t.equal(books.instances.size, 5, 'one offer gets five instances at most')
  offer('h2', 'h3')
  t.equal(books.instances.size, 6)
  t.equal(caretaker.queue.size, 0)
  offer('h4')
  t.equal(books.instances.size, 6)
  t.strictSame(caretaker.settle(NOW_MS).kills, [])
  const { isCut } = wanting(11).offer('h1', 'h2')
  t.equal(isCut, false)
  t.end()
})

t.test('the rest of an offer is asked for at once, unless more agents may come', async t => {
  const bed = new Services({ agents: 6, resources: 'cpus:8;mem:8192;ports:[31000-32000]' })
  await bed.advance(2_000)
  await bed.ask('POST', '/v2/apps', { id: '/web', cmd: 'serve', cpus: 0.1, mem: 32, instances: 90 })
  await bed.advance(900)
  t.equal((await bed.running('/web')).length, 90)
  await bed.stop()
})

t.test('of several changes of a record only the last one is stored', t => {
  const { books, offer } = wanting(1)
  books.takeChanges()
  offer('h1')
  const [instance] = books.instances.values()
  books.put({ ...instance!, state: 'TASK_RUNNING' })
  t.match(books.takeChanges(), [{ table: 'instances', value: { state: 'TASK_RUNNING' } }])
  books.put({ ...instance!, state: 'TASK_KILLING' })
  books.remove(instance!)
  t.strictSame(books.takeChanges(), [{ table: 'instances', key: instance!.id }])
  t.end()
})

t.test('all offers are asked for again only when there was time for those before', t => {
  let nowMs = 1_000
  let asked = 0
  let later: { readonly ms: number; readonly run: () => void } | undefined
  const reviver = new Reviver({
    now: () => nowMs,
    delay: (ms, run) => {
      later = { ms, run }
      return { cancel: () => {} }
    },
    offers: () => 200,
    revive: () => asked++,
    suppress: () => {},
  })
  reviver.ask()
  t.equal(asked, 1)
  nowMs += 50
  reviver.ask()
  reviver.ask()
  t.equal(asked, 1)
  t.equal(later?.ms, 150)
  nowMs += 150
  later?.run()
  t.equal(asked, 2)
  reviver.ask()
  reviver.follow('none')
  nowMs += 200
  later?.run()
  t.equal(asked, 2, 'nothing is wanted any more')
  reviver.follow('enough')
  t.equal(asked, 3)
  t.end()
})

t.test('long rounds of upkeep leave most of the time to others', t => {
  const pace = new Pace()
  t.equal(pace.restMs(1_000), 0)
  pace.took(1_000, 1_000.05)
  t.equal(pace.restMs(1_000.05), 0, 'a short one is followed by the next at once')
  pace.took(1_000, 1_010)
  t.equal(pace.restMs(1_010), 90)
  t.equal(pace.restMs(1_200), 0)
  t.end()
})
