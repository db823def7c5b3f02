// Findings about clock skew.

import t from 'tap'
import { clockFindings } from '../../../src/cli/doctor/clocks.ts'
import { clockSkew } from '../../../src/cli/doctor/probe.ts'

t.test('skew ignores rounding to seconds and request latency', async t => {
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
