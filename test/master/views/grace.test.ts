// The deadline of a task that is being killed.

import t from 'tap'
import type { FrameworkRecord, TaskRecord } from '../../../src/master/state/records.ts'
import { type Kill, killDeadline } from '../../../src/master/views/grace.ts'

const grace = (seconds: number) => ({ grace_period: { nanoseconds: seconds * 1e9 } })
const framework = {
  executors: new Map([
    [
      'S',
      new Map([
        ['pod', { info: { type: 'DEFAULT' } }],
        ['own', { info: { type: 'CUSTOM' } }],
      ]),
    ],
  ]),
} as unknown as FrameworkRecord
const until = (kill: Kill, more: object = {}, statuses: object[] = []) =>
  killDeadline(
    framework,
    { task: { agent_id: { value: 'S' }, ...more }, statuses } as TaskRecord,
    kill,
  )

t.test('the grace period of the task applies unless the kill overrides it', async t => {
  const sinceMs = 10_000
  const own = { kill_policy: grace(20) }
  t.equal(until({ sinceMs }), 13, 'the usual time')
  t.equal(until({ sinceMs }, own), 30)
  t.equal(until({ sinceMs, policy: grace(1) }, own), 11)
  t.equal(until({ sinceMs, policy: {} }, own), 30)
  t.equal(until({}, own), undefined, 'nobody knows when it began')
  const statuses = [
    { state: 'TASK_KILLING', timestamp: 50 },
    { state: 'TASK_KILLING', timestamp: 60 },
    { state: 'TASK_RUNNING', timestamp: 70 },
  ]
  t.equal(until({ sinceMs }, own, statuses), 80)
  t.equal(until({}, {}, statuses), 63)
})

t.test('a drain can only shorten the grace period', async t => {
  const drain = (seconds: number) => ({ sinceMs: 0, maxGraceMs: seconds * 1_000 })
  t.equal(until(drain(5), { kill_policy: grace(20) }), 5)
  t.equal(until(drain(50), { kill_policy: grace(20) }), 20)
  t.equal(until(drain(50)), 3)
})

t.test('the deadline is unknown with a custom executor', async t => {
  const by = (value: string) => ({ executor_id: { value } })
  t.equal(until({ sinceMs: 0 }, by('pod')), 3)
  t.equal(until({ sinceMs: 0 }, by('own')), undefined)
  t.equal(until({ sinceMs: 0 }, by('unknown')), undefined)
  t.equal(until({ sinceMs: 0, maxGraceMs: 9_000 }, by('own')), 9)
  t.equal(until({ sinceMs: 0 }, { ...by('own'), kill_policy: grace(4) }), 4)
})

t.test('the shutdown delay comes before the grace period, and a drain bounds both', async t => {
  const own = { kill_policy: { ...grace(20), shutdown_delay: { nanoseconds: 5e9 } } }
  t.equal(until({ sinceMs: 0 }, own), 25)
  t.equal(until({ sinceMs: 0, policy: grace(1) }, own), 6)
  t.equal(until({ sinceMs: 0, policy: grace(0) }, own), 0)
  t.equal(until({ sinceMs: 0, maxGraceMs: 22_000 }, own), 22)
})
