// Selecting the version to roll back to.

import t from 'tap'
import * as v from 'valibot'
import { App } from '../../../src/cli/services/api.ts'
import { whyFailed } from '../../../src/cli/services/rollback-target.ts'
import type { Run } from '../../../src/cli/services/runs.ts'

const at = (second: number): string => new Date(second * 1000).toISOString()
const web = (second: number, more: object = {}): App =>
  v.parse(App, {
    id: '/web',
    instances: 1,
    version: at(second),
    versionInfo: { lastConfigChangeAt: at(second) },
    ...more,
  })
const run = (state: string, started: number, ended?: number, healthy?: boolean): Run => ({
  name: 'web',
  state: `TASK_${state}`,
  started,
  ended,
  healthy,
})
/** For the version that was in force from second 100 to 200. */
const why = (runs: Run[], present = web(200)) => whyFailed(web(100), at(200), present, runs)

t.test('a version has failed if instances of it failed and none worked', async t => {
  const failed = 'the instances of /web failed'
  t.equal(why([run('FAILED', 101, 102), run('KILLED', 199, 201)]), failed)
  t.equal(why([run('KILLED', 101, 190, false)]), failed, 'killed as unhealthy')
  t.equal(why([run('FAILED', 101, 102), run('RUNNING', 50)]), failed, 'an older one runs')
  t.equal(why([run('FAILED', 101, 102), run('KILLED', 103, 201)]), undefined)
  t.equal(why([run('FAILED', 101, 180)]), undefined, 'a late crash')
  t.equal(why([run('FAILED', 99, 100), run('FAILED', 200, 201)]), undefined, 'other versions')
  t.equal(why([run('FAILED', 101, 102)], web(100)), undefined, 'the rollback does not change it')
})

t.test('a version is unfinished if instances of an older one still run', async t => {
  const running = (second: number) => {
    const versions = [{ version: at(second), instances: 1, isCurrent: false }]
    return web(200, {
      status: { state: 'failing', upToDate: 0, outdated: 1, failures: 3, versions },
    })
  }
  t.equal(why([], running(50)), 'the update of /web did not finish')
  t.equal(why([], running(100)), undefined)
})

t.test('a version whose deployment was rolled back has failed, however long it ran', async t => {
  const restored = web(200, { versionInfo: { lastConfigChangeAt: at(50) } })
  t.equal(why([run('FAILED', 101, 180)], restored), 'the update of /web was rolled back')
  t.equal(whyFailed(web(50), at(100), restored, []), undefined, 'the restored version')
})

t.test('the current version is not a target while it is failing', async t => {
  const status = { state: 'failing', upToDate: 0, outdated: 0, failures: 3, versions: [] }
  t.equal(why([run('FAILED', 301, 302)], web(100, { status })), 'the instances of /web failed')
})
