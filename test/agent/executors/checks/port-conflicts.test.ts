// Other processes on the ports of tasks, with real sockets.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { networkInterfaces } from 'node:os'
import t, { type Test } from 'tap'
import {
  ListenerCheck,
  portConflict,
} from '../../../../src/agent/executors/checks/port-conflicts.ts'
import { systemProbes } from '../../../../src/agent/executors/checks/system-probes.ts'
import { declaredPorts } from '../../../../src/agent/executors/checks/task-ports.ts'
import { silentLogger } from '../../../../src/base/log.ts'
import { LAUNCHERS, startMachine } from '../../containers/launchers.ts'
import { until } from '../../containers.ts'

const AGENT_IP = '127.0.0.2'
const tcp = (number: number) => ({ number, protocol: 'tcp' as const })
const udp = (number: number) => ({ number, protocol: 'udp' as const })

async function listen(t: Test, host: string, port = 0) {
  const server = createServer((_, response) => response.end()).listen(port, host)
  t.teardown(() => void server.close())
  await once(server, 'listening')
  return { server, port: (server.address() as AddressInfo).port }
}

t.test('only allocated ports that a task names are checked', async t => {
  const resources = [
    { name: 'ports', type: 'RANGES' as const, ranges: { range: [{ begin: 10, end: 20 }] } },
  ]
  const ports = [udp(10), { number: 11 }, tcp(80)]
  const discovery = { visibility: 'FRAMEWORK' as const, ports: { ports } }
  const health_check = { type: 'TCP' as const, tcp: { port: 12 } }
  t.strictSame(declaredPorts({ resources }), [])
  t.strictSame(declaredPorts({ resources, discovery, health_check }), [
    udp(10),
    tcp(11),
    udp(11),
    tcp(12),
  ])
  const port_mappings = [{ host_port: 13, container_port: 12 }]
  const docker = { image: 'a', network: 'BRIDGE' as const, port_mappings }
  const container = { type: 'DOCKER' as const, docker }
  t.strictSame(declaredPorts({ resources, discovery, health_check, container }), [tcp(13)])
})

t.test('a port is in use if a process listens on it', async t => {
  const { port } = await listen(t, AGENT_IP)
  const socket = createSocket('udp4').bind(0, '127.0.0.1')
  t.teardown(() => void socket.close())
  await once(socket, 'listening')
  const bound = socket.address().port
  const [ofTcp, ofUdp] = await Promise.all([
    portConflict([tcp(port)], AGENT_IP),
    portConflict([udp(bound)], AGENT_IP),
  ])
  t.match(ofTcp, `port ${port}/tcp is in use`)
  t.match(ofUdp, `port ${bound}/udp is in use`)
  t.equal(await portConflict([udp(port)], AGENT_IP), undefined, 'the other protocol is free')
  t.equal(await portConflict([tcp(port)], '127.0.0.3'), undefined, 'another address is free')
  t.match(ofTcp, '--no-check_task_ports')
})

t.test('wildcard and IPv4-mapped listeners count', async t => {
  const hasIpv6 = Object.values(networkInterfaces())
    .flat()
    .some(each => each?.address === '::1')
  const hosts = ['0.0.0.0', ...(hasIpv6 ? ['::', '::1', '::ffff:127.0.0.1'] : [])]
  await Promise.all(
    hosts.map(async host => {
      const { port } = await listen(t, host)
      t.match(await portConflict([tcp(port)], AGENT_IP), 'is in use', host)
    }),
  )
})

t.test('connections and a server that is just exiting are no conflict', async t => {
  const { server, port } = await listen(t, '127.0.0.1')
  const client = connect(port, '127.0.0.1')
  t.teardown(() => void client.destroy())
  await once(server, 'connection')
  const conflict = portConflict([tcp(port)], AGENT_IP)
  setTimeout(() => server.close(), 20)
  t.equal(await conflict, undefined)
})

const SERVER = `const server = require('http').createServer((_, response) => response.end())
server.listen(0, '127.0.0.1', () => console.log(server.address().port))
setInterval(() => require('fs').existsSync('close') && server.close(() => console.log('closed')), 20)`

for (const { name, flags, options } of LAUNCHERS) {
  t.test(`${name}: only the task's own answers count`, options, async t => {
    const { launch, read, processes, sandboxOf } = await startMachine(t, flags)
    const env = { SERVER, NODE: process.execPath }
    await launch('web', '"$NODE" -e "$SERVER"; exit', { env })
    await until(() => read('web').endsWith('\n'), 'the task listens')
    const port = Number(read('web'))
    const probes = systemProbes(processes, { agentIp: AGENT_IP, log: silentLogger })
    const plain = { containerId: 'web', framework: 'F', env: {} }
    const owner = { ...plain, ownPorts: [tcp(port)] }
    const { signal } = new AbortController()
    const host = '127.0.0.1'
    const ask = async (task: typeof plain) => [
      await probes.ask({ type: 'TCP', host, port }, task, signal, () => {}),
      await probes.ask(
        { type: 'HTTP', scheme: 'http', host, port, path: '/' },
        task,
        signal,
        () => {},
      ),
    ]
    const good = [
      { type: 'TCP', succeeded: true },
      { type: 'HTTP', statusCode: 200 },
    ]
    t.strictSame(await ask(owner), good)

    writeFileSync(`${sandboxOf('web')}/close`, '')
    await until(() => read('web').includes('closed'), 'the task has closed its socket')
    await listen(t, host, port)
    const foreign = { type: 'FOREIGN', message: `pid ${process.pid}) listens on port ${port}` }
    t.match(await ask(owner), [foreign, foreign])
    t.strictSame(await ask(plain), good, "a check of another daemon's port is answered")
  })
}

t.test('a listener that started after the task is foreign only in another task', async t => {
  const { launch, read, processes, sandboxOf } = await startMachine(t, [])
  const env = { SERVER, NODE: process.execPath }
  const script = '(setsid env -i "$NODE" -e "$SERVER" & echo $! >pid); sleep 1000'
  await launch('daemon', script, { env })
  await until(() => read('daemon').endsWith('\n'), 'the daemon listens')
  const pid = Number(readFileSync(`${sandboxOf('daemon')}/pid`, 'utf8'))
  try {
    await launch('other', 'exec "$NODE" -e "$SERVER"', { env })
    await until(() => read('other').endsWith('\n'), 'the other task listens')
    t.notOk((await processes.pids('daemon')).includes(pid), 'the launcher has lost the daemon')
    const check = new ListenerCheck('daemon', () => processes.pids('daemon'))
    t.equal(await check.foreignOwner('127.0.0.1', Number(read('daemon'))), undefined)
    const owner = await check.foreignOwner('127.0.0.1', Number(read('other')))
    t.strictSame([owner], await processes.pids('other'))
  } finally {
    process.kill(pid, 'SIGKILL')
  }
})
