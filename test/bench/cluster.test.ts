// A small version of the task benchmark's cluster.

import t from 'tap'
import { openCluster } from '../../bench/cluster.ts'
import { Scope } from '../../bench/scope.ts'

t.test('every task completes, with the number of messages that the protocol requires', async t => {
  const scope = new Scope()
  t.teardown(() => scope.close())
  const cluster = await openCluster(scope, { agents: 3, frameworks: 2 })
  // Each agent is offered before anything is launched.
  while ((await cluster.count()).offers < 3);
  await cluster.launch()
  await cluster.stop()
  const count = await cluster.count()

  t.ok(count.launched >= 3 * 20, 'all agents were filled')
  t.equal(count.finished, count.launched)
  // RUN_TASK, and for each of two updates: agent → master → scheduler, and its acknowledgement back.
  const perTask = 1 + 2 * 4
  t.ok(count.messages >= perTask * count.launched)
  // An OFFERS event has at least one offer, and each used offer needs one ACCEPT.
  t.ok(count.messages <= perTask * count.launched + 2 * count.offers)
})
