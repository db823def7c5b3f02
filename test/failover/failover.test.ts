// Three replicas of one scheduler: replicated records, and requests to standbys.

import t from 'tap'
import { bodyText } from '../../src/actors/http.ts'
import { type Address, pid } from '../../src/actors/pid.ts'
import { LogService, Reader } from '../../src/log/log.ts'
import { BIG, HOSTS, Trio } from './trio.ts'

t.test('records outlive the leader, and any process answers for it', async t => {
  const trio = new Trio()
  for (const host of HOSTS) trio.start(host)
  await trio.world.until(() => trio.runtimes.get(HOSTS[2])!.delegate === 'relay', 'a standby')
  t.equal((await trio.ask(HOSTS[2])).status, 503, 'nobody leads yet')
  await trio.world.until(() => trio.leader !== undefined, 'a leader')
  const first = trio.leader!
  const [standby, other] = HOSTS.filter(host => host !== first) as [Address, Address]
  const answer = await trio.ask(standby, 'hello')
  t.match(answer, { status: 200, headers: { 'x-leader': first } })
  t.match(JSON.parse(bodyText(answer)), { value: 1, method: 'POST', text: 'hello' })
  t.match(JSON.parse(bodyText(await trio.ask(first))), { value: 2 })

  const endless = await trio.ask(standby, '', { accept: 'text/event-stream' })
  t.match(endless, { status: 302, headers: { location: `http://${first}/count?a=b` } })

  trio.crash(first)
  await trio.world.until(() => trio.leader !== undefined, 'another leader')
  t.not(trio.leader, first)
  t.match(JSON.parse(bodyText(await trio.ask(other))), { value: 3, texts: [''] })

  trio.start(first)
  await trio.world.until(() => trio.runtimes.get(first)!.delegate === 'relay', 'a new standby')
  // A lease is renewed within a second, and tells the new member who leads.
  await trio.world.advance(1_000)
  t.match(JSON.parse(bodyText(await trio.ask(first))), { value: 4 })
  await trio.world.stop()
})

t.test('a page may be opened under a name that only the standby has', async t => {
  const trio = new Trio()
  for (const host of HOSTS) trio.start(host)
  for (const [host, runtime] of trio.runtimes) runtime.installHostNames([`node-${host[7]}`])
  await trio.world.until(() => trio.leader !== undefined, 'a leader')
  const standby = HOSTS.find(host => host !== trio.leader)!
  const from = (name: string) => ({ host: `${name}:80`, origin: `http://${name}` })
  const own = await trio.ask(standby, 'hello', from(`node-${standby[7]}`))
  t.match(own, { status: 200, headers: { 'x-leader': trio.leader } })
  t.equal((await trio.ask(standby, 'hello', from('stranger'))).status, 403)
  await trio.world.stop()
})

t.test('the log is compacted while records change, and loses none', async t => {
  const trio = new Trio()
  for (const host of HOSTS) trio.start(host)
  await trio.world.until(() => trio.leader !== undefined, 'a leader')
  // The log is shortened after a thousand changes. The last request comes while that goes on.
  for (const text of ['one', 'two', 'many', 'last']) await trio.ask(trio.leader!, text)
  await trio.world.advance(1_000)
  const log = trio.runtimes.get(trio.leader!)!.ref(LogService, pid('log(1)', trio.leader!))
  let begin = 0
  void log.ask('range', {}).then(range => (begin = range.begin))
  await trio.world.until(() => begin > 0, 'the range of the log')
  t.ok(begin > 3, 'old entries are gone')
  trio.crash(trio.leader!)
  await trio.world.until(() => trio.leader !== undefined, 'another leader')
  t.match(JSON.parse(bodyText(await trio.ask(trio.leader!))), { value: 5, texts: ['last'] })
  await trio.world.stop()
})

t.test('a log with large records is compacted in entries that fit into messages', async t => {
  const trio = new Trio()
  for (const host of HOSTS) trio.start(host)
  await trio.world.until(() => trio.leader !== undefined, 'a leader')
  for (const text of ['big 1', 'big 2', 'big 3', 'many']) await trio.ask(trio.leader!, text)
  await trio.world.advance(1_000)
  const leader = trio.leader!
  const reader = new Reader(trio.runtimes.get(leader)!.ref(LogService, pid('log(1)', leader)))
  let sizes: number[] = []
  const read = async () => {
    const { begin, end } = await reader.learned()
    sizes = (await reader.read(begin, end)).map(({ bytes }) => Math.round(bytes.length / BIG))
  }
  void read()
  await trio.world.until(() => sizes.length > 0, 'the entries')
  t.strictSame(sizes, [0, 1, 1, 1], 'a mark, and one large record in each entry')
  await trio.world.stop()
})

t.test('changes that are too large are refused, and the process goes on', async t => {
  const trio = new Trio()
  for (const host of HOSTS) trio.start(host)
  await trio.world.until(() => trio.leader !== undefined, 'a leader')
  const refused = await trio.ask(trio.leader!, 'huge')
  t.match(refused, {
    status: 413,
    body: /^The record 'huge' of 'texts' .* 66060305 bytes, and the limit is 66059264 bytes \(about 63 MiB\)$/,
  })
  t.equal((await trio.ask(trio.leader!)).status, 200)
  await trio.world.stop()
})

t.test('a process is notified when its scheduler stops, so that it can step down', async t => {
  const trio = new Trio()
  for (const host of HOSTS) trio.start(host)
  await trio.world.until(() => trio.leader !== undefined, 'a leader')
  await trio.ask(trio.leader!)
  t.strictSame(trio.ended, [])
  await trio.ask(trio.leader!, 'end')
  t.strictSame(trio.ended, [trio.leader])
  await trio.world.stop()
})
