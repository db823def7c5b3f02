// Resources above a role's fair share are lent and reclaimed. The allocator is compared with a slow
// reference computation of shares.

import { ok } from 'node:assert/strict'
import t from 'tap'
import { SeededRandom } from '../../../src/base/random.ts'
import { Allocator } from '../../../src/master/allocator/allocator.ts'
import type { Grant, Reclaim } from '../../../src/master/allocator/types.ts'
import { parseResources } from '../../../src/resources/parse.ts'
import { parseQuantities, type Quantities } from '../../../src/resources/quantities.ts'
import { Resources } from '../../../src/resources/resources.ts'
import fc from '../../properties.ts'

const NAMES = ['cpus', 'mem']
const RUNS = 100

interface Task extends Grant {
  readonly taskId: string
  readonly loss: number
  isEnding: boolean
}

interface Member {
  readonly role: string
  /** Whether it takes loans. */
  readonly borrows: boolean
  /** The size of its tasks. */
  readonly task: Readonly<Record<string, number>>
  /** How many tasks it wants to run. */
  wanted: number
}

interface Setting {
  readonly agents: Readonly<Record<string, string>>
  readonly members: Readonly<Record<string, Member>>
  readonly weights?: Readonly<Record<string, number>>
  readonly lends?: boolean
  /** The least that is offered. */
  readonly minimum?: string
  readonly filterGpus?: boolean
}

/** Agents, and frameworks that launch as many tasks as they want and decline the rest. */
class World {
  readonly allocator: Allocator
  readonly setting: Setting
  readonly totals: Resources
  offers: Grant[] = []
  tasks: Task[] = []
  nowMs = 0
  killed = 0
  readonly #guarantees = new Map<string, Quantities>()
  #number = 0

  constructor(setting: Setting) {
    const { agents, members, weights = {}, lends = true, minimum = 'cpus:0.01' } = setting
    const { filterGpus = true } = setting
    this.setting = setting
    this.allocator = new Allocator({
      random: new SeededRandom(1),
      now: () => this.nowMs,
      minimum: [parseQuantities(minimum)],
      filterGpus,
      weights: new Map(Object.entries(weights)),
      minRefusalMs: 1_000,
      borrowersOn: lends
        ? id =>
            this.tasks.filter(task => task.agentId === id && !task.resources.revocable().isEmpty)
        : undefined,
    })
    this.totals = Resources.sum(Object.values(agents).map(text => parseResources(text)))
    for (const [id, text] of Object.entries(agents))
      this.allocator.addAgent(id, parseResources(text), { hostname: id })
    for (const [id, { role, borrows }] of Object.entries(members)) {
      const terms = {
        roles: new Set([role]),
        suppressed: new Set<string>(),
        takesGpus: false,
        takesRevocable: borrows,
        takesShared: false,
        takesRefined: true,
        regionAware: false,
        minimum: new Map(),
      }
      this.allocator.addFramework(id, terms, true)
      this.want(id, members[id]!.wanted)
    }
  }

  want(id: string, wanted: number): void {
    this.setting.members[id]!.wanted = wanted
    if (wanted > 0) this.allocator.revive(id, [])
    else this.allocator.suppress(id, [])
  }

  guarantee(role: string, text: string): void {
    const guarantees = parseQuantities(text)
    this.#guarantees.set(role, guarantees)
    this.allocator.setQuota(role, { guarantees, limits: new Map(), lends: true })
  }

  running(id: string): number {
    return this.tasks.filter(({ frameworkId }) => frameworkId === id).length
  }

  /** The share of a role and all roles below it, by going down the tree of roles. */
  together(role: string, name: string): number {
    if (role === '') return this.totals.get(name)
    const above = role.split('/').slice(0, -1).join('/')
    return (this.together(above, name) * this.#weight(role)) / this.#weightsBelow(above)
  }

  /** The share of a role without those below it. */
  share(role: string, name: string): number {
    return this.together(role, name) / this.#weightsBelow(role)
  }

  #weight(role: string): number {
    return this.setting.weights?.[role] ?? 1
  }

  /** The weights of a role's children, of which its own frameworks are one. */
  #weightsBelow(role: string): number {
    const roles = Object.values(this.setting.members).map(member => member.role)
    const depth = role === '' ? 0 : role.split('/').length
    const children = new Set(
      roles
        .filter(other => role === '' || other.startsWith(`${role}/`))
        .map(other =>
          other
            .split('/')
            .slice(0, depth + 1)
            .join('/'),
        ),
    )
    const own = roles.includes(role) ? 1 : 0
    return [...children].reduce((sum, child) => sum + this.#weight(child), own)
  }

  /** How much more than its share the role has, or all those below it have with it. */
  above(role: string, name: string, isTogether: boolean): number {
    if (!isTogether) return this.has(role, name) - this.share(role, name)
    const roles = new Set(Object.values(this.setting.members).map(member => member.role))
    const sum = [...roles]
      .filter(other => other === role || other.startsWith(`${role}/`))
      .reduce((all, other) => all + this.has(other, name), 0)
    return sum - this.together(role, name)
  }

  /** How much a role has. Its offers in which no task has room count only if the question is what it has for good. */
  has(role: string, name: string, kind: 'all' | 'for good' = 'all'): number {
    const offers = this.offers.filter(held => held.role === role)
    const offered = Resources.sum(offers.map(({ resources }) => resources))
    const haveRoom = kind === 'for good' || NAMES.every(each => offered.get(each) > 0)
    return [...this.tasks, ...(haveRoom ? offers : [])]
      .filter(held => held.role === role)
      .reduce(
        (sum, { resources }) =>
          sum + (kind === 'all' ? resources : resources.nonRevocable()).get(name),
        0,
      )
  }

  isBelow(role: string): boolean {
    return NAMES.every(name => this.has(role, name) < this.share(role, name))
  }

  allocate(): readonly Grant[] {
    const grants = this.allocator.allocate()
    this.offers.push(...grants)
    for (const { frameworkId, role, resources } of grants) {
      const { borrows, task } = this.setting.members[frameworkId]!
      const loan = resources.revocable()
      ok(borrows || loan.isEmpty, 'who takes no loans sees none')
      if (!borrows) continue
      const isMixed = Object.values(this.setting.members).some(
        other => other.role === role && !other.borrows,
      )
      for (const name of NAMES) {
        const guaranteed = (this.#guarantees.get(role)?.get(name) ?? 0) / 1000
        const share = Math.max(this.share(role, name), guaranteed)
        const forGood = this.has(role, name, 'for good')
        const isAlone = new Set(Object.values(this.setting.members).map(it => it.role)).size === 1
        if (isAlone) ok(loan.isEmpty, 'nobody borrows from itself')
        if (!isMixed && resources.nonRevocable().get(name) > 0)
          ok(
            forGood <= share + 0.002,
            `${role} has ${forGood} ${name} for good, and its share is ${share}`,
          )
      }
      const hasRoom = NAMES.every(
        name =>
          resources.get(name) >= task[name]! &&
          this.has(role, name, 'for good') + task[name]! < this.share(role, name) - 0.002,
      )
      ok(loan.isEmpty || !hasRoom, `${role} borrows, and one more task is within its share`)
    }
    return grants
  }

  /** Frameworks answer all offers. */
  answer(which = this.offers): void {
    for (const offer of which) {
      const { frameworkId, agentId, role } = offer
      const { task, wanted } = this.setting.members[frameworkId]!
      this.offers = this.offers.filter(other => other !== offer)
      let left = offer.resources
      for (let missing = wanted - this.running(frameworkId); missing > 0; missing--) {
        const resources = left.find(task)
        if (!resources) break
        left = left.subtract(resources)
        this.allocator.markUsed(frameworkId, agentId, role, resources)
        const taskId = `t${++this.#number}`
        this.tasks.push({
          frameworkId,
          agentId,
          role,
          resources,
          taskId,
          isEnding: false,
          loss: this.#number % 7,
        })
      }
      const used = left !== offer.resources
      this.allocator.recover(frameworkId, agentId, role, left, { refuseSeconds: 5, used })
      if (this.running(frameworkId) >= wanted) this.allocator.suppress(frameworkId, [])
    }
  }

  end(task: Task | undefined): void {
    if (!task) return
    this.tasks = this.tasks.filter(other => other !== task)
    const { frameworkId, agentId, role, resources } = task
    const { wanted } = this.setting.members[frameworkId]!
    const isFull = this.running(frameworkId) + 1 >= wanted
    this.allocator.release(frameworkId, agentId, role, resources)
    if (isFull && this.running(frameworkId) < wanted) this.allocator.revive(frameworkId, [])
  }

  /** Begins to end what has to come back. Returns what that was. */
  takeBack(): readonly Reclaim[] {
    const before = new Map(
      Object.values(this.setting.members).map(({ role }) => [role, this.isBelow(role)]),
    )
    const all = this.allocator.reclaims()
    for (const reclaim of all) if (!reclaim.forShare) this.#endForGuarantee(reclaim)
    const reclaims = all.filter(({ forShare }) => forShare)
    const left = new Map<string, number>()
    for (const { frameworkId, role, forRole, forShare, agentId, resources } of reclaims) {
      ok(before.get(forRole), `${forRole} is below its share`)
      ok(this.setting.members[frameworkId]!.borrows, 'only borrowers lose something')
      ok(!resources.revocable().isEmpty, 'only loans come back')
      if (forShare!.taskId === undefined) {
        for (const offer of this.offers.filter(
          other => other.frameworkId === frameworkId && other.agentId === agentId,
        )) {
          this.offers = this.offers.filter(other => other !== offer)
          this.allocator.recover(frameworkId, agentId, role, offer.resources)
        }
        continue
      }
      const task = this.tasks.find(({ taskId }) => taskId === forShare!.taskId)!
      ok(!task.isEnding, 'a task is named once')
      task.isEnding = true
      this.killed++
      for (const name of NAMES) {
        const key = `${forRole} ${name}`
        left.set(key, (left.get(key) ?? 0) + resources.get(name))
        ok(
          this.has(forRole, name) + left.get(key)! <= this.share(forRole, name) + 0.002,
          `${forRole} gets no more ${name} than its share`,
        )
      }
      const stays = NAMES.some(name => {
        const ending = this.tasks.filter(each => each.isEnding && each.role === role)
        const lost = ending.reduce((sum, each) => sum + each.resources.get(name), 0)
        return this.has(role, name) - lost >= this.share(role, name) - 0.002
      })
      ok(stays, `${role} keeps its share`)
    }
    return reclaims
  }

  #endForGuarantee({ frameworkId, agentId, resources }: Reclaim): void {
    let missing = resources.get('cpus')
    for (const task of this.tasks) {
      if (task.frameworkId !== frameworkId || task.agentId !== agentId || missing <= 0) continue
      task.isEnding = true
      missing -= task.resources.revocable().get('cpus')
    }
  }

  /** Time passes until nothing happens any more. */
  settle(): void {
    let quiet = 0
    for (let round = 0; round < 300; round++) {
      this.allocate()
      this.answer()
      const reclaims = this.takeBack()
      this.tasks.filter(task => task.isEnding).forEach(task => this.end(task))
      this.nowMs += 1_000
      quiet = reclaims.length > 0 ? 0 : quiet + 1
      if (quiet === 15) return
    }
    throw new Error('loans come back without end')
  }
}

const small = { cpus: 1, mem: 100 }

t.test(
  'a borrowing framework gets its share as non-revocable, and the remainder as a loan',
  async t => {
    const world = new World({
      agents: { a1: 'cpus:4;mem:4000', a2: 'cpus:4;mem:4000' },
      members: {
        batch: { role: 'batch', borrows: true, task: small, wanted: 100 },
        web: { role: 'web', borrows: false, task: small, wanted: 0 },
      },
    })
    const sum = Resources.sum(world.allocate().map(({ resources }) => resources))
    t.equal(sum.nonRevocable().get('cpus'), 4)
    t.equal(sum.revocable().get('cpus'), 4)
    t.equal(sum.revocable().get('mem'), 4000)
    world.settle()
    t.equal(world.running('batch'), 8)
    t.equal(world.killed, 0, 'the other one sleeps')
    world.want('web', 100)
    world.settle()
    t.same([world.running('batch'), world.running('web')], [4, 4])
    t.equal(world.killed, 4)
  },
)

t.test('a role that needs little preempts little', async t => {
  const agents = Object.fromEntries(
    Array.from({ length: 8 }, (_, i) => [`a${i}`, 'cpus:4;mem:4000']),
  )
  const world = new World({
    agents,
    members: {
      batch: { role: 'batch', borrows: true, task: small, wanted: 100 },
      cron: { role: 'cron', borrows: false, task: { cpus: 0.5, mem: 10 }, wanted: 0 },
    },
  })
  world.settle()
  world.want('cron', 1)
  world.settle()
  t.equal(world.running('cron'), 1)
  t.ok(world.killed <= 4, `${world.killed} tasks ended for half a CPU`)
})

t.test('a slowly terminating task does not block other reclaims', async t => {
  const agents = Object.fromEntries(
    Array.from({ length: 8 }, (_, i) => [`a${i}`, 'cpus:4;mem:4000']),
  )
  const world = new World({
    agents,
    members: {
      batch: { role: 'batch', borrows: true, task: small, wanted: 100 },
      web: { role: 'web', borrows: false, task: small, wanted: 0 },
    },
  })
  world.settle()
  world.want('web', 100)
  world.allocate()
  world.takeBack()
  const slow = world.tasks.find(task => task.isEnding)!
  for (let round = 0; round < 30; round++) {
    world.tasks.filter(task => task.isEnding && task !== slow).forEach(task => world.end(task))
    world.allocate()
    world.answer()
    world.takeBack()
    world.nowMs += 1_000
  }
  t.ok(slow.isEnding)
  t.equal(world.running('web'), 15, 'all of its share but the slow one')

  const late = new World({
    agents,
    members: {
      batch: { role: 'batch', borrows: true, task: { cpus: 4, mem: 100 }, wanted: 100 },
      cron: { role: 'cron', borrows: false, task: { cpus: 0.5, mem: 10 }, wanted: 0 },
    },
  })
  late.settle()
  late.want('cron', 1)
  const killed = Array.from({ length: 60 }, () => {
    late.allocate()
    late.takeBack()
    late.nowMs += 1_000
    return late.killed
  })
  t.same(
    [0, 9, 15, 45].map(at => killed[at]),
    [1, 1, 2, 3],
    'others are called if no task ends, more and more rarely',
  )
})

t.test('no task is preempted for a role that would not use the resources', async t => {
  for (const [why, task, wanted] of [
    ['its tasks are larger than an agent', { cpus: 9, mem: 100 }, 1],
    ['it wants nothing', small, 0],
  ] as const) {
    const world = new World({
      agents: { a1: 'cpus:4;mem:4000', a2: 'cpus:4;mem:4000' },
      members: {
        batch: { role: 'batch', borrows: true, task: small, wanted: 0 },
        web: { role: 'web', borrows: false, task, wanted },
      },
    })
    // The role 'web' has seen and declined everything before 'batch' comes.
    world.settle()
    world.want('batch', 100)
    world.settle()
    t.equal(world.killed, 0, why)
    t.equal(world.running('batch'), 8, why)
  }
})

t.test('no task is preempted for a deficit smaller than the task', async t => {
  const world = new World({
    agents: { a1: 'cpus:5;mem:4000' },
    members: {
      batch: { role: 'batch', borrows: true, task: small, wanted: 100 },
      more: { role: 'more', borrows: true, task: small, wanted: 0 },
    },
  })
  world.settle()
  world.want('more', 100)
  world.settle()
  t.same([world.running('batch'), world.running('more')], [3, 2])
  const { killed } = world
  world.settle()
  t.equal(world.killed, killed)
})

t.test('an unanswered offer is reclaimed first', async t => {
  const world = new World({
    agents: { a1: 'cpus:4;mem:4000', a2: 'cpus:4;mem:4000' },
    members: {
      batch: { role: 'batch', borrows: true, task: small, wanted: 100 },
      web: { role: 'web', borrows: false, task: small, wanted: 0 },
    },
  })
  const [first] = world.allocate()
  world.answer([first!])
  world.want('web', 4)
  t.same(world.allocate(), [])
  t.same(world.takeBack(), [], 'it may still be answered')
  world.nowMs += 1_500
  t.match(world.takeBack(), [{ frameworkId: 'batch', forRole: 'web', forShare: {} }])
  t.match(world.allocate(), [{ frameworkId: 'web' }])
  t.equal(world.killed, 0)
})

t.test('a task larger than both parts of a split offer borrows all of it', async t => {
  const world = new World({
    agents: { a1: 'cpus:4;mem:4000' },
    members: {
      batch: { role: 'batch', borrows: true, task: { cpus: 3, mem: 100 }, wanted: 1 },
      web: { role: 'web', borrows: false, task: small, wanted: 0 },
    },
  })
  const [first] = world.allocate()
  t.equal(first!.resources.nonRevocable().get('cpus'), 2)
  world.answer()
  const [second] = world.allocate()
  t.equal(second!.resources.revocable().get('cpus'), 4)
  world.answer()
  t.equal(world.running('batch'), 1)
})

t.test('a role has the larger of its guarantee and its share', async t => {
  for (const [guarantee, expected] of [
    ['cpus:2', 4],
    ['cpus:6', 6],
  ] as const) {
    const members = {
      batch: { role: 'batch', borrows: true, task: small, wanted: 0 },
      db: { role: 'db', borrows: true, task: small, wanted: 100 },
    }
    const agents = { a1: 'cpus:8;mem:4000' }
    const first = new World({ agents, members })
    first.guarantee('db', guarantee)
    const [grant] = first.allocate()
    t.equal(grant!.resources.nonRevocable().get('cpus'), expected, `for good: ${guarantee}`)
    t.equal(grant!.resources.revocable().get('cpus'), 8 - expected)

    const late = new World({ agents, members })
    late.want('db', 0)
    late.want('batch', 100)
    late.settle()
    late.guarantee('db', guarantee)
    late.want('db', 100)
    late.settle()
    t.equal(late.running('db'), expected, `back: ${guarantee}`)
  }
})

t.test('GPUs are lent in whole units', async t => {
  const world = new World({
    agents: { a1: 'cpus:4;mem:4000;gpus:5' },
    members: {
      batch: { role: 'batch', borrows: true, task: small, wanted: 100 },
      web: { role: 'web', borrows: false, task: small, wanted: 0 },
    },
    filterGpus: false,
  })
  const [grant] = world.allocate()
  t.equal(grant!.resources.nonRevocable().get('gpus'), 2, 'its share is 2.5')
  t.equal(grant!.resources.revocable().get('gpus'), 3)
})

t.test('no task is preempted for a role at its limit', async t => {
  const world = new World({
    agents: { a1: 'cpus:8;mem:8000' },
    members: {
      batch: { role: 'batch', borrows: true, task: small, wanted: 100 },
      web: { role: 'web', borrows: false, task: small, wanted: 0 },
    },
  })
  world.settle()
  const limits = parseQuantities('cpus:2')
  world.allocator.setQuota('web', { guarantees: new Map(), limits, lends: true })
  world.want('web', 100)
  world.settle()
  t.strictSame([world.running('web'), world.running('batch'), world.killed], [2, 6, 2])
})

t.test('a memory-only offer does not keep a role from its share', async t => {
  const world = new World({
    agents: { a1: 'cpus:4;mem:4000' },
    members: {
      batch: { role: 'batch', borrows: true, task: small, wanted: 100 },
      web: { role: 'web', borrows: false, task: small, wanted: 0 },
    },
    minimum: 'mem:32',
  })
  world.settle()
  world.want('web', 4)
  const [rest] = world.allocate()
  t.match(rest, { frameworkId: 'web' })
  t.equal(rest!.resources.get('cpus'), 0)
  t.equal(world.takeBack().length, 2, 'although nobody answers the offer')
})

t.test('an agent is explained while its loans are being reclaimed', async t => {
  const world = new World({
    agents: { a1: 'cpus:4;mem:4000' },
    members: {
      batch: { role: 'batch', borrows: true, task: small, wanted: 100 },
      web: { role: 'web', borrows: false, task: { cpus: 2, mem: 100 }, wanted: 0 },
    },
  })
  world.settle()
  world.want('web', 1)
  world.allocate()
  t.equal(world.takeBack().length, 2)
  t.match(world.allocator.why({ frameworkId: 'web' }), [
    {
      code: 'used',
      text: /tasks of framework batch, some of which are being preempted because role 'web' is below/,
    },
  ])
  world.end(world.tasks.find(task => task.isEnding))
  world.allocate()
  t.same(
    world.offers.map(({ frameworkId }) => frameworkId),
    ['web'],
  )
  world.answer()
  t.same(world.allocate(), [], 'what is too small for the owner is not lent again')
  t.match(world.allocator.why({ frameworkId: 'batch' }), [
    { code: 'returning', text: /role 'web', which is below its fair share/ },
  ])
  world.end(world.tasks.find(task => task.isEnding))
  world.allocate()
  world.answer()
  t.equal(world.running('web'), 1)
})

const member = (role: string) =>
  fc.record({
    role: fc.constant(role),
    borrows: fc.boolean(),
    task: fc.constantFrom(
      small,
      { cpus: 0.5, mem: 1000 },
      { cpus: 2, mem: 300 },
      { cpus: 3, mem: 50 },
    ),
    wanted: fc.constantFrom(0, 1, 3, 100),
  })

const setting = fc.record({
  agents: fc
    .array(fc.constantFrom('cpus:4;mem:4000', 'cpus:2;mem:6000', 'cpus:7;mem:2000'), {
      minLength: 1,
      maxLength: 5,
    })
    .map(list => Object.fromEntries(list.map((text, i) => [`a${i}`, text]))),
  members: fc.record(
    {
      f0: member('eng/dev'),
      f1: member('eng/test'),
      f2: member('eng'),
      f3: member('ops'),
      f4: member('ops'),
      f5: member('web'),
    },
    { requiredKeys: ['f0'] },
  ),
  weights: fc.constantFrom({}, { ops: 2 }, { 'eng/dev': 3, web: 0.5 }),
}) as fc.Arbitrary<Setting>

type StepsOf<A> = A extends fc.Arbitrary<infer T> ? T : never

const steps = fc.array(
  fc.oneof(
    { weight: 4, arbitrary: fc.constant('go on' as const) },
    fc.record({ who: fc.nat(5), wanted: fc.constantFrom(0, 1, 3, 100) }),
    fc.record({ ends: fc.nat(30) }),
  ),
  { maxLength: 25 },
)

/** Two roles call loans of a third one in the same moment. */
const TWO_CALL: [Setting, StepsOf<typeof steps>] = [
  {
    agents: { a0: 'cpus:6;mem:6000', a1: 'cpus:6;mem:6000', a2: 'cpus:6;mem:6000' },
    members: {
      f0: { role: 'eng/dev', borrows: false, task: { cpus: 1, mem: 1000 }, wanted: 1 },
      f1: { role: 'eng/test', borrows: true, task: { cpus: 1, mem: 1000 }, wanted: 100 },
      f2: { role: 'eng', borrows: false, task: { cpus: 1, mem: 1000 }, wanted: 100 },
      f4: { role: 'ops', borrows: false, task: { cpus: 1, mem: 1000 }, wanted: 3 },
    },
    weights: { 'eng/dev': 3, web: 0.5 },
  },
  ['go on', 'go on', 'go on', { who: 3, wanted: 100 }, { ends: 0 }, { who: 0, wanted: 100 }],
]

/** Checks after each step are in `World`. */
function run(world: World, all: StepsOf<typeof steps>): void {
  const ids = Object.keys(world.setting.members)
  for (const step of all) {
    if (step === 'go on') {
      world.allocate()
      world.answer()
      world.takeBack()
      world.nowMs += 700
    } else if ('who' in step) world.want(ids[step.who % ids.length]!, step.wanted)
    else world.end(world.tasks[step.ends % Math.max(1, world.tasks.length)])
  }
}

t.test('loans lie above a share, are reclaimed for roles below theirs, and converge', async t => {
  const property = fc.property(setting, steps, (given, all) => {
    const world = new World(structuredClone(given))
    run(world, all)
    world.settle()
  })
  t.doesNotThrow(() => fc.assert(property, { numRuns: RUNS, examples: [TWO_CALL] }))
})

t.test('a role with demand gets its share, as far as loans can provide it', async t => {
  const alike = setting.map(given => ({
    ...given,
    agents: Object.fromEntries(Object.keys(given.agents).map(id => [id, 'cpus:6;mem:6000'])),
    members: Object.fromEntries(
      Object.entries(given.members).map(([id, it]) => [
        id,
        { ...it, task: { cpus: 1, mem: 1000 } },
      ]),
    ),
  }))
  const property = fc.property(alike, steps, (given, all) => {
    const world = new World(structuredClone(given))
    run(world, all)
    world.settle()
    /** The names by which two roles are compared: their own frameworks, and all that is above them and not above the other one. */
    const distances = (role: string, other: string) => [
      world.above(role, 'cpus', false),
      ...role
        .split('/')
        .map((_, i, parts) => parts.slice(0, i + 1).join('/'))
        .filter(group => group !== other && !other.startsWith(`${group}/`))
        .map(group => world.above(group, 'cpus', true)),
    ]
    for (const [id, { role, wanted }] of Object.entries(world.setting.members)) {
      if (world.running(id) >= wanted) continue
      for (const task of world.tasks) {
        if (task.role === role || task.resources.revocable().isEmpty) continue
        const isFair =
          distances(role, task.role).some(above => above > -1) ||
          distances(task.role, role).some(above => above < 1)
        ok(isFair, `${id} waits, and ${task.frameworkId} keeps a loan`)
      }
    }
  })
  t.doesNotThrow(() => fc.assert(property, { numRuns: RUNS }))
})

t.test('without the revocable capability, offers are the same as without lending', async t => {
  const property = fc.property(setting, steps, (given, all) => {
    const worlds = [true, false].map(lends => new World({ ...structuredClone(given), lends }))
    const shown = (grants: readonly Grant[]) =>
      grants.map(({ frameworkId, agentId, resources }) =>
        [frameworkId, agentId, ...NAMES.map(name => resources.get(name))].join(' '),
      )
    for (const step of all) {
      if (step !== 'go on') continue
      const [a, b] = worlds.map(world => {
        world.offers = [...world.allocator.allocate()]
        return shown(world.offers)
      })
      ok(
        JSON.stringify(a) === JSON.stringify(b),
        `${JSON.stringify(a)} instead of ${JSON.stringify(b)}`,
      )
      // Tasks of the same size on the same agents: the frameworks use whole offers.
      for (const world of worlds) {
        for (const { frameworkId, agentId, role, resources } of world.offers)
          world.allocator.markUsed(frameworkId, agentId, role, resources)
        const [ended] = world.offers.splice(0)
        if (!ended) continue
        world.allocator.release(ended.frameworkId, ended.agentId, ended.role, ended.resources)
      }
    }
  })
  t.doesNotThrow(() => fc.assert(property, { numRuns: RUNS }))
})
