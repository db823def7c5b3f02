// The parts of commands around tasks that need no cluster: files that are followed, wildcards, texts, exit statuses.

import t from 'tap'
import {
  describeWaitStatus,
  endedBySignal,
  exitedWith,
} from '../../src/agent/machine/processes/wait-status.ts'
import { globMatcher } from '../../src/cli/task/files/glob.ts'
import { type TaskWithUsage, runningTasks } from '../../src/cli/task/usage/running-tasks.ts'
import { topText } from '../../src/cli/task/usage/top-text.ts'
import { bytesText, cpuTimeText } from '../../src/cli/shell/units.ts'
import { endText, taskExitStatus } from '../../src/cli/shell/task-end.ts'
import { answeringMaster } from './answering-master.ts'

t.test('wildcards', t => {
  const paths = ['a.log', 'logs/b.log', 'logs/old/c.log', 'logs/[x].txt', 'a+log']
  const found = (pattern: string) => paths.filter(globMatcher(pattern)).join(' ')
  t.equal(found('*.log'), 'a.log logs/b.log logs/old/c.log')
  t.equal(found('logs/*.log'), 'logs/b.log')
  t.equal(found('./logs/**/*.log'), 'logs/b.log logs/old/c.log')
  t.equal(found('?.log'), 'a.log logs/b.log logs/old/c.log')
  t.equal(found('[a-b].log'), 'a.log logs/b.log')
  t.equal(found('[!a-b].log'), 'logs/old/c.log')
  t.equal(found('a+log'), 'a+log')
  t.equal(found('*].txt'), 'logs/[x].txt')
  t.throws(() => globMatcher('[z-a]'), { message: /is not a valid glob/ })
  t.end()
})

t.test('exit statuses of tasks', t => {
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

t.test('numbers for people', t => {
  const texts = [0, 1023, 1024, 1_048_575, 67_108_864].map(bytesText)
  t.strictSame(texts, ['0 B', '1023 B', '1.0 KB', '1.0 MB', '64.0 MB'])
  t.equal(cpuTimeText(90_061.5), '25:01:01.500000')
  t.equal(cpuTimeText(1.51), '00:00:01.510000')
  t.equal(cpuTimeText(59.999_999_9), '00:01:00.000000')
  t.end()
})

t.test('top shows the largest first, and who is silent', t => {
  const running = (id: string, used?: Partial<TaskWithUsage['used']>): TaskWithUsage => ({
    task: {
      id,
      name: id,
      framework_id: 'F',
      framework: 'web',
      slave_id: 'S',
      hostname: 'host',
      state: 'TASK_RUNNING',
      role: '*',
      user: 'u',
      message: '',
      resources: { cpus: 1, mem: 64, disk: 0, gpus: 0 },
    },
    used: used && { framework_id: 'F', id, ...used },
  })
  const tasks = [
    running('unknown'),
    running('small', { cpus_used: 0.1, mem_used: 32 * 2 ** 20 }),
    running('large', { cpus_used: 0.9, mem_used: 2 ** 20, shared_by: 2 }),
  ]
  const silent = [{ slave_id: 'S2', hostname: 'far', why: 'not connected' }]
  const idsBy = (sort: 'cpu' | 'mem', rows?: number) =>
    topText({ tasks, silent, now: 0, sort, rows })
      .split('\n')
      .slice(3, -1)
      .map(line => /small|large|unknown/.exec(line)?.[0])
  t.strictSame(idsBy('cpu'), ['large', 'small', 'unknown'])
  t.strictSame(idsBy('mem'), ['small', 'large', 'unknown'])
  t.strictSame(idsBy('cpu', 6), ['large'])
  t.strictSame(idsBy('cpu', 3), ['large'], 'one is always shown')
  t.strictSame(idsBy('cpu', 7), ['large', 'small'])
  const text = topText({ tasks, silent, now: 0, sort: 'cpu' })
  t.match(text, /3 tasks use 0\.6 CPUs and 32\.5 MB\nNo usage data from far \(not connected\)\n/)
  t.match(text, /small +web +host/)
  t.end()
})

t.test(
  'tasks are listed with what is known, and agents that are silent or out of reach',
  async t => {
    const resources = { cpus: 1, mem: 64, disk: 0, gpus: 0 }
    const common = { name: 'web', framework_id: 'F', slave_id: 'S1', role: '*', resources }
    const listed = { ...common, framework: 'f', hostname: 'one', user: 'u', message: '' }
    const rows = [
      { ...listed, id: 'a', state: 'TASK_RUNNING' },
      { ...listed, id: 'b', state: 'TASK_UNREACHABLE', slave_id: 'S2', hostname: 'two' },
    ]
    const silent = [{ slave_id: 'S3', hostname: 'three', why: 'not connected' }]
    const used = { framework_id: 'F', id: 'a', mem_used: 5 }
    const today = await answeringMaster(t, {
      '/list/tasks': { total: 2, offset: 0, rows },
      '/usage': { tasks: [used], silent },
    })
    const found = await runningTasks(today)
    t.match(found.tasks, [
      { task: { id: 'a' }, used },
      { task: { id: 'b' }, used: undefined },
    ])
    t.strictSame(found.silent, [
      ...silent,
      { slave_id: 'S2', hostname: 'two', why: 'out of reach' },
    ])
    const tasks = [{ ...common, id: 'a', state: 'TASK_RUNNING' }]
    const old = await answeringMaster(t, {
      '/state': {
        slaves: [{ id: 'S1', hostname: 'one' }],
        frameworks: [{ name: 'f', user: 'u', tasks }],
      },
    })
    t.match(await runningTasks(old), {
      tasks: [{ task: { id: 'a', hostname: 'one', framework: 'f', user: 'u' }, used: undefined }],
      silent: { length: 0 },
    })
  },
)
