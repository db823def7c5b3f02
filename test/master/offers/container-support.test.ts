// Offers carry what the agent can run.

import t from 'tap'
import { bodyText } from '../../../src/actors/http.ts'
import { Cluster } from '../cluster.ts'

t.test('a change of container support replaces open offers and clears refusals', async t => {
  const c = await Cluster.start()
  const agent = await c.registered({ containerSupport: ['mesos'] })
  const scheduler = await c.subscribed()
  t.strictSame((await c.offer(scheduler)).container_support, ['mesos'])
  agent.options.containerSupport = ['docker']
  await c.reregister(agent)
  const second = await c.offer(scheduler)
  t.strictSame(second.container_support, ['docker'])
  scheduler.decline([second], 1e6)
  await c.settle()
  agent.options.containerSupport = undefined
  await c.reregister(agent)
  const beforeMs = c.world.clock.now()
  t.notOk('container_support' in (await c.offer(scheduler)), 'an older agent does not tell')
  t.ok(c.world.clock.now() - beforeMs < 1e6, 'in virtual time')
})

t.test('the HTTP API does not expose container support', async t => {
  const c = await Cluster.start({ http: true })
  await c.registered({ containerSupport: ['mesos'] })
  t.notOk('container_support' in (await c.offer(await c.subscribed())))
  for (const answer of [await c.get('/state'), await c.call('GET_STATE')]) {
    t.match(bodyText(answer), /-O0/)
    t.notMatch(bodyText(answer), /container_?support/i)
  }
})
