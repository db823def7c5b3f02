// A task can be traced in the master's log by its id, at a cost that does not grow with the number
// of tasks.

import t from 'tap'
import { collectingLogger } from '../../../src/base/log.ts'
import { TaskJournal } from '../../../src/master/state/task-journal.ts'
import { Cluster } from '../cluster.ts'

const taskOf = (value: string, agent = 'S1') => ({
  task_id: { value },
  agent_id: { value: agent },
  framework_id: { value: 'F' },
})

function journal(level: 'info' | 'warn' = 'info') {
  const log = collectingLogger(level)
  const timers: (() => void)[] = []
  const made = new TaskJournal(log, (_, run) => timers.push(run))
  const flush = () => {
    for (const run of timers.splice(0)) run()
    return log.records.map(({ message, fields }) => [message, fields['task_id'], fields['message']])
  }
  return { journal: made, flush, timers }
}

t.test('equal steps share a line, others do not', async t => {
  const j = journal()
  j.journal.note('launched', taskOf('a'))
  j.journal.note('launched', taskOf('b'))
  j.journal.note('launched', taskOf('c', 'S2'))
  const failed = (message: string) => ({ ...taskOf('a'), state: 'TASK_FAILED' as const, message })
  j.journal.noteStatus(taskOf('a'), failed('exit 1'))
  j.journal.noteStatus(taskOf('b'), failed('exit 2'))
  j.journal.noteStatus(taskOf('c'), { ...taskOf('c'), state: 'TASK_FINISHED', message: 'exit 0' })
  t.same(j.flush(), [
    ['launched', 'a b', undefined],
    ['launched', 'c', undefined],
    ['TASK_FAILED', 'a', 'exit 1'],
    ['TASK_FAILED', 'b', 'exit 2'],
    ['TASK_FINISHED', 'c', undefined],
  ])
})

t.test(
  'no task is omitted under load, and nothing is batched if it would not be logged',
  async t => {
    const j = journal()
    const ids = Array.from({ length: 220 }, (_, i) => `t${i}`)
    for (const id of ids) j.journal.note('launched', taskOf(id))
    t.equal(j.timers.length, 1)
    const lines = j.flush()
    t.equal(lines.length, 3)
    t.same(
      lines.flatMap(([, tasks]) => (tasks as string).split(' ')),
      ids,
    )
    const quiet = journal('warn')
    quiet.journal.note('launched', taskOf('a'))
    t.equal(quiet.timers.length, 1, 'whatever is logged, a master does the same')
    t.same(quiet.flush(), [])
  },
)

t.test("the master's log has each step of a task once", async t => {
  const c = await Cluster.start()
  const agent = await c.registered()
  const scheduler = await c.subscribed()
  await c.running(scheduler, agent, 't1')
  for (let i = 0; i < 2; i++) {
    scheduler.say({ type: 'KILL', kill: { task_id: { value: 't1' } } })
    await c.settle()
  }
  agent.update('t1', 'TASK_KILLED')
  await c.status(scheduler, 't1', 'TASK_KILLED')
  await c.world.advance(200)
  const steps = c.log.records.filter(({ fields }) => fields['task_id'] === 't1')
  t.same(
    steps.map(({ message }) => message),
    ['launched', 'TASK_RUNNING', 'kill requested by the framework', 'TASK_KILLED'],
  )
  t.match(steps[0]!.fields, { agent_id: agent.id, framework_id: scheduler.id })
})

t.test('a log line has the task ids, their count and the reason', async t => {
  const log = collectingLogger()
  const timers: (readonly [number, () => void])[] = []
  const journal = new TaskJournal(log, (ms, run) => timers.push([ms, run]))
  const of = (id: string, agent = 'S', framework = 'F') => ({
    task_id: { value: id },
    agent_id: { value: agent },
    framework_id: { value: framework },
  })
  const lines = () => {
    const [[ms, run] = [0, () => {}]] = timers.splice(0)
    const before = log.records.length
    run()
    return [ms, log.records.slice(before).map(({ fields }) => fields)] as const
  }
  const why = { reason: 'REASON_AGENT_DRAINING', message: 'drained' } as const
  for (const task of [of('a'), of('b', 'S', 'G'), of('c')]) journal.note('launched', task)
  for (const state of ['TASK_STARTING', 'TASK_RUNNING', 'TASK_KILLED'] as const) {
    journal.noteStatus(of('a'), { ...of('a'), state, ...why })
  }
  const ids = { agent_id: 'S', framework_id: 'F' }
  const single = { task_id: 'a', ...ids }
  t.strictSame(lines(), [
    100,
    [
      { task_id: 'a c', tasks: 2, ...ids },
      { task_id: 'b', ...ids, framework_id: 'G' },
      single,
      single,
      { ...single, ...why },
    ],
  ])
  const many = (count: number, agents = 1) => {
    const before = log.records.length
    for (let i = 0; i < count; i++) journal.note('launched', of(`t${i}`, `S${i % agents}`))
    const [ms] = lines()
    return [ms, log.records.slice(before).map(({ fields }) => fields['tasks'])]
  }
  t.strictSame(many(50), [100, [50]])
  t.strictSame(many(51), [100, [51]])
  t.strictSame(many(102), [1_000, [100, 2]], 'under load it gathers for a second')
  t.strictSame(many(204, 2), [1_000, [100, 100, 2, 2]])
})
