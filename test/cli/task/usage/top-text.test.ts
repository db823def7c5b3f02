// The table of mesos top.

import t from 'tap'
import { stampText } from '../../../../src/cli/shell/time.ts'
import type { TaskWithUsage } from '../../../../src/cli/task/usage/running-tasks.ts'
import { topText } from '../../../../src/cli/task/usage/top-text.ts'

const MB = 2 ** 20
const row = (id: string, more: object = {}) => ({
  id,
  name: id,
  framework_id: 'F',
  framework: 'f',
  slave_id: 'S',
  role: '*',
  user: 'u',
  message: '',
  state: 'TASK_RUNNING' as const,
  resources: { cpus: 1, mem: 64, disk: 0, gpus: 0 },
  ...more,
})

t.test('top shows usage and limits, and breaks ties by id', async t => {
  const running = (id: string, used?: object): TaskWithUsage => ({
    task: row(id),
    used: used && { framework_id: 'F', id, ...used },
  })
  const tasks = [
    running('b'),
    running('z', { cpus_used: 0, mem_used: 0, mem_requested: 8 * MB }),
    running('a'),
    running('c'),
    running('pod', {
      cpus_used: 1.5,
      cpus_limit: 2,
      mem_used: 3 * MB,
      mem_limit: 4 * MB,
      mem_requested: MB,
      shared_by: 3,
    }),
  ]
  for (const sort of ['cpu', 'mem'] as const) {
    t.equal(
      topText({ tasks, silent: [], now: 1e9, sort }),
      `${stampText(1e12)}  5 tasks use 0.5 CPUs and 1.0 MB

CPU   OF  MEM     OF       %MEM  TASK                 FRAMEWORK  AGENT
1.50  2   3.0 MB  4.0 MB   75%   pod (with 2 others)  f          S
0.00  1   0 B     8.0 MB   0%    z                    f          S
-     1   -       64.0 MB  -     a                    f          S
-     1   -       64.0 MB  -     b                    f          S
-     1   -       64.0 MB  -     c                    f          S
`,
    )
  }
})

t.test('top sorts by usage, and names unresponsive agents', t => {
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
