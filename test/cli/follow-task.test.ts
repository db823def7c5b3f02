// Output of tasks that is followed to their ends, over the loss of agents and masters, and the rest that a master keeps.

import t, { type Test } from 'tap'
import { tailCommand } from '../../src/cli/task/files/tail.ts'
import { drainText } from '../../src/cli/operator/drain-progress.ts'
import { drainCommand } from '../../src/cli/operator/drain-commands.ts'
import { localTime } from '../../src/cli/shell/time.ts'
import { killCommand } from '../../src/cli/task/kill.ts'
import { logsCommand } from '../../src/cli/task/logs.ts'
import type { AgentDrain } from '../../src/messages/draining.ts'
import { type Answers, answeringMaster } from './answering-master.ts'
import { withoutPauses } from './here.ts'

interface Now {
  /** The task's state; undefined if the master does not know the task. */
  state: string | undefined
  stdout?: string
  message?: string
  /** The agent, or the master, is away: questions about files and tasks are not answered as they should. */
  isAway?: boolean
}

/** A task that changes with each question about it: the last change stays. `lookMs`: the time between two looks at the clock. */
async function changingTask(t: Test, changes: readonly Now[], lookMs = 1_000) {
  let asked = 0
  const now = () => changes[Math.min(asked, changes.length - 1)]!
  const answers: Answers = {
    '/tasks': (query: URLSearchParams) => {
      const { state, message, isAway } = now()
      // Names are looked for first, and then the task is asked for by its ids.
      if (query.has('framework_id')) asked++
      if (isAway) return 'no JSON'
      const common = { id: 'web', name: 'web', framework_id: 'F1', executor_id: '', slave_id: 'S1' }
      return { tasks: state ? [{ ...common, state, statuses: [{ state, message }] }] : [] }
    },
    '/files/read': (query: URLSearchParams) => {
      const { stdout } = now()
      const isThere = query.get('path')!.endsWith('/stdout') && stdout !== undefined
      if (!isThere) return undefined
      const [bytes, offset] = [Buffer.from(stdout), Number(query.get('offset'))]
      if (offset < 0) return { offset: bytes.length, data: '' }
      return { offset, data: bytes.subarray(offset).toString('base64') }
    },
    '/files/browse': [],
    '/master/health': 'ok',
  }
  const master = await answeringMaster(t, answers)
  let nowMs = 0
  t.capture(Date, 'now', () => (nowMs += lookMs))
  withoutPauses(t)
  return { master, outcome: master.outcome, answers }
}

t.test('a task is followed from before its start to its end', async t => {
  const { outcome } = await changingTask(t, [
    { state: 'TASK_STAGING' },
    { state: 'TASK_STAGING' },
    { state: 'TASK_RUNNING', stdout: 'one\n' },
    { state: 'TASK_RUNNING', stdout: 'one\ntwo\n' },
    { state: 'TASK_FINISHED', stdout: 'one\ntwo\nthree\n' },
  ])
  t.strictSame(await outcome(logsCommand, 'web', '--follow'), {
    status: 0,
    out: 'one\ntwo\nthree\n',
    err: `mesos task logs: The task has not started yet; waiting.
mesos task logs: Task 'web' is TASK_FINISHED
`,
  })
})

t.test('a master that is away for a while is waited for', async t => {
  const { outcome } = await changingTask(t, [
    { state: 'TASK_RUNNING', stdout: 'one\n' },
    { state: 'TASK_RUNNING', stdout: 'one\n', isAway: true },
    { state: 'TASK_RUNNING', stdout: 'one\n', isAway: true },
    { state: 'TASK_RUNNING', stdout: 'one\ntwo\n' },
    { state: undefined, stdout: 'one\ntwo\n' },
    { state: 'TASK_FAILED', message: 'exited', stdout: 'one\ntwo\n' },
  ])
  const ended = await outcome(tailCommand, 'web', 'stdout', '--follow', '--lines=1')
  t.match(ended, { status: 0, out: 'one\ntwo\n' })
  t.match((ended as { err: string }).err.split('\n'), [
    /^mesos tail: Unexpected response from 127\.0\.0\.1:\d+: expected a Mesos master\. Retrying\.$/,
    'mesos tail: Reconnected.',
    "mesos tail: Task 'web' is TASK_FAILED: exited",
    '',
  ])
})

t.test('a task that the master has forgotten is not waited for', async t => {
  const changes = [{ state: 'TASK_RUNNING' }, { state: undefined }]
  const { outcome } = await changingTask(t, changes, 20_000)
  await t.rejects(outcome(logsCommand, 'web', '--follow'), {
    code: 'conflict',
    message: "The master no longer knows task 'web'.",
  })
})

t.test('of a failed task whose sandbox is gone, the last output is shown', async t => {
  const { outcome, answers } = await changingTask(t, [{ state: 'TASK_FAILED', message: 'exited' }])
  delete answers['/files/browse']
  const end = (data: string, total = data.length) => ({
    data: Buffer.from(data).toString('base64'),
    total,
  })
  const asked: (string | null)[][] = []
  const keep = (kept: object) => {
    answers['/task/output'] = (query: URLSearchParams) => {
      asked.push(['framework', 'task', 'encoding'].map(name => query.get(name)))
      return kept
    }
  }
  const gone = "Task 'web' no longer has a sandbox."
  const rest = 'Showing the end of the output as saved by the master'
  const failed = "mesos task logs: Task 'web' is TASK_FAILED: exited\n"
  keep({ stdout: end('one\ntwo\n', 5_000), stderr: end('loud\n') })
  t.strictSame(await outcome(logsCommand, 'web', '--lines=1'), {
    status: 0,
    out: 'two\n',
    err: `mesos task logs: ${gone} ${rest}: the last 1 KB of 5 KB of stdout.\nloud\n${failed}`,
  })
  t.strictSame(asked, [['F1', 'web', 'base64']])
  keep({ stdout: end('one\n', 2_000), stderr: end('loud\n', 1_025) })
  t.match(await outcome(logsCommand, 'web', '--follow', '--only=stdout'), {
    status: 0,
    out: 'one\n',
    err: `${rest}: the last 1 KB of 2 KB of stdout and 1 KB of 2 KB of stderr.\n${failed}`,
  })
  keep({ stdout: end('one\n') })
  t.match(await outcome(logsCommand, 'web', '--only=stdout'), { err: `${rest}.\n${failed}` })
  await t.rejects(outcome(logsCommand, 'web'), { message: /There is no file 'stderr'/ })
  keep({})
  await t.rejects(outcome(logsCommand, 'web'), { code: 'not_found' })
  delete answers['/task/output']
  await t.rejects(outcome(logsCommand, 'web'), { code: 'not_found' })
})

t.test('mesos task kill may wait for the end of the task', async t => {
  const changes = [
    { state: 'TASK_RUNNING' },
    { state: 'TASK_KILLING' },
    { state: 'TASK_KILLED', message: 'by ops' },
  ]
  const { master } = await changingTask(t, changes)
  master.refusal = [202, 'Its executor is asked.\n']
  t.strictSame(await master.outcome(killCommand, 'web', '--wait'), {
    status: 0,
    out: "Task 'web' is TASK_KILLED: by ops\n",
    err: '',
  })
  t.match(await master.outcome(killCommand, 'web'), { out: /^Its executor is asked\.\n$/ })
  const gone = await changingTask(t, [{ state: 'TASK_RUNNING' }, { state: undefined }])
  gone.master.refusal = [202, '']
  t.match(await gone.outcome(killCommand, 'web', '--wait'), { out: /^Task 'web' is gone\.\n$/ })
})

t.test('what a drain waits for', async t => {
  const task = (id: string) => ({
    framework_id: 'F',
    framework: 'f',
    id,
    name: id,
    state: 'TASK_RUNNING',
  })
  const drain: AgentDrain = {
    agent_id: 'S1',
    state: 'draining',
    mark_gone: false,
    tasks: 0,
    left: [],
  }
  t.equal(drainText(drain), '')
  t.equal(drainText({ ...drain, tasks: 2, left: ['a', 'b'].map(task) }), 'remaining: a, b')
  const ended = { ...task('b'), state: 'TASK_KILLED' }
  t.equal(drainText({ ...drain, tasks: 3, left: [ended, task('a')] }), 'remaining: a, 1 more')
  t.equal(drainText({ ...drain, tasks: 2, left: [ended, task('a')] }), 'remaining: a')
  t.equal(drainText({ ...drain, tasks: 1, left: [ended] }), 'remaining: b')
  t.equal(
    drainText({
      ...drain,
      waits_for: 'Tasks end\u0007',
      until: 1_000.5,
      tasks: 9,
      left: ['a', 'b', 'c', 'd', 'e', 'f'].map(task),
    }),
    `Tasks end?; remaining: a, b, c, d, e, 4 more; will be force-killed by ${localTime(1_001_000)}`,
  )
})

t.test('mesos drain says what the agent waits for, each thing once', async t => {
  const agent = { id: 'M-S1', hostname: 'host', pid: 'slave(1)@h:1', active: true }
  const looks = [
    { state: 'DRAINING', waits_for: 'one' },
    { state: 'DRAINING', waits_for: 'one' },
    { state: 'DRAINING', waits_for: 'two' },
    undefined,
    { state: 'DRAINED' },
  ]
  let asked = -1
  const answers: Answers = {
    '/slaves': (query: URLSearchParams) => {
      if (!query.has('slave_id')) return { slaves: [agent] }
      const look = looks[++asked]
      return { slaves: look ? [{ ...agent, drain_info: { state: look.state } }] : [] }
    },
    '/drains': () => ({
      drains: ['M-S0', 'M-S1'].map(agent_id => ({
        agent_id,
        state: 'draining',
        mark_gone: false,
        tasks: 0,
        left: [],
        waits_for: agent_id === 'M-S1' ? looks[asked]?.waits_for : 'other',
      })),
    }),
    '/registrar(1)/registry': { gone: [{ id: { value: 'M-S0' } }] },
  }
  const master = await answeringMaster(t, answers)
  withoutPauses(t)
  t.strictSame(await master.outcome(drainCommand, 'host'), {
    status: 0,
    out: '',
    err: `DRAINING
  one
  two
The agent is disconnected; it will be drained when it reconnects.
  If the agent is permanently lost, mark it gone (no data is deleted, and services wait for their volumes): mesos agent gone M-S1
DRAINED
`,
  })
  asked = -1
  delete answers['/drains']
  t.match(await master.outcome(drainCommand, 'host'), {
    err: /^DRAINING\nThe agent is disconnected[^\n]+\n {2}If the agent[^\n]+\nDRAINED\n$/,
  })
  asked = -1
  answers['/registrar(1)/registry'] = { gone: [], unreachable: [{ id: { value: 'M-S1' } }] }
  t.match(await master.outcome(drainCommand, 'host'), { status: 0 }, 'it may come back')
  asked = -1
  await t.rejects(master.outcome(drainCommand, 'host', '--mark_gone'), {
    message: 'Agent M-S1 is unreachable. It will be drained and marked gone when it reconnects.',
    hint: 'If the agent is permanently lost, mark it gone (no data is deleted, and services wait for their volumes): mesos agent gone M-S1',
  })
  asked = -1
  looks.splice(1)
  await t.rejects(master.outcome(drainCommand, 'host', '--timeout=0ms'), {
    code: 'timeout',
    message: 'Agent M-S1 is not drained yet. The drain continues in the background.',
  })
})
