import t from 'tap'
import { Heap } from '../../../src/base/heap.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import { Allocator } from '../../../src/master/allocator/allocator.ts'
import { minimumByRole } from '../../../src/master/allocator/filters.ts'
import type {
  AllocatorOptions,
  FrameworkOptions,
  Grant,
} from '../../../src/master/allocator/types.ts'
import { parseResources } from '../../../src/resources/parse.ts'
import { parseAlternatives } from '../../../src/resources/quantities.ts'
import { Resources } from '../../../src/resources/resources.ts'
import fc from '../../properties.ts'

const R = parseResources

let nowMs = 0

function allocator(options: Partial<AllocatorOptions> = {}): Allocator {
  nowMs = 0
  return new Allocator({
    random: new SeededRandom(1),
    now: () => nowMs,
    minimum: parseAlternatives('cpus:0.01|mem:32'),
    filterGpus: true,
    weights: new Map(),
    minRefusalMs: 1_000,
    ...options,
  })
}

/** What frameworks choose agents by, which matters to few tests. */
const HOST = { hostname: 'h' }

const terms = (
  roles: readonly string[] = ['*'],
  more: Partial<FrameworkOptions> = {},
): FrameworkOptions => ({
  roles: new Set(roles),
  suppressed: new Set(),
  takesGpus: false,
  takesRevocable: false,
  takesShared: false,
  takesRefined: true,
  regionAware: false,
  minimum: new Map(),
  ...more,
})

const shown = (grants: readonly Grant[]) =>
  grants.map(g => `${g.frameworkId} ${g.role} ${g.agentId} ${g.resources.get('cpus')}`).sort()

const allocateAt = (a: Allocator, ms: number): Grant[] => {
  nowMs = ms
  return a.allocate()
}

const giveBack = (a: Allocator, grants: readonly Grant[], refuseSeconds?: number) => {
  for (const { frameworkId, agentId, role, resources } of grants) {
    a.recover(frameworkId, agentId, role, resources, { refuseSeconds })
  }
}

t.test('the framework with the lowest share gets all free resources of an agent', async t => {
  const a = allocator()
  a.addFramework('f1', terms(), true)
  a.addFramework('f2', terms(), true)
  a.addAgent('a1', R('cpus:4;mem:1000'), HOST)
  t.same(shown(a.allocate()), ['f1 * a1 4'])
  t.same(a.allocate(), [])
  a.addAgent('a2', R('cpus:2;mem:1000'), HOST)
  t.same(shown(a.allocate()), ['f2 * a2 2'])
  a.addAgent('a3', R('cpus:2;mem:1000'), HOST)
  // Of 8 cpus and 3000 MB f1 has 4 (1/2), f2 has 1000 MB (1/3).
  t.same(shown(a.allocate()), ['f2 * a3 2'])
})

t.test('freed resources are granted in the next allocation', async t => {
  const a = allocator()
  a.addAgent('a1', R('cpus:4;mem:1000'), HOST)
  a.addFramework('f1', terms(), true)
  const [grant] = a.allocate()
  a.recover('f1', 'a1', '*', R('cpus:1;mem:32'))
  t.same(shown(a.allocate()), ['f1 * a1 1'])
  t.same(a.allocate(), [])
  t.ok(grant)
})

t.test('weights: a role of weight 3 ends up with three times as much', async t => {
  const a = allocator({ weights: new Map([['ads', 3]]) })
  a.addFramework('ads1', terms(['ads']), true)
  a.addFramework('batch1', terms(['batch']), true)
  const won: string[] = []
  for (let i = 0; i < 40; i++) a.addAgent(`a${i}`, R('cpus:1;mem:100'), HOST)
  for (const { role } of a.allocate()) won.push(role)
  t.equal(won.filter(role => role === 'ads').length, 30)
})

t.test('a framework in two roles is counted in each', async t => {
  const a = allocator()
  a.addFramework('f1', terms(['a', 'b']), true)
  a.addFramework('f2', terms(['b']), true)
  const roles = []
  for (let i = 0; i < 4; i++) a.addAgent(`a${i}`, R('cpus:1;mem:100'), HOST)
  for (const grant of a.allocate()) roles.push(`${grant.role} ${grant.frameworkId}`)
  t.same(roles.sort(), ['a f1', 'a f1', 'b f1', 'b f2'])
})

t.test(
  'declined resources are not offered to the same framework until the refusal expires',
  async t => {
    const a = allocator()
    a.addFramework('f1', terms(), true)
    a.addAgent('a1', R('cpus:4;mem:1000'), HOST)
    giveBack(a, a.allocate(), 10)
    t.same(allocateAt(a, 9_999), [])
    t.equal(a.nextExpiryMs, 10_000)
    t.same(shown(allocateAt(a, 10_000)), ['f1 * a1 4'])
    t.equal(a.nextExpiryMs, undefined)
  },
)

t.test(
  'a refusal lasts five seconds by default, at most a year, and at least one interval',
  async t => {
    for (const [seconds, expected] of [
      [undefined, 5_000],
      [-1, 5_000],
      [Number.NaN, 5_000],
      [0, 1_000],
      [0.5, 1_000],
      [30, 30_000],
      [1e12, 31_536_000_000],
    ] as const) {
      const a = allocator()
      a.addFramework('f1', terms(), true)
      a.addAgent('a1', R('cpus:4;mem:1000'), HOST)
      giveBack(a, a.allocate(), seconds)
      t.equal(a.nextExpiryMs, expected, `${seconds}`)
    }
  },
)

t.test('a removed agent no longer counts in shares', async t => {
  const a = allocator()
  a.addAgent('old', R('cpus:0.1;mem:100000'), HOST)
  a.removeAgent('old')
  a.addFramework('f1', terms(), true)
  a.addFramework('f2', terms(), true)
  a.addAgent('a1', R('cpus:2;mem:1000'), HOST)
  t.same(shown(a.allocate()), ['f1 * a1 2'])
  a.addAgent('a2', R('cpus:1;mem:3000'), HOST)
  t.same(shown(a.allocate()), ['f2 * a2 1'])
  // Of 4 cpus and 4100 MB, f1 has half of the cpus, and f2 three quarters of the memory.
  a.addAgent('a3', R('cpus:1;mem:100'), HOST)
  t.same(shown(a.allocate()), ['f1 * a3 1'])
})

t.test('a refusal blocks smaller offers but not larger ones', async t => {
  const a = allocator()
  a.addFramework('f1', terms(), true)
  a.addAgent('a1', R('cpus:4;mem:1000'), HOST)
  const grants = a.allocate()
  a.recover('f1', 'a1', '*', R('cpus:2;mem:500'), { refuseSeconds: 100 })
  t.same(a.allocate(), [])
  a.recover('f1', 'a1', '*', R('cpus:1'))
  t.same(shown(a.allocate()), ['f1 * a1 3'])
  t.ok(grants)
})

t.test(
  'the remainder of a partly used offer is reoffered immediately without a filter',
  async t => {
    const a = allocator()
    a.addFramework('f1', terms(), true)
    a.addAgent('a1', R('cpus:4;mem:1000'), HOST)
    a.allocate()
    a.recover('f1', 'a1', '*', R('cpus:3;mem:900'), { refuseSeconds: 0, used: true })
    t.same(shown(a.allocate()), ['f1 * a1 3'])
    a.recover('f1', 'a1', '*', R('cpus:3;mem:900'), {
      refuseSeconds: undefined,
      used: true,
    })
    t.same(a.allocate(), [])
  },
)

t.test('long or withdrawn refusals do not accumulate', async t => {
  const a = allocator()
  a.addFramework('f1', terms(), true)
  a.addAgent('a1', R('cpus:4;mem:1000'), HOST)
  for (let i = 0; i < 5_000; i++) {
    a.revive('f1', [])
    giveBack(a, a.allocate(), 1e9 - i)
  }
  t.same(a.allocate(), [])
  a.revive('f1', [])
  t.same(shown(a.allocate()), ['f1 * a1 4'])
})

t.test('suppressed, inactive and removed frameworks get no offers; revived ones do', async t => {
  const a = allocator()
  a.addFramework('f1', terms(['a'], { suppressed: new Set(['a']) }), true)
  a.addFramework('f2', terms(['a']), false)
  a.addAgent('a1', R('cpus:4;mem:1000'), HOST)
  t.same(a.allocate(), [])
  a.revive('f1', ['a'])
  const grants = a.allocate()
  t.same(shown(grants), ['f1 a a1 4'])
  a.suppress('f1', [])
  giveBack(a, grants, 1)
  t.same(allocateAt(a, 5_000), [])
  a.setFrameworkActive('f2', true)
  const second = allocateAt(a, 5_000)
  t.same(shown(second), ['f2 a a1 4'])
  giveBack(a, second, 1)
  a.removeFramework('f2')
  a.removeFramework('f1')
  t.same(allocateAt(a, 10_000), [])
  t.same(a.roles, [], 'nobody is left in the role')
})

t.test('inactive agents are not offered', async t => {
  const a = allocator()
  a.addFramework('f1', terms(), true)
  a.addAgent('a1', R('cpus:4;mem:1000'), HOST)
  a.setAgentActive('a1', false)
  t.same(a.allocate(), [])
  a.setAgentActive('a1', true)
  t.same(shown(a.allocate()), ['f1 * a1 4'])
})

t.test('reserved resources are offered to their role only', async t => {
  const a = allocator()
  a.addFramework('f1', terms(['a']), true)
  a.addFramework('f2', terms(['b']), true)
  a.addAgent('a1', R('cpus(a):2;cpus:1;mem:100'), HOST)
  const first = a.allocate()
  t.same(shown(first), ['f1 a a1 3'])
  giveBack(a, first, 1)
  const second = allocateAt(a, 500)
  t.same(shown(second), ['f2 b a1 1'])
  t.same(shown(allocateAt(a, 1_500)), ['f1 a a1 2'])
})

t.test('an offer rescinded after a minute is not repeated for a minute', async t => {
  for (const [heldMs, againMs] of [
    [59_999, 59_999],
    [60_000, 120_000],
  ] as const) {
    const a = allocator()
    a.addFramework('f1', terms(), true)
    a.addAgent('a1', R('cpus:4;mem:1000'), HOST)
    const [grant] = a.allocate()
    nowMs = heldMs
    a.recover('f1', 'a1', '*', grant!.resources)
    t.same(allocateAt(a, againMs - 1).length, againMs === heldMs ? 1 : 0)
    if (againMs !== heldMs) t.same(shown(allocateAt(a, againMs)), ['f1 * a1 4'])
  }
})

t.test('calls about removed agents and frameworks have no effect', async t => {
  const a = allocator()
  a.addFramework('f1', terms(), true)
  a.addAgent('a1', R('cpus:4;mem:1000'), HOST)
  const [cpu, none] = [R('cpus:1'), Resources.empty]
  a.adopt('f1', 'gone', '*', cpu)
  a.markUsed('f1', 'gone', '*', cpu)
  a.markUsed('f1', 'a1', '*', none)
  a.release('f1', 'gone', '*', cpu)
  a.recover('f1', 'gone', '*', cpu, { refuseSeconds: 5 })
  a.convert('gone', cpu, R('cpus(x):1'))
  a.updateAgent('gone', cpu, HOST)
  a.setAgentActive('gone', false)
  a.removeAgent('gone')
  a.updateFramework('gone', terms())
  a.setFrameworkActive('gone', true)
  a.suppress('gone', [])
  a.revive('gone', [])
  a.removeFramework('gone')
  t.strictSame(
    {
      next: a.nextExpiryMs,
      roles: a.roles,
      free: a.free('gone').isEmpty,
      suppressed: a.suppressedRoles('gone'),
      lent: a.isLent('gone', 'cpus'),
      own: a.asOwned('gone', cpu),
      excluded: a.excludes('gone', '*', 'a1') || a.excludes('f1', '*', 'gone'),
      grants: shown(a.allocate()),
    },
    {
      next: undefined,
      roles: ['*'],
      free: true,
      suppressed: new Set(),
      lent: false,
      own: cpu,
      excluded: false,
      grants: ['f1 * a1 4'],
    },
  )
})

t.test('agents with GPUs are offered only to GPU-capable frameworks', async t => {
  for (const filterGpus of [true, false]) {
    const a = allocator({ filterGpus })
    a.addFramework('f1', terms(), true)
    a.addFramework('f2', terms(['*'], { takesGpus: true }), true)
    a.addAgent('a1', R('cpus:4;mem:1000;gpus:1'), HOST)
    t.same(shown(a.allocate()), [filterGpus ? 'f2 * a1 4' : 'f1 * a1 4'])
  }
})

t.test('the minimum offer size is set by flag, or by framework and role', async t => {
  const little = allocator()
  little.addFramework('f1', terms(), true)
  little.addAgent('a1', R('cpus:0.005;mem:31;disk:1000'), HOST)
  t.same(little.allocate(), [])
  const anything = allocator({ minimum: [] })
  anything.addFramework('f1', terms(), true)
  anything.addAgent('a1', R('disk:1'), HOST)
  t.equal(anything.allocate().length, 1)
  const choosy = allocator()
  const minimum = minimumByRole({
    name: 'f',
    user: 'u',
    offer_filters: {
      a: {
        min_allocatable_resources: {
          quantities: [
            { quantities: { cpus: { value: 8 } } },
            { quantities: { disk: { value: 5 } } },
          ],
        },
      },
      b: {},
    },
  })
  choosy.addFramework('f1', terms(['a', 'b'], { minimum }), true)
  choosy.addAgent('a1', R('cpus:4;mem:100'), HOST)
  choosy.addAgent('a2', R('disk:5'), HOST)
  t.same(
    choosy
      .allocate()
      .map(g => `${g.role} ${g.agentId}`)
      .sort(),
    ['a a2', 'b a1'],
  )
})

t.test(
  'an agent that reregistered with fewer resources is not overcommitted when its tasks end',
  async t => {
    const a = allocator()
    a.addFramework('f1', terms(), true)
    a.addAgent('a1', R('cpus:4;mem:1000'), HOST)
    a.allocate()
    a.updateAgent('a1', R('cpus:2;mem:1000'), HOST)
    t.ok(a.free('a1').isEmpty)
    a.recover('f1', 'a1', '*', R('cpus:3'))
    t.same(shown(a.allocate()), ['f1 * a1 1'])
    a.recover('f1', 'a1', '*', R('cpus:2'))
    t.ok(a.free('a1').equals(R('cpus:2')))
  },
)

t.test('a framework that leaves a role keeps its resources there, but gets no more', async t => {
  const a = allocator()
  a.addFramework('f1', terms(['a']), true)
  a.addAgent('a1', R('cpus:4;mem:1000'), HOST)
  a.allocate()
  a.updateFramework('f1', terms(['b']))
  t.same(a.roles, ['a', 'b'])
  a.recover('f1', 'a1', 'a', R('cpus:1'))
  t.same(shown(a.allocate()), ['f1 b a1 1'])
  a.recover('f1', 'a1', 'a', R('cpus:3;mem:1000'))
  t.same(a.roles, ['b'])
})

t.test('explains who would be offered an agent, and why the others would not', async t => {
  const a = allocator()
  a.addFramework('f1', terms(['a']), true)
  a.addFramework('f2', terms(['a'], { suppressed: new Set(['a']) }), true)
  a.addFramework('f3', terms(['b']), false)
  a.addAgent('a1', R('cpus:4;mem:1000'), HOST)
  const reasons = () => Object.fromEntries(a.explain('a1').map(e => [e.frameworkId, e.reason]))
  t.match(reasons(), {
    f1: undefined,
    f2: /suppressed/,
    f3: 'the scheduler of the framework is not connected',
  })
  const grants = a.allocate()
  t.match(reasons(), { f1: 'the agent has no free resources' })
  giveBack(a, grants, 60)
  nowMs = 1_000
  t.match(reasons(), { f1: /refused these resources for another 59 s/ })
  a.setAgentActive('a1', false)
  t.match(reasons(), { f1: 'the agent is not connected' })
  t.same(a.explain('nobody'), [])
})

t.test(
  'agent properties and current allocations are reported as reasons with a remedy',
  async t => {
    const a = allocator({ region: 'eu' })
    const domain = { fault_domain: { region: { name: 'us' }, zone: { name: 'us-1' } } }
    a.addFramework('f1', terms(['a']), true)
    a.addAgent('gpus', R('cpus:1;mem:100;gpus:1'), HOST)
    a.addAgent('far', R('cpus:1;mem:100'), { ...HOST, domain })
    a.addAgent('tiny', R('mem:1'), HOST)
    a.addAgent('here', R('cpus:2;mem:100'), HOST)
    const why = (agentId: string, frameworkId = 'f1') => a.why({ frameworkId, agentId })
    t.match(why('gpus'), [{ code: 'gpus', remedy: /GPU_RESOURCES/ }])
    t.match(why('far'), [{ code: 'region', remedy: /REGION_AWARE/ }])
    t.match(why('tiny'), [
      {
        code: 'small',
        remedy: /lower the minimum offer size .* for role 'a'/,
      },
    ])
    t.same(why('here'), [])
    a.addFramework('f2', terms(['b'], { takesGpus: true, regionAware: true }), true)
    t.same([...why('gpus', 'f2'), ...why('far', 'f2')], [])

    const grants = a.allocate().filter(({ agentId }) => agentId === 'here')
    const [{ frameworkId: holder, role, resources }] = grants as [Grant]
    nowMs = 7_000
    const other = holder === 'f1' ? 'f2' : 'f1'
    const remedy = new RegExp(`framework ${holder} must accept or decline the offer`)
    t.match(why('here', holder), [{ code: 'offered', text: /to this framework for 7 s$/, remedy }])
    t.match(why('here', other), [{ code: 'offered', text: new RegExp(`to framework ${holder} `) }])
    a.recover(holder, 'here', role, R('cpus:1'), { refuseSeconds: 60, used: true })
    t.same(why('here', other), [])
    t.equal(resources.get('cpus'), 2)
  },
)

t.test('under random operations nothing is granted twice and everything is recovered', async t => {
  const small = fc.integer({ min: 0, max: 3 })
  const agent = small.map(n => `a${n}`)
  const framework = small.map(n => `f${n}`)
  const roles = fc.subarray(['*', 'x', 'y'], { minLength: 1 })
  const operation = fc.oneof(
    { weight: 4, arbitrary: fc.record({ op: fc.constant('allocate' as const) }) },
    {
      weight: 4,
      arbitrary: fc.record({
        op: fc.constant('use' as const),
        part: fc.double({ min: 0, max: 1, noNaN: true }),
        seconds: fc.constantFrom(undefined, 0, 1, 60),
      }),
    },
    { weight: 3, arbitrary: fc.record({ op: fc.constant('end' as const), which: fc.nat(50) }) },
    {
      weight: 2,
      arbitrary: fc.record({
        op: fc.constant('time' as const),
        ms: fc.integer({ min: 0, max: 30_000 }),
      }),
    },
    {
      weight: 2,
      arbitrary: fc.record({
        op: fc.constant('framework' as const),
        framework,
        roles,
        active: fc.boolean(),
      }),
    },
    fc.record({
      op: fc.constant('agent' as const),
      agent,
      cpus: fc.integer({ min: 1, max: 8 }),
      reserved: fc.boolean(),
    }),
    fc.record({ op: fc.constant('away' as const), agent, active: fc.boolean() }),
    fc.record({ op: fc.constant('remove framework' as const), framework }),
    fc.record({ op: fc.constant('remove agent' as const), agent }),
    fc.record({ op: fc.constant('revive' as const), framework }),
    fc.record({ op: fc.constant('suppress' as const), framework }),
    fc.record({ op: fc.constant('adopt' as const), framework, agent }),
  )
  const property = fc.property(fc.array(operation, { maxLength: 120 }), operations => {
    const a = allocator({ minimum: [] })
    const totals = new Map<string, Resources>()
    const frameworks = new Map<string, readonly string[]>()
    let held: Grant[] = []
    const end = (grants: readonly Grant[], refuseSeconds?: number) => {
      held = held.filter(grant => !grants.includes(grant))
      for (const { frameworkId, agentId, role, resources } of grants) {
        a.recover(
          frameworkId,
          agentId,
          role,
          resources,
          refuseSeconds === undefined ? undefined : { refuseSeconds },
        )
      }
    }
    const check = () => {
      for (const [id, total] of totals) {
        const used = Resources.sum(held.filter(g => g.agentId === id).map(g => g.resources))
        if (!total.contains(used)) throw new Error(`more than all of ${id} is held`)
        if (!a.free(id).add(used).equals(total))
          throw new Error(`free and held of ${id} are not all`)
      }
    }
    const add = (grants: readonly Grant[]) => {
      for (const grant of grants) {
        if (!frameworks.get(grant.frameworkId)?.includes(grant.role))
          throw new Error('granted to a stranger')
      }
      held.push(...grants)
    }
    for (const o of operations) {
      if (o.op === 'allocate') add(a.allocate())
      else if (o.op === 'time') nowMs += o.ms
      else if (o.op === 'end') end(held.slice(o.which, o.which + 1))
      else if (o.op === 'use') {
        const grant = held.shift()
        if (!grant) continue
        const cpus = Math.floor(grant.resources.get('cpus') * o.part)
        const used = (cpus > 0 && grant.resources.find({ cpus })) || Resources.empty
        const { frameworkId, agentId, role } = grant
        a.recover(frameworkId, agentId, role, grant.resources.subtract(used), {
          refuseSeconds: o.seconds,
          used: cpus > 0,
        })
        if (!used.isEmpty) held.push({ ...grant, resources: used })
      } else if (o.op === 'agent') {
        if (totals.has(o.agent)) continue
        const total = R(
          o.reserved ? `cpus(x):1;cpus:${o.cpus};mem:100` : `cpus:${o.cpus};mem:100;ports:[1-9]`,
        )
        totals.set(o.agent, total)
        a.addAgent(o.agent, total, HOST)
      } else if (o.op === 'remove agent') {
        end(held.filter(g => g.agentId === o.agent))
        totals.delete(o.agent)
        a.removeAgent(o.agent)
      } else if (o.op === 'away') a.setAgentActive(o.agent, o.active)
      else if (o.op === 'framework') {
        if (frameworks.has(o.framework)) {
          a.updateFramework(o.framework, terms(o.roles))
          a.setFrameworkActive(o.framework, o.active)
        } else a.addFramework(o.framework, terms(o.roles), o.active)
        frameworks.set(o.framework, o.roles)
      } else if (o.op === 'remove framework') {
        end(held.filter(g => g.frameworkId === o.framework))
        frameworks.delete(o.framework)
        a.removeFramework(o.framework)
      } else if (o.op === 'revive') a.revive(o.framework, [])
      else if (o.op === 'suppress') a.suppress(o.framework, [])
      else {
        const resources = a.free(o.agent).find({ cpus: 1 })
        if (!resources || !frameworks.has(o.framework)) continue
        a.adopt(o.framework, o.agent, 'old', resources)
        held.push({ frameworkId: o.framework, agentId: o.agent, role: 'old', resources })
      }
      check()
    }
    end(held)
    check()
    for (const role of a.roles)
      if (a.share(role) !== 0) throw new Error(`${role} has still something`)
    // All come back, want everything, and get it.
    for (const id of totals.keys()) a.setAgentActive(id, true)
    for (const id of frameworks.keys()) a.removeFramework(id)
    if (a.roles.length > 0) throw new Error(`roles are left: ${a.roles.join()}`)
    a.addFramework('all', terms(['x']), true)
    const all = a.allocate()
    for (const [id, total] of totals) {
      const got = Resources.sum(all.filter(g => g.agentId === id).map(g => g.resources))
      if (!got.equals(total)) throw new Error(`${id} was not granted in full`)
    }
  })
  t.doesNotThrow(() => fc.assert(property, { numRuns: 300 }))
})

interface Crowd {
  readonly agent: Resources
  readonly task: Resources
  /** How long a framework takes to answer an offer, and what it needs for each task of it. All frameworks share one processor. */
  readonly answerMs: number
  readonly launchMs: number
  /** Ends are heard of as often as this, so that what is free is one task's or many tasks'. */
  readonly newsEachMs: number
  readonly taskMs: (framework: number) => number
  /** Whether the agents are there before the frameworks. Then the first one gets them all. */
  readonly agentsFirst: boolean
}

/**
 * Fifty frameworks on three agents take what they are offered for tasks, and decline the rest for a second. Gives what each
 * used in the first 30 seconds, as part of a fair share, least first.
 */
function sharesOf(crowd: Crowd): readonly number[] {
  const { agent, task, answerMs, launchMs, newsEachMs, taskMs, agentsFirst } = crowd
  const random = new SeededRandom(7)
  const a = allocator()
  const events = new Heap<{ readonly atMs: number; readonly run: () => void }>(
    (x, y) => x.atMs - y.atMs,
  )
  const untilMs = 30_000
  const usedMs = Array.from({ length: 50 }, () => 0)
  const accept = ({ frameworkId, agentId, role, resources }: Grant) => {
    const framework = Number(frameworkId.slice(1))
    let left = resources
    for (; left.contains(task); left = left.subtract(task)) {
      const endMs = nowMs + taskMs(framework) * (0.5 + random.next())
      usedMs[framework]! += Math.max(0, Math.min(endMs, untilMs) - nowMs)
      const atMs = Math.ceil(endMs / newsEachMs) * newsEachMs
      events.push({ atMs, run: () => a.release(frameworkId, agentId, role, task) })
    }
    const used = !left.equals(resources)
    a.markUsed(frameworkId, agentId, role, resources.subtract(left))
    a.recover(frameworkId, agentId, role, left, { refuseSeconds: 1, used })
  }
  let busyUntilMs = 0
  const allocate = () => {
    for (const grant of a.allocate()) {
      const tasks = Math.floor(grant.resources.get('cpus') / task.get('cpus') + 1e-9)
      busyUntilMs = Math.max(nowMs, busyUntilMs) + tasks * launchMs
      const atMs = busyUntilMs + answerMs * (0.5 + random.next())
      events.push({ atMs, run: () => accept(grant) })
    }
  }
  const addAgents = () => {
    for (let i = 0; i < 3; i++) a.addAgent(`a${i}`, agent, HOST)
  }
  if (agentsFirst) addAgents()
  for (let i = 0; i < 50; i++) {
    a.addFramework(`f${i}`, terms(), true)
    if (agentsFirst) allocate()
  }
  if (!agentsFirst) addAgents()
  allocate()
  for (let next = events.pop(); next && next.atMs < untilMs; next = events.pop()) {
    nowMs = next.atMs
    next.run()
    while (events.peek()?.atMs === nowMs) events.pop()!.run()
    allocate()
  }
  const all = usedMs.reduce((x, y) => x + y)
  return usedMs.map(ms => (ms * 50) / all).sort((x, y) => x - y)
}

t.test('each of fifty greedy frameworks gets at least two thirds of its fair share', async t => {
  // 48 slots of one cpu, so that 0.96 of a slot is fair; some have tasks that are ten times as long as others'.
  const long = sharesOf({
    agent: R('cpus:16;mem:16000'),
    task: R('cpus:1;mem:1000'),
    answerMs: 0,
    launchMs: 0,
    newsEachMs: 1,
    taskMs: framework => 200 + (framework % 10) * 300,
    agentsFirst: false,
  })
  t.ok(long[0]! >= 0.66, `least: ${long[0]}`)
  // On a busy machine ends are heard of late and many at a time, and memory that nobody can use is declined all the time.
  const small = {
    agent: R('cpus:6;mem:4096'),
    task: R('cpus:0.1;mem:32'),
    answerMs: 50,
    newsEachMs: 100,
    taskMs: () => 2_000,
  }
  const busy = sharesOf({ ...small, launchMs: 0, agentsFirst: false })
  t.ok(busy[0]! >= 0.66, `least: ${busy[0]}`)
  // There is room for more tasks than the frameworks can launch, and the first one got the whole cluster.
  const late = sharesOf({ ...small, launchMs: 12, agentsFirst: true })
  t.ok(late[0]! >= 0.66, `least: ${late[0]}`)
})
