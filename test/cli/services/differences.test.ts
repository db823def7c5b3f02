// What plans and lists say about changes and failures.

import t from 'tap'
import * as v from 'valibot'
import { App } from '../../../src/cli/services/api.ts'
import { changesBetween } from '../../../src/cli/services/differences.ts'
import { stateText } from '../../../src/cli/services/status.ts'

t.test('long values and lists are shown where they differ; secrets are not', async t => {
  const of = (n: number) => ({
    cmd: `${'a'.repeat(99)}${n}${'b'.repeat(99)}`,
    constraints: n === 1 ? [] : [['rack', 'IS', 'r']],
    healthChecks: [{ intervalSeconds: n }],
    env: { A: `secret${n}` },
  })
  const part = (n: number) => `…${'a'.repeat(20)}${n}${'b'.repeat(39)}…`
  t.strictSame(changesBetween(of(1), of(2)), [
    `cmd ${part(1)} → ${part(2)}`,
    'constraints - → [["rack","IS","r"]]',
    'healthChecks[0].intervalSeconds 1 → 2',
    'env.A',
  ])
})

t.test('a running service mentions a recent failure of its present definition', async t => {
  const at = (minute: number): string => new Date(minute * 60_000).toISOString()
  const text = (changed: number, now: number): string => {
    const app = v.parse(App, {
      ...{ id: '/web', instances: 1, tasksRunning: 1, version: at(changed) },
      versionInfo: { lastConfigChangeAt: at(changed) },
      lastTaskFailure: { timestamp: at(10) },
    })
    return stateText(app, now * 60_000)
  }
  t.equal(text(0, 12), 'running, after a recent failure')
  t.equal(text(0, 30), 'running')
  t.equal(text(11, 12), 'running')
})
