// Pagination of an agent's completed tasks.

import t from 'tap'
import { completedTasks } from '../../../src/agent/api/completed-tasks.ts'
import { encode } from '../../../src/actors/wire/codec.ts'
import { AWARE } from '../world.ts'

t.test('returns completed tasks in pages of 64 KB, newest first', t => {
  const task = (name: string, timestamp?: number) => ({
    name,
    framework_id: { value: 'F' },
    ...(timestamp !== undefined && { statuses: [{ timestamp: 9 }, { timestamp }] }),
  })
  const sized = (length: number) => task('x'.repeat(length), 3)
  const large = sized(60_000 + 2 ** 16 - encode(sized(60_000)).length)
  const [early, late, silent] = [task('early', 1), task('late', 2), task('silent')]
  const framework = {
    id: 'F',
    info: AWARE,
    completedExecutors: [{ completed: [silent, early] }],
    executors: new Map([['e', { completed: [large, late] }]]),
  }
  const state = { frameworks: new Map(), completedFrameworks: new Map([['F', framework]]) }
  const part = (skip: number) => completedTasks(state as never, skip)
  t.match(part(0), { tasks: { length: 1 }, left: 3 })
  t.strictSame(part(1), { frameworks: [AWARE], tasks: [late, early, silent], left: 0 })
  t.strictSame(part(9), { frameworks: [], tasks: [], left: 0 })
  t.end()
})
