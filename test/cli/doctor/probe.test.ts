// Which processes mesos doctor probes, and with which credentials.

import fs from 'node:fs'
import type { IncomingMessage } from 'node:http'
import t, { type Test } from 'tap'
import { VERSION } from '../../../src/base/version.ts'
import { examine } from '../../../src/cli/doctor/examine.ts'
import { probe } from '../../../src/cli/doctor/probe.ts'
import { serve } from '../../agent/web-servers.ts'
import { ErrorResponse } from '../fake-master.ts'
import { replaceBuiltin } from '../daemons.ts'
import { refusal, type Script, scripted } from '../scripted.ts'

const lines = (found: readonly { where: string; what: string }[]) =>
  found.map(({ where, what }) => `${where}: ${what}`)

const version = { git_tag: `mesos-ts-${VERSION}` }

t.test('probes follow no redirect, and send credentials only where needed', async t => {
  const callers: Record<string, unknown> = {}
  const noting =
    (answer: unknown) =>
    (_: unknown, { url, headers }: IncomingMessage) => {
      callers[url!] = headers.authorization
      return answer
    }
  const { address } = await scripted(t, [], {
    'GET /version': noting(version),
    'GET /metrics/snapshot': noting({ a: 1, b: null }),
    'GET /flags': noting(refusal(500, { flags: {} })),
  })
  const { aheadMs: _, ...seen } = await probe({ address, authorization: 'Basic x' })
  t.strictSame(seen, {
    address,
    version: version.git_tag,
    metrics: { a: 1, b: null },
    flags: undefined,
  })
  t.strictSame(callers, {
    '/version': undefined,
    '/metrics/snapshot': 'Basic x',
    '/flags': 'Basic x',
  })
  const sending = await serve(t, (_request, response) =>
    response.writeHead(307, { location: `//${address}/version` }).end(),
  )
  t.equal((await probe({ address: new URL(sending).host })).version, undefined)
})

const none = { cpus: 0, gpus: 0, mem: 0, disk: 0 }
const overview = {
  version: '',
  id: 'M',
  start_time: 0,
  elected_time: 0,
  frameworks: {},
  tasks: {},
  offers: 0,
  failed: { count: 0 },
  refused: [],
  disconnected_agents: [],
  disconnected_frameworks: [],
  resources: { total: none, used: none, offered: none },
  agents: { active: 1 },
}

/** A leading master whose agents, with these host names, are all one server. */
async function cluster(t: Test, agentScript: Script, ...hosts: string[]) {
  const agent = await scripted(t, [], { 'GET /version': version, ...agentScript })
  const slaves = hosts.map(hostname => ({
    hostname,
    port: 1,
    pid: `slave(1)@${agent.address}`,
    active: true,
  }))
  const { script, address } = await scripted(t, [], {
    'GET /version': version,
    'GET /master/health': '',
    'GET /list/overview': overview,
    'GET /slaves': { slaves },
    'GET /maintenance/status': {},
  })
  const givesOut = (at: string) =>
    void (script['GET /leader'] = { leading: true, leader: { pid: `master@${at}`, port: 1 } })
  givesOut(address)
  const found = async () =>
    lines((await examine({ master: address, principal: 'ann', secret: 'x' })).findings)
  return { agent, script, address, givesOut, found }
}

t.test('agents are probed without credentials, and reported in name order', async t => {
  const callers = new Set<unknown>()
  const flags = { flags: { work_dir: `${t.testdir()}/none` } }
  const { found, script, address } = await cluster(
    t,
    {
      'GET /flags': (_: unknown, { headers }: IncomingMessage) => (
        callers.add(headers.authorization), flags
      ),
    },
    ...['b', 'c', 'a'],
  )
  script['GET /flags'] = flags
  const amounts = { resources: none, used_resources: none, offered_resources: none }
  const about = {
    hostname: '',
    webui_url: '',
    user: '',
    principal: '',
    roles: [],
    state: 'active',
    ...amounts,
  }
  script['GET /list/frameworks'] = {
    total: 2,
    rows: [0, 1].map(tasks => ({
      id: 'F',
      name: `f${tasks}`,
      tasks,
      failover_timeout: 0,
      ...about,
    })),
  }
  t.strictSame(
    (await found()).map(line => line.split(': ')[0]),
    [address, 'f1', 'a:1', 'b:1', 'c:1'],
  )
  t.strictSame([...callers], [undefined])
  script['GET /slaves'] = new ErrorResponse(500, 'It broke. Badly.')
  t.equal(
    (await found()).at(-1),
    `${address}: cannot list agents, frameworks and tasks: ${address} returned HTTP 500: It broke. Badly`,
  )
})

t.test('a remote agent that advertises a loopback address is not probed', async t => {
  const { found, givesOut, agent, script, address } = await cluster(t, {}, 'a')
  givesOut('192.0.2.1:1')
  t.strictSame(await found(), [
    `a:1: the agent advertises the loopback address ${agent.address}, which other machines cannot reach`,
  ])
  t.strictSame(agent.asked, [])
  givesOut('127.0.1.1:1')
  t.strictSame(await found(), [], 'a cluster on one machine')
  script['GET /slaves'] = { slaves: [] }
  t.strictSame(await found(), [
    `${address}: the master advertises the loopback address 127.0.1.1:1, which other machines cannot reach`,
  ])
})

t.test('clock skew and local systemd units are checked', async t => {
  const { found, script, address } = await cluster(t, {})
  const late = await serve(t, (_, response) =>
    response.writeHead(200, { date: new Date(0).toUTCString() }).end(JSON.stringify(version)),
  )
  const { existsSync } = fs
  replaceBuiltin(
    t,
    fs,
    'existsSync',
    (path: string) => path.startsWith('/etc/default/mesos-') || existsSync(path),
  )
  const services = async () =>
    (await found()).flatMap(line => /but no (\w+) on this/.exec(line)?.[1] ?? [])
  t.strictSame(await services(), ['agent'])
  script['GET /slaves'] = {
    slaves: [{ hostname: 'a', port: 1, pid: `slave(1)@${new URL(late).host}`, active: true }],
  }
  t.match(await found(), { length: 1, 0: /^a:1: its clock is \d+ days behind this machine's$/ })
  script['GET /leader'] = {}
  t.equal((await found())[0], `${address}: this process is not a master`)
  t.strictSame(await services(), ['master'])
})
