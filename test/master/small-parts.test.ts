// Small parts of the master, each by itself.

import t from 'tap'
import { type Pid, pid } from '../../src/actors/pid.ts'
import { collectingLogger } from '../../src/base/log.ts'
import { BoundedRing } from '../../src/base/bounded-ring.ts'
import type { MasterContext } from '../../src/master/state/context.ts'
import { MasterState } from '../../src/master/state/records.ts'
import { TaskJournal } from '../../src/master/state/task-journal.ts'
import { CompletedTaskFetcher } from '../../src/master/history/completed-task-fetcher.ts'
import { mergeCompleted } from '../../src/master/history/completed.ts'
import { Detector } from '../../src/master/leadership/detector.ts'
import { PendingMessages } from '../../src/master/leadership/pending-messages.ts'
import { agentsOf } from '../../src/master/registry/operations.ts'
import { RoleSettings } from '../../src/master/registry/role-settings.ts'
import { SharedResponse } from '../../src/master/routes/shared-response.ts'
import { inSlices } from '../../src/master/routes/slices.ts'
import { validateId } from '../../src/master/validation/framework.ts'
import { overlap } from '../../src/master/validation/resources.ts'
import { sameJson } from '../../src/master/validation/task.ts'
import { MasterDetector } from '../../src/messages/detector.ts'
import type { Task } from '../../src/messages/task.ts'
import { parseResources } from '../../src/resources/parse.ts'
import { World } from '../../src/sim/world.ts'
import { configOf } from './cluster.ts'

t.test(
  'messages are queued until the election, up to a limit, unless their sender disconnects',
  async t => {
    const waiting = new PendingMessages()
    const [a, b] = ['a@h:1', 'b@h:1'] as unknown as [Pid, Pid]
    const added = Array.from({ length: 10_001 }, (_, i) => waiting.add(i < 2 ? a : b, () => i))
    t.strictSame([added[0], added[9_999], added[10_000]], [true, true, false])
    waiting.dropFrom(b)
    t.strictSame([waiting.take().map(run => run()), waiting.take()], [[0, 1], []])
  },
)

t.test(
  'a request that names the current leader waits for a change, at most ten minutes',
  async t => {
    const world = new World({ log: collectingLogger() })
    const runtime = world.start('10.0.0.1:5050')
    const masters = ['10.0.0.1:5050', '10.0.0.2:5050'] as const
    const info = (id: string, at = 0) => ({
      id,
      ip: 1,
      port: 5050,
      pid: pid('master', masters[at]!),
    })
    const detector = new Detector({ id: 'own', leader: info('one'), masters: () => masters })
    const ref = world.start('10.0.1.1:1').ref(MasterDetector, runtime.spawn(detector, 'detector'))
    const answers: object[] = []
    const ask = (question: object) =>
      void ref.ask('detect', question, { timeoutMs: 1e7 }).then(answer => answers.push(answer))
    const after = async (ms: number) => {
      await world.advance(ms)
      return answers.splice(0)
    }
    const answer = (leader?: object) => [{ ...(leader && { leader }), id: 'own', masters }]
    ask({ known: 'other' })
    t.strictSame(await after(100), answer(info('one')))
    for (const next of [info('one', 1), info('two', 1), undefined]) {
      ask({ known: next?.id === 'two' || next?.id === 'one' ? 'one' : 'two' })
      t.strictSame(await after(100), [])
      detector.appoint(next)
      t.strictSame(await after(100), answer(next))
    }
    ask({ wait_ms: 1_000 })
    await world.advance(100)
    detector.appoint(undefined)
    t.strictSame([await after(800), await after(200)], [[], answer()])
    ask({ wait_ms: 1e6 })
    t.strictSame([await after(599_000), await after(2_000)], [[], answer()])
  },
)

t.test('agentsOf returns the agents that an operation affects', async t => {
  const [a, b] = [{ value: 'a' }, { value: 'b' }]
  t.strictSame(
    [
      agentsOf({ type: 'deactivate_agent', agent_id: a }),
      agentsOf({ type: 'update_agent', info: { hostname: 'h', id: b } }),
      agentsOf({ type: 'admit_agent', info: { hostname: 'h' } }),
      agentsOf({ type: 'prune', unreachable: [a], gone: [b] }),
      agentsOf({ type: 'update_weights', weights: [] }),
    ],
    [['a'], ['b'], [], ['a', 'b'], []],
  )
})

t.test('a batch update reports a change if any role or agent changed', async t => {
  const sharing = new RoleSettings()
  const limits = { cpus: { value: 1 } }
  const [a, b] = [1, 2].map(weight => ({ role: `r${weight}`, weight }))
  t.strictSame(
    [
      sharing.updateWeights([a!]),
      sharing.updateWeights([b!, a!]),
      sharing.updateQuota([{ role: 'a', limits }, { role: 'none' }]),
      sharing.addPendingRelease(['S'], 'x'),
      sharing.addPendingRelease(['T', 'S'], 'x'),
      sharing.addPendingRelease(['S'], 'y'),
      sharing.addPendingRelease(['S', 'T'], 'x'),
      sharing.clearPendingRelease('U'),
    ],
    [true, true, true, true, true, true, false, false],
  )
  t.strictSame(sharing.snapshot().giving_back, [
    { agent_id: { value: 'S' }, roles: ['x', 'y'] },
    { agent_id: { value: 'T' }, roles: ['x'] },
  ])
})

t.test('rates and percentages are parsed strictly, and legacy flag names work', async t => {
  const rate = (text: string) => configOf({ agent_removal_rate_limit: text }).agentRemovalRate
  t.strictSame(rate('12/30secs'), { count: 12, perMs: 30_000 })
  for (const text of ['x1/1secs', '1/', '/1secs', '1.5/1secs']) {
    t.throws(() => rate(text), /is not a number and a time/, text)
  }
  const part = (text: string) =>
    configOf({ recovery_agent_removal_limit: text }).recoveryRemovalLimit
  t.strictSame(['6.25%', '100', '50'].map(part), [0.0625, 1, 0.5])
  for (const text of ['1%x', '1.%', '1.x', '%'])
    t.throws(() => part(text), /is not a percentage/, text)
  const old = configOf({
    slave_ping_timeout: '2secs',
    max_slave_ping_timeouts: '3',
    slave_reregister_timeout: '11mins',
    slave_removal_rate_limit: '1/1secs',
    recovery_slave_removal_limit: '25%',
  })
  t.match(old, {
    agentPingTimeoutMs: 2_000,
    maxAgentPingTimeouts: 3,
    agentReregisterTimeoutMs: 660_000,
    agentRemovalRate: { perMs: 1_000 },
    recoveryRemovalLimit: 0.25,
  })
  t.strictSame(configOf({ weights: 'a=1, ,b=2' }).weights.size, 2)
})

t.test('sameJson compares plain data deeply', async t => {
  for (const [a, b, isSame] of [
    [{ a: [1, { b: 2 }], c: 3 }, { c: 3, a: [1, { b: 2 }] }, true],
    [{ a: undefined }, {}, true],
    [{}, { a: 1 }, false],
    [[1], [1, 2], false],
    [1, {}, false],
    ['a', ['a'], false],
    [null, {}, false],
  ] as const) {
    t.strictSame([sameJson(a, b), sameJson(b, a)], [isSame, isSame], JSON.stringify([a, b]))
  }
})

t.test('ports and set items are checked for overlap, and ids are measured in bytes', async t => {
  const overlaps = (...texts: string[]) => overlap(texts.map(text => parseResources(text)))
  t.notOk(overlaps('cpus:1;ports:[1-2]', 'cpus:1', 'cpus:1;ports:[3-4];zones:{a}'))
  t.ok(overlaps('ports:[1-2]', 'cpus:1', 'ports:[5-6]', 'ports:[2-3]'))
  t.ok(overlaps('zones:{a,b}', 'zones:{b}'))
  t.strictSame(
    ['€'.repeat(85), `${'€'.repeat(85)}x`, `${'€'.repeat(84)}xxx`].map(id => !validateId(id)),
    [true, false, true],
  )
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

/** A clock that only work moves, and timers that the test runs. */
function clock() {
  const at = { ms: 1_000, looks: 0 }
  const timers: (readonly [number, () => unknown])[] = []
  const monotonicMs = () => {
    at.looks++
    return at.ms
  }
  const delay = (ms: number, run: () => unknown) => timers.push([ms, run])
  return { at, timers, m: { monotonicMs, delay } }
}

t.test('a slice ends after four milliseconds, and short steps share one clock reading', t => {
  const sliced = (steps: number, stepMs: number) => {
    const { at, timers, m } = clock()
    const seen: unknown[] = []
    const work = function* () {
      for (let i = 0; i < steps; i++) yield void (at.ms += stepMs)
    }
    inSlices(m as never, work(), {
      spent: ms => seen.push(ms),
      ended: (_, hasPaused) => seen.push(hasPaused),
    })
    while (timers.length > 0) timers.shift()![1]()
    return { seen, looks: at.looks }
  }
  t.strictSame(sliced(1, 3).seen, [3, false])
  t.strictSame(sliced(5, 2).seen, [4, 4, 2, true])
  t.strictSame(sliced(2, 9).seen, [9, 9, 0, true])
  t.strictSame(sliced(20, 0.5).seen, [5.5, 4, 0.5, true])
  t.equal(sliced(1 + 2 + 4 + 8 + 16 * 3, 0).looks, 9)
  t.end()
})

t.test('the pause after a response is four times its build time, at most 200 ms', t => {
  const restAfter = (tookMs: number, laterMs = 0) => {
    const { at, timers, m } = clock()
    const state = { version: 1 }
    let hits = 0
    const context = { ...m, state, metrics: { count: () => hits++ } }
    const answer = new SharedResponse(context as never, function* () {
      yield void (at.ms += tookMs)
    })
    for (let i = 0; i < 2; i++) answer.take(() => {})
    while (timers.length > 0) timers.shift()![1]()
    state.version++
    at.ms += laterMs
    answer.take(() => {})
    return [timers[0]?.[0], hits]
  }
  t.strictSame(restAfter(3), [12, 1])
  t.strictSame(restAfter(3, 11), [1, 1])
  t.strictSame(restAfter(3, 11.5), [undefined, 1])
  t.strictSame(restAfter(10), [80, 1], 'after a pause it is made again')
  t.strictSame(restAfter(100), [200, 1])
  t.end()
})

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
