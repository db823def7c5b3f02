// The overview, and the columns and sort orders of the task, agent, framework and offer tables.

import t from 'tap'
import type { ListedOffer, Overview } from '../../../../src/messages/list.ts'
import {
  classOf,
  factsOf,
  itemsOf,
  outlineOf,
  partsNamed,
  textsOf,
  Table,
  viewOf,
  visibleText,
} from '../selectors.ts'
import { Refused } from '../renderer.ts'
import {
  amounts,
  iso,
  listedAgent,
  listedFramework,
  listedTask,
  minutesAgo,
  NO_RESPONSE,
  visit,
} from '../visit.ts'

const SHOP = '[shop](#/frameworks/F)'
const NODE = '[node:5051](#/agents/S)'

t.test('tasks are listed as active, unreachable or completed', async t => {
  const started = minutesAgo(9)
  const tasks = [
    listedTask({ started, healthy: true }),
    listedTask({ id: 'U', name: '', state: 'TASK_STAGING', hostname: undefined, port: undefined }),
    listedTask({ id: 'V', started, state: 'TASK_UNREACHABLE' }),
    listedTask({
      id: 'W',
      started,
      ended: minutesAgo(5),
      state: 'TASK_FINISHED',
      message: 'Done.',
    }),
    listedTask({
      id: 'X',
      started,
      ended: minutesAgo(2),
      state: 'TASK_FAILED',
      message: 'Full.\n\nanon 7',
    }),
  ]
  const { page } = await visit('#/', { tasks })
  const common = (id: string) => ({
    Task: `[till](#/tasks/F/${id})`,
    'Task ID': id,
    Framework: SHOP,
    Role: 'web',
    Started: '9 min ago',
    Host: NODE,
  })
  const read = (id: string) => ({
    ...common(id),
    Output: `[stdout](#/tasks/F/${id}/read/stdout) [stderr](#/tasks/F/${id}/read/stderr)`,
  })
  t.strictSame(new Table(page, 'Active tasks').rows, [
    {
      ...read('U'),
      Task: '[(no name)](#/tasks/F/U)',
      State: '{waiting ◌ Staging}',
      Health: '–',
      Started: '–',
      Host: 'Agent offline',
    },
    { ...read('T'), State: '{good ● Running}', Health: '{good Healthy}' },
  ])
  t.strictSame(new Table(page, 'Unreachable tasks').rows, [
    { ...common('V'), State: '{unsure ? Unreachable}' },
  ])
  t.strictSame(new Table(page, 'Completed tasks').rows, [
    { ...read('X'), State: '{bad ✕ Failed}', Message: 'Full.', Stopped: '2 min ago' },
    { ...read('W'), State: '{done ✓ Finished}', Message: 'Done.', Stopped: '5 min ago' },
  ])
  t.strictSame(partsNamed(page, 'message').map(classOf), ['message bad', 'message'])
  t.equal(viewOf(page).querySelector('time')!.getAttribute('title'), iso(started))
})

t.test('the master can sort by each task column', async t => {
  const state = 'TASK_FAILED'
  const tasks = [
    listedTask({
      name: 'a',
      id: '2',
      framework: 'x',
      role: 'y',
      hostname: 'm',
      state,
      message: 'q',
      started: 2,
      ended: 3,
    }),
    listedTask({
      name: 'b',
      id: '1',
      framework: 'y',
      role: 'x',
      state: 'TASK_LOST',
      message: 'p',
      started: 1,
      ended: 4,
    }),
  ]
  const { page } = await visit('#/', { tasks })
  const [ab, ba] = ['a, then b', 'b, then a']
  t.strictSame(await new Table(page, 'Completed tasks').orders(), {
    Task: ab,
    'Task ID': ba,
    Framework: ab,
    Role: ba,
    State: ab,
    Message: ba,
    Started: ab,
    Stopped: ba,
    Host: ab,
  })
})

t.test('agents are listed with their usage, and absent agents separately', async t => {
  const away = (id: string, state: 'unreachable' | 'gone', minutes: number) =>
    listedAgent({ id, state, hostname: '', port: undefined, since: minutesAgo(minutes) })
  const agents = [
    listedAgent({ id: 'R', hostname: 'other', state: 'draining', registered_time: minutesAgo(3) }),
    listedAgent({
      tasks: 1200,
      attributes: { rack: 'r1', level: 2 },
      resources: amounts(8, 2, 4096, 500),
      used_resources: amounts(2, 3, 512, 50),
      registered_time: minutesAgo(9),
      reregistered_time: minutesAgo(4),
    }),
    ...[away('U1', 'unreachable', 7), away('U2', 'unreachable', 6), away('G', 'gone', 5)],
  ]
  const { page } = await visit('#/agents', { agents })
  const table = new Table(page, 'Agents')
  t.strictSame(table.rows, [
    {
      Host: NODE,
      ID: 'S',
      State: '{good ● Active}',
      'Active tasks': '1,200',
      CPUs: '2 / 8',
      GPUs: '3 / 2',
      Mem: '512 MB / 4.0 GB',
      Disk: '50 MB / 500 MB',
      Attributes: 'rack:r1, level:2',
      Registered: '9 min ago',
      'Re-registered': '4 min ago',
    },
    {
      Host: '[other:5051](#/agents/R)',
      ID: 'R',
      State: '{waiting ◌ Draining}',
      'Active tasks': '0',
      CPUs: '–',
      GPUs: '–',
      Mem: '–',
      Disk: '–',
      Attributes: '',
      Registered: '3 min ago',
      'Re-registered': '–',
    },
  ])
  t.strictSame(
    partsNamed(page, 'used').map(bar => bar.style),
    ['25%', '100%', '12.5%', '10%'].map(width => ({ width })),
  )
  const row = (id: string, State: string, Since: string) => ({
    Host: `[${id}](#/agents/${id})`,
    ID: id,
    State,
    Since,
  })
  const unreachable = '{unsure ? Unreachable}'
  t.strictSame(new Table(page, 'Unreachable agents').rows, [
    row('U2', unreachable, '6 min ago'),
    row('U1', unreachable, '7 min ago'),
  ])
  t.strictSame(new Table(page, 'Gone agents').rows, [row('G', '{ended ■ Gone}', '5 min ago')])
  const [node, other] = ['node:5051, then other:5051', 'other:5051, then node:5051']
  t.strictSame(await table.orders(), {
    Host: other,
    ID: other,
    State: node,
    'Active tasks': node,
    CPUs: node,
    GPUs: node,
    Mem: node,
    Disk: node,
    Registered: other,
    'Re-registered': 'node:5051, then node:5051',
  })
})

t.test('columns have classes for their breakpoints and card positions', async t => {
  const { page } = await visit('#/', { tasks: [listedTask()] })
  const { section } = new Table(page, 'Active tasks')
  const classes = [
    '',
    'from-medium',
    'card-third',
    'from-medium',
    'card-top',
    'from-medium card-top',
    'time card-third',
    'card-third',
    'from-medium',
  ]
  t.strictSame(section.querySelectorAll('th').map(classOf), classes)
  t.strictSame(section.querySelectorAll('td').map(classOf), classes)
})

t.test('frameworks are listed with their share, the latest first', async t => {
  const frameworks = [
    listedFramework({ id: 'E', name: '', state: 'inactive', registered_time: minutesAgo(20) }),
    listedFramework({
      hostname: 'box',
      user: 'ann',
      principal: 'ops',
      roles: ['web', 'db'],
      tasks: 3,
      used_resources: amounts(1, 2, 512, 10),
      registered_time: minutesAgo(9),
      reregistered_time: minutesAgo(4),
    }),
    ...[8, 7].map(minutes =>
      listedFramework({
        id: `C${minutes}`,
        state: 'completed',
        registered_time: minutesAgo(30),
        unregistered_time: minutesAgo(minutes),
      }),
    ),
  ]
  const resources = { total: amounts(10, 10, 1024, 100), used: amounts(), offered: amounts() }
  const { page } = await visit('#/frameworks', { frameworks, overview: { resources } })
  const nobody = { Host: '', User: '', Roles: '', Principal: '' }
  const table = new Table(page, 'Frameworks')
  t.strictSame(table.rows, [
    {
      Name: SHOP,
      ID: 'F',
      State: '{good ● Active}',
      Host: 'box',
      User: 'ann',
      Roles: 'web, db',
      Principal: 'ops',
      'Active tasks': '3',
      CPUs: '1',
      GPUs: '2',
      Mem: '512 MB',
      Disk: '10 MB',
      'Max share': '50 %',
      Registered: '9 min ago',
      'Re-registered': '4 min ago',
    },
    {
      Name: '[(no name)](#/frameworks/E)',
      ID: 'E',
      State: '{unsure ? Inactive}',
      ...nobody,
      'Active tasks': '0',
      CPUs: '0',
      GPUs: '0',
      Mem: '0 B',
      Disk: '0 B',
      'Max share': '0 %',
      Registered: '20 min ago',
      'Re-registered': '–',
    },
  ])
  t.strictSame(
    new Table(page, 'Completed frameworks').rows,
    [7, 8].map(minutes => ({
      Name: `[shop](#/frameworks/C${minutes})`,
      ID: `C${minutes}`,
      State: '{ended ■ Completed}',
      ...nobody,
      Registered: '30 min ago',
      Unregistered: `${minutes} min ago`,
    })),
  )
  const [shop, nameless, always] = [
    'shop, then (no name)',
    '(no name), then shop',
    'shop, then shop',
  ]
  t.strictSame(await table.orders(), {
    Name: nameless,
    ID: nameless,
    State: shop,
    Host: always,
    User: nameless,
    Roles: always,
    Principal: always,
    'Active tasks': shop,
    CPUs: shop,
    GPUs: shop,
    Mem: shop,
    Disk: shop,
    Registered: shop,
    'Re-registered': always,
  })
})

t.test(
  'the host of a framework leads to its web page, if that is one of http or https',
  async t => {
    const urls = ['http://a/', 'HTTPS://b/', 'ftp://c/', 'view-source:http://d/']
    const frameworks = urls.map((webui_url, i) =>
      listedFramework({
        id: `F${i}`,
        webui_url,
        hostname: i === 1 ? '' : 'box',
        registered_time: 9 - i,
      }),
    )
    const { page } = await visit('#/frameworks', { frameworks })
    t.strictSame(new Table(page, 'Frameworks').column('Host'), [
      '[box](http://a/)',
      '[HTTPS://b/](HTTPS://b/)',
      'box',
      'box',
    ])
  },
)

t.test('offers are listed with their framework', async t => {
  const first: ListedOffer = {
    id: 'O1',
    framework_id: 'F',
    framework: 'shop',
    slave_id: 'S',
    hostname: 'node',
    port: 5051,
    role: 'web',
    resources: amounts(1, 2, 3, 4),
  }
  const second = {
    ...first,
    id: 'O2',
    role: 'db',
    framework: 'till',
    hostname: 'box',
    resources: amounts(2, 1, 4, 3),
  }
  const { page } = await visit('#/offers', { offers: [second, first] })
  const table = new Table(page, 'Offers')
  t.strictSame(table.rows[0], {
    ID: 'O1',
    Role: 'web',
    Framework: SHOP,
    Host: NODE,
    CPUs: '1',
    GPUs: '2',
    Mem: '3 MB',
    Disk: '4 MB',
  })
  const [up, down] = ['O1, then O2', 'O2, then O1']
  t.strictSame(await table.orders(), {
    ID: down,
    Role: down,
    Framework: up,
    Host: down,
    CPUs: down,
    GPUs: up,
    Mem: down,
    Disk: up,
  })
})

t.test('an empty table says why it is empty, or what to do', async t => {
  const { page, server } = await visit('#/')
  const empty = async (overview: Partial<Overview>) => {
    server.overview = overview
    await page.go('#/')
    await page.pass(1000)
    const [tasks] = textsOf(page, 'empty')
    await page.go('#/offers')
    return [tasks, ...textsOf(page, 'empty')]
  }
  const one = { active: 1 }
  t.strictSame(await empty({}), ['No active tasks.', 'No offers: there are no agents.'])
  t.match(await empty({ agents: one }), [
    /^No frameworks yet\. Run a task: mesos-execute --master=10\.0\.0\.1:5050 /,
    /there are no frameworks/,
  ])
  t.match(await empty({ agents: one, frameworks: one }), [
    /^No active tasks\.$/,
    /^No outstanding offers/,
  ])
})

t.test('the overview shows agent and task counts, and resource usage', async t => {
  const resources = {
    total: amounts(8, 0, 1024, 100),
    used: amounts(2, 0, 1024),
    offered: amounts(4),
  }
  const overview = {
    agents: { active: 2, draining: 1 },
    tasks: { TASK_RUNNING: 1500, TASK_FAILED: 1 },
    resources,
  }
  const { page, server } = await visit('#/', { overview })
  t.strictSame(outlineOf(page), [
    'visually-hidden',
    'attention calm',
    'Agents',
    'Active tasks 0',
    'Completed tasks 0',
  ])
  t.strictSame(textsOf(page, 'attention'), [
    '{good ✓ Healthy} 2 agents active, no task failed in the last 15 min.',
  ])
  const counts = partsNamed(page, 'Counts')[0]!.querySelectorAll('dl div')
  t.strictSame(
    counts.filter(one => classOf(one) !== 'zero').map(one => [visibleText(one), classOf(one)]),
    [
      ['2 Active', 'good'],
      ['1 Inactive', 'unsure'],
      ['1,500 Running', 'good'],
      ['1 Failed', 'bad'],
    ],
  )
  const bars = () =>
    partsNamed(page, 'usage-bar').map(bar =>
      bar.children.map(part => ({ is: classOf(part), ...part.style })),
    )
  const free = { is: 'free' }
  t.strictSame(bars(), [
    [{ is: 'used', width: '25%' }, { is: 'offered', width: '50%' }, free],
    [{ is: 'used', width: '100%' }],
    [free],
  ])
  t.strictSame(textsOf(page, 'usage'), [
    'CPUs25 % of 8 used Used 2 Offered 4 Free 2',
    'Memory100 % of 1.0 GB used Used 1.0 GB Offered 0 B Free 0 B',
    'Disk0 % of 100 MB used Used 0 B Offered 0 B Free 100 MB',
  ])
  server.overview = { resources: { total: amounts(0, 4), used: amounts(1, 1), offered: amounts() } }
  await page.pass(1000)
  t.strictSame(textsOf(page, 'usage-total'), ['none', 'none', 'none', '25 % of 4 used'])
  t.strictSame(bars()[0], [{ is: 'used', width: '0%' }, free])
  t.strictSame(partsNamed(page, 'usage').map(classOf), [
    'usage',
    'usage',
    'usage small',
    'usage small',
  ])
})

t.test('each alert links to its details', async t => {
  const { page, server } = await visit('#/')
  const troubles = async (overview: Partial<Overview>) => {
    server.overview = overview
    await page.pass(1000)
    return itemsOf(partsNamed(page, 'Needs attention')[0])
  }
  const named = (count: number) =>
    Array.from({ length: count }, (_, i) => ({ id: `S${i}`, hostname: `n${i}` }))
  const refused = ['a:1', 'b:1', 'c:1'].map(address => ({ address, reason: 'no secret' }))
  t.strictSame(
    await troubles({
      agents: { active: 1, unreachable: 2, awaited: 2, unfit: 2 },
      refused,
      disconnected_agents: named(1),
      failed: { count: 1, latest: listedTask({ state: 'TASK_GONE_BY_OPERATOR' }) },
      disconnected_frameworks: [{ id: 'F', name: 'shop', tasks: 0, failover_timeout: 1 }],
    }),
    [
      '✕[1 task failed in the last 15 min; the latest, “till”: Gone by operator](#/tasks/F/T)',
      '✕The master rejects a:1, and 2 more: no secret',
      '✕[2 agents are unreachable](#/agents)',
      '?[1 agent disconnected: n0](#/agents/S0)',
      '✕[2 agents cannot launch tasks](#/agents?agents.search=unfit)',
      '?[2 agents have not re-registered since the master started](#/agents?agents.search=awaited)',
      '?[Framework “shop” is disconnected](#/frameworks/F)',
    ],
  )
  const all = '(#/agents?agents.search=disconnected)'
  t.strictSame(await troubles({ disconnected_agents: named(3) }), [
    `?[3 agents disconnected: n0, n1, n2]${all}`,
  ])
  t.strictSame(await troubles({ agents: { disconnected: 9 }, disconnected_agents: named(5) }), [
    `?[9 agents disconnected: n0, n1, n2 and 6 more]${all}`,
  ])
})

t.test('the header shows the master’s details and the counts', async t => {
  const overview = {
    id: 'M',
    start_time: minutesAgo(90),
    elected_time: minutesAgo(20),
    agents: { active: 2 },
    frameworks: { active: 1 },
  }
  const { page, server } = await visit('#/', { overview })
  const top = page.document.querySelector('header')!
  const facts = {
    Leader: '10.0.0.1:5050',
    'Mesos API': '1.12.0',
    Master: 'M',
    Uptime: '1 h 30 min',
  }
  t.strictSame(factsOf(page, top), { ...facts, 'Leader for': '20 min' })
  t.strictSame(
    partsNamed(page, 'count', top).map(one => one.getAttribute('title')),
    ['1 framework', '2 agents', '0 offers'],
  )
  t.strictSame(partsNamed(page, 'brand', top).map(visibleText), ['[ Mesos](#/)'])
  t.strictSame(partsNamed(page, 'mark-body', top).length, 1)
  server.overview = { ...overview, leader: undefined, elected_time: 0 }
  await page.pass(1000)
  t.strictSame(factsOf(page, top), { ...facts, Leader: 'here:5050' })
})

t.test('the header shows the version of the master, and its commit if known', async t => {
  const shown = async (version: object) => {
    const { page } = await visit('#/', { answers: { version } })
    return factsOf(page, page.document.querySelector('header')!).Version
  }
  const git_tag = 'mesos-ts-0.2.0'
  t.equal(await shown({ git_tag, git_sha: '1a2b3c4d'.repeat(5) }), 'mesos-ts 0.2.0 (1a2b3c4d)')
  t.equal(await shown({ git_tag }), 'mesos-ts 0.2.0')
})

t.test('every view has a loading state and an error state', async t => {
  const views = {
    '#/': 2,
    '#/agents': 1,
    '#/frameworks': 2,
    '#/offers': 1,
    '#/agents/S': 3,
    '#/frameworks/F': 1,
    '#/tasks/F/T': 1,
    '#/roles': 1,
    '#/reservations': 1,
    '#/maintenance': 1,
  }
  const waiting = await visit('#/nowhere', { instead: NO_RESPONSE })
  const refused = await visit('#/nowhere', { instead: new Refused(403, 'Not for you.') })
  for (const [view, places] of Object.entries(views)) {
    await waiting.page.go(view)
    t.strictSame(
      textsOf(waiting.page, 'empty'),
      Array.from({ length: places }, () => 'Loading…'),
      view,
    )
    await refused.page.go(view)
    t.strictSame(new Set(textsOf(refused.page, 'empty')), new Set(['Not for you.']), view)
  }
  await refused.page.go('#/agents')
  t.equal(textsOf(refused.page, 'empty').length, 3, 'tables that are mostly left out say it, too')
  await waiting.page.go('#/masters')
  t.equal(visibleText(viewOf(waiting.page)), 'Loading…')
})

t.test('the historical view shows only agents and their resources', async t => {
  const past = {
    directory: '/log',
    first: 1,
    last: 9,
    position: 7,
    written_at: 7,
    time_ms: 0,
    operations: [],
    more_operations: 0,
  }
  const resources = amounts(8, 1, 2048, 100)
  const overview = {
    id: 'M',
    past,
    elected_time: 0,
    agents: { active: 2 },
    resources: { total: resources, used: amounts(), offered: amounts() },
  }
  const agents = [
    listedAgent({ resources, attributes: { rack: 'r1' } }),
    listedAgent({ id: 'G', state: 'gone', since: minutesAgo(5) }),
  ]
  const { page, env, server } = await visit('#/', { overview, agents })
  const top = page.document.querySelector('header')!
  t.equal(visibleText(top.querySelector('nav')), '[Overview](#/)[Agents2](#/agents)')
  t.strictSame(factsOf(page, top), {
    Leader: '10.0.0.1:5050',
    Version: '1.12.0',
    Master: 'M',
    Log: '/log',
  })
  t.equal(page.document.title, 'Past, position 7 · Mesos')
  const had = { CPUs: '8', Memory: '2.0 GB', Disk: '100 MB' }
  t.strictSame(factsOf(page), { 'Admitted agents': '2', Unreachable: '0', Gone: '0', ...had })
  t.strictSame(new Table(page, 'Admitted agents').rows, [
    {
      Host: NODE,
      ID: 'S',
      State: '{good ● Active}',
      CPUs: '8',
      GPUs: '1',
      Mem: '2.0 GB',
      Disk: '100 MB',
      Attributes: 'rack:r1',
    },
  ])
  t.strictSame(
    env.requested.filter(path => path.startsWith('list/agents') && !path.includes('position=7')),
    [],
  )
  await page.go('#/agents/S')
  t.strictSame(outlineOf(page), ['Breadcrumb', 'h1', 'facts boxed'])
  t.equal(visibleText(viewOf(page).querySelector('h1')), 'node:5051 {good ● Active}')
  t.strictSame(factsOf(page), { ID: 'S', ...had, Attributes: 'rack:r1' })
  await page.go('#/agents/G')
  t.strictSame(outlineOf(page), ['Breadcrumb', 'h1', 'note'])
  server.overview = { ...overview, leader: undefined }
  server.instead = new Refused(400, 'The log ends before.')
  await page.go('#/agents/X')
  await page.pass(1000)
  t.strictSame(textsOf(page, 'empty'), ['The log ends before.'])
  t.match(factsOf(page, top), { Leader: 'none yet' })
})
