import t from 'tap'
import { RoleShares, type FrameworkRole } from '../../../src/master/allocator/role-shares.ts'
import { parseQuantities } from '../../../src/resources/quantities.ts'

const Q = parseQuantities

const seat = (role: string, frameworkId: string): FrameworkRole => ({ role, frameworkId })

/** Shares of a cluster with 36 CPUs and 36 MB, and these frameworks, each given as `role framework`. */
function sharesOf(names: readonly string[], weights: Readonly<Record<string, number>> = {}) {
  const shares = new RoleShares(() => 0, new Map(Object.entries(weights)))
  shares.changeTotal(Q(''), Q('cpus:36;mem:36'))
  for (const name of names) {
    const [role, framework] = name.split(' ')
    shares.enter(role!, framework!, true)
  }
  return shares
}

const visited = (visit: (each: (seat: FrameworkRole) => boolean) => boolean) => {
  const seen: string[] = []
  visit(({ role, frameworkId }) => seen.push(`${role} ${frameworkId}`) === 0)
  return seen
}

t.test('a share is divided by weight among siblings that have frameworks', async t => {
  const shares = sharesOf(['eng/dev d', 'eng/test t', 'eng e', 'ops o', 'ops p'], {
    ops: 2,
    'eng/dev': 4,
  })
  const parts = () =>
    ['ops', 'eng', 'eng/dev', 'eng/test', 'no'].map(role => Math.round(36 * shares.part(role)))
  t.strictSame(parts(), [24, 2, 8, 2, 0])
  shares.setActive('eng/test', 't', false)
  t.strictSame(parts(), [24, 2, 8, 2, 0], 'who sleeps keeps its part')
  shares.leave('eng', 'stranger')
  shares.leave('ops', 'p')
  t.strictSame(parts(), [24, 2, 8, 2, 0])
  shares.leave('eng', 'e')
  t.strictSame(parts(), [24, 0, 10, 2, 0])
  shares.leave('eng/dev', 'd')
  t.strictSame(parts(), [24, 0, 0, 12, 0])
  t.strictSame(shares.roles, ['eng/test', 'ops'])
  shares.leave('eng/test', 't')
  t.strictSame(parts(), [36, 0, 0, 0, 0])
})

t.test(
  'offers too small for a task count for the deficit, but not for the effective deficit',
  t => {
    const shares = sharesOf(['eng/dev d', 'eng e', 'ops o'])
    const of = (role: string) => ({
      lacks: shares.deficit(role),
      needs: shares.effectiveDeficit(role),
      together: shares.subtreeDeficit(role, Q('')),
    })
    const dev = seat('eng/dev', 'd')
    shares.change(dev, 'used', Q('cpus:2;mem:1'), 1)
    shares.change(dev, 'offered', Q('mem:3'), 1)
    t.notOk(shares.hasOffers(dev))
    t.strictSame(of('eng/dev'), {
      lacks: Q('cpus:7;mem:5'),
      needs: Q('cpus:7;mem:8'),
      together: Q('cpus:7;mem:8'),
    })
    shares.change(dev, 'offered', Q('cpus:1'), 1)
    t.ok(shares.hasOffers(dev))
    t.strictSame(of('eng/dev'), {
      lacks: Q('cpus:6;mem:5'),
      needs: Q('cpus:6;mem:5'),
      together: Q('cpus:6;mem:5'),
    })
    t.strictSame(of('eng'), {
      lacks: Q('cpus:9;mem:9'),
      needs: Q('cpus:9;mem:9'),
      together: Q('cpus:15;mem:14'),
    })
    t.strictSame(shares.subtreeDeficit('eng', Q('cpus:20;mem:5')), Q('cpus:17;mem:14'))
    shares.change(dev, 'used', Q('cpus:10'), 1)
    t.strictSame(
      shares.effectiveDeficit('eng/dev').get('cpus'),
      -4_000,
      'it has more than its part',
    )
    t.strictSame(
      ['eng/dev', 'eng', 'no'].map(role => shares.uses(role)),
      [Q('cpus:12;mem:1'), Q(''), Q('')],
    )
    t.strictSame(
      ['eng/dev', 'eng', 'ops', 'no'].map(role => shares.share(role)),
      [13 / 36, 13 / 36, 0, 0],
    )
    t.strictSame(
      [dev, seat('eng', 'e'), seat('no', 'e')].map(each => shares.isIdle(each)),
      [false, true, false],
    )
    t.end()
  },
)

t.test('the equal part is the share of one active framework', async t => {
  const shares = sharesOf([])
  t.strictSame(shares.equalPart, Q('cpus:36;mem:36'))
  for (const id of ['e', 'f', 'g', 'h', 'i']) shares.enter('eng', id, id !== 'i')
  t.strictSame(shares.equalPart, Q('cpus:9;mem:9'))
  shares.setActive('eng', 'h', false)
  shares.setActive('eng', 'h', false)
  t.strictSame(shares.equalPart, Q('cpus:12;mem:12'))
})

t.test('sorting a subset of frameworks matches the full allocation order', async t => {
  const names = [
    'eng/dev d',
    'eng/dev c',
    'eng/test t',
    'eng e',
    'eng b',
    'ops o',
    'a/b/c x',
    'a y',
  ]
  const shares = sharesOf(names)
  const seats = names.map(name => seat(...(name.split(' ') as [string, string])))
  for (const [i, cpus] of [3, 1, 2, 5, 4, 7, 1, 0].entries())
    shares.change(seats[i]!, 'used', Q(`cpus:${cpus}`), 1)
  const order = visited(each => shares.some(each))
  t.strictSame(order, [
    'a y',
    'a/b/c x',
    'ops o',
    'eng/test t',
    'eng/dev c',
    'eng/dev d',
    'eng b',
    'eng e',
  ])
  for (const some of [seats, seats.toReversed()]) {
    t.strictSame(
      shares.sort(some).map(({ role, frameworkId }) => `${role} ${frameworkId}`),
      order,
    )
  }
  t.strictSame(
    visited(each => shares.some(each, top => top !== 'eng')),
    order.slice(0, 3),
  )
  t.strictSame(
    visited(each => shares.someOf('eng/dev', each)),
    order.slice(4, 6),
  )
  t.strictSame(
    visited(each => shares.someOf('no', each)),
    [],
  )
  t.ok(shares.some(({ role }) => role === 'ops'))
})

t.test(
  "child roles share all of their parent's part while its own frameworks are inactive",
  async t => {
    let nowMs = 0
    const shares = new RoleShares(() => nowMs, new Map())
    shares.changeTotal(Q(''), Q('cpus:100'))
    for (const role of ['eng', 'eng/new', 'eng/old']) shares.enter(role, 'f', true)
    shares.change(seat('eng/old', 'f'), 'used', Q('cpus:35'), 1)
    nowMs = 600_000
    shares.change(seat('eng/new', 'f'), 'used', Q('cpus:45'), 1)
    const order = () => visited(each => shares.some(each))
    t.strictSame(order(), ['eng f', 'eng/old f', 'eng/new f'], 'both have more than a third')
    shares.setActive('eng', 'f', false)
    t.strictSame(order(), ['eng/new f', 'eng/old f'], 'neither has more than half')
  },
)
