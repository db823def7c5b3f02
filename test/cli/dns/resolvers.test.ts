// Forwarding queries to upstream resolvers, on loopback.

import { createSocket, Socket as Datagrams } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import t, { type Test } from 'tap'
import { framed } from '../../../src/cli/dns/dns-sockets.ts'
import { forwardTo } from '../../../src/cli/dns/resolvers.ts'
import { listen } from '../../agent/web-servers.ts'
import { replace } from '../in-process.ts'
import { until } from '../daemons.ts'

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

/** A DNS server over TCP. */
async function byStream(t: Test, answer: (socket: Socket) => unknown) {
  return {
    ip,
    port: await listen(
      t,
      createServer(socket => socket.setNoDelay().once('data', () => answer(socket))),
    ),
  }
}

const message = (first: number, second: number, bytes = 12) =>
  Buffer.from([first, second, ...new Uint8Array(bytes - 2)])
const LONG_MS = 60_000

t.test(
  'only a response that matches the query counts, else the next resolver is tried',
  async t => {
    const asked = message(1, 2, 20)
    const right = message(1, 2)
    const forgeries = [message(1, 2, 11), message(9, 2), message(1, 9)]
    const noisy = await byDatagrams(t, () => [...forgeries, right])
    t.strictSame(await forwardTo([noisy], LONG_MS)(asked, 'udp'), right)
    const silent = await byDatagrams(t, () => [])
    await t.rejects(forwardTo([silent, silent], 1)(asked, 'udp'), { message: 'no answer' })

    const slow = await byStream(t, async socket => {
      const bytes = Buffer.concat([framed(right), Buffer.from('more')])
      for (const [from, to] of [
        [0, 1],
        [1, 13],
        [13, 99],
      ]) {
        socket.write(bytes.subarray(from, to))
        await new Promise(resolve => setTimeout(resolve, 2))
      }
    })
    const exact = await byStream(t, socket => socket.write(framed(right)))
    const gone = await byStream(t, socket => socket.end())
    let isClosed = false
    const wrong = await byStream(t, socket =>
      socket.on('close', () => (isClosed = true)).write(framed(forgeries[1]!)),
    )
    t.strictSame(await forwardTo([slow], LONG_MS)(asked, 'tcp'), right)
    t.strictSame(await forwardTo([gone, wrong, exact], LONG_MS)(asked, 'tcp'), right)
    await until(() => isClosed)
    await t.rejects(forwardTo([wrong, gone], LONG_MS)(asked, 'tcp'), { message: 'no answer' })
    await t.rejects(forwardTo([gone, wrong], LONG_MS)(asked, 'tcp'), { message: 'not an answer' })
  },
)

t.test('at most 500 queries are forwarded concurrently', async t => {
  const silent = await byDatagrams(t, () => [])
  // No socket is opened, and each question waits for its time limit.
  replace(t, Datagrams.prototype, 'connect', () => {})
  const forward = forwardTo([silent], 1)
  const ask = () => forward(message(1, 2), 'udp').catch((error: Error) => error.message)
  const ends = await Promise.all(Array.from({ length: 501 }, ask))
  t.strictSame(ends.slice(499), ['no answer', 'too many concurrent queries'])
  t.equal(await ask(), 'no answer')
})

const QUERY = Buffer.alloc(12, 1)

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

t.test('an unresponsive resolver is tried last until it recovers', async t => {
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
