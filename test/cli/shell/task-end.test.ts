// Exit statuses and descriptions of terminated tasks.

import t from 'tap'
import {
  describeWaitStatus,
  endedBySignal,
  exitedWith,
} from '../../../src/agent/machine/processes/wait-status.ts'
import { endText, taskExitStatus, shellStatus, whyEnded } from '../../../src/cli/shell/task-end.ts'

t.test("a task's exit status is derived from its status message", t => {
  const failed = (message: string) => taskExitStatus({ state: 'TASK_FAILED', message })
  t.equal(failed(`Command ${describeWaitStatus(exitedWith(3))}`), 3)
  for (const [signal, status] of [
    [9, 137],
    [15, 143],
    [11, 139],
    [34, 162],
  ] as const) {
    t.equal(failed(`Command ${describeWaitStatus(endedBySignal(signal))}`), status)
  }
  t.equal(failed('Failed to fetch'), 125)
  t.equal(taskExitStatus({ state: 'TASK_FINISHED' }), 0)
  t.equal(taskExitStatus({}), 125)
  const end = { state: 'TASK_FAILED', message: 'Memory limit exceeded\n\nMEMORY', reason: 'R' }
  t.equal(endText('t', end), "Task 't' is TASK_FAILED: Memory limit exceeded")
  t.equal(endText('t', { state: 'TASK_LOST', reason: 'R' }), "Task 't' is TASK_LOST: R")
  t.end()
})

t.test('wait statuses and messages describe how a task terminated', async t => {
  t.strictSame([0, 7 << 8, 9, 9 | 0x80, 15].map(shellStatus), [0, 7, 137, 137, 143])
  t.equal(taskExitStatus({ state: 'TASK_FINISHED', message: 'Command exited with status 3' }), 0)
  t.equal(taskExitStatus({ state: 'TASK_KILLED' }), 125)
  t.equal(whyEnded({}), '')
  t.equal(whyEnded({ message: '\nmore', reason: 'R' }), 'R')
  const memory = 'Memory limit exceeded\nLARGEST PROCESSES BEFORE: java 1 GB\nx'
  t.equal(whyEnded({ message: memory }), 'Memory limit exceeded (largest processes: java 1 GB)')
  t.equal(whyEnded({ message: 'a\nNO LARGEST PROCESSES BEFORE: x' }), 'a')
  t.equal(endText('t\n', { state: 'TASK_GONE' }), "Task 't?' is TASK_GONE")
})
