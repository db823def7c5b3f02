// Deciding whether a rollout is done, failing or stalled.

import t from 'tap'
import * as v from 'valibot'
import { App, type Status } from '../../../src/cli/services/api.ts'
import { type Observation, Rollout } from '../../../src/cli/services/rollout.ts'

const deployment = { id: 'D', affectedApps: [], currentStep: 1, totalSteps: 1, currentActions: [] }

const web = (status: Partial<Status> | undefined, more: object = {}): App =>
  v.parse(App, {
    id: '/web',
    instances: 2,
    version: 'v2',
    ...more,
    status: status && {
      state: 'running',
      upToDate: 2,
      outdated: 0,
      failures: 0,
      versions: [],
      ...status,
    },
  })
const during = (app: App): Observation => ({ deployment, apps: [app] })
const after = (...apps: App[]): Observation => ({ deployment: undefined, apps })
const crashed = (second: number) => ({ lastTaskFailure: { timestamp: `v2 ${1000 + second}` } })

/** The verdict and its second, with one observation a second. */
function verdictOf(at: (second: number) => Observation | undefined, timeoutMs?: number): string {
  const rollout = new Rollout({ version: 'v2', ids: ['/web'], startedAtMs: 0, timeoutMs })
  for (let second = 0; second < 3_600; second++) {
    const verdict = rollout.observe(at(second), second * 1000)
    if (verdict) return `${verdict} ${second}`
  }
  return 'none'
}

t.test('a change is done when all instances have stayed up for a while', async t => {
  t.equal(
    verdictOf(() => after(web({}))),
    'done 5',
  )
  t.equal(
    verdictOf(() => after(web({})), 2_000),
    'done 3',
    'a timeout shortens that while',
  )
  t.equal(
    verdictOf(() => after(web({ state: 'stopped' }, { instances: 0 }))),
    'done 0',
  )
  t.equal(
    verdictOf(s => after(web({ failures: s < 10 ? 1 : 0 }))),
    'done 10',
  )
})

t.test('a failure count that is never reset does not block a change forever', async t => {
  t.equal(
    verdictOf(() => after(web({ failures: 1 }))),
    'done 15',
  )
})

t.test('the end of the deployment is not enough', async t => {
  const halfDone = web({ state: 'waiting', upToDate: 1, outdated: 1 })
  t.equal(
    verdictOf(() => after(halfDone)),
    'stalled 301',
  )
  const tasks = [{ version: 'v1' }, { version: 'v2' }]
  const old = web(undefined, { tasksRunning: 2, tasks, versionInfo: { lastConfigChangeAt: 'v2' } })
  t.equal(
    verdictOf(() => after(old)),
    'stalled 301',
    'also with a scheduler without status',
  )
})

t.test('a crash loop fails, although its instances run now and then', async t => {
  const loop = (second: number): Observation => {
    const failures = Math.floor(second / 4)
    const isUp = second % 4 !== 0
    const state = failures >= 3 ? 'failing' : isUp ? 'running' : 'waiting'
    return after(web({ state, failures, upToDate: isUp ? 2 : 0 }, crashed(failures)))
  }
  t.equal(verdictOf(loop), 'failing 32')
  const old = (second: number) => after(web(undefined, crashed(second)))
  t.equal(verdictOf(old), 'failing 22', 'also with a scheduler without status')
})

t.test('a service that recovers in time is done', async t => {
  const failing = web({ state: 'failing', failures: 3, upToDate: 0 })
  const recovering = web({ state: 'failing', failures: 3 })
  t.equal(
    verdictOf(s => after(s < 19 ? failing : s < 29 ? recovering : web({}))),
    'done 29',
  )
})

t.test('progress extends the wait, but not beyond a timeout', async t => {
  const slow = (second: number) =>
    during(web({ state: 'deploying', upToDate: Math.min(2, Math.floor(second / 200)) }))
  t.equal(verdictOf(slow), 'stalled 701')
  t.equal(verdictOf(slow, 250_000), 'timeout 251')
  t.equal(verdictOf(slow, 900_000), 'timeout 901')
  t.equal(
    verdictOf(() => undefined),
    'stalled 301',
    'a scheduler that does not answer',
  )
})

t.test('an automatic rollback is awaited, and distinguished from another change', async t => {
  const later = (lastConfigChangeAt: string, status: Partial<Status> = {}) =>
    web(status, { version: 'v3', versionInfo: { lastConfigChangeAt } })
  const back = (second: number) => after(later('v1', second < 7 ? { state: 'deploying' } : {}))
  t.equal(verdictOf(back), 'rolled_back 7')
  t.equal(
    verdictOf(() => after(later('v3'))),
    'replaced 0',
  )
  t.equal(
    verdictOf(() => after()),
    'replaced 0',
  )
})
