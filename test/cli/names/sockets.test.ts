// The sockets of mesos-dns with unusual clients and broken resolvers, all on loopback.

import { createSocket, Socket as Datagrams } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'
import t, { type Test } from 'tap'
import { framed, listenForQueries } from '../../../src/cli/dns/dns-sockets.ts'
import { defaultAccount } from '../../../src/cli/dns/proxy-file.ts'
import { forwardTo } from '../../../src/cli/dns/resolvers.ts'
import { replace } from '../here.ts'
import { until } from '../running.ts'

const ip = '127.0.0.1'
const QUERY = Buffer.alloc(12, 1)
const LONG_MS = 60_000

async function echoServer(t: Test, at: string): Promise<number> {
  const server = await listenForQueries({ ip: at, port: 0 }, (message, _, reply) => {
    setImmediate(() => reply(message))
  })
  t.teardown(() => server.close())
  return server.port
}

const onLinux = { skip: process.platform !== 'linux' && 'needs all of 127.0.0.0/8' }

t.test('a reply comes from the address that was asked', onLinux, async t => {
  const port = await echoServer(t, '0.0.0.0')
  for (const address of [ip, '127.0.1.1', '127.0.0.2', '127.0.1.1']) {
    const client = createSocket('udp4')
    t.teardown(() => client.close())
    client.connect(port, address, () => client.send(QUERY))
    t.match((await once(client, 'message'))[1], { address, port })
  }
})

t.test('a query from port 0 is dropped, and a late reply is harmless', async t => {
  const sockets: Datagrams[] = []
  const bind = Reflect.get(Datagrams.prototype, 'bind')
  replace(t, Datagrams.prototype, 'bind', function (this: Datagrams, ...args: never[]) {
    sockets.push(this)
    return bind.apply(this, args as never)
  })
  const replies: ((answer: Uint8Array) => void)[] = []
  const server = await listenForQueries({ ip, port: 0 }, (_, __, reply) => replies.push(reply))
  for (const port of [0, server.port]) sockets[0]!.emit('message', QUERY, { address: ip, port })
  t.equal(replies.length, 1)
  server.close()
  await once(sockets[0]!, 'close')
  t.doesNotThrow(() => replies[0]!(QUERY))
})

t.test('a client that sends many queries and closes its side gets all answers', async t => {
  const queries = Buffer.concat(Array.from({ length: 1_000 }, () => framed(QUERY)))
  const socket = connect({ host: ip, port: await echoServer(t, ip) }).end(queries)
  t.ok(Buffer.concat(await socket.toArray()).equals(queries))
})

/** Answers with `rcode`, and its `mark` as the last byte. It is silent without a code. */
async function resolver(t: Test, mark: number, rcode?: number) {
  const socket = createSocket('udp4').bind(0, ip)
  t.teardown(() => socket.close())
  await once(socket, 'listening')
  const made = { ip, port: socket.address().port, rcode, queries: 0 }
  socket.on('message', (query, from) => {
    made.queries++
    if (made.rcode === undefined) return
    socket.send(query.fill(made.rcode, 3, 4).fill(mark, 11), from.port, from.address)
  })
  return made
}

t.test('a failure code leads to the next resolver, and NXDOMAIN does not', async t => {
  const second = await resolver(t, 2, 0)
  for (const rcode of [2, 4, 5]) {
    const first = await resolver(t, 1, rcode)
    t.equal((await forwardTo([first, second], LONG_MS)(QUERY, 'udp'))[11], 2)
    t.equal((await forwardTo([first], LONG_MS)(QUERY, 'udp'))[3], rcode)
  }
  const resolvers = [await resolver(t, 1, 3), await resolver(t, 2)]
  t.equal((await forwardTo(resolvers, LONG_MS)(QUERY, 'udp'))[3], 3)
})

t.test('a silent resolver is asked last until it answers again', async t => {
  const [first, second] = [await resolver(t, 1), await resolver(t, 2, 0)]
  const forward = forwardTo([first, second], 1_000)
  const mark = async () => (await forward(QUERY, 'udp'))[11]
  for (let n = 0; n < 20; n++) t.equal(await mark(), 2)
  t.ok(first.queries < 20)
  first.rcode = 0
  await until(async () => (await mark()) === 1)
})

t.test('a resolver that cannot be connected to is an error', async t => {
  replace(t, Datagrams.prototype, 'connect', function (this: Datagrams) {
    setImmediate(() => this.emit('error', new Error('ENETUNREACH')))
  })
  await t.rejects(forwardTo([{ ip, port: 1 }], LONG_MS)(QUERY, 'udp'), { message: 'ENETUNREACH' })
})

t.test("HAProxy gives up root, unless the file is an ordinary user's own", async t => {
  let uid = 0
  replace(t, process, 'getuid', () => uid)
  const account = /^(user haproxy,group haproxy|uid 65534,gid 65534)/
  t.match(String(await defaultAccount('/home/ann/h.cfg')), account)
  uid = 1_000
  t.match(String(await defaultAccount('/etc/haproxy/haproxy.cfg')), account)
  t.strictSame(await defaultAccount('/home/ann/h.cfg'), [])
})
