// Checks of tasks in their own network namespace. A helper process stands in for the namespace: it
// forwards port 1, which is closed on the host, to a local port.

import { createServer } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { createServer as createTcpServer } from 'node:net'
import t, { type Test } from 'tap'
import type { Probe } from '../../../../src/agent/executors/checks/probe.ts'
import { systemProbes } from '../../../../src/agent/executors/checks/system-probes.ts'
import { until } from '../../containers.ts'
import { authority, listen } from '../../web-servers.ts'

const INSIDE = { host: '127.0.0.1', port: 1 }
const PAGE = { type: 'HTTP', scheme: 'http', ...INSIDE, path: '/up' } as const
const CONNECTION = { type: 'TCP', ...INSIDE } as const

type Entrance = readonly [string, ...string[]]

const leadsTo = (port: number): Entrance => [
  '/bin/bash',
  '-c',
  `exec "\${@:1:$#-1}" ${port}`,
  'entrance',
]

function ask(probe: Probe, entrance?: Entrance, stop = new AbortController(), begun = () => {}) {
  const probes = systemProbes({ networkEntrance: () => entrance })
  return probes.ask(probe, { containerId: 'c', framework: 'f', env: {} }, stop.signal, begun)
}

/** A port at which nobody listens. */
async function closedPort(t: Test): Promise<number> {
  const server = createTcpServer()
  const port = await listen(t, server)
  await new Promise(resolve => server.close(resolve))
  return port
}

t.test('an HTTP check runs inside the network, with and without TLS', async t => {
  const { cert, key } = authority(t)
  const seen: unknown[] = []
  const answer: Parameters<typeof createServer>[1] = ({ url, headers }, response) => {
    seen.push([url, headers['user-agent'], headers.accept])
    response.writeHead(url === '/up' ? 204 : 404).end()
  }
  const plain = await listen(t, createServer(answer))
  const secure = await listen(t, createTlsServer({ cert, key }, answer))
  const up = { type: 'HTTP', statusCode: 204 }
  t.same(await ask(PAGE, leadsTo(plain)), up)
  t.same(await ask({ ...PAGE, scheme: 'https' }, leadsTo(secure)), up)
  t.same(await ask({ ...PAGE, port: plain }), up, 'and so it is in the network of the machine')
  t.same(await ask({ ...PAGE, scheme: 'https', port: secure }), up)
  t.same(
    seen,
    Array.from({ length: 4 }, () => ['/up', 'mesos-agent', '*/*']),
  )
  t.equal(await ask({ ...PAGE, scheme: 'https' }, leadsTo(plain)), undefined)
})

t.test('a TCP check connects inside the network and closes its connection', async t => {
  let open = 0
  const server = createTcpServer(socket => {
    open++
    socket.resume().once('close', () => open--)
  })
  const port = await listen(t, server)
  const made = new Promise(resolve => server.once('connection', resolve))
  t.same(await ask(CONNECTION, leadsTo(port)), { type: 'TCP', succeeded: true })
  await made
  await until(() => open === 0, 'the connection is closed')
})

t.test('a check fails if nothing listens or the network cannot be entered', async t => {
  const nowhere = leadsTo(await closedPort(t))
  const entrances: Entrance[] = [
    nowhere,
    ['/no/such/program'],
    ['/bin/bash', '-c', 'exec >&-; exec sleep 1000'],
  ]
  for (const entrance of entrances) {
    t.same(await ask(CONNECTION, entrance), { type: 'TCP', succeeded: false }, entrance[0])
    t.equal(await ask(PAGE, entrance), undefined, entrance[0])
  }
})

t.test('an aborted check waits neither for the connection nor for a response', async t => {
  const hangs: Entrance = ['/bin/bash', '-c', 'exec sleep 1000']
  for (const when of ['at once', 'later']) {
    const stop = new AbortController()
    const giveUp = () => (when === 'later' ? void setImmediate(() => stop.abort()) : stop.abort())
    t.same(await ask(CONNECTION, hangs, stop, giveUp), { type: 'TCP', succeeded: false }, when)
  }
  const stop = new AbortController()
  const silent = await listen(
    t,
    createServer(() => stop.abort()),
  )
  t.equal(await ask(PAGE, leadsTo(silent), stop), undefined)
})
