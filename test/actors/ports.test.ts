// Asking a port of this machine, declining an upgrade, and the ends of a WebSocket.

import { EventEmitter, once } from 'node:events'
import { createServer, type IncomingMessage, type Server } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { PassThrough } from 'node:stream'
import t, { type Test } from 'tap'
import { WebSocket } from 'ws'
import { BROKEN, type Channel } from '../../src/actors/peers/transport.ts'
import { connects, replyOf, statusOf } from '../../src/actors/system/ask-port.ts'
import { declineUpgrade } from '../../src/actors/system/declined-upgrade.ts'
import { HttpServer } from '../../src/actors/system/http-server.ts'
import { WebSocketTransport } from '../../src/actors/system/websocket-transport.ts'
import { deferred } from '../../src/base/deferred.ts'

const host = '127.0.0.1'

t.test('a page is asked for its status and the beginning of its body', async t => {
  const silent = deferred()
  const server = createServer(({ url, headers }, response) => {
    if (url === '/silent') return silent.resolve()
    if (url === '/bare') return void response.writeHead(302, { location: '/' }).end('moved')
    const padding = url === '/padded' ? { padding: 'x'.repeat(16 * 1024) } : {}
    response.writeHead(201, { 'content-type': 'text/plain', ...padding })
    // The body never ends.
    response.write(`${headers['user-agent']} ${headers.accept} `)
    response.write(`${headers.connection} and more`)
  }).listen(0, host)
  t.teardown(() => (server.close(), server.closeAllConnections()))
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const page = (path: string) => ({ scheme: 'http', host, port, path, client: 'me' }) as const
  const stop = new AbortController()
  const { signal } = stop
  t.strictSame(await replyOf(page('/'), signal, { bytes: 12 }), {
    status: 201,
    contentType: 'text/plain',
    body: 'me */* close',
  })
  t.strictSame(await replyOf(page('/bare'), signal, { bytes: 99 }), { status: 302, body: 'moved' })
  const socket = connect(port, host)
  t.equal(await statusOf(page('/'), signal, socket), 201)
  t.ok(socket.bytesWritten > 0, 'a given socket is used')
  await t.rejects(statusOf(page('/padded'), signal), { code: 'HPE_HEADER_OVERFLOW' })
  t.equal(await connects({ host, port }, signal), true)
  const asked = statusOf(page('/silent'), signal)
  await silent.promise
  const connecting = connects({ host, port }, signal)
  stop.abort()
  await t.rejects(asked, { name: 'AbortError' })
  t.equal(await connecting, false)
})

t.test('a declined upgrade comes again as the same request, without the question', async t => {
  const [server, socket] = [new EventEmitter(), new PassThrough()]
  const rawHeaders = [
    'Host',
    'h',
    'Connection',
    'keep-alive, Upgrade , HTTP2-Settings',
    'Upgrade',
    'h2c',
    'HTTP2-Settings',
    'x',
    'Via',
    'upgrade',
  ]
  const request = { method: 'POST', url: '/a', httpVersion: '1.1', rawHeaders } as IncomingMessage
  const handed = once(server, 'connection')
  declineUpgrade(server as Server, request, socket, Buffer.from('body'))
  t.equal((await handed)[0], socket)
  t.equal(
    String(socket.read()),
    'POST /a HTTP/1.1\r\nHost: h\r\nConnection: keep-alive\r\nVia: upgrade\r\n\r\nbody',
  )
})

/** A transport that listens. `join` connects a client that offers compression, and a further subprotocol. */
async function listening(t: Test) {
  const http = new HttpServer()
  const transport = new WebSocketTransport({ maxMessageBytes: 100, http })
  t.teardown(() => transport.close())
  const port = await http.listen(host, 0)
  const join = async () => {
    const [accepted, closed] = [deferred<Channel>(), deferred<unknown[]>()]
    transport.onChannel(channel => {
      accepted.resolve(channel)
      return { message: () => {}, closed: (...why) => closed.resolve(why) }
    })
    const client = new WebSocket(`ws://${host}:${port}/`, ['other', 'mesos-ts.1'])
    await once(client, 'open')
    const ended = once(client, 'close').then(([code, reason]) => [code, String(reason)])
    return { client, ended, channel: await accepted.promise, closed: closed.promise }
  }
  return { transport, join }
}

t.test('a channel tells why the other side ended it, and whether that is counted', async t => {
  const { join } = await listening(t)
  const cases: readonly (readonly [(client: WebSocket) => void, string | RegExp, string?])[] = [
    [client => client.close(1000, 'farewell'), 'farewell'],
    [client => client.close(4000), 'closed with code 4000'],
    [client => client.terminate(), BROKEN],
    [client => client.send('text'), 'a text message', 'malformed'],
    [client => client.send(Buffer.alloc(101)), /payload size/, 'message_too_large'],
    [client => client.send(Buffer.alloc(1), { mask: false }), /MASK must be set/, 'malformed'],
  ]
  for (const [end, reason, cutOff] of cases) {
    const { client, closed } = await join()
    t.strictSame([client.protocol, client.extensions], ['mesos-ts.1', ''])
    end(client)
    const [told, counted] = await closed
    t.match(told, reason)
    t.equal(counted, cutOff)
  }
})

t.test('the other side is told a reason that a WebSocket can carry, or none at once', async t => {
  const { transport, join } = await listening(t)
  const polite = await join()
  polite.channel.pause(true)
  polite.channel.close(`über ${'~'.repeat(200)}`)
  t.strictSame(await polite.ended, [1000, `?ber ${'~'.repeat(118)}`])
  const rude = await join()
  rude.channel.close('unheard', true)
  t.strictSame(await rude.ended, [1006, ''])
  const last = await join()
  await transport.close()
  t.strictSame(await last.ended, [1001, 'shutting down'])
})
