// The views for operators: roles, reservations, maintenance and masters.

import t from 'tap'
import type { Holding } from '../../../../src/messages/holding.ts'
import type { ListedOperation } from '../../../../src/messages/operation-list.ts'
import type { Role } from '../../../../src/web/page/pages/roles-page.tsx'
import { confirm, factsOf, outlineOf, partsNamed, textsOf, Table } from '../selectors.ts'
import { Refused } from '../renderer.ts'
import { amounts, inMinutes, minutesAgo, now, visit } from '../visit.ts'

const role = (name: string, more: Partial<Role> = {}): Role => ({
  name,
  weight: 1,
  quota: { guarantee: {}, limit: {}, consumed: {} },
  allocated: {},
  offered: {},
  reserved: {},
  frameworks: [],
  ...more,
})
const roles = [
  role('web', {
    weight: 2.5,
    allocated: { cpus: 2 },
    offered: { mem: 64 },
    reserved: { disk: 10 },
    frameworks: ['F', 'G'],
    quota: {
      guarantee: { cpus: 1, gpus: 1 },
      limit: { cpus: 2, mem: 128 },
      consumed: { cpus: 2, mem: 64 },
    },
  }),
  role('db'),
]
const QUOTA =
  '2 CPUs in use, guaranteed 1 CPU, limit 2 CPUs{unsure full} 0 GPUs in use, guaranteed 1 GPU 64 MB memory in use, limit 128 MB memory'

t.test('roles are listed by name, with their resources', async t => {
  const resources = { total: amounts(8), used: amounts(), offered: amounts() }
  const { page } = await visit('#/roles', {
    overview: { resources },
    answers: { roles: { roles } },
  })
  const table = new Table(page, 'Roles')
  t.strictSame(table.rows, [
    {
      Role: '[db](#/roles/db)',
      Share: '0 %',
      Weight: '1',
      Frameworks: '0',
      Allocated: '–',
      Offered: '–',
      Reserved: '–',
      Quota: 'none',
    },
    {
      Role: '[web](#/roles/web)',
      Share: '25 % of cpus',
      Weight: '2.5',
      Frameworks: '2',
      Allocated: '2 CPUs',
      Offered: '64 MB memory',
      Reserved: '10 MB disk',
      Quota: QUOTA,
    },
  ])
  t.strictSame(
    partsNamed(page, 'used').map(bar => bar.style),
    [{ width: '0%' }, { width: '25%' }],
  )
  const most = 'web, then db'
  t.strictSame(await table.orders(), { Role: most, Share: most, Weight: most, Frameworks: most })
  t.strictSame(await table.finds('we'), { we: ['web'] })
})

t.test('the page of a role explains offers only if a framework is in it', async t => {
  const why = { offered: [], reasons: [] }
  const answers = { roles: { roles }, 'why?role=web': why, 'why?role=db': why }
  const { page } = await visit('#/roles/web', { answers })
  t.strictSame(factsOf(page), {
    Weight: '2.5',
    Allocated: '2 CPUs',
    Reserved: '10 MB disk',
    Quota: QUOTA,
  })
  t.strictSame(outlineOf(page).slice(2), [
    'facts boxed',
    'What is offered, and what limits offers 0',
  ])
  await page.go('#/roles/db')
  t.strictSame(factsOf(page), {
    Weight: '1',
    Allocated: 'nothing',
    Reserved: 'nothing',
    Quota: 'none',
  })
  t.strictSame(outlineOf(page).slice(2), ['facts boxed'])
  await page.go('#/roles/other')
  t.strictSame(outlineOf(page).slice(2), ['note'])
  t.strictSame(outlineOf((await visit('#/roles/web')).page).slice(2), [], 'before the answer')
})

const holding = (name: string, more: Partial<Holding> = {}): Holding => ({
  agent_id: 'S',
  hostname: 'node',
  role: name,
  static: false,
  in_use: false,
  ...more,
})
const users = (count: number) =>
  Array.from({ length: count }, (_, i) => ({ id: `F${i}`, name: `f${i}` }))
const openHoldings = (holdings: readonly Holding[], operations: readonly ListedOperation[] = []) =>
  visit('#/reservations', {
    answers: { holdings: { holdings, giving_back: [] }, operations: { operations } },
  })

t.test('reservations are listed with their frameworks and principal', async t => {
  const { page } = await openHoldings([
    holding('b', {
      amounts: { disk: 100 },
      volume: 'data',
      principal: 'ops',
      in_use: true,
      frameworks: users(5),
    }),
    holding('c', {
      agent_id: 'R',
      hostname: 'box',
      volume: 'cache',
      principal: 'ann',
      frameworks: users(3),
      static: true,
    }),
    holding('a'),
  ])
  const table = new Table(page, 'Reservations and volumes')
  const three = '[f0](#/frameworks/F0)[f1](#/frameworks/F1)[f2](#/frameworks/F2)'
  const plain = { Host: '[node](#/agents/S)', Resources: '', 'In use': 'no', '': 'Release…' }
  t.strictSame(table.rows, [
    {
      ...plain,
      Role: '[a](#/roles/a)',
      Volume: '–',
      'Usable by': '{unsure no framework}',
      'Reserved by': '–',
    },
    {
      ...plain,
      Role: '[b](#/roles/b)',
      Volume: 'data',
      Resources: '100 MB disk',
      'In use': 'yes',
      'Usable by': `${three} and 2 more`,
      'Reserved by': 'ops',
    },
    {
      ...plain,
      Role: '[c](#/roles/c)',
      Host: '[box](#/agents/R)',
      Volume: 'cache',
      'Usable by': three,
      'Reserved by': 'agent flags',
      '': '',
    },
  ])
  t.strictSame(await table.orders(), {
    Role: 'c, then a',
    Host: 'c, then b',
    Volume: 'c, then b',
    'In use': 'b, then c',
    'Usable by': 'a, then b',
    'Reserved by': 'c, then b',
  })
  t.strictSame(await table.finds('data', 'box'), { data: ['b'], box: ['c'] })
  t.strictSame(outlineOf(page), ['visually-hidden', 'Reservations and volumes 3'])
})

t.test('pending operations are listed with their requester and details', async t => {
  const common = { agent_id: 'S', waits_for: 'the agent is away' }
  const { page } = await openHoldings(
    [],
    [
      {
        ...common,
        uuid: '1',
        type: 'RESERVE',
        state: 'OPERATION_PENDING',
        hostname: 'node',
        role: 'a',
        amounts: { cpus: 1 },
        volumes: [],
      },
      {
        ...common,
        uuid: '2',
        type: 'CREATE',
        state: 'OPERATION_FAILED',
        hostname: 'box',
        role: 'b',
        amounts: { disk: 5 },
        volumes: ['v', 'w'],
        framework: 'shop',
        message: 'No room.',
      },
    ],
  )
  const table = new Table(page, 'Operations in progress')
  t.strictSame(table.rows, [
    {
      Operation: 'Create',
      State: 'Failed',
      Host: '[box](#/agents/S)',
      Role: 'b',
      Resources: '5 MB disk, v, w',
      'Requested by': 'shop',
      Details: 'No room.',
    },
    {
      Operation: 'Reserve',
      State: 'Pending',
      Host: '[node](#/agents/S)',
      Role: 'a',
      Resources: '1 CPU',
      'Requested by': 'an operator',
      Details: 'the agent is away',
    },
  ])
  const create = 'Create, then Reserve'
  t.strictSame(await table.orders(), {
    Operation: create,
    State: create,
    Host: create,
    Role: 'Reserve, then Create',
    'Requested by': 'Create, then Create',
  })
  t.strictSame(await table.finds('shop', 'node'), { shop: ['Create'], node: ['Reserve'] })
})

t.test(
  'the release confirmation lists up to twenty of the role’s reservations on the agent',
  async t => {
    const requested = async (holdings: readonly Holding[]) => {
      const { prompt, isFinal, sends } = await confirm(await openHoldings(holdings), 'Release…')
      return [
        prompt!.replace(
          'Release the reservations? These resources of a on node become available to all roles: ',
          '',
        ),
        isFinal,
        sends,
      ]
    }
    const cpu = { amounts: { cpus: 1 } }
    const others = [
      holding('a', { agent_id: 'R' }),
      holding('a', { static: true }),
      holding('ab'),
      holding('b/a'),
    ]
    const request = 'POST give-back role=a&agent=S'
    t.strictSame(await requested([holding('a', cpu), ...others]), [
      '1 CPU Cancel Release 1 reservation',
      false,
      `${request}&keep_data=true`,
    ])
    t.strictSame(await requested([holding('a', cpu), holding('a/b', { ...cpu, volume: 'v' })]), [
      '1 CPU volume v, with all its data: 1 CPU (a/b) Cancel Release 2 reservations, and delete 1 volume',
      true,
      request,
    ])
    const many = async (length: number) =>
      (await requested(Array.from({ length }, () => holding('a', cpu))))[0]
    t.equal(await many(20), `${'1 CPU '.repeat(20)}Cancel Release 20 reservations`)
    t.equal(await many(22), `${'1 CPU '.repeat(20)}and 2 more Cancel Release 22 reservations`)
  },
)

t.test('scheduled machines are listed by start time, with the responses of frameworks', async t => {
  const time = (seconds: number) => ({ nanoseconds: seconds * 1e9 })
  const window = (id: object, start: number, minutes?: number) => ({
    machine_ids: [id],
    unavailability: { start: time(start), ...(minutes && { duration: time(60 * minutes) }) },
  })
  const [a, b, c, d] = [
    { hostname: 'a', ip: '10.0.0.1' },
    { hostname: 'b', ip: '' },
    { ip: 'c' },
    { hostname: 'd' },
  ]
  const answers = (...all: string[]) => all.map(status => ({ status }))
  const schedule = {
    windows: [
      window(c, inMinutes(20), 10),
      window(a, minutesAgo(30.5), 20),
      window(b, now),
      window(d, minutesAgo(15.5), 91),
      { unavailability: { start: time(0) } },
    ],
  }
  const status = {
    down_machines: [a],
    draining_machines: [
      { id: c, statuses: answers('ACCEPT', 'UNKNOWN', 'DECLINE') },
      { id: d, statuses: answers('ACCEPT', 'DECLINE', 'DECLINE') },
      { id: b },
    ],
  }
  const { page } = await visit('#/maintenance', {
    answers: { 'maintenance/schedule': schedule, 'maintenance/status': status },
  })
  const table = new Table(page, 'Machines')
  const due = '{unsure ? Due, still up}'
  t.strictSame(table.rows, [
    {
      Machine: 'a, 10.0.0.1',
      State: '{ended ■ Down}',
      Start: '30 min ago',
      End: '10 min ago',
      Duration: '20 min',
      Frameworks: 'no response',
    },
    {
      Machine: 'd',
      State: due,
      Start: '15 min ago',
      End: 'in 1 h 15 min',
      Duration: '1 h 31 min',
      Frameworks: '1 accepted, 2 declined',
    },
    {
      Machine: 'b',
      State: due,
      Start: 'just now',
      End: 'never',
      Duration: '–',
      Frameworks: 'no response',
    },
    {
      Machine: 'c',
      State: '{waiting ◌ Scheduled}',
      Start: 'in 20 min',
      End: 'in 30 min',
      Duration: '10 min',
      Frameworks: '1 accepted, 1 declined',
    },
  ])
  const first = 'a, 10.0.0.1'
  t.strictSame(await table.orders(), {
    Machine: `${first}, then d`,
    State: `${first}, then c`,
    Start: `c, then ${first}`,
    End: `d, then ${first}`,
    Duration: 'c, then d',
    Frameworks: `${first}, then d`,
  })
  t.strictSame(await table.finds('10.0'), { '10.0': [first] })
})

t.test('without a schedule, maintenance says how to plan one', async t => {
  const { page } = await visit('#/maintenance', {
    answers: { 'maintenance/schedule': {}, drains: { drains: [] } },
  })
  t.strictSame(textsOf(page, 'table-section'), [
    'Drains 0 No agents are draining. Start a drain from the agent’s page.',
    'Machines 0 No maintenance is scheduled. To schedule it: mesos maintenance schedule',
  ])
})

const openMasters = (members: unknown, masters?: readonly string[]) =>
  visit('#/masters', {
    answers: {
      leader: { leader: { pid: 'master@b:1' }, masters },
      'replicated-log/members': members,
    },
    files: { ':/master/log': 'It leads.' },
  })
const standing = (member: string, is: string, end?: number) => ({ member, standing: is, end })

t.test(
  'a master is marked if it does not vote, or is more than a few positions behind',
  async t => {
    const standings = [
      standing('b:1', 'VOTING', 1000),
      standing('c:1', 'VOTING', 995),
      standing('d:1', 'VOTING', 994),
      standing('e:1', 'EMPTY'),
      standing('f:1', 'NEWER', 1000),
    ]
    const members = ['g:1', ...standings.map(({ member }) => member)]
    const { page } = await openMasters({ members, quorum: 2, standings }, ['b:1', 'a:1'])
    const table = new Table(page, 'Masters')
    const row = (address: string, Registry: string, Position = '–', Status = 'Standby') => ({
      Master: `[${address}](//${address}/)`,
      Status,
      Registry,
      Position,
    })
    t.strictSame(table.rows, [
      row('a:1', '{unsure ? not a member, not voting}'),
      row('b:1', 'voting', '1,000', '{good ● Leader}'),
      row('c:1', 'voting', '995'),
      row('d:1', '{unsure ? voting}', '994 (6 behind)'),
      row('e:1', '{unsure ? empty log, not voting}'),
      row('f:1', '{unsure ? NEWER}', '1,000'),
      row('g:1', '…'),
    ])
    t.strictSame(textsOf(page, 'note'), [
      '3 of 6 masters are voting; the quorum is 2. The cluster tolerates 1 failure.',
    ])
    t.strictSame(await table.orders(), { Master: 'g:1, then a:1', Position: 'b:1, then d:1' })
    t.strictSame(await table.finds('c:'), { 'c:': ['c:1'] })
    t.strictSame(textsOf(page, 'output'), ['Following 9 B It leads.'])
  },
)

t.test('a single master gets no fault tolerance warning', async t => {
  const seen = async (members: unknown) => {
    const { page } = await openMasters(members)
    const hasTable = outlineOf(page).some(part => part.startsWith('Masters'))
    return [
      textsOf(page, 'note'),
      hasTable ? new Table(page, 'Masters').column('Registry') : 'no table',
    ]
  }
  const standings = [standing('b:1', 'VOTING', 3)]
  t.strictSame(await seen({ members: [], quorum: 1, standings }), [[], ['voting']])
  t.strictSame(await seen({ members: ['b:1'], quorum: 1, standings }), [
    ['1 of 1 masters are voting; the quorum is 1.'],
    ['voting'],
  ])
  t.strictSame(await seen(new Refused(503, 'It recovers.')), [[], 'no table'])
})
