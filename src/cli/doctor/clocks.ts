// Detects clock skew, which makes statuses seem to come from the future, and maintenance begin too early or too late. Pure.

import { type Finding, spanText, wrong } from './finding.ts'
import type { Seen } from './look.ts'

const MAX_MS = 5_000
const TODO = "Enable NTP on that machine: 'timedatectl set-ntp true'."

export function clockFindings(seen: readonly Seen[]): readonly Finding[] {
  const known = seen.flatMap(({ address, aheadMs }) =>
    aheadMs === undefined ? [] : [{ address, aheadMs }],
  )
  const off = known.filter(({ aheadMs }) => Math.abs(aheadMs) > MAX_MS)
  const [first] = off
  const isOwn =
    first !== undefined &&
    known.length > 1 &&
    known.every(({ aheadMs }) => Math.abs(aheadMs - first.aheadMs) < MAX_MS)
  if (isOwn)
    return [wrong('this machine', `its clock is ${differs(-first.aheadMs)} all others`, TODO)]
  return off.map(({ address, aheadMs }) =>
    wrong(address, `its clock is ${differs(aheadMs)} this machine's`, TODO),
  )
}

const differs = (aheadMs: number): string =>
  `${spanText(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'}`
