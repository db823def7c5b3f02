// Findings about any master or agent: version, disk, isolation and reachability.

import t from 'tap'
import { clockFindings } from '../../../src/cli/doctor/clocks.ts'
import { findingsText, note, problem } from '../../../src/cli/doctor/finding.ts'
import { clockSkew } from '../../../src/cli/doctor/probe.ts'
import {
  diskFindings,
  isolationFindings,
  versionFindings,
  isLoopback,
  noResponseFinding,
} from '../../../src/cli/doctor/servers.ts'

const lines = (found: readonly { where: string; what: string }[]) =>
  found.map(({ where, what }) => `${where}: ${what}`)

t.test('findings at their thresholds', async t => {
  const three = ['a', 'b', 'c'].map(each => problem(each, 'ill', 'Mend it.'))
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

const where = 'a:1'
const whats = (found: readonly { readonly what: string }[]) => found.map(({ what }) => what)

t.test('incompatible versions, full disks and missing isolation are reported', async t => {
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

t.test('an unresponsive process is reported with the likely cause', async t => {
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
