// Allocator invariants under random operations, checked against sums recomputed from all
// allocations.

import { ok } from 'node:assert/strict'
import t from 'tap'
import { SeededRandom } from '../../../src/base/random.ts'
import { Allocator } from '../../../src/master/allocator/allocator.ts'
import type { OfferBlocker, Grant, Quota } from '../../../src/master/allocator/types.ts'
import { parseResources } from '../../../src/resources/parse.ts'
import { parseQuantities, type Quantities } from '../../../src/resources/quantities.ts'
import { Resources } from '../../../src/resources/resources.ts'
import fc from '../../properties.ts'

const AGENTS = ['a0', 'a1', 'a2']
const FRAMEWORKS = { f0: ['eng'], f1: ['eng/dev', 'ops'], f2: ['ops'], f3: ['db'], f4: ['eng/dev'] }
const TOPS = ['eng', 'ops', 'db']
const NAMES = ['cpus', 'mem']

type FrameworkId = keyof typeof FRAMEWORKS
type Held = Grant & {
  readonly taskId: string
  readonly isUsed: boolean
  readonly isEnding: boolean
}

const topOf = (role: string) => role.split('/')[0]!
const isLent = (resources: Resources) => !resources.revocable().isEmpty

/** A cluster of three agents and five frameworks, of which some take loans, and all that they hold. */
class Cluster {
  readonly allocator: Allocator
  readonly totals = new Map<string, Resources>()
  readonly quotas = new Map<string, Quota>()
  readonly active = new Map<string, boolean>(AGENTS.map(id => [id, true]))
  held: Held[] = []
  nowMs = 0
  #grants = 0

  constructor() {
    this.allocator = new Allocator({
      random: new SeededRandom(1),
      now: () => this.nowMs,
      minimum: [parseQuantities('cpus:0.1')],
      filterGpus: true,
      weights: new Map(),
      minRefusalMs: 1_000,
      borrowersOn: id =>
        this.held
          .filter(({ agentId, isUsed, resources }) => isUsed && agentId === id && isLent(resources))
          .map(held => ({ ...held, loss: 1 })),
    })
    AGENTS.forEach((id, i) => {
      const total = parseResources(`cpus:${2 + 2 * i};mem:${1000 * (i + 1)};cpus(eng):${i}`)
      this.totals.set(id, total)
      this.allocator.addAgent(id, total, { hostname: id })
    })
    for (const [id, roles] of Object.entries(FRAMEWORKS)) {
      const terms = {
        roles: new Set(roles),
        suppressed: new Set<string>(),
        takesGpus: false,
        takesRevocable: id === 'f0' || id === 'f2',
        takesShared: false,
        takesRefined: true,
        regionAware: false,
        minimum: new Map(),
      }
      this.allocator.addFramework(id, terms, true)
    }
  }

  setQuota(top: string, quota: Quota | undefined): void {
    if (quota) this.quotas.set(top, quota)
    else this.quotas.delete(top)
    this.allocator.setQuota(top, quota)
  }

  giveBack(which: readonly Held[], refuseSeconds?: number): void {
    this.held = this.held.filter(held => !which.includes(held))
    for (const { frameworkId, agentId, role, resources, isUsed } of which) {
      if (isUsed) this.allocator.release(frameworkId, agentId, role, resources)
      else {
        const returned = refuseSeconds === undefined ? undefined : { refuseSeconds }
        this.allocator.recover(frameworkId, agentId, role, resources, returned)
      }
    }
  }

  use(held: Held | undefined): void {
    if (!held || held.isUsed) return
    const { frameworkId, agentId, role, resources } = held
    this.allocator.markUsed(frameworkId, agentId, role, resources)
    this.held = this.held.map(other => (other === held ? { ...held, isUsed: true } : other))
  }

  /** Launches a small task, and declines the rest of the offer. */
  useSome(held: Held | undefined, refuseSeconds: number | undefined): void {
    const some = held?.resources.find({ cpus: 0.5 })
    if (!held || held.isUsed || !some) return
    const { frameworkId, agentId, role, resources } = held
    const rest = resources.subtract(some)
    this.allocator.markUsed(frameworkId, agentId, role, some)
    this.allocator.recover(frameworkId, agentId, role, rest, { refuseSeconds, used: true })
    this.held = this.held.map(other =>
      other === held ? { ...held, resources: some, isUsed: true } : other,
    )
  }

  /** Takes offers back that have to come back, and begins to end tasks. */
  takeBack(): void {
    for (const { forShare, frameworkId, role, agentId, resources } of this.allocator.reclaims()) {
      const taskId = forShare?.taskId
      this.held = this.held.map(held =>
        held.taskId === taskId ? { ...held, isEnding: true } : held,
      )
      if (taskId !== undefined) continue
      // For a loan, the master takes back only offers that have some of the wanted resources as a loan.
      const wanted = [...resources.revocable().scalars().keys()]
      const helps = (held: Held) =>
        wanted.length === 0 || wanted.some(name => held.resources.revocable().get(name) > 0)
      this.giveBack(
        this.held.filter(
          held =>
            !held.isUsed &&
            helps(held) &&
            held.frameworkId === frameworkId &&
            held.role === role &&
            held.agentId === agentId,
        ),
      )
    }
  }

  /** How much of its guarantee or limit a role has: what it holds, and what is reserved for it. */
  has(top: string, name: string, withLoans: boolean): number {
    let sum = 0
    for (const { role, resources } of this.held) {
      if (topOf(role) !== top) continue
      const counted = resources.unreserved()
      sum += (withLoans ? counted : counted.nonRevocable()).get(name)
    }
    for (const total of this.totals.values()) {
      for (const [role, reserved] of total.reservations())
        if (topOf(role) === top) sum += reserved.get(name)
    }
    return sum
  }

  lacks(top: string, name: string): number {
    const promised = (this.quotas.get(top)?.guarantees.get(name) ?? 0) / 1000
    return Math.max(0, promised - this.has(top, name, false))
  }

  allocate(): readonly Grant[] {
    const lacked = new Set(TOPS.filter(top => NAMES.some(name => this.lacks(top, name) > 0)))
    const grants = this.allocator.allocate()
    for (const grant of grants) {
      const taskId = `t${++this.#grants}`
      this.held.push({ ...grant, taskId, isUsed: false, isEnding: false })
    }
    for (const top of new Set(grants.map(({ role }) => topOf(role)))) {
      for (const [name, limit] of this.quotas.get(top)?.limits ?? []) {
        const got = grants.some(
          ({ role, resources }) => topOf(role) === top && resources.unreserved().get(name) > 0,
        )
        if (got)
          ok(this.has(top, name, true) <= limit / 1000 + 1e-9, `${top} passes its limit of ${name}`)
      }
    }
    // If somebody got something who had no right to it, enough must be left for those who have.
    const others = grants.filter(
      ({ role, resources }) => !lacked.has(topOf(role)) && !isLent(resources),
    )
    for (const name of NAMES) {
      if (!others.some(({ resources }) => resources.unreserved().get(name) > 0)) continue
      const missing = TOPS.reduce((sum, top) => sum + this.lacks(top, name), 0)
      const free = AGENTS.filter(id => this.active.get(id)).reduce(
        (sum, id) => sum + this.allocator.free(id).unreserved().get(name),
        0,
      )
      const lent = this.held.reduce(
        (sum, { resources }) => sum + resources.revocable().get(name),
        0,
      )
      ok(free + lent >= missing - 1e-9, `${missing} ${name} are missing, and ${free} free`)
    }
    return grants
  }

  check(): void {
    for (const [id, total] of this.totals) {
      for (const name of NAMES) {
        const used = this.held
          .filter(({ agentId }) => agentId === id)
          .reduce((sum, { resources }) => sum + resources.get(name), 0)
        const free = this.allocator.free(id).get(name)
        ok(
          Math.abs(used + free - total.get(name)) < 1e-9,
          `of ${total.get(name)} ${name} of ${id}
          ${used} are held and ${free} free`,
        )
      }
    }
  }

  /** Does what a reason asks for. */
  remove({ code, frameworkId, role, agentId }: OfferBlocker): void {
    const { allocator } = this
    if (code === 'disconnected') allocator.setFrameworkActive(frameworkId, true)
    else if (code === 'suppressed' || code === 'refused') allocator.revive(frameworkId, [role])
    else if (code === 'limit') {
      const quota = this.quotas.get(topOf(role))
      if (quota) this.setQuota(topOf(role), { ...quota, limits: new Map() })
    } else if (code === 'guarantee') {
      for (const top of TOPS) if (top !== topOf(role)) this.setQuota(top, undefined)
    } else if (code === 'agent') {
      this.active.set(agentId, true)
      allocator.setAgentActive(agentId, true)
    } else if (code === 'offered' || code === 'used' || code === 'returning') {
      this.giveBack(this.held.filter(held => held.agentId === agentId))
    } else throw new Error(`nothing can be done about ${code}`)
  }
}

const amounts = fc
  .record({ cpus: fc.integer({ min: 0, max: 8 }), mem: fc.integer({ min: 0, max: 3 }) })
  .map(({ cpus, mem }): Quantities => parseQuantities(`cpus:${cpus};mem:${mem * 1000}`))

const framework = fc.constantFrom(...(Object.keys(FRAMEWORKS) as FrameworkId[]))
const operation = fc.oneof(
  { weight: 6, arbitrary: fc.record({ op: fc.constant('allocate' as const) }) },
  { weight: 4, arbitrary: fc.record({ op: fc.constant('use' as const), which: fc.nat(20) }) },
  {
    weight: 4,
    arbitrary: fc.record({
      op: fc.constant('use some' as const),
      which: fc.nat(20),
      seconds: fc.constantFrom(undefined, 0, 100),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      op: fc.constant('give back' as const),
      which: fc.nat(20),
      seconds: fc.constantFrom(undefined, 5, 100),
    }),
  },
  { weight: 3, arbitrary: fc.record({ op: fc.constant('take back' as const) }) },
  { weight: 2, arbitrary: fc.record({ op: fc.constant('time' as const), ms: fc.nat(70_000) }) },
  {
    weight: 3,
    arbitrary: fc.record({
      op: fc.constant('quota' as const),
      top: fc.constantFrom(...TOPS),
      guarantees: amounts,
      above: fc.option(amounts, { nil: undefined }),
      lends: fc.boolean(),
    }),
  },
  fc.record({ op: fc.constant('no quota' as const), top: fc.constantFrom(...TOPS) }),
  fc.record({ op: fc.constant('suppress' as const), framework }),
  fc.record({ op: fc.constant('revive' as const), framework }),
  fc.record({ op: fc.constant('connected' as const), framework, active: fc.boolean() }),
  fc.record({
    op: fc.constant('agent' as const),
    id: fc.constantFrom(...AGENTS),
    active: fc.boolean(),
  }),
)
type Operation = typeof operation extends fc.Arbitrary<infer T> ? T : never

function run(operations: readonly Operation[]): Cluster {
  const cluster = new Cluster()
  const { allocator } = cluster
  for (const o of operations) {
    if (o.op === 'allocate') cluster.allocate()
    else if (o.op === 'time') cluster.nowMs += o.ms
    else if (o.op === 'take back') cluster.takeBack()
    else if (o.op === 'use') cluster.use(cluster.held[o.which])
    else if (o.op === 'use some') cluster.useSome(cluster.held[o.which], o.seconds)
    else if (o.op === 'give back')
      cluster.giveBack(cluster.held.slice(o.which, o.which + 1), o.seconds)
    else if (o.op === 'quota') {
      const limits = new Map(o.guarantees)
      for (const [name, milli] of o.above ?? []) limits.set(name, (limits.get(name) ?? 0) + milli)
      const { guarantees, lends } = o
      cluster.setQuota(o.top, { guarantees, limits: o.above ? limits : new Map(), lends })
    } else if (o.op === 'no quota') cluster.setQuota(o.top, undefined)
    else if (o.op === 'suppress') allocator.suppress(o.framework, [])
    else if (o.op === 'revive') allocator.revive(o.framework, [])
    else if (o.op === 'connected') {
      // A framework whose scheduler is gone holds no offers.
      const offers = cluster.held.filter(held => held.frameworkId === o.framework && !held.isUsed)
      allocator.setFrameworkActive(o.framework, o.active)
      if (!o.active) cluster.giveBack(offers)
    } else {
      cluster.active.set(o.id, o.active)
      allocator.setAgentActive(o.id, o.active)
    }
    cluster.check()
  }
  return cluster
}

t.test('nothing is allocated twice, limits hold, and guarantees have their headroom', async t => {
  const property = fc.property(fc.array(operation, { maxLength: 80 }), operations => {
    const cluster = run(operations)
    cluster.giveBack(cluster.held)
    cluster.check()
    for (const top of TOPS) {
      for (const [name, milli] of cluster.allocator.consumed(top)) {
        ok(milli / 1000 === cluster.has(top, name, false), `${top} consumes only what is reserved`)
      }
    }
  })
  t.doesNotThrow(() => fc.assert(property, { numRuns: 400 }))
})

const guarantee = (top: string): Operation => ({
  op: 'quota',
  top,
  guarantees: parseQuantities('mem:3000'),
  above: undefined,
  lends: false,
})

/** Two roles lack memory of their guarantees, and one of them could borrow all that is free. */
const CONTESTED: Operation[] = [
  guarantee('eng'),
  { op: 'allocate' },
  guarantee('db'),
  { op: 'time', ms: 1_000 },
]

t.test('reclaimed offers do not oscillate between frameworks', async t => {
  const property = fc.property(fc.array(operation, { maxLength: 60 }), operations => {
    const cluster = run(operations)
    // Tasks take longer to end than the master needs for an allocation, so no time passes here.
    for (let round = 0; round < 20; round++) {
      const offers = cluster.allocate().length
      const before = cluster.held.length
      cluster.takeBack()
      if (offers === 0 && cluster.held.length === before) return
    }
    throw new Error('the same is offered and taken back without end')
  })
  t.doesNotThrow(() => fc.assert(property, { numRuns: 400, examples: [[CONTESTED]] }))
})

/** The limit of `eng` leaves no memory for the last agent. Then all memory there is lent, and one CPU is left. */
const CPU_LEFT: Operation[] = [
  {
    op: 'quota',
    top: 'eng',
    guarantees: parseQuantities('cpus:8'),
    above: parseQuantities('mem:1000'),
    lends: false,
  },
  {
    op: 'quota',
    top: 'db',
    guarantees: parseQuantities('mem:3000'),
    above: undefined,
    lends: true,
  },
  { op: 'suppress', framework: 'f3' },
]

t.test('`why` is accurate: once all reasons have ended, the offer is made', async t => {
  const property = fc.property(
    fc.array(operation, { maxLength: 60 }),
    framework,
    fc.constantFrom(...AGENTS),
    (operations, frameworkId, agentId) => {
      const cluster = run(operations)
      cluster.allocate()
      const [role] = FRAMEWORKS[frameworkId] as [string]
      const question = { frameworkId, role, agentId }
      // The others are silent, so that it is this framework's turn.
      for (const other of Object.keys(FRAMEWORKS)) {
        if (other !== frameworkId) cluster.allocator.suppress(other, [])
      }
      for (let attempt = 0; attempt < 6; attempt++) {
        const reasons = cluster.allocator.why(question)
        ok(reasons.length > 0, 'it is not offered the agent, and nothing is against it')
        for (const reason of reasons) cluster.remove(reason)
        const isOffered = cluster
          .allocate()
          .some(grant => grant.frameworkId === frameworkId && grant.agentId === agentId)
        if (isOffered) return
      }
      throw new Error('the offer does not come')
    },
  )
  t.doesNotThrow(() => fc.assert(property, { numRuns: 400, examples: [[CPU_LEFT, 'f0', 'a2']] }))
})
