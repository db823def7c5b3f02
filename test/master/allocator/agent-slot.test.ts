import t from 'tap'
import { AgentSlot } from '../../../src/master/allocator/agent-slot.ts'
import { describe } from '../../../src/resources/format.ts'
import { parseResources } from '../../../src/resources/parse.ts'
import { parseQuantities } from '../../../src/resources/quantities.ts'
import { Resources } from '../../../src/resources/resources.ts'

const R = parseResources
const HOST = { hostname: 'h' }

const revocable = (text: string) =>
  Resources.of(
    R(text)
      .list()
      .map(each => ({ ...each, revocable: {} })),
  )

t.test('an agent records since when each framework has had offers and used resources', async t => {
  const agent = new AgentSlot('a1', R('cpus:8'), HOST)
  const seat = { role: 'r', frameworkId: 'f' }
  const change = (column: 'offered' | 'used', cpus: number, sign: 1 | -1, nowMs: number) =>
    agent.change(seat, column, R(`cpus:${cpus}`), sign, nowMs)
  const all = () =>
    [...agent.holdings].map(({ offered, used, ...rest }) => ({
      ...rest,
      offered: offered.get('cpus'),
      used: used.get('cpus'),
    }))
  change('offered', 4, 1, 10)
  change('offered', 2, 1, 20)
  agent.holding(seat)!.isReclaimed = true
  change('used', 1, 1, 30)
  change('used', 1, 1, 40)
  const both = {
    ...seat,
    offered: 6,
    used: 2,
    offeredSinceMs: 10,
    usedSinceMs: 30,
    isReclaimed: true,
  }
  t.strictSame(all(), [both])
  t.equal(agent.free.get('cpus'), 0)
  t.equal(agent.holding({ ...seat, role: 'other' }), undefined)
  t.equal(agent.holding({ ...seat, frameworkId: 'other' }), undefined)
  change('offered', 6, -1, 50)
  t.strictSame(all(), [{ ...both, offered: 0, isReclaimed: false }])
  change('offered', 1, 1, 60)
  change('used', 2, -1, 70)
  change('used', 1, 1, 80)
  t.strictSame(all(), [
    { ...seat, offered: 1, used: 1, offeredSinceMs: 60, usedSinceMs: 80, isReclaimed: false },
  ])
  change('offered', 1, -1, 90)
  change('used', 1, -1, 90)
  t.strictSame(all(), [])
  t.equal(agent.free.get('cpus'), 8)
})

t.test(
  'lent resources are revocable only for the borrower; revocable agent resources stay so',
  async t => {
    const agent = new AgentSlot('a1', R('cpus:4').add(revocable('mem:100')), HOST)
    const held = revocable('cpus:2;mem:50')
    t.strictSame(
      ['cpus', 'mem'].map(name => agent.isLent(name)),
      [true, false],
    )
    t.strictSame(new Map(agent.lentPart(held)), parseQuantities('cpus:2'))
    t.equal(describe(agent.asOwned(held)), 'cpus:2; mem{REV}:50')
    agent.change({ role: 'r', frameworkId: 'f' }, 'used', held, 1, 0)
    t.equal(describe(agent.free), 'cpus:2; mem{REV}:50')
    t.strictSame(new Map(agent.freeCommon), parseQuantities('cpus:2'))
    agent.inactiveReason = 'it is away'
    t.equal(agent.freeCommon.size, 0)
    agent.inactiveReason = undefined
    agent.total = R('cpus:3;mem:100')
    t.equal(describe(agent.free), 'cpus:1; mem:50', 'the memory is lent now')
  },
)

t.test('the offerable resources depend on role and capabilities', async t => {
  const volume = (id: string, role: string) => ({
    name: 'disk',
    type: 'SCALAR' as const,
    scalar: { value: 1 },
    reservations: [{ type: 'DYNAMIC' as const, role }],
    disk: { persistence: { id }, volume: { container_path: id, mode: 'RW' as const } },
    shared: {},
  })
  const refined = {
    name: 'gpus',
    type: 'SCALAR' as const,
    scalar: { value: 1 },
    reservations: ['x', 'x/y'].map(role => ({ type: 'DYNAMIC' as const, role })),
  }
  const volumes = Resources.of([volume('v', 'x'), volume('w', 'z')])
  const total = R('cpus:1;mem(x):2;mem(z):4')
    .add(revocable('cpus:8'))
    .add(Resources.of([refined]))
    .add(volumes)
  const agent = new AgentSlot('a1', total, HOST)
  // Shared volumes are offered, whoever uses them.
  agent.change({ role: 'x', frameworkId: 'f' }, 'used', volumes, 1, 0)
  const none = {
    roles: new Set<string>(),
    suppressed: new Set<string>(),
    takesGpus: false,
    takesRevocable: false,
    takesShared: false,
    takesRefined: false,
    regionAware: false,
    minimum: new Map(),
  }
  for (const [role, terms, expected] of [
    ['a', {}, 'cpus 1'],
    ['xy', {}, 'cpus 1'],
    ['x', {}, 'cpus 1, mem 2'],
    ['x/y', {}, 'cpus 1, mem 2'],
    ['z', {}, 'cpus 1, mem 4'],
    ['a', { takesRevocable: true }, 'cpus 1, cpus 8'],
    ['x/y', { takesRefined: true }, 'cpus 1, mem 2, gpus 1'],
    ['x', { takesRefined: true }, 'cpus 1, mem 2'],
    ['x', { takesShared: true }, 'cpus 1, mem 2, v 1'],
    ['z', { takesShared: true }, 'cpus 1, mem 4, w 1'],
  ] as const) {
    const shown = agent
      .offerable(role, { ...none, ...terms })
      .list()
      .map(({ name, scalar, disk }) => `${disk?.persistence?.id ?? name} ${scalar?.value}`)
    t.equal(shown.join(', '), expected, `${role} ${JSON.stringify(terms)}`)
  }
})
