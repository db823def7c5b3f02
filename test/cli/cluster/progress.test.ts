// The progress display of npm start.

import t from 'tap'
import { Progress } from '../../../src/cli/cluster/progress.ts'

t.test('tasks are counted by their latest state', async t => {
  const progress = new Progress(4)
  t.equal(progress.text(), '4 waiting, 0 of 4 finished')
  t.ok(progress.take('Task 0 TASK_STAGING on host'))
  t.notOk(progress.take('Subscribed with ID 1-0000'))
  t.ok(progress.take('Task 1 TASK_RUNNING'))
  t.notOk(progress.take('Task 1 TASK_RUNNING'))
  t.equal(progress.text(), '2 waiting, 1 staging, 1 running, 0 of 4 finished')
  progress.take('Task 0 TASK_FINISHED')
  progress.take('Task 1 TASK_FAILED (REASON_COMMAND_EXECUTOR_FAILED: x)')
  t.equal(progress.text(), '2 waiting, 1 failed, 1 of 4 finished')
  t.notOk(progress.done)
  for (const task of [2, 3]) progress.take(`Task ${task} TASK_FINISHED`)
  t.ok(progress.done)
  t.match(progress.bar(), /^█{23}·{7} {2}1 failed, 3 of 4 finished/)
})

t.test('progress is shown as a line and as a bar', async t => {
  const progress = new Progress(6)
  const say = (...states: readonly string[]) =>
    states.map((state, i) => progress.take(`Task no.${i} TASK_${state}`))
  const bar = (signs: string, text: string) => `${signs.padEnd(30, '·')}  ${text}`.padEnd(80)
  t.notOk(progress.take('Not Task 0 TASK_RUNNING'))
  t.equal(progress.bar(), bar('', '6 waiting, 0 of 6 finished'))
  t.strictSame(say('STAGING', 'STARTING', 'RUNNING', 'FINISHED'), [true, true, true, true])
  const text = '2 waiting, 2 staging, 1 running, 1 of 6 finished'
  t.equal(progress.text(), text)
  t.equal(progress.bar(), bar('█████▒▒▒▒▒', text))
  say('FAILED', 'KILLED', 'ERROR', 'LOST', 'DROPPED')
  t.equal(progress.done, false)
  t.equal(progress.text(), '1 waiting, 5 failed, 0 of 6 finished')
  say('FINISHED', 'FINISHED', 'FINISHED', 'FINISHED', 'FINISHED', 'GONE')
  t.equal(progress.done, true)
  t.equal(progress.bar(), bar('█'.repeat(25), '1 failed, 5 of 6 finished'))
})
