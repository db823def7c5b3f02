// The DNS listener of mesos-dns, on loopback.

import { createSocket, Socket as Datagrams } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'
import t, { type Test } from 'tap'
import { framed, listenForQueries } from '../../../src/cli/dns/dns-sockets.ts'
import { replace } from '../in-process.ts'
import { failureOf } from '../scripted.ts'

const ip = '127.0.0.1'

/** A DNS server over UDP that gives these answers to each question. */
async function byDatagrams(t: Test, answers: (asked: Buffer) => readonly Uint8Array[]) {
  const socket = createSocket('udp4')
  socket.on('message', (asked, { port, address }) => {
    for (const answer of answers(asked)) socket.send(answer, port, address)
  })
  await new Promise<void>(resolve => socket.bind(0, ip, resolve))
  t.teardown(() => socket.close())
  return { ip, port: socket.address().port }
}

t.test('oversized queries are dropped', async t => {
  const asked: string[] = []
  const server = await listenForQueries({ ip, port: 0 }, (bytes, by, reply) => {
    asked.push(`${by} ${bytes.length}`)
    reply(Buffer.from('ok'))
  })
  t.teardown(() => server.close())
  const datagrams = createSocket('udp4')
  t.teardown(() => datagrams.close())
  for (const bytes of [4_097, 4_096]) datagrams.send(new Uint8Array(bytes), server.port, ip)
  t.equal(String((await once(datagrams, 'message'))[0]), 'ok')
  const socket = connect({ host: ip, port: server.port })
  t.teardown(() => socket.destroy())
  for (const bytes of [0, 4_094]) {
    socket.write(framed(new Uint8Array(bytes)))
    t.strictSame([...(await once(socket, 'data'))[0]], [0, 2, ...Buffer.from('ok')])
  }
  socket.write(framed(new Uint8Array(4_095)).subarray(0, 2))
  await once(socket.resume(), 'close')
  t.strictSame(asked, ['udp 4096', 'tcp 0', 'tcp 4094'])
})

t.test('a port that cannot be bound is reported with the cause', async t => {
  const taken = await byDatagrams(t, () => [])
  const refusal = () => listenForQueries(taken, () => {}).catch(failureOf)
  t.equal(await refusal(), `conflict: Another DNS server is listening on ${ip}:${taken.port}.`)
  let code = 'EACCES'
  replace(t, Datagrams.prototype, 'bind', function (this: Datagrams) {
    this.emit('error', Object.assign(new Error('no'), { code }))
  })
  t.equal(await refusal(), `forbidden: No permission to listen on port ${taken.port}.`)
  code = 'EADDRNOTAVAIL'
  t.equal(await refusal(), `unavailable: Cannot listen on ${ip}:${taken.port}: no`)
})

const QUERY = Buffer.alloc(12, 1)

async function echoServer(t: Test, at: string): Promise<number> {
  const server = await listenForQueries({ ip: at, port: 0 }, (message, _, reply) => {
    setImmediate(() => reply(message))
  })
  t.teardown(() => server.close())
  return server.port
}

const onLinux = { skip: process.platform !== 'linux' && 'needs all of 127.0.0.0/8' }

t.test('a reply comes from the address that was queried', onLinux, async t => {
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
