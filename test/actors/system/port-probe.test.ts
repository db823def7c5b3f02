import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import t from 'tap'
import { probeTcp, probeHttp, probeStatus } from '../../../src/actors/system/port-probe.ts'
import { deferred } from '../../../src/base/deferred.ts'

const host = '127.0.0.1'

t.test('an HTTP probe returns the status and the start of the body', async t => {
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
  t.strictSame(await probeHttp(page('/'), signal, { bytes: 12 }), {
    status: 201,
    contentType: 'text/plain',
    body: 'me */* close',
  })
  t.strictSame(await probeHttp(page('/bare'), signal, { bytes: 99 }), {
    status: 302,
    body: 'moved',
  })
  const socket = connect(port, host)
  t.equal(await probeStatus(page('/'), signal, socket), 201)
  t.ok(socket.bytesWritten > 0, 'a given socket is used')
  await t.rejects(probeStatus(page('/padded'), signal), { code: 'HPE_HEADER_OVERFLOW' })
  t.equal(await probeTcp({ host, port }, signal), true)
  const asked = probeStatus(page('/silent'), signal)
  await silent.promise
  const connecting = probeTcp({ host, port }, signal)
  stop.abort()
  await t.rejects(asked, { name: 'AbortError' })
  t.equal(await connecting, false)
})
