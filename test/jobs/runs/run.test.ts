// Task ids of runs.

import t from 'tap'
import { type Run, runOfTask, taskIdOf } from '../../../src/jobs/runs/run.ts'

const RUN: Run = {
  job: 'a.b-c',
  dueMs: 1_700_000_000_000,
  attempt: 2,
  cause: 'manual',
  state: 'queued',
  roots: {},
  failures: 0,
  drops: 0,
}

t.test("only a task id in Chronos' format identifies a run", async t => {
  t.strictSame(runOfTask('ct:12:34:a_b:x:y'), { key: '12:34:a_b', job: 'a_b' })
  for (const id of ['xct:1:0:a:', 'ct:1:0:a', 'ct:1:x:a:', 'ct:1:0::'])
    t.equal(runOfTask(id), undefined, id)
})

t.test("a task id has Chronos' format, and at most 255 characters", t => {
  t.equal(taskIdOf(RUN), 'ct:1700000000000:2:a.b-c:')
  const id = taskIdOf({ ...RUN, arguments: '--day=1 /tmp/x'.repeat(30) })
  t.match(id, /^ct:1700000000000:2:a.b-c:--day=1__tmp_x--day/)
  t.equal(id.length, 255)
  t.same(runOfTask(id), { key: '1700000000000:2:a.b-c', job: 'a.b-c' })
  t.equal(runOfTask('other.1'), undefined)
  t.end()
})
