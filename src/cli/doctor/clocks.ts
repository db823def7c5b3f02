// Detects clock skew, which makes statuses seem to come from the future, and maintenance begin too early or too late. Pure.

import { type Finding, spanText, problem } from './finding.ts'
import type { Probe } from './probe.ts'

const MAX_SKEW_MS = 5_000
const ADVICE = "Enable NTP on that machine: 'timedatectl set-ntp true'."

export function clockFindings(probes: readonly Probe[]): readonly Finding[] {
  const known = probes.flatMap(({ address, aheadMs }) =>
    aheadMs === undefined ? [] : [{ address, aheadMs }],
  )
  const skewed = known.filter(({ aheadMs }) => Math.abs(aheadMs) > MAX_SKEW_MS)
  const [first] = skewed
  const isLocalSkew =
    first !== undefined &&
    known.length > 1 &&
    known.every(({ aheadMs }) => Math.abs(aheadMs - first.aheadMs) < MAX_SKEW_MS)
  if (isLocalSkew)
    return [problem('this machine', `its clock is ${skewText(-first.aheadMs)} all others`, ADVICE)]
  return skewed.map(({ address, aheadMs }) =>
    problem(address, `its clock is ${skewText(aheadMs)} this machine's`, ADVICE),
  )
}

const skewText = (aheadMs: number): string =>
  `${spanText(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'}`
