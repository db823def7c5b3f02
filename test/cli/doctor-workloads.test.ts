// What mesos doctor makes of a scheduler's services and volumes.

import t from 'tap'
import { appFinding, type Service, volumeFinding } from '../../src/cli/doctor/workloads.ts'

const NOW_MS = 1e9
const WEB: Service = {
  ...{ id: '/web', instances: 2, tasksRunning: 2, tasksHealthy: 0 },
  ...{ healthChecks: [], deployments: [], waitsFor: '' },
}
const failure = (agoMs: number) => ({
  lastTaskFailure: { message: 'exited', timestamp: new Date(NOW_MS - agoMs).toISOString() },
})
const status = (state: string) => ({ status: { state } })

t.test('services, with a status and without', async t => {
  const cases: [Partial<Service>, string?][] = [
    [{}],
    [failure(60_000)],
    [{ ...status('running'), ...failure(1) }],
    [{ instances: 0, tasksRunning: 0, ...failure(1) }],
    [failure(1), 'wrong: it is failing (2 of 2 instances running): exited'],
    [status('failing'), 'wrong: it is failing (2 of 2 instances running)'],
    [{ waitsFor: 'no memory.' }, 'wrong: it is waiting (2 of 2 instances running): no memory'],
    [status('waiting'), 'wrong: it is waiting (2 of 2 instances running)'],
    [{ healthChecks: [{}] }, 'wrong: it is down (0 of 2 instances healthy)'],
    [{ deployments: [{}], tasksRunning: 0 }, 'wrong: it is down (0 of 2 instances running)'],
    [{ deployments: [{}] }, 'note: it is being deployed (2 of 2 instances running)'],
    [{ tasksRunning: 1 }, 'wrong: it is degraded (1 of 2 instances running)'],
    [status('deploying'), 'wrong: it is degraded (2 of 2 instances running)'],
  ]
  for (const [more, expected] of cases) {
    const found = appFinding({ ...WEB, ...more }, NOW_MS)
    t.equal(found && `${found.level}: ${found.what}`, expected, JSON.stringify(more))
  }
})

t.test('an unused volume is information', async t => {
  const volume = { name: '/db', state: 'available', appId: '/db', replica: 0 }
  t.equal(volumeFinding(volume), undefined)
  t.equal(volumeFinding({ ...volume, appId: null, state: 'destroying' }), undefined)
  for (const more of [{ appId: null }, { replica: null }]) {
    t.match(volumeFinding({ ...volume, ...more }), { level: 'note', todo: /^Nothing needs/ })
  }
})
