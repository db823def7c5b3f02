import t from 'tap'
import type { App } from '../../../src/services/model/app.ts'
import type { Deployment } from '../../../src/services/model/deployment.ts'
import { advance, type AppTarget, type Progress } from '../../../src/services/deployment/advance.ts'
import type { Decision } from '../../../src/services/model/decision.ts'
import { failureOf } from '../../../src/services/reconcile/status.ts'
import { countFailure, deploymentsLocking } from '../../../src/services/deployment/records.ts'
import { appOf, deploymentOf, instanceOf, NOW, V1, V2 } from '../reconcile/samples.ts'

const db = appOf({ id: '/db' })
const db2 = appOf({ id: '/db' }, V2)
const web = appOf()
const web2 = appOf({}, V2)
const old = appOf({ id: '/old' })
const fresh = appOf({ id: '/new' }, V2)

/**
 * The old app goes, the new one comes, and the database is upgraded before the web servers that use
 * it.
 */
const deployment = deploymentOf(
  { '/old': old, '/db': db, '/web': web, '/new': null },
  { '/old': null, '/db': db2, '/web': web2, '/new': fresh },
  [
    [{ action: 'StopApplication', app: '/old' }],
    [{ action: 'StartApplication', app: '/new' }],
    [
      { action: 'RestartApplication', app: '/db' },
      { action: 'ScaleApplication', app: '/new' },
    ],
    [{ action: 'RestartApplication', app: '/web' }],
  ],
)

const decisionOf = (isDone: boolean, fields: Partial<Decision> = {}): Decision => ({
  start: 0,
  replicas: [],
  kill: [],
  expunge: [],
  forget: [],
  isDone,
  waitsFor: isDone ? '' : '1 starting',
  ...fields,
})

/** Advances while the changes of these apps are done. Also returns the duties, in words. */
function go(
  from: Deployment,
  done: readonly string[],
  nowMs = NOW,
  limits = {},
): Progress & { duties: string[] } {
  const duties = new Map<string, string>()
  const look = ({ app, change }: AppTarget): Decision => {
    duties.set(app.id, `${app.id} ${app.versionInfo.lastConfigChangeAt === V1 ? 1 : 2} ${change}`)
    return decisionOf(change === null || done.includes(app.id))
  }
  const progress = advance(from, look, nowMs, limits)
  return { ...progress, duties: [...duties.values()].toSorted() }
}

t.test('each app is upgraded in its step, and kept as it is before and after', async t => {
  const first = go(deployment, [])
  t.equal(first.deployment, deployment)
  t.strictSame(first.duties, ['/db 1 null', '/old 1 StopApplication', '/web 1 null'])
  const second = go(first.deployment, ['/old', '/new'])
  t.strictSame([second.state, second.deployment.currentStep], ['running', 2])
  const both = ['/db 2 RestartApplication', '/new 2 ScaleApplication']
  t.strictSame(second.duties, [...both, '/old 1 StopApplication', '/web 1 null'])
  const third = go(second.deployment, ['/db', '/new'])
  t.equal(third.deployment.currentStep, 3)
  const later = go(third.deployment, [])
  t.strictSame(later.duties, ['/db 2 null', '/new 2 null', '/web 2 RestartApplication'])
  const last = go(third.deployment, ['/web'])
  t.strictSame([last.state, last.deployment.currentStep], ['done', 4])
})

t.test('an upgraded app is judged with its earlier version; a new one has none', async t => {
  const seen: AppTarget[] = []
  const atThird = { ...deployment, currentStep: 2 }
  advance(atThird, duty => (seen.push(duty), decisionOf(false)), NOW)
  const facts = new Map(seen.map(({ app, facts }) => [app.id, facts]))
  t.strictSame(facts.get('/db'), { sinceMs: NOW, before: db })
  t.strictSame(facts.get('/new'), { sinceMs: NOW })
})

t.test('the deployment wakes up at the earliest deadline of its apps', async t => {
  const look = ({ app }: AppTarget): Decision =>
    decisionOf(false, app.id === '/db' ? { wakeAtMs: NOW + 7000 } : { wakeAtMs: NOW + 9000 })
  t.equal(advance(deployment, look, NOW).wakeAtMs, NOW + 7000)
  t.equal(advance(deployment, look, NOW, { timeoutMs: 5000 }).wakeAtMs, NOW + 5000)
  t.notOk('wakeAtMs' in advance(deployment, () => decisionOf(false), NOW))
})

/** An upgrade of one app after so many failures of its new version. */
function failing(failures: number, app: App = web2, fields: Partial<Deployment> = {}): Deployment {
  const steps = [[{ action: 'RestartApplication' as const, app: '/web' }]]
  let next = deploymentOf({ '/web': web }, { '/web': app }, steps, fields)
  for (let count = 0; count < failures; count++) {
    next = countFailure(next, failureOf(instanceOf({ version: V2 }), 'TASK_FAILED', '', NOW))
  }
  return next
}

t.test('a version that keeps failing is rolled back', async t => {
  const limits = { maxFailures: 3 }
  t.equal(go(failing(3), [], NOW, limits).state, 'running')
  const { state, reason, rollbackTo } = go(failing(4), [], NOW, limits)
  t.strictSame([state, reason], ['failed', '/web has failed 4 times'])
  t.strictSame(rollbackTo, { '/web': web })
  t.equal(go(failing(1000), []).state, 'running')
  t.equal(go(failing(4), ['/web'], NOW, limits).state, 'done')
})

t.test('an app sets its own limits by labels', async t => {
  const strict = { ...web2, labels: { MARATHON_DEPLOYMENT_MAX_FAILURES: '0' } }
  t.equal(go(failing(1, strict), [], NOW, { maxFailures: 3 }).state, 'failed')
  const hasty = { ...web2, labels: { MARATHON_DEPLOYMENT_TIMEOUT_SECONDS: '60' } }
  const limits = { timeoutMs: 3_600_000 }
  t.equal(go(failing(0, hasty), [], NOW + 59_999, limits).state, 'running')
  const { state, reason } = go(failing(0, hasty), [], NOW + 60_000, limits)
  t.strictSame([state, reason], ['failed', '/web is not done after 60 s: 1 starting'])
})

t.test('a new app is not rolled back, and a rollback has no limits', async t => {
  const steps = [[{ action: 'ScaleApplication' as const, app: '/new' }]]
  const first = deploymentOf({ '/new': null }, { '/new': fresh }, steps)
  const { state, rollbackTo } = go(first, [], NOW + 60_000, { timeoutMs: 60_000 })
  t.strictSame([state, rollbackTo], ['failed', {}])
  const wayBack = failing(9, web2, { rollbackOf: 'd0' })
  t.equal(go(wayBack, [], NOW + 60_000, { maxFailures: 0, timeoutMs: 0 }).state, 'running')
})

t.test('failures count if the new version may be to blame', async t => {
  const deployed = failing(0)
  const count = (state: 'TASK_FAILED' | 'TASK_GONE' | 'TASK_KILLED', version = V2): number =>
    countFailure(deployed, failureOf(instanceOf({ version }), state, '', NOW)).failures?.['/web'] ??
    0
  t.strictSame([count('TASK_FAILED'), count('TASK_KILLED')], [1, 1])
  t.strictSame([count('TASK_GONE'), count('TASK_FAILED', V1)], [0, 0])
  const other = failureOf(instanceOf({ appId: '/db', version: V2 }), 'TASK_FAILED', '', NOW)
  t.equal(countFailure(deployed, other), deployed)
})

t.test('locks follow from the deployments that run', async t => {
  const second = failing(0)
  t.strictSame(deploymentsLocking([deployment, second], ['/web']), [deployment, second])
  t.strictSame(deploymentsLocking([deployment, second], ['/old', '/none']), [deployment])
  t.strictSame(deploymentsLocking([deployment, second], ['/none']), [])
  t.strictSame(deploymentsLocking([], ['/web']), [])
})
