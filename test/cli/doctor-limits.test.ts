// mesos doctor at the limits of its findings, and whom it asks with which credentials.

import fs from 'node:fs'
import type { IncomingMessage } from 'node:http'
import os from 'node:os'
import t, { type Test } from 'tap'
import { VERSION } from '../../src/base/version.ts'
import { clockFindings } from '../../src/cli/doctor/clocks.ts'
import { examine } from '../../src/cli/doctor/examine.ts'
import { findingsText, note, wrong } from '../../src/cli/doctor/finding.ts'
import { isLocal, inodeFindings, systemdFindings } from '../../src/cli/doctor/local.ts'
import { clockSkew, probe } from '../../src/cli/doctor/probe.ts'
import {
  advertisedAddress,
  masterFindings,
  type MasterProbe,
} from '../../src/cli/doctor/masters.ts'
import { diskFindings, isolationFindings, versionFindings } from '../../src/cli/doctor/servers.ts'
import { serve } from '../agent/web-servers.ts'
import { Refused } from './answering-master.ts'
import { replaceBuiltin } from './running.ts'
import { refusal, type Script, scripted } from './scripted.ts'

const lines = (found: readonly { where: string; what: string }[]) =>
  found.map(({ where, what }) => `${where}: ${what}`)

const master = (address: string, more: Partial<MasterProbe> = {}): MasterProbe => ({
  address,
  version: 'mesos-ts-10.1.0',
  leadership: { leading: false, masters: [] },
  ...more,
})
const leader = (address: string, metrics: Record<string, number | null> = {}, pid = address) =>
  master(address, {
    leadership: { leading: true, masters: [], leader: { id: 'L', pid: `master@${pid}`, port: 1 } },
    metrics,
  })
const find = (...masters: MasterProbe[]) =>
  lines(masterFindings(masters, { own: '10.0.0', hasAgents: true }))

t.test('masters that do not vote are counted, unless their silence is told already', async t => {
  const votes = (voting: number | null, all: number | null) =>
    leader('a:1', { 'registrar/log/voting': voting, 'registrar/log/ensemble_size': all })
  const recovered = (address: string, is: number) =>
    master(address, { metrics: { 'registrar/log/recovered': is } })
  const away = { address: 'z:1', silent: { why: 'no', isRefused: true } }
  const silence = 'z:1: the master does not respond: no'
  t.strictSame(find(recovered('b:1', 0), votes(3, 3)), [])
  t.strictSame(find(votes(null, 3)), [])
  t.strictSame(find(votes(-1, null)), [])
  t.strictSame(find(recovered('b:1', 1), votes(2, 3)), [
    'the registry: 1 master of 3 does not vote on the registry',
  ])
  t.strictSame(find(votes(3, 5), recovered('b:1', 0), recovered('c:1', 0)), [
    'b:1, c:1: 2 masters of 5 do not vote on the registry',
  ])
  t.strictSame(find(votes(3, 5), away), [
    silence,
    'the registry: 2 masters of 5 do not vote on the registry',
  ])
  t.strictSame(find(votes(2, 3), away, recovered('b:1', 0)), [
    silence,
    'b:1: 1 master of 3 does not vote on the registry',
  ])
  t.strictSame(find(master('a:1'), master('b:1', { unhealthy: '\n1.5 vote.\nStart\nthem.' })), [
    'b:1: 1.5 vote',
  ])
})

t.test('only masters that answer as such are said to lead, or not to', async t => {
  const stranger = master('x:1', { leadership: undefined })
  t.strictSame(find(master('a:1'), stranger, master('b:1')), [
    'x:1: this process is not a master',
    'a:1, b:1: no leader is elected',
  ])
  const other = { ...leader('c:1'), said: { leading: true, masters: [] } }
  t.strictSame(find(leader('a:1'), master('b:1'), other), [
    'a:1, c:1: each of these masters leads a separate cluster',
  ])
  t.strictSame(find(leader('a:1'), leader('alias:1')), [], 'one master may have two addresses')
  t.equal(
    advertisedAddress({
      ...leader('a:1'),
      leadership: { ...leader('a:1').leadership!, leading: false },
    }),
    undefined,
  )
  t.match(find(leader('10.0.0.1:1', {}, '127.0.0.1:1')), {
    length: 1,
    0: 'advertises the loopback address 127.0.0.1:1',
  })
})

t.test('texts of findings at their limits', async t => {
  const three = ['a', 'b', 'c'].map(each => wrong(each, 'ill', 'Mend it.'))
  t.equal(
    findingsText([...three, note('d', 'ill', 'Mend it.')]),
    'a, b, c: ill. Mend it.\nnote: d: ill. Mend it.\n',
  )
  t.strictSame(lines(versionFindings('a', 'mesos-ts-11.0.0', '10.0.0')), [
    'a: version 11.0.0 is incompatible with the local version 10.0.0',
  ])
  t.match(lines(versionFindings('a', 'not-mesos-ts-10.0.0', '10.0.0')), ['another program'])
  const disk = (total: number, kind: 'master' | 'agent') =>
    diskFindings(
      'a',
      {
        address: 'a',
        metrics: { 'system/work_dir_free_bytes': 0, 'system/work_dir_total_bytes': total },
      },
      kind,
    )
  t.match(
    [disk(1, 'master'), disk(1, 'agent')],
    [[{ todo: /^Free space/ }], [{ todo: /^Find large/ }]],
  )
  t.strictSame(disk(0, 'agent'), [])
  for (const flags of [undefined, {}, { isolation: 'cgroups/all' }])
    t.strictSame(isolationFindings('a', { address: 'a', flags }), [])
  const clocks = (...ms: number[]) =>
    clockFindings(ms.map((aheadMs, i) => ({ address: `m${i}`, aheadMs }))).map(({ where }) => where)
  t.strictSame(
    [clocks(6_000, 10_999), clocks(6_000, 11_000), clocks(0, 0)],
    [['this machine'], ['m0', 'm1'], []],
  )
  t.strictSame(
    clockFindings([
      { address: 'x' },
      { address: 'a', aheadMs: 6_000 },
      { address: 'b', aheadMs: 6_000 },
    ]).length,
    1,
  )
  t.equal(
    clockSkew(new Date(0).toUTCString(), 5_000, 0),
    -4_000,
    'the clock of this machine was set meanwhile',
  )
})

t.test('this machine knows its addresses, its files, and its settings', async t => {
  replaceBuiltin(t, os, 'networkInterfaces', () => ({
    none: undefined,
    eth0: [{ address: '192.0.2.9' }, { address: '192.0.2.1' }],
  }))
  t.strictSame(['192.0.2.1:1', '192.0.2.2:1', 'nonsense'].map(isLocal), [true, false, false])
  let room = { files: 0, ffree: 0 }
  replaceBuiltin(t, fs, 'statfsSync', () => room)
  const disk = (files: number, ffree: number) => {
    room = { files, ffree }
    return lines(inodeFindings('a', { address: 'a', flags: { work_dir: '/w' } }))
  }
  t.strictSame(
    [disk(0, -1), disk(100, 5), disk(100, 4)],
    [[], [], ['a: the disk with /w has only 4 free inodes']],
  )
  const setting = `MESOS_WORK_DIR="${t.testdir()}/none"`
  const count = (text: string) =>
    systemdFindings('master', [], t.testdir({ 'mesos-master': text })).length
  t.strictSame([`#${setting}`, `${setting} x`, setting].map(count), [1, 1, 2])
})

const version = { git_tag: `mesos-ts-${VERSION}` }

t.test(
  'a process is asked for its own answers, with credentials only where they are needed',
  async t => {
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
  },
)

const none = { cpus: 0, gpus: 0, mem: 0, disk: 0 }
const overview = {
  ...{ version: '', id: 'M', start_time: 0, elected_time: 0, frameworks: {}, tasks: {}, offers: 0 },
  ...{ failed: { count: 0 }, refused: [], disconnected_agents: [], disconnected_frameworks: [] },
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

t.test('agents are asked without credentials, and told of in the order of their names', async t => {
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
  script['GET /slaves'] = new Refused(500, 'It broke. Badly.')
  t.equal(
    (await found()).at(-1),
    `${address}: cannot list agents, frameworks and tasks: ${address} returned HTTP 500: It broke. Badly`,
  )
})

t.test('an agent of another machine that gives out its loopback is not asked', async t => {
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

t.test('a clock and services of this machine are part of the examination', async t => {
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
