// Subscribing to a server that is silent, down or replaced: retries and log messages.

import t, { type Test } from 'tap'
import { Actor } from '../../src/actors/actor.ts'
import { type Pid, pid } from '../../src/actors/pid.ts'
import { collectingLogger } from '../../src/base/log.ts'
import type { Masters } from '../../src/detector/location.ts'
import { Subscriber } from '../../src/framework/subscriber.ts'
import { Detector } from '../../src/master/leadership/detector.ts'
import { DETECTOR_ID } from '../../src/messages/detector.ts'
import { World } from '../../src/sim/world.ts'
import { FakeZooKeeper } from '../zookeeper/fake-zookeeper.ts'

const [A, B] = ['10.0.0.1:5050', '10.0.0.2:5050']
const [AT_A, AT_B] = [pid('master', A), pid('master', B)]

class Silent extends Actor {
  readonly serves = []
}

/** Notes each attempt. The test gives the answers. */
class Client extends Subscriber {
  readonly serves = []
  readonly asked: { readonly server: Pid; readonly atMs: number }[] = []
  readonly lost: boolean[] = []

  look(masters: Masters): this {
    this.lookFor(masters)
    return this
  }

  answer(from: Pid, heartbeatSeconds?: number): void {
    this.dispatch(() => void this.confirmSubscription(from, heartbeatSeconds))
  }

  end(): void {
    this.terminate()
  }

  hear(from: Pid): boolean {
    return this.believes(from)
  }

  protected override sendSubscribe(): void {
    this.asked.push({ server: this.server, atMs: this.clock.now() })
  }

  protected override connectionLost(wasSubscribed: boolean): void {
    this.lost.push(wasSubscribed)
  }
}

function scene(t: Test, ...living: string[]) {
  const log = collectingLogger('warn')
  const world = new World({ log })
  t.teardown(() => world.stop())
  const boot = (address: string) => {
    const runtime = world.start(address)
    runtime.spawn(new Silent(), 'master')
    return runtime
  }
  const runtimes = living.map(boot)
  const zk = new FakeZooKeeper(world.clock)
  zk.put('/mesos', '')
  const start = async (client: Client) => {
    const runtime = world.start('nat-1:0')
    runtime.spawn(client)
    await world.advance(100)
    return client
  }
  let seen = 0
  /** Warnings since the last look. */
  const warnings = () =>
    log.records
      .slice(seen, (seen = log.records.length))
      .flatMap(({ message, fields: { reason } }) => {
        if (message.startsWith('no master leads')) return []
        return reason ?? message
      })
  let count = 0
  /** Another process leads, as ZooKeeper says. */
  const elect = (leader: Pid) => {
    zk.nodes.delete(`/mesos/json.info_000000000${count++}`)
    const info = { id: `id ${count}`, ip: 0, port: 5050, pid: leader }
    zk.put(`/mesos/json.info_000000000${count}`, JSON.stringify(info))
    return world.advance(20)
  }
  const url = { servers: ['z:2181'], path: '/mesos' }
  const zookeeper = { url, sessionTimeoutMs: 10_000, open: zk.open }
  return { world, runtimes, zk, zookeeper, start, warnings, elect }
}

const pausesOf = ({ asked }: Client) =>
  asked.slice(1).map(({ atMs }, i) => Math.round(atMs - asked[i]!.atMs))

t.test('a silent server is retried every 500 ms, then with backoff', async t => {
  for (const [limitMs, longestMs] of [
    [undefined, 15_000],
    [60_000, 15_000],
    [3_000, 3_000],
  ]) {
    const { world, start } = scene(t, A)
    const client = await start(new Client(AT_A, limitMs))
    await world.advance(90_000)
    t.strictSame(pausesOf(client).slice(0, 6), [500, 500, 500, 500, 506, 759])
    t.equal(pausesOf(client).at(-1), longestMs)
    t.strictSame(client.lost, [])
  }
})

t.test('logs two seconds of silence, repeats twice a minute, and logs the recovery', async t => {
  const { world, start, warnings } = scene(t, A)
  const client = await start(new Client(AT_A))
  await world.advance(1_850)
  t.strictSame(warnings(), [])
  await world.advance(100)
  t.strictSame(warnings(), ['no response yet'])
  await world.advance(29_000)
  t.strictSame(warnings(), [])
  await world.advance(16_000)
  t.strictSame(warnings(), ['no response yet'])
  client.answer(AT_A)
  const { length } = client.asked
  await world.advance(60_000)
  t.strictSame([warnings(), client.asked.length], [['connected'], length])
})

t.test('a connection is logged only after a warning', async t => {
  const { world, start, warnings } = scene(t, A)
  const client = await start(new Client(AT_A))
  const again = async () => {
    client.answer(AT_A)
    await world.advance(1_000)
    world.network.reset(A)
    await world.advance(200)
    return warnings()
  }
  t.strictSame(await again(), ['the connection was lost'])
  t.strictSame(await again(), ['connected'])
  t.strictSame(await again(), [])
  t.strictSame(client.lost, [true, true, true])
})

t.test('an unreachable server is logged as such', async t => {
  const { start, warnings } = scene(t)
  const client = await start(new Client(AT_A))
  t.strictSame([warnings(), client.lost[0]], [['the server does not respond'], false])
})

t.test('the log says what the masters answer, if none of them leads', async t => {
  const { world, runtimes, start, warnings } = scene(t, A)
  runtimes[0]!.spawn(new Detector({ id: 'a', leader: undefined, masters: () => [A] }), DETECTOR_ID)
  const client = await start(new Client().look([A]))
  await world.advance(20_000)
  const why = `no leading master found: ${A} reports no leader; trying again`
  t.strictSame(warnings(), ['no response yet', why])
  await world.advance(35_000)
  t.strictSame(warnings(), [why])
  client.answer(AT_A)
  await world.advance(10)
  t.strictSame(warnings(), ['connected'])
})

t.test('a server that misses three heartbeats is lost in that moment', async t => {
  const { world, start, warnings } = scene(t, A)
  const client = await start(new Client(AT_A))
  t.equal(client.hear(AT_A), false)
  client.answer(AT_A, 2)
  await world.advance(5_000)
  t.equal(client.hear(AT_A), true)
  await world.advance(5_990)
  t.equal(client.hear(AT_B), false)
  t.strictSame(client.lost, [])
  await world.advance(20)
  t.strictSame([client.lost, warnings()], [[true], ['no heartbeat']])
})

t.test('subscribes only when a master leads, and immediately to each new leader', async t => {
  const { world, zk, zookeeper, start, elect } = scene(t, A, B)
  const client = await start(new Client().look(zookeeper))
  t.throws(() => client.server, /a server is known/)
  await elect(AT_A)
  await elect(AT_A)
  await elect(AT_B)
  const servers = () => client.asked.splice(0).map(({ server }) => server)
  t.strictSame([servers(), client.lost], [[AT_A, AT_B], []])
  world.crash(A)
  client.answer(AT_B)
  await world.advance(1_000)
  await elect(AT_B)
  t.strictSame(client.lost, [], 'the end of an earlier leader does not matter')
  await elect(AT_A)
  t.equal(client.lost[0], true)
  client.end()
  await world.advance(10)
  t.equal(zk.sessions.size, 0)
})

t.test('an answer of a master that led before holds only until the leader answers', async t => {
  const { world, zookeeper, start, elect } = scene(t, A, B)
  const client = await start(new Client().look(zookeeper))
  await elect(AT_B)
  const lostAfter = async (...answers: Pid[]) => {
    for (const from of answers) client.answer(from)
    await world.advance(10)
    return client.lost.splice(0)
  }
  t.strictSame(await lostAfter(AT_A, AT_A, pid('master', '10.0.0.3:5050')), [])
  t.strictSame(await lostAfter(AT_B, AT_B), [true])
  t.strictSame(await lostAfter(AT_B, AT_B, AT_A), [])
})

t.test(
  'a master that uses another name than the configured one keeps its subscription',
  async t => {
    const { world, runtimes, start } = scene(t, A, B)
    const client = await start(new Client().look([A]))
    client.answer(AT_B)
    const leader = { id: 'b', ip: 0, port: 5050, pid: AT_B }
    for (const [i, id] of ['a', 'b'].entries())
      runtimes[i]!.spawn(new Detector({ id, leader, masters: () => [] }), DETECTOR_ID)
    await world.advance(20_000)
    t.strictSame([client.server, client.lost], [AT_A, []])
  },
)
