// Processes with one scheduler between them that find each other, and elect their leader, through ZooKeeper (a fake one).

import t from 'tap'
import { bodyText } from '../../src/actors/http.ts'
import type { Address } from '../../src/actors/pid.ts'
import { HOSTS, SESSION_MS, Trio } from './trio.ts'

async function started(): Promise<Trio> {
  const trio = new Trio({ usesZooKeeper: true })
  for (const host of HOSTS) trio.start(host)
  await trio.world.until(() => trio.leader !== undefined, 'a leader')
  return trio
}

const countOf = async (trio: Trio, host: Address): Promise<number> =>
  (JSON.parse(bodyText(await trio.ask(host))) as { value: number }).value

t.test('records outlive the leader, and any process answers for it', async t => {
  const trio = await started()
  const first = trio.leader!
  const [standby, other] = HOSTS.filter(host => host !== first) as [Address, Address]
  t.match(await trio.ask(standby), { status: 200, headers: { 'x-leader': first } })
  t.equal(await countOf(trio, other), 2)

  trio.crash(first)
  await trio.world.until(() => trio.leader !== undefined, 'another leader', 2 * SESSION_MS)
  t.not(trio.leader, first)
  t.equal(await countOf(trio, standby), 3)
  t.equal(await countOf(trio, other), 4)

  trio.start(first)
  await trio.world.advance(SESSION_MS)
  t.equal(await countOf(trio, first), 5, 'one that comes back stands by')
  t.strictSame(trio.world.fatalities, [])
  await trio.world.stop()
})

t.test('a leader that ZooKeeper does not hear ends before another one leads', async t => {
  const trio = await started()
  const first = trio.leader!
  trio.leader = undefined
  const ended = () => trio.world.fatalities.length > 0
  for (const session of trio.zk.sessions) {
    // A session that owns the oldest node is the leader's.
    const [oldest] = trio.zk.childrenOf('/shared/counter-leader').toSorted()
    const node = trio.zk.nodes.get(`/shared/counter-leader/${oldest}`)!
    if (node.owner === session.id) session.isCut = true
  }
  await trio.world.until(ended, 'the leader ends', 2 * SESSION_MS)
  t.equal(trio.leader, undefined)
  t.match(trio.world.fatalities, [
    { error: { message: /^ZooKeeper may have elected another scheduler/ } },
  ])
  await trio.world.until(() => trio.leader !== undefined, 'another leader', 2 * SESSION_MS)
  t.not(trio.leader, first)
  await trio.world.stop()
})

t.test('other schedulers and masters may have the same path', async t => {
  const trio = await started()
  t.strictSame(trio.zk.childrenOf('/shared'), ['counter-log', 'counter-leader'])
  t.equal(trio.zk.childrenOf('/shared/counter-log').length, 3)
  t.equal(trio.zk.childrenOf('/shared/counter-leader').length, 3)
  await trio.world.stop()
})

t.test('a surplus process exits with a reason; a replacement stays', async t => {
  const trio = await started()
  trio.start('10.0.0.4:80')
  await trio.world.advance(3 * SESSION_MS)
  t.match(trio.world.fatalities, [
    { error: { message: /^A quorum of 2 allows 3 schedulers, but ZooKeeper lists 4/ } },
  ])
  trio.crash(HOSTS.find(host => host !== trio.leader)!)
  trio.start('10.0.0.5:80')
  await trio.world.advance(3 * SESSION_MS)
  t.equal(trio.world.fatalities.length, 1)
  t.equal(await countOf(trio, '10.0.0.5:80'), 1)
  await trio.world.stop()
})

t.test('a node that is older and has no address names no leader', async t => {
  for (const text of ['no address', 'x'.repeat(70_000)]) {
    const trio = new Trio({ usesZooKeeper: true })
    trio.zk.put('/shared/counter-leader/process_-0000000001', text)
    trio.start(HOSTS[0])
    await trio.world.advance(1_000)
    t.equal((await trio.ask(HOSTS[0])).status, 503)
    await trio.world.stop()
  }
})
