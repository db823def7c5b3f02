// Flags that restrict which agents and frameworks are admitted, and how many agents may be removed.

import t from 'tap'
import { RemovalRateLimiter } from '../../../src/master/agents/removal-rate.ts'
import { MemoryDisk } from '../../../src/sim/memory-storage.ts'
import { Cluster } from '../cluster.ts'

t.test('only whitelisted agents are offered, and the whitelist is reloaded', async t => {
  let hosts = 'host-1\n'
  const read = () => (hosts === '' ? Promise.reject(new Error('gone')) : Promise.resolve(hosts))
  const c = await Cluster.start({ whitelist: read })
  const [first, second] = [await c.registered(), await c.registered()]
  await c.subscribed()
  await c.world.advance(10_000)
  const offered = () => [...c.masterContext.state.offers.values()].map(({ agentId }) => agentId)
  t.strictSame(offered(), [first.id])
  hosts = 'host-2 host-3'
  await c.world.advance(10_000)
  t.strictSame(offered(), [second.id])
  hosts = ''
  await c.world.advance(30_000)
  t.strictSame(offered(), [second.id], 'an unreadable file changes nothing')
  t.equal(c.log.messages('error').length, 1, 'the log says so once')
  await c.world.stop()
})

t.test('agents without a domain and frameworks with unlisted roles are refused', async t => {
  const c = await Cluster.start({ flags: { require_agent_domain: 'true', roles: 'ads' } })
  const agent = c.agent()
  agent.register()
  await c.settle()
  t.equal(c.masterContext.state.agents.size, 0)
  t.match(c.log.messages('warn'), ['agent refused, shutting it down'])
  await c.subscribed({ role: 'ads' })
  await c.subscribed()
  const other = c.scheduler({ role: 'batch' })
  other.subscribe()
  await c.settle()
  const [error] = other.of('ERROR')
  t.match(error?.error.message, /Roles .*batch.* are not present in the master's --roles/)
  await c.world.stop()
})

t.test('agents that fail together are marked unreachable at the limited rate', async t => {
  const c = await Cluster.start({ flags: { agent_removal_rate_limit: '1/10mins' } })
  const agents = [await c.registered(), await c.registered(), await c.registered()]
  for (const agent of agents) agent.answersPings = false
  const left = () => c.masterContext.state.agents.size
  await c.world.advance(120_000)
  t.equal(left(), 2)
  await c.world.advance(400_000)
  t.equal(left(), 2)
  // The second answers again before its turn.
  for (const agent of agents) agent.answersPings = true
  await c.world.advance(3_600_000)
  t.equal(left(), 2)
  t.match(await c.json('/metrics/snapshot'), {
    'master/slave_unreachable_scheduled': 3,
    'master/slave_unreachable_completed': 1,
    'master/slave_unreachable_canceled': 2,
  })
  await c.world.stop()
})

t.test('agents that recover do not count against the rate limit', async t => {
  const c = await Cluster.start({ flags: { agent_removal_rate_limit: '1/10mins' } })
  const agents = [await c.registered(), await c.registered(), await c.registered()]
  for (const agent of agents) agent.answersPings = false
  await c.world.advance(120_000)
  agents[1]!.answersPings = true
  await c.world.advance(600_000)
  t.strictSame([...c.masterContext.state.agents.keys()], [agents[1]!.id])
  await c.world.stop()
})

t.test('a master that would remove too many agents exits instead', async t => {
  const disk = new MemoryDisk()
  const c = await Cluster.start({ disk, flags: { recovery_agent_removal_limit: '55%' } })
  const agents = [await c.registered(), await c.registered(), await c.registered()]
  for (const agent of agents.slice(1)) c.world.crash(agent.runtime.address)
  await c.failover()
  await c.reregister(agents[0]!)
  await c.world.advance(601_000)
  const [fatality] = c.world.fatalities
  t.match(fatality, { actor: 'master@10.0.0.1:5050' })
  t.match(String(fatality?.error), /2 of 3 agents did not reregister.* allows 55%/)
})

t.test('the rate limiter spaces its permits', async t => {
  const pace = new RemovalRateLimiter({ count: 2, perMs: 1_000 })
  t.strictSame(
    [0, 0, 100, 5_000, 5_100].map(ms => pace.take(ms)),
    [0, 500, 400, 0, 400],
  )
  t.equal(pace.waitMs(5_100, 3), 1_900)
  t.equal(new RemovalRateLimiter(undefined).take(5), 0)
})
