// The findings of `mesos doctor` for given answers of masters and agents.

import t from 'tap'
import { clockFindings } from '../../src/cli/doctor/clocks.ts'
import { findingsText, note, spanText, wrong } from '../../src/cli/doctor/finding.ts'
import { clockSkew } from '../../src/cli/doctor/probe.ts'
import { masterFindings, type MasterProbe } from '../../src/cli/doctor/masters.ts'
import { agentFinding, frameworkFinding, overviewFindings } from '../../src/cli/doctor/members.ts'
import {
  diskFindings,
  isLoopback,
  isolationFindings,
  noResponseFinding,
  versionFindings,
} from '../../src/cli/doctor/servers.ts'

const where = 'a:1'
const whats = (found: readonly { readonly what: string }[]) => found.map(({ what }) => what)

t.test('places with the same trouble share a line, and notes come last', async t => {
  const same = ['a', 'b', 'c', 'd', 'e'].map(each => wrong(each, 'ill', 'Mend it.'))
  t.equal(
    findingsText([note('x\u001b', 'odd', 'Look.'), ...same, wrong('f', 'ill', 'Leave it.')]),
    'a, b, c and 2 more: ill. Mend it.\nf: ill. Leave it.\nnote: x?: odd. Look.\n',
  )
})

t.test('a clock differs only by what seconds and a slow answer cannot explain', async t => {
  const date = 'Thu, 01 Jan 2026 00:00:10 GMT'
  const at = Date.parse(date)
  t.equal(clockSkew(date, at - 500, at + 900), 0)
  t.equal(clockSkew(date, at + 900, at + 900), 0)
  t.equal(clockSkew(date, at + 8_000, at + 9_000), -7_000)
  t.equal(clockSkew(date, at - 9_000, at - 8_000), 8_000)
  t.equal(clockSkew('soon', at, at), undefined)
  const seen = (...ms: readonly number[]) => ms.map((aheadMs, i) => ({ address: `m${i}`, aheadMs }))
  t.same(clockFindings(seen(0, -4_000, 4_900)), [])
  t.match(clockFindings(seen(0, 950_400_000, 0)), [
    { where: 'm1', what: "its clock is 11 days ahead of this machine's" },
  ])
  t.match(clockFindings(seen(-60_000, -61_000)), [
    { where: 'this machine', what: 'its clock is 60 seconds ahead of all others' },
  ])
  t.match(clockFindings(seen(60_000, 61_000)), [
    { where: 'this machine', what: 'its clock is 60 seconds behind all others' },
  ])
  const behind = (address: string, s: number) => ({
    level: 'wrong',
    where: address,
    what: `its clock is ${s} seconds behind this machine's`,
    todo: "Enable NTP on that machine: 'timedatectl set-ntp true'.",
  })
  t.strictSame(clockFindings(seen(-60_000)), [behind('m0', 60)], 'who is right, nobody knows')
  t.strictSame(clockFindings(seen(-60_000, 0)), [behind('m0', 60)])
  t.strictSame(clockFindings(seen(-60_000, -66_000)), [behind('m0', 60), behind('m1', 66)])
  t.strictSame(clockFindings([{ address: 'x' }, ...seen(5_000, -5_001)]), [behind('m1', 5)])
})

t.test('versions, disks and rights', async t => {
  t.same(versionFindings(where, 'mesos-ts-0.9.1', '0.1.0'), [])
  t.match(whats(versionFindings(where, 'mesos-ts-1.0.0', '0.1.0')), [
    /version 1.0.0.*version 0.1.0/,
  ])
  t.match(whats(versionFindings(where, undefined, '0.1.0')), [/another program/])
  const disk = (free: number | null) =>
    diskFindings(
      where,
      {
        address: where,
        metrics: { 'system/work_dir_free_bytes': free, 'system/work_dir_total_bytes': 1e9 },
      },
      'agent',
    )
  t.same([disk(1e8), disk(null)], [[], []])
  t.match(whats(disk(99e6)), [/only 99 MB free/])
  const rights = (flags: Record<string, string>) =>
    whats(isolationFindings(where, { address: where, flags }))
  t.match(rights({ launcher: 'posix' }), [/not use cgroups/])
  t.match(rights({ launcher: 'linux', isolation: 'posix/mem' }), [/more memory/])
  const flags = { isolation: 'posix/cpu,posix/mem,disk/du' }
  t.match(isolationFindings(where, { address: where, flags }), [
    { todo: /^Add .* --isolation=disk\/du,cgroups\/cpu,cgroups\/mem$/ },
  ])
  t.same(rights({ launcher: 'linux', isolation: 'cgroups/cpu,cgroups/mem' }), [])
})

const master = (address: string, more: Partial<MasterProbe> = {}): MasterProbe => ({
  address,
  version: 'mesos-ts-0.1.0',
  leadership: { leading: false, masters: [] },
  ...more,
})
const leading = (address: string, pid = address, id = 'L') => ({
  ...master(address),
  said: { leading: true, masters: [], leader: { id, pid: `master@${pid}`, port: 5050 } },
})
const facts = { own: '0.1.0', hasAgents: false }

t.test('masters: who leads, where, and who votes', async t => {
  const find = (masters: readonly MasterProbe[], hasAgents = false) =>
    whats(masterFindings(masters, { ...facts, hasAgents }))
  t.same(find([leading('10.0.0.1:5050'), master('10.0.0.2:5050')]), [])
  t.match(find([leading('10.0.0.1:5050', '127.0.1.1:5050')]), [/advertises .*127.0.1.1:5050/])
  t.match(find([leading('127.0.0.1:5050', '127.0.1.1:5050')]), [/advertises/])
  t.same(find([leading('127.0.0.1:5050', '127.0.1.1:5050')], true), [], 'all on one machine')
  t.match(find([leading('a:1'), leading('b:1', 'b:1', 'M')]), [/a separate cluster/])
  t.match(find([master('a:1')]), [/no leader is elected/])
  const unhealthy = '1 of 3 masters vote on the registry.\nStart them.\n'
  t.match(masterFindings([master('a:1', { unhealthy })], facts), [
    { what: '1 of 3 masters vote on the registry', todo: 'Start them.' },
  ])
  const votes = (voting: number) => ({
    ...leading('a:1'),
    metrics: { 'registrar/log/voting': voting, 'registrar/log/ensemble_size': 3 },
  })
  const empty = master('b:1', { metrics: { 'registrar/log/recovered': 0 } })
  t.match(masterFindings([votes(2), empty], facts), [{ where: 'b:1', what: /1 master of 3 does/ }])
  const away = { address: 'c:1', silent: { why: 'connection refused', isRefused: true } }
  t.match(find([votes(2), master('b:1'), away]), [/does not respond: connection refused/])
})

const none = { cpus: 0, gpus: 0, mem: 0, disk: 0 }
const amounts = { resources: none, used_resources: none, offered_resources: none }

t.test('agents that offer nothing, and how long they do not', async t => {
  const agent = { id: 'S0', hostname: 'h', port: 5051, tasks: 0, attributes: {}, ...amounts }
  const start = "Start its machine, or run 'systemctl start mesos-agent' on it."
  const gone = `${start} If the agent is permanently lost, mark it gone (no data is deleted, and services wait for their volumes): mesos agent gone S0`
  const again = 'To put it back into service: mesos reactivate h:5051'
  for (const [state, level, what, todo] of [
    ['active'],
    ['draining'],
    ['gone'],
    [
      'unfit',
      'wrong',
      'the agent cannot launch tasks: no disk',
      'Fix this on its machine; its resources are offered again within a minute.',
    ],
    ['disconnected', 'wrong', 'the agent is disconnected', gone],
    ['unreachable', 'wrong', 'the agent is unreachable for 2 h', gone],
    ['awaited', 'wrong', 'the agent has not reregistered since this master was elected', gone],
    ['drained', 'note', 'the agent is drained, so its resources are not offered', again],
    ['deactivated', 'note', 'the agent is deactivated, so its resources are not offered', again],
  ] as const) {
    t.strictSame(
      agentFinding({ ...agent, state, unfit: 'no disk', since: 0 }, 7_200_000),
      level && { level, where: 'h:5051', what, todo },
    )
  }
  t.match(agentFinding({ ...agent, hostname: '', state: 'unreachable' }, 0), {
    where: 'S0',
    what: /^the agent is unreachable$/,
  })
  const beside = (more: Partial<Parameters<typeof agentFinding>[0]>) =>
    agentFinding({ ...agent, state: 'unreachable' }, 0, [
      { ...agent, id: 'S1', state: 'active', ...more },
    ])
  t.match(beside({}), {
    level: 'note',
    what: 'the agent S0 is back under the new id S1',
    todo: /do not mark it gone/,
  })
  t.match(beside({ port: 5052 }), { level: 'wrong', todo: /^Its machine runs the agent h:5052/ })
  for (const more of [{ hostname: 'other' }, { state: 'gone' }, { state: 'awaited' }] as const) {
    t.match(beside(more), { level: 'wrong', todo: gone })
  }
})

t.test('frameworks whose tasks are in danger', async t => {
  const framework = {
    id: 'F',
    name: 'web',
    hostname: '',
    webui_url: '',
    user: '',
    principal: '',
    roles: [],
    tasks: 2,
    failover_timeout: 0,
    ...amounts,
  }
  const of = (more: Partial<Parameters<typeof frameworkFinding>[0]>) =>
    frameworkFinding({ ...framework, state: 'active', ...more })
  t.strictSame(of({}), {
    level: 'note',
    where: 'web',
    what: 'its tasks are killed as soon as its scheduler fails, or is restarted',
    todo: "To keep them running, set the framework's failover_timeout.",
  })
  t.equal(of({ failover_timeout: 60 }), undefined)
  t.equal(of({ state: 'recovered', tasks: 0 }), undefined)
  const away = { ...framework, name: 'marathon', state: 'disconnected', tasks: 0 } as const
  t.match(of(away), {
    level: 'wrong',
    todo: /may lose the data in their volumes: mesos framework teardown F$/,
  })
  t.match(of({ ...away, name: 'chronos' }), { what: /^the scheduler of jobs is disconnected/ })
  t.equal(frameworkFinding(away, [{ ...away, state: 'active' }]), undefined)
  for (const state of ['disconnected', 'recovered'] as const) {
    t.strictSame(of({ state, failover_timeout: 3_600 }), {
      level: 'wrong',
      where: 'web (F)',
      what: 'its scheduler is disconnected, and 2 tasks will be killed 60 minutes after the disconnection',
      todo: 'Restart the scheduler, or kill its tasks: mesos framework teardown F',
    })
  }
})

t.test('discovered through the master of the whole cluster', async t => {
  const overview = {
    version: '',
    id: 'M',
    start_time: 0,
    elected_time: 0,
    frameworks: {},
    tasks: {},
    offers: 0,
    resources: { total: none, used: none, offered: none },
    disconnected_agents: [],
    disconnected_frameworks: [],
    refused: [],
    failed: { count: 0 },
  }
  const of = (more: object) =>
    overviewFindings({ ...overview, agents: { lost: 1 }, ...more }, 'm:1')
  t.strictSame(of({}), [])
  const alone = {
    level: 'wrong',
    where: 'm:1',
    what: 'no agent is registered, so nothing can run',
    todo: "Start agents with '--master=m:1'; if they do not register, check their logs.",
  }
  t.strictSame(of({ agents: {} }), [alone])
  t.strictSame(of({ agents: { gone: 3, active: 0 } }), [alone])
  t.strictSame(of({ agents: { gone: 3, active: 1 } }), [])
  t.strictSame(of({ refused: [{ address: 'x:1', reason: 'old' }] }), [
    {
      level: 'wrong',
      where: 'x:1',
      what: 'the master rejects this process: old',
      todo: "Start it with the cluster's secret ('--cluster_secret').",
    },
  ])
})

t.test('time spans use the largest fitting unit', async t => {
  const [minute, hour, day] = [60_000, 3_600_000, 86_400_000]
  for (const [ms, text] of [
    [0, '0 seconds'],
    [2 * minute - 1, '120 seconds'],
    [2 * minute, '2 minutes'],
    [2 * hour - minute, '119 minutes'],
    [2 * hour, '2 hours'],
    [2 * day, '2 days'],
  ] as const) {
    t.equal(spanText(ms), text)
  }
})

t.test('why a process does not answer', async t => {
  const of = (isRefused: boolean) =>
    noResponseFinding('a:1', { address: 'a:1', failure: { why: 'w', isRefused } }, 'agent')
  t.equal(noResponseFinding('a:1', { address: 'a:1' }, 'agent'), undefined)
  const what = 'the agent does not respond: w'
  t.match(of(true), {
    level: 'wrong',
    where: 'a:1',
    what,
    todo: /^Start it: run 'systemctl start mesos-a/,
  })
  t.match(of(false), { what, todo: /^Check that its machine is up/ })
  const addresses = ['127.0.0.1:1', 'localhost', 'localhost:1', '[::1]:1', '::1', 'localhosts:1']
  t.strictSame(addresses.map(isLoopback), [true, true, true, true, true, false])
  t.equal(isLoopback('10.127.0.1:1'), false)
})
