import t from 'tap'
import { Accounts, topLevelRole } from '../../../src/master/allocator/accounts.ts'
import { parseLimits, parseQuantities } from '../../../src/resources/quantities.ts'

const Q = parseQuantities

const quota = (guarantees: string, limits = '', lends = true) => ({
  guarantees: Q(guarantees),
  limits: parseLimits(limits),
  lends,
})

t.test(
  'the consumption of a role includes the usage and reservations of its descendants',
  async t => {
    const accounts = new Accounts()
    accounts.change('eng/dev', 'used', Q('cpus:2'), 1)
    accounts.change('eng', 'reserved', Q('cpus:1;mem:5'), 1)
    accounts.change('eng', 'offered', Q('cpus:7'), 1)
    accounts.change('eng', 'lent', Q('cpus:7'), 1)
    const consumed = () =>
      ['eng', 'eng/dev', 'eng/test', 'engine'].map(role => new Map(accounts.consumed(role)))
    t.strictSame(consumed(), [Q('cpus:3;mem:5'), Q('cpus:2'), Q(''), Q('')])
    accounts.change('eng/dev', 'used', Q('cpus:2'), -1)
    t.strictSame(consumed(), [Q('cpus:1;mem:5'), Q(''), Q(''), Q('')])
    t.strictSame(['eng/dev/ui', 'eng'].map(topLevelRole), ['eng', 'eng'])
  },
)

t.test(
  'used, offered and reserved resources count towards a guarantee, but loans do not',
  async t => {
    const accounts = new Accounts()
    t.notOk(accounts.hasQuotas)
    accounts.change('db/a', 'used', Q('cpus:1'), 1)
    accounts.setQuota('db', quota('cpus:4;mem:9'))
    t.ok(accounts.hasQuotas)
    t.strictSame(accounts.unmet('db'), Q('cpus:3;mem:9'))
    accounts.change('db/b', 'offered', Q('cpus:1;mem:20'), 1)
    accounts.change('db', 'lent', Q('cpus:5'), 1)
    t.strictSame([...accounts.unmetRoles], [['db', Q('cpus:2')]])
    accounts.change('db', 'reserved', Q('cpus:2'), 1)
    t.equal(accounts.unmet('db'), undefined)
    t.equal(accounts.unmetRoles.size, 0)
    accounts.change('db', 'reserved', Q('cpus:2'), -1)
    t.strictSame(accounts.unmet('db'), Q('cpus:2'))
    accounts.setQuota('db', undefined)
    t.strictSame([accounts.unmet('db'), accounts.hasQuotas], [undefined, false])
    t.equal(accounts.headroom.size, 0)
  },
)

t.test('a limit covers all resources of a role, including loans', async t => {
  const accounts = new Accounts()
  t.equal(accounts.remainingLimit('db'), undefined)
  accounts.setQuota('db', quota('cpus:1'))
  t.equal(accounts.remainingLimit('db'), undefined)
  accounts.setQuota('db', quota('', 'cpus:10;gpus:0'))
  t.strictSame(accounts.remainingLimit('db'), parseLimits('cpus:10;gpus:0'))
  for (const column of ['used', 'offered', 'reserved', 'lent'] as const)
    accounts.change('db', column, Q('cpus:2;mem:1'), 1)
  t.strictSame(accounts.remainingLimit('db'), parseLimits('cpus:2;gpus:0'))
  accounts.change('db', 'used', Q('cpus:5;gpus:1'), 1)
  t.strictSame(accounts.remainingLimit('db'), parseLimits('cpus:0;gpus:0'))
  accounts.change('db', 'used', Q('cpus:5;gpus:1'), -1)
  accounts.isIncomplete = true
  t.strictSame(
    accounts.remainingLimit('db'),
    parseLimits('cpus:0;gpus:0'),
    'nobody knows what it has',
  )
})

t.test('loans count as headroom only for roles that allow lending', async t => {
  const accounts = new Accounts()
  const all = () => ({
    headroom: new Map(accounts.headroom),
    beyond: accounts.lentBeyondGuarantees,
  })
  accounts.setQuota('db', quota('cpus:4'))
  accounts.setQuota('web', quota('cpus:2', '', false))
  t.strictSame(all(), { headroom: Q('cpus:6'), beyond: Q('') })
  accounts.change('batch', 'lent', Q('cpus:3'), 1)
  t.strictSame(all(), { headroom: Q('cpus:3'), beyond: Q('') })
  accounts.change('batch', 'lent', Q('cpus:2'), 1)
  t.strictSame(all(), { headroom: Q('cpus:2'), beyond: Q('cpus:1') })
  accounts.setQuota('web', quota('cpus:2'))
  t.strictSame(all(), { headroom: Q('cpus:1'), beyond: Q('') })
  accounts.setQuota('db', quota('cpus:4', '', false))
  t.strictSame(all(), { headroom: Q('cpus:4'), beyond: Q('cpus:3') })
})
