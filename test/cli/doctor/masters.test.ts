// Findings about leader election and registry votes.

import t from 'tap'
import {
  advertisedAddress,
  masterFindings,
  type MasterProbe,
} from '../../../src/cli/doctor/masters.ts'

const lines = (found: readonly { where: string; what: string }[]) =>
  found.map(({ where, what }) => `${where}: ${what}`)

const masterProbe = (address: string, more: Partial<MasterProbe> = {}): MasterProbe => ({
  address,
  version: 'mesos-ts-10.1.0',
  leadership: { leading: false, masters: [] },
  ...more,
})
const leader = (address: string, metrics: Record<string, number | null> = {}, pid = address) =>
  masterProbe(address, {
    leadership: { leading: true, masters: [], leader: { id: 'L', pid: `master@${pid}`, port: 1 } },
    metrics,
  })
const find = (...masters: MasterProbe[]) =>
  lines(masterFindings(masters, { own: '10.0.0', hasAgents: true }))

t.test('non-voting masters are counted, unless already reported as down', async t => {
  const votes = (voting: number | null, all: number | null) =>
    leader('a:1', { 'registrar/log/voting': voting, 'registrar/log/ensemble_size': all })
  const recovered = (address: string, is: number) =>
    masterProbe(address, { metrics: { 'registrar/log/recovered': is } })
  const away = { address: 'z:1', failure: { why: 'no', isRefused: true } }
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
  t.strictSame(
    find(masterProbe('a:1'), masterProbe('b:1', { unhealthy: '\n1.5 vote.\nStart\nthem.' })),
    ['b:1: 1.5 vote'],
  )
})

t.test('only real masters count for leader election findings', async t => {
  const stranger = masterProbe('x:1', { leadership: undefined })
  t.strictSame(find(masterProbe('a:1'), stranger, masterProbe('b:1')), [
    'x:1: this process is not a master',
    'a:1, b:1: no leader is elected',
  ])
  const other = { ...leader('c:1'), leadership: { leading: true, masters: [] } }
  t.strictSame(find(leader('a:1'), masterProbe('b:1'), other), [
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

const whats = (found: readonly { readonly what: string }[]) => found.map(({ what }) => what)

const master = (address: string, more: Partial<MasterProbe> = {}): MasterProbe => ({
  address,
  version: 'mesos-ts-0.1.0',
  leadership: { leading: false, masters: [] },
  ...more,
})
const leading = (address: string, pid = address, id = 'L') => ({
  ...master(address),
  leadership: { leading: true, masters: [], leader: { id, pid: `master@${pid}`, port: 5050 } },
})
const facts = { own: '0.1.0', hasAgents: false }

t.test('leadership, advertised addresses and votes are checked', async t => {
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
  const away = { address: 'c:1', failure: { why: 'connection refused', isRefused: true } }
  t.match(find([votes(2), master('b:1'), away]), [/does not respond: connection refused/])
})
