import t from 'tap'
import { BoundedRing } from '../../../src/base/bounded-ring.ts'
import type { MasterContext } from '../../../src/master/state/context.ts'
import { MasterState } from '../../../src/master/state/state.ts'
import { CompletedTaskFetcher } from '../../../src/master/history/completed-task-fetcher.ts'
import { mergeCompleted } from '../../../src/master/history/completed.ts'
import type { Task } from '../../../src/messages/task.ts'
import { clock } from '../fake-clock.ts'

const past = (id: string, timestamp: number, framework = 'F'): Task => ({
  name: id,
  task_id: { value: id },
  framework_id: { value: framework },
  agent_id: { value: 'S' },
  state: 'TASK_FINISHED',
  resources: [],
  statuses: [{ task_id: { value: id }, state: 'TASK_FINISHED', timestamp }],
})

/** A master that remembers one framework with two tasks. */
function forgetful() {
  const state = new MasterState(new BoundedRing(1))
  const { m, timers } = clock()
  const config = { maxCompletedTasksPerFramework: 2 }
  const changed = () => state.version++
  const frameworks = ['F', 'G'].map(value => ({ id: { value }, name: value, user: 'u' }))
  const context = { ...m, state, config, changed, now: () => 0 } as unknown as MasterContext
  return { m: context, state, timers, frameworks }
}

t.test('merged and evicted completed tasks are tracked as changes', async t => {
  const { m, state, frameworks } = forgetful()
  state.changes.start()
  const after = (...tasks: Task[]) => {
    const { version } = state
    const { added, isFull } = mergeCompleted(m, { frameworks, tasks })
    const noted = [...state.changes.take()!.tasks].map(
      ([{ name }, is]) => `${is ? '+' : '-'}${name}`,
    )
    return [added.map(([, { name }]) => name).join(), isFull, noted.join(), state.version > version]
  }
  t.strictSame(after(past('b', 20), past('a', 10)), ['b,a', false, '+b,+a', true])
  t.strictSame(after(past('a', 10)), ['', false, '', false])
  t.strictSame(after(past('old', 5)), ['', true, '-old', false])
  t.strictSame(after(past('c', 30)), ['c', false, '+c,-a', true])
  t.strictSame(after(past('x', 1, 'G')), ['', true, '', false])
  t.strictSame(after(past('y', 40, 'G')), ['y', false, '-b,-c,+y', true])
})

t.test('completed tasks are fetched from one connected agent at a time', async t => {
  const { m, state, timers, frameworks } = forgetful()
  for (const id of ['one', 'away', 'empty']) {
    state.agents.set(id, { pid: id, connected: id !== 'away' } as never)
  }
  const seen: string[] = []
  const refOf = (of: string) => ({
    ask: async (_name: string, { skip }: { skip: number }) => {
      seen.push(`${of} ${skip}`)
      const tasks = of === 'one' ? [past(`t${skip}`, 9 - skip)] : []
      return { frameworks, tasks, left: of === 'one' ? 1 - skip : 5 }
    },
  })
  const memory = new CompletedTaskFetcher(m, refOf as never, (_, { name }) => seen.push(name))
  const run = async () => {
    const pauses: number[] = []
    for (let timer = timers.shift(); timer; timer = timers.shift()) {
      pauses.push(timer[0])
      await timer[1]()
    }
    return pauses
  }
  for (const id of ['one', 'away', 'gone', 'empty']) memory.returned(id)
  t.strictSame(await run(), [1_000, 20, 20, 20, 20])
  t.strictSame(seen.splice(0), ['one 0', 't0', 'one 1', 't1', 'empty 0'])
  memory.returned('one')
  t.strictSame(
    [await run(), seen],
    [
      [1_000, 20],
      ['one 0', 'one 1'],
    ],
    'there is still room',
  )
})
