// How the allocator reacts to each change that the master reports.

import t from 'tap'
import { Allocator } from '../../../src/master/allocator/allocator.ts'
import { Expiries } from '../../../src/master/allocator/expiries.ts'
import { refusedUntilMs } from '../../../src/master/allocator/refusals.ts'
import type {
  AllocatorOptions,
  FrameworkOptions,
  Grant,
} from '../../../src/master/allocator/types.ts'
import { dominantShare, Totals } from '../../../src/master/allocator/totals.ts'
import {
  BORROWS,
  lent,
  onlyOn,
  optionsOf,
  Q,
  R,
  shown,
  frameworkOptions,
  describeOffer,
} from './fixture.ts'

const ALL = 'cpus:8;mem:800'

/** An allocator with agent `a`. Frameworks have roles of their own names. */
function allocator(options: Partial<AllocatorOptions> = {}) {
  const at = { ms: 0 }
  const a = new Allocator({ ...optionsOf(() => at.ms), ...options })
  const agent = (id: string, total = ALL) => a.addAgent(id, R(total), { hostname: id })
  agent('a')
  return {
    a,
    at,
    agent,
    join: (id: string, terms: Partial<FrameworkOptions> = {}, role = id) =>
      a.addFramework(id, frameworkOptions([role], terms), true),
    quota: (role: string, guarantees: string, limits = '') =>
      a.setQuota(role, { guarantees: Q(guarantees), limits: Q(limits), lends: true }),
    grants: () =>
      a
        .allocate()
        .map(
          ({ frameworkId, agentId, resources }) =>
            `${frameworkId} ${agentId} ${describeOffer(resources)}`,
        )
        .sort(),
  }
}

t.test('a refusal lasts for the requested time, within bounds', async t => {
  for (const [refuseSeconds, used, shortestMs, untilMs] of [
    [undefined, false, 0, 5_100],
    [-1, false, 0, 5_100],
    [Number.NaN, true, 0, 5_100],
    [2, true, 1_000, 2_100],
    [0.5, false, 1_000, 1_100],
    [0, false, 1_000, 1_100],
    [0, false, 0, undefined],
    [0, true, 1_000, undefined],
    [1e12, false, 0, 365 * 86_400_000 + 100],
  ] as const) {
    t.equal(refusedUntilMs({ refuseSeconds, used }, 100, shortestMs), untilMs, `${refuseSeconds}`)
  }
})

t.test('withdrawn refusals do not accumulate, and the others still expire', async t => {
  const live: { untilMs: number; agentId: string }[] = []
  const expiries = new Expiries(() => live)
  const add = (count: number, isLive: boolean) => {
    for (let i = 0; i < count; i++) {
      if (isLive) live.push({ untilMs: 9, agentId: 'live' })
      expiries.add(9, isLive ? 'live' : 'withdrawn')
    }
    return expiries.size
  }
  t.strictSame([add(2, true), add(1_022, false), add(1, false)], [2, 1_024, 2])
  t.strictSame([add(998, true), add(24, false), add(1, false)], [1_000, 1_024, 1_000])
  t.strictSame([add(1_000, false), add(1, false)], [2_000, 1_000], 'up to twice as many stay')

  const { a, at, join, grants } = allocator()
  join('f')
  for (let i = 0; i < 1_025; i++) {
    a.revive('f', [])
    a.allocate()
    a.recover('f', 'a', 'f', R(ALL), { refuseSeconds: 10 + i })
  }
  t.equal(a.nextExpiryMs, 1_034_000)
  t.strictSame(grants(), [])
  at.ms = 1_034_000
  t.strictSame(grants(), [`f a ${ALL}`])
})

t.test("refusals are cleared by changes that may affect the framework's decision", async t => {
  const both = frameworkOptions(['x', 'y'], { suppressed: new Set(['y']) })
  const changes: readonly (readonly [string, (a: Allocator) => unknown, boolean])[] = [
    ['nothing', () => {}, false],
    ['the agent has other attributes', a => a.updateAgent('a', R(ALL), { hostname: 'b' }), true],
    ['the agent is new', a => a.addAgent('a', R(ALL), { hostname: 'a' }), true],
    ['another scheduler', a => a.setFrameworkActive('f', true), true],
    ['all roles are revived', a => a.revive('f', []), true],
    ['the role is revived', a => a.revive('f', ['x']), true],
    ['another role is revived', a => a.revive('f', ['y']), false],
    ['the same terms', a => a.updateFramework('f', both), false],
    ['another role wakes', a => a.updateFramework('f', frameworkOptions(['x', 'y'])), false],
  ]
  for (const [why, change, isOffered] of changes) {
    const { a } = allocator()
    a.addFramework('f', both, true)
    a.allocate()
    a.recover('f', 'a', 'x', R(ALL), { refuseSeconds: 60 })
    a.allocate()
    change(a)
    a.suppress('f', ['y'])
    t.equal(
      a.allocate().some(({ role }) => role === 'x'),
      isOffered,
      why,
    )
  }
})

t.test('no refusal is stored for empty resources or a removed agent', async t => {
  const { a, join } = allocator()
  join('f')
  a.allocate()
  a.recover('f', 'a', 'f', R(''), { refuseSeconds: 1 })
  a.recover('f', 'gone', 'f', R(ALL), { refuseSeconds: 1 })
  a.recover('nobody', 'a', 'f', R('cpus:1'), { refuseSeconds: 1 })
  t.equal(a.nextExpiryMs, undefined)
  a.recover('f', 'a', 'f', R('cpus:2'), { refuseSeconds: 60 })
  a.recover('f', 'a', 'f', R('cpus:1'), { refuseSeconds: 1 })
  t.equal(a.nextExpiryMs, 60_000, 'the first refusal covers the second')
})

t.test(
  'an unanswered offer blocks its framework for a minute, or five seconds if reclaimed',
  async t => {
    const waits = (afterMs: number, isWanted: boolean) => {
      const { a, at, join } = allocator({ borrowersOn: () => [] })
      join('f', BORROWS)
      join('g', { suppressed: new Set(['g']) })
      at.ms = 1_000
      const [grant] = a.allocate()
      at.ms += afterMs
      if (isWanted) a.revive('g', [])
      a.reclaims()
      a.recover('f', 'a', 'f', grant!.resources)
      return a.nextExpiryMs === undefined ? 0 : a.nextExpiryMs - at.ms
    }
    t.strictSame([waits(59_999, false), waits(60_000, false)], [0, 60_000])
    t.strictSame([waits(999, true), waits(1_000, true)], [0, 5_000])
  },
)

t.test('resources are released from the column that holds them, offered or used', async t => {
  const { a, join } = allocator()
  join('f')
  a.allocate()
  a.markUsed('f', 'a', 'f', R('cpus:6;mem:100'))
  const totals = () => [shown(a.consumed('f')), describeOffer(a.free('a'))]
  a.recover('f', 'a', 'f', R('cpus:1'))
  t.strictSame(totals(), ['cpus:6;mem:100', 'cpus:1'])
  a.recover('f', 'a', 'f', R('cpus:2'))
  t.strictSame(totals(), ['cpus:4;mem:100', 'cpus:3'], 'so many are not offered')
  a.release('f', 'a', 'f', R('mem:200'))
  t.strictSame(totals(), ['cpus:4;mem:100', 'cpus:3;mem:200'], 'so much is not used')
  a.release('f', 'a', 'f', R('mem:50'))
  t.strictSame(totals(), ['cpus:4;mem:50', 'cpus:3;mem:250'])
  a.removeAgent('a')
  t.strictSame([...totals(), a.share('f')], ['', '', 0])
})

t.test('a role exists while a framework subscribes to it or holds resources in it', async t => {
  const { a, agent, join, grants } = allocator()
  agent('b')
  join('f', {}, 'old')
  a.allocate()
  a.updateFramework('f', frameworkOptions(['new']))
  a.recover('f', 'a', 'old', R(ALL))
  t.strictSame(a.roles, ['old', 'new'])
  t.strictSame(
    a.allocate().map(({ role }) => role),
    ['new'],
  )
  a.removeAgent('b')
  t.strictSame(a.roles, ['new'])
  a.recover('f', 'a', 'new', R(ALL))
  a.updateFramework('f', frameworkOptions(['last']))
  t.strictSame(a.roles, ['last'])
  a.removeFramework('f')
  t.strictSame([a.roles, grants()], [[], []])

  a.adopt('stranger', 'a', 'x', R('cpus:2'))
  t.strictSame([a.roles, a.share('x'), grants()], [['x'], 0.25, []])
  a.release('stranger', 'a', 'x', R('cpus:2'))
  t.strictSame(a.roles, [])
})

t.test('queries about unknown agents and frameworks return defaults', async t => {
  const { a, join } = allocator()
  join('f', { ...onlyOn('f', 'b'), suppressed: new Set(['f']) })
  join('g')
  const excluded = ['f a', 'g a', 'f no', 'no a'].map(both => {
    const [id = '', agent = ''] = both.split(' ')
    return a.excludes(id, 'f', agent)
  })
  t.strictSame(excluded, [true, false, false, false])
  t.strictSame([[...a.suppressedRoles('f')], [...a.suppressedRoles('no')]], [['f'], []])
  t.strictSame([a.isLent('a', 'cpus'), a.isLent('no', 'cpus')], [true, false])
  t.strictSame(
    ['a', 'no'].map(id => describeOffer(a.asOwned(id, lent('cpus:1')))),
    ['cpus:1', 'lent cpus:1'],
  )
  for (const tell of [
    () => a.convert('no', R('cpus:1'), R('cpus(x):1')),
    () => a.markUsed('f', 'no', 'f', R('cpus:1')),
    () => a.adopt('f', 'no', 'f', R('cpus:1')),
    () => a.release('f', 'no', 'f', R('cpus:1')),
    () => a.updateAgent('no', R(ALL), { hostname: 'no' }),
    () => a.updateFramework('no', frameworkOptions(['x'])),
    () => a.setFrameworkActive('no', true),
    () => a.removeFramework('no'),
    () => a.suppress('no', []),
    () => a.revive('no', []),
  ]) {
    tell()
  }
  t.strictSame([a.roles, shown(a.consumed('f')), describeOffer(a.free('a'))], [['f', 'g'], '', ALL])
})

t.test("a framework's own minimum offer size applies while it is set", async t => {
  const { a, join, grants } = allocator({ minimum: [Q('cpus:9')] })
  const modest = { minimum: new Map([['f', [Q('cpus:1')]]]) }
  join('f')
  join('other', modest)
  a.removeFramework('other')
  t.strictSame(grants(), [])
  a.updateFramework('f', frameworkOptions(['f'], modest))
  t.strictSame(grants(), [`f a ${ALL}`])
})

t.test('frameworks added together take turns on unchanged agents', async t => {
  for (const count of [2, 32, 33]) {
    const { a, agent, join } = allocator()
    for (let i = 1; i < count; i++) agent(`a${i}`)
    a.allocate()
    for (let i = 0; i < count; i++) join(`f${i}`)
    join('asleep', { suppressed: new Set(['asleep']) })
    a.addFramework('away', frameworkOptions(['away']), false)
    const served = new Set(a.allocate().map(({ frameworkId }) => frameworkId))
    t.strictSame([served.size, served.has('asleep'), served.has('away')], [count, false, false])
  }
})

t.test('a new framework with a guarantee is served before one without', async t => {
  const { a, join, quota, grants } = allocator()
  quota('z', 'cpus:1')
  a.allocate()
  join('b')
  join('z')
  t.strictSame(grants(), [`z a ${ALL}`])
})

t.test('a role at its limit is reconsidered on all agents when its usage drops', async t => {
  const { a, agent, join, quota, grants } = allocator()
  agent('b')
  quota('eng', '', 'cpus:2')
  join('one', onlyOn('eng/one', 'a'), 'eng/one')
  t.strictSame(grants(), ['one a cpus:2;mem:800'])
  join('two', onlyOn('eng/two', 'b'), 'eng/two')
  t.strictSame(grants(), [])
  a.recover('one', 'a', 'eng/one', R('cpus:2;mem:800'), { refuseSeconds: 60 })
  a.setIncomplete(true)
  t.strictSame(grants(), [])
  a.setIncomplete(false)
  t.strictSame(grants(), ['two b cpus:2;mem:800'])
})

t.test('non-revocable and lent resources form one offer per role', async t => {
  const { a, join, quota, grants } = allocator()
  quota('db', 'cpus:2;mem:200')
  join('f', BORROWS)
  t.strictSame(grants(), ['f a cpus:6;mem:600 + lent cpus:2;mem:200'])
  a.recover('f', 'a', 'f', lent('cpus:2;mem:200', 'cpus:6;mem:600'))
  join('a first', {})
  a.suppress('f', [])
  t.strictSame(grants(), ['a first a cpus:6;mem:600'])
  a.revive('f', [])
  t.strictSame(grants(), ['f a lent cpus:2;mem:200'])

  const two = allocator()
  two.quota('x', '', 'cpus:2;mem:200')
  two.a.addFramework('f', frameworkOptions(['x', 'y']), true)
  t.strictSame(two.grants(), ['f a cpus:2;mem:200', 'f a cpus:6;mem:600'])
})

t.test('only the guarantees of idle roles are lent', async t => {
  const { a, agent, join, quota } = allocator()
  agent('b')
  quota('db', 'cpus:4')
  quota('web', 'cpus:12')
  join('web', onlyOn('web', 'none'))
  join('f', BORROWS)
  t.strictSame(
    a.allocate().map(({ resources }) => resources.revocable().get('cpus')),
    [4],
  )
})

t.test(
  'reclaimed resources are offered first to the role they were reclaimed for, once',
  async t => {
    const resources = lent('cpus:2;mem:200')
    const task = { frameworkId: 'f', role: 'f', agentId: 'a', resources, taskId: 't', loss: 1 }
    const tasks = [{ ...task, isEnding: false }]
    const { a, at, join, grants } = allocator({ borrowersOn: () => tasks })
    join('f', { ...BORROWS, suppressed: new Set(['f']) })
    a.adopt('f', 'a', 'f', lent('cpus:2;mem:200', 'cpus:6;mem:600'))
    join('z')
    t.match(a.reclaims(), [{ forRole: 'z', forShare: { taskId: 't' } }])
    join('b')
    at.ms = 100
    tasks.pop()
    a.release('f', 'a', 'f', resources)
    t.strictSame(grants(), ['z a cpus:2;mem:200'])
    a.recover('z', 'a', 'z', R('cpus:2;mem:200'))
    t.strictSame(grants(), ['b a cpus:2;mem:200'])
  },
)

t.test('shares are recomputed when totals change by more than one percent', async t => {
  const totals = new Totals()
  const after = (text: string, sign: 1 | -1) => {
    const { version } = totals
    totals.change(Q(text), sign)
    return [totals.exact[0]! / 1000, totals.rounded[0]! / 1000, totals.version > version]
  }
  t.strictSame(after('cpus:100', 1), [100, 100, true])
  t.strictSame(after('cpus:1', 1), [101, 100, false])
  t.strictSame(after('cpus:2', -1), [99, 100, false])
  t.strictSame(after('cpus:1', -1), [98, 98, true])
  t.strictSame(after('mem:10', 1), [98, 98, true])
  t.equal(shown(totals.part(1 / 3)), 'cpus:32.667;mem:3.334')
  t.strictSame(after('cpus:98', -1), [0, 0, true])
  t.strictSame(after('mem:0.001', 1), [0, 0, false])
  t.equal(shown(totals.partAbove(0.5, [7, 1_000], [7, 500], Q('cpus:1'))), 'mem:3.501')
  t.equal(shown(totals.named([0, 2_000])), 'mem:2')
  t.strictSame(
    [dominantShare([5, 1, 1], [0, 4, 10]), dominantShare([1], [4, 10], [0, 5])],
    [0.25, 0.5],
  )
})

t.test('headroom that is no longer needed is offered although its agent is unchanged', async t => {
  const { a, agent, join, quota, grants } = allocator()
  quota('db', ALL)
  join('f')
  t.strictSame(grants(), [])
  join('db', onlyOn('db', 'b'))
  t.strictSame(grants(), [])
  agent('b')
  t.strictSame(grants(), [`db b ${ALL}`, `f a ${ALL}`])
  a.removeAgent('a')
  t.strictSame(grants(), [])
})

t.test('lowering a guarantee releases headroom on an unchanged agent', async t => {
  const { join, quota, grants } = allocator()
  quota('db', 'cpus:6')
  join('f')
  t.strictSame(grants(), ['f a cpus:2;mem:800'])
  quota('db', 'cpus:0')
  t.strictSame(grants(), ['f a cpus:6'])
})

t.test('ties between frameworks are broken by the number of offers, not of tasks', async t => {
  const { a, join } = allocator()
  for (const id of ['f', 'g']) join(id, {}, 'x')
  const next = () => {
    const [{ frameworkId, resources }] = a.allocate() as [Grant]
    a.recover(frameworkId, 'a', 'x', resources)
    return frameworkId
  }
  for (let i = 0; i < 3; i++) {
    a.adopt('f', 'a', 'x', R('cpus:1'))
    a.release('f', 'a', 'x', R('cpus:1'))
  }
  t.strictSame([next(), next(), next()], ['f', 'g', 'f'])
})

/** Each agent is kept for a guarantee: one for `web`, the others for a role without frameworks. */
function allKept(count: number) {
  const made = allocator()
  for (let i = 1; i < count; i++) made.agent(`b${i}`)
  made.quota('web', ALL)
  made.quota('idle', `cpus:${8 * (count - 1)};mem:${800 * (count - 1)}`)
  const refused = (refuseSeconds: number) =>
    made.a.allocate().map(({ frameworkId, agentId, resources }) => {
      made.a.recover(frameworkId, agentId, 'web', resources, { refuseSeconds })
      return agentId
    })
  return { ...made, refused }
}

t.test(
  'a role that declines its guarantee is offered other headroom agents, one per second',
  async t => {
    const { a, at, join, refused } = allKept(3)
    join('web')
    const offered = [refused(3_600), refused(3_600), refused(3_600)]
    t.equal(a.nextExpiryMs, 1_000)
    for (at.ms of [999, 1_000, 2_000]) offered.push(refused(3_600))
    t.strictSame(
      offered.map(agents => agents.length),
      [1, 1, 0, 0, 1, 0],
    )
    t.strictSame(offered.flat().sort(), ['a', 'b1', 'b2'])
    t.equal(a.nextExpiryMs, 3_600_000)
  },
)

t.test('short refusals do not hide headroom agents from a role', async t => {
  const { at, join, refused } = allKept(12)
  join('web')
  const seen = new Set<string>()
  for (; at.ms < 100_000; at.ms += 100) for (const id of refused(2.1)) seen.add(id)
  t.equal(seen.size, 12)
})

t.test('the refusal of one framework frees the guarantee for others of its role', async t => {
  const { a, join, grants } = allKept(2)
  join('f', onlyOn('web', 'a'), 'web')
  t.strictSame(grants(), [`f a ${ALL}`])
  join('g', onlyOn('web', 'b1'), 'web')
  t.strictSame(grants(), [])
  a.recover('f', 'a', 'web', R(ALL), { refuseSeconds: 3_600 })
  t.strictSame(grants(), [`g b1 ${ALL}`])
})

t.test('a role may borrow all of an agent that another waiting role cannot use', async t => {
  const { a, join, quota, grants } = allocator({ borrowersOn: () => [] })
  quota('eng', 'cpus:4')
  quota('db', 'cpus:1')
  join('eng', BORROWS)
  join('db', onlyOn('db', 'away'))
  const [first] = a.allocate()
  t.match(describeOffer(first!.resources), /^cpus:4.* \+ lent cpus:3/)
  a.recover('eng', 'a', 'eng', first!.resources, { refuseSeconds: 5 })
  t.strictSame(grants(), ['eng a lent cpus:7;mem:800'])
})
