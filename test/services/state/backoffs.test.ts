import t from 'tap'
import { Backoffs } from '../../../src/services/state/backoffs.ts'
import { appOf, NOW, V2 } from '../reconcile/samples.ts'

const app = appOf({ backoffSeconds: 10, backoffFactor: 2, maxLaunchDelaySeconds: 60 })

/** Fails, waits until the next start, and says how long that took. */
function fail(backoffs: Backoffs, atMs: number): number {
  backoffs.failed(app, atMs)
  return backoffs.until(app, atMs)! - atMs
}

t.test('delays grow up to the maximum', async t => {
  const backoffs = new Backoffs()
  t.equal(backoffs.until(app, NOW), undefined)
  let nowMs = NOW
  for (const seconds of [10, 20, 40, 60, 60]) {
    const ms = fail(backoffs, nowMs)
    t.equal(ms, seconds * 1000)
    nowMs += ms
    t.equal(backoffs.until(app, nowMs - 1), nowMs)
    t.equal(backoffs.until(app, nowMs), undefined)
    // The instance runs for a while before it fails again.
    nowMs += 5000
  }
})

t.test('an agent that dies with many instances is one failure', async t => {
  const backoffs = new Backoffs()
  for (let count = 0; count < 50; count++) fail(backoffs, NOW)
  t.equal(backoffs.until(app, NOW), NOW + 10_000)
})

t.test('no delay lasts longer because the clock was set back', async t => {
  const backoffs = new Backoffs()
  fail(backoffs, NOW)
  const earlierMs = NOW - 3_600_000
  t.equal(backoffs.until(app, earlierMs), undefined)
  t.equal(fail(backoffs, earlierMs), 20_000, 'failures still make it grow')
})

t.test('a delay is forgotten after the maximum without a failure', async t => {
  const backoffs = new Backoffs()
  const endMs = NOW + fail(backoffs, NOW)
  t.equal(fail(backoffs, endMs + 59_999), 20_000)
  t.equal(fail(backoffs, endMs + 59_999 + 20_000 + 60_000), 10_000)
})

t.test('each version has its own delay; a reset forgets them all', async t => {
  const backoffs = new Backoffs()
  const next = appOf(app, V2)
  const fixed = { ...next, version: V2, versionInfo: { lastScalingAt: V2, lastConfigChangeAt: V2 } }
  fail(backoffs, NOW)
  t.equal(backoffs.until(fixed, NOW), undefined)
  backoffs.failed(fixed, NOW, app.versionInfo.lastConfigChangeAt)
  t.equal(backoffs.until(fixed, NOW), undefined)
  backoffs.failed(fixed, NOW)
  t.equal(backoffs.until(fixed, NOW), NOW + 10_000)
  backoffs.reset('/web')
  t.strictSame([backoffs.until(app, NOW), backoffs.until(fixed, NOW)], [undefined, undefined])
})
