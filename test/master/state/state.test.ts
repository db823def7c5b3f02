// Change tracking, and the memory of removed agents.

import t from 'tap'
import { BoundedRing } from '../../../src/base/bounded-ring.ts'
import { Changes, emptyChangeSet } from '../../../src/master/state/changes.ts'
import type { AgentRecord, FrameworkRecord } from '../../../src/master/state/records.ts'
import { MasterState } from '../../../src/master/state/state.ts'
import type { Task } from '../../../src/messages/task.ts'

const task = (name: string) => ({ name }) as Task

t.test('changes are tracked only after start, and each is returned once', async t => {
  const [one, two, old] = [task('one'), task('two'), task('old')]
  const framework = {
    unreachableTasks: new Map([['one', one]]),
    completedTasks: [old],
  } as unknown as FrameworkRecord
  const changes = new Changes()
  const change = (): void => {
    changes.task(two, framework)
    changes.framework(framework)
    changes.agent('S0')
    changes.offer('O0')
    changes.executors(framework, 'S0')
    changes.executors(framework, 'S1')
  }
  t.equal(changes.take(), undefined)
  change()
  changes.frameworkRemoved(framework)
  t.equal(changes.take(), undefined)
  changes.start()
  t.strictSame(changes.take(), emptyChangeSet())
  change()
  changes.start()
  const noted = changes.take()
  t.strictSame(noted, {
    tasks: new Map([[two, framework]]),
    frameworks: new Map([[framework, true]]),
    agents: new Set(['S0']),
    offers: new Set(['O0']),
    executors: new Map([[framework, new Set(['S0', 'S1'])]]),
  })
  changes.frameworkRemoved(framework)
  t.strictSame(changes.take(), {
    ...emptyChangeSet(),
    tasks: new Map([
      [one, undefined],
      [old, undefined],
    ]),
    frameworks: new Map([[framework, false]]),
  })
  change()
  changes.stop()
  t.equal(changes.take(), undefined)
})

t.test('too many changes stop tracking, which forces a full scan', async t => {
  const changes = new Changes()
  changes.start()
  for (let i = 0; i < 100_000; i++) changes.task(task(''), undefined)
  t.equal(changes.take()?.tasks.size, 100_000)
  for (let i = 0; i < 100_001; i++) changes.task(task(''), undefined)
  t.equal(changes.take(), undefined)
})

t.test('the info of the last 10,000 removed agents is retained', async t => {
  const state = new MasterState(new BoundedRing(0))
  state.changes.start()
  const known = (id: string) => state.agentInfo(id)?.hostname
  for (let i = 0; i < 10_000; i++) state.rememberAgent(`S${i}`, { hostname: `h${i}` })
  state.rememberAgent('S0', { hostname: 'again' })
  t.strictSame([state.formerAgents.size, known('S0'), known('S1')], [10_000, 'again', 'h1'])
  state.changes.take()
  state.rememberAgent('S10000', { hostname: 'new' })
  t.strictSame([state.formerAgents.size, known('S0'), known('S1')], [10_000, 'again', undefined])
  t.strictSame(state.changes.take()?.agents, new Set(['S10000', 'S1']))
  state.recoveredAgents.set('S0', { hostname: 'awaited' })
  t.equal(known('S0'), 'awaited')
  state.agents.set('S0', { info: { hostname: 'here' } } as AgentRecord)
  t.equal(known('S0'), 'here')
})
