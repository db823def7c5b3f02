// Commands by which operators look at a cluster and change it, against a server that answers as a master does.

import t from 'tap'
import * as agents from '../../src/cli/operator/agents.ts'
import { eventsCommand } from '../../src/cli/operator/events.ts'
import { EventLines } from '../../src/cli/operator/events-text.ts'
import * as frameworks from '../../src/cli/operator/frameworks.ts'
import { giveBackCommand, holdingsCommand } from '../../src/cli/operator/holdings.ts'
import * as maintenance from '../../src/cli/operator/maintenance.ts'
import { reserveCommand, unreserveCommand } from '../../src/cli/operator/reservations.ts'
import { rolesCommand } from '../../src/cli/operator/roles.ts'
import * as volumes from '../../src/cli/operator/volumes.ts'
import { resolveCommand } from '../../src/cli/operator/resolve.ts'
import { whyCommand } from '../../src/cli/operator/why.ts'
import { encodeRecord } from '../../src/base/record-io.ts'
import { answeringMaster, Refused } from './answering-master.ts'

const SLAVE = { id: 'M-S1', hostname: 'host-7', pid: 'slave(1)@10.0.0.7:5051', active: true }
const FRAMEWORKS = [{ id: 'F1', name: 'mariadb' }]
const held = (role: string, more: object = {}) => ({
  agent_id: 'M-S1',
  hostname: 'host-7',
  role,
  static: false,
  in_use: false,
  amounts: { disk: 5 },
  frameworks: [],
  ...more,
})

t.test('what nobody may use any more is listed alone, with who is away', async t => {
  const master = await answeringMaster(t, {
    '/holdings': {
      holdings: [held('db', { frameworks: FRAMEWORKS }), held('old')],
      giving_back: [
        { agent_id: 'M-S2', roles: ['old', 'older'] },
        { agent_id: 'M-S3', hostname: 'host-9', roles: ['old'] },
      ],
    },
  })
  const all = await master.run(holdingsCommand)
  t.match(all, /^db .* mariadb +no +dynamic\nold .* nobody +no +dynamic\n/m)
  t.match(
    all,
    'M-S2 is disconnected; pending release of roles: old, older\nhost-9 is disconnected; pending release of roles: old\n',
  )
  const unused = await master.run(holdingsCommand, '--unused')
  t.match(unused, /^old /m)
  t.notMatch(unused, /^db /m)
  const none = await answeringMaster(t, { '/holdings': { holdings: [], giving_back: [] } })
  t.equal(await none.run(holdingsCommand), 'Nothing is reserved.\n')
})

t.test('no data is destroyed that was not named', async t => {
  const holdings = ['a', 'b', 'c', 'd', 'e', 'f'].map(volume => held('db/dev', { volume }))
  const master = await answeringMaster(t, {
    '/slaves': { slaves: [SLAVE] },
    '/holdings': { holdings: [...holdings, held('eng')], giving_back: [] },
    '/give-back': 'done\n',
  })
  const message =
    "There is data in volumes of role 'db': 'a' on host-7, 'b' on host-7, 'c' on host-7, 'd' on host-7, 'e' on host-7."
  await t.rejects(master.run(giveBackCommand, 'db'), { message })
  t.strictSame(master.calls, [])
  t.equal(await master.run(giveBackCommand, 'db', '--destroy_data'), 'done\n')
  t.equal(await master.run(giveBackCommand, 'd'), 'done\n', 'db is not below d')
  t.equal(await master.run(giveBackCommand, 'eng', '--agent=host'), 'done\n')
  await t.rejects(master.run(giveBackCommand, 'db', '--agent=host'), { message })
  t.equal(await master.run(giveBackCommand, 'db', '--agent=M-S9'), 'done\n', 'no volume is there')
  t.strictSame(master.calls, [
    { role: 'db' },
    { role: 'd', keep_data: 'true' },
    { role: 'eng', agent: 'M-S1', keep_data: 'true' },
    { role: 'db', agent: 'M-S9', keep_data: 'true' },
  ])
  master.refusal = [409, 'not now']
  await t.rejects(master.run(giveBackCommand, 'eng'), { message: /returned HTTP 409: not now/ })
})

const reserved = (name: string, value: number, more: object = {}) => ({
  name,
  type: 'SCALAR',
  scalar: { value },
  role: 'eng',
  reservations: [{ type: 'DYNAMIC', role: 'eng' }],
  ...more,
})
const plain = (resource: ReturnType<typeof reserved>): object => {
  const { role: _, ...rest } = resource
  return rest
}

t.test('resources are reserved and given free as they are named', async t => {
  const slave = {
    ...SLAVE,
    reserved_resources_full: { eng: [reserved('cpus', 2), reserved('mem', 64)] },
  }
  const master = await answeringMaster(t, { '/slaves': { slaves: [slave] } })
  t.equal(
    await master.run(reserveCommand, 'host', 'eng', 'cpus:2;mem:64'),
    "Reserved for role 'eng' on host-7: cpus:2;mem:64\n",
  )
  await master.run(reserveCommand, 'host', 'eng', 'cpus:2', '--principal=ops', '--secret=x')
  t.equal(
    await master.run(unreserveCommand, 'host', 'eng'),
    "No longer reserved for role 'eng' on host-7: cpus:2;mem:64\n",
  )
  t.match(await master.run(unreserveCommand, 'host', 'eng', 'cpus:0.5'), /host-7: cpus:0\.5\n$/)
  const agent_id = { value: 'M-S1' }
  const byOps = { reservations: [{ type: 'DYNAMIC', role: 'eng', principal: 'ops' }] }
  const [cpus, mem] = [plain(reserved('cpus', 2)), plain(reserved('mem', 64))]
  const reserve = (...resources: object[]) => ({
    type: 'RESERVE_RESOURCES',
    reserve_resources: { agent_id, resources },
  })
  const unreserve = (...resources: object[]) => ({
    type: 'UNRESERVE_RESOURCES',
    unreserve_resources: { agent_id, resources },
  })
  t.strictSame(master.calls, [
    reserve(cpus, mem),
    reserve({ ...cpus, ...byOps }),
    unreserve(cpus, mem),
    unreserve(plain(reserved('cpus', 0.5))),
  ])
  await t.rejects(master.run(unreserveCommand, 'host', 'db'), {
    message: "Nothing can be unreserved for role 'db' on host-7.",
  })
  t.match(await master.run(reserveCommand, 'host', '*', 'cpus:1'), [/'\*' is not a valid role/])
  t.match(await master.run(reserveCommand, 'host', 'a b', 'cpus'), [/role/i, /'cpus'/])
})

t.test('a volume is made where there is room', async t => {
  const disk = (id: string) =>
    reserved('disk', 10, {
      disk: { persistence: { id }, volume: { container_path: id, mode: 'RW' } },
    })
  const eng = [reserved('disk', 1024), disk('db-1'), disk('db-2')]
  const master = await answeringMaster(t, {
    '/slaves': { slaves: [{ ...SLAVE, reserved_resources_full: { eng } }] },
  })
  await master.run(volumes.createCommand, 'host', 'eng', 'new', '1GB')
  await master.run(volumes.createCommand, 'host', 'eng', 'new', '1GB', '--path=data')
  await t.rejects(master.run(volumes.createCommand, 'host', 'eng', 'new', '1025MB'), {
    message: "host-7 has less than 1025MB of unused disk reserved for 'eng'.",
    hint: 'To reserve it: mesos reserve host-7 eng disk:1025',
  })
  t.match(await master.run(volumes.createCommand, 'host', 'eng', 'new', 'much'), [/much/])
  const agent_id = { value: 'M-S1' }
  const create = (container_path: string) => ({
    type: 'CREATE_VOLUMES',
    create_volumes: {
      agent_id,
      volumes: [
        {
          ...plain(reserved('disk', 1024)),
          disk: { persistence: { id: 'new' }, volume: { container_path, mode: 'RW' } },
        },
      ],
    },
  })
  t.strictSame(master.calls, [create('new'), create('data')])
})

t.test('maintenance is planned for the hosts that are meant, and other plans stay', async t => {
  const unavailability = { start: { nanoseconds: 1e18 } }
  const other = { machine_ids: [{ hostname: 'host-8' }], unavailability }
  const windows = [{ machine_ids: [{ hostname: 'HOST-7', ip: '10.0.0.7' }], unavailability }, other]
  const master = await answeringMaster(t, {
    '/slaves': { slaves: [SLAVE] },
    '/maintenance/schedule': { windows },
    '/maintenance/status': {
      draining_machines: [
        {
          id: { hostname: 'host-7' },
          statuses: [
            { framework_id: { value: 'F1' }, status: 'ACCEPT' },
            { framework_id: { value: 'F2' }, status: 'DECLINE' },
          ],
        },
        { id: { ip: '10.0.0.9' } },
      ],
      down_machines: [{ hostname: 'host-8' }],
    },
  })
  const { scheduleCommand, startCommand, statusCommand, stopCommand } = maintenance
  t.match(await master.run(scheduleCommand), /until it is stopped: HOST-7\n.*: host-8\n$/)
  t.equal(
    await master.run(statusCommand),
    `HOST      STATE    FRAMEWORK RESPONSES
host-7    planned  F1: ACCEPT, F2: DECLINE
10.0.0.9  planned  -
host-8    down     -
`,
  )
  const at = '--from=2026-12-24 22:00 UTC'
  t.match(await master.run(scheduleCommand, 'host-7', at, '--for=2h'), / for 2hrs: HOST-7\n$/)
  t.match(await master.run(scheduleCommand, 'host-7', at), / until it is stopped: HOST-7\n$/)
  t.match(await master.run(scheduleCommand, 'host-7', '--cancel'), /maintenance of HOST-7\.\n$/)
  t.strictSame(await master.outcome(scheduleCommand, '--cancel'), ['Missing argument HOST.'])
  t.strictSame(await master.outcome(scheduleCommand, '--for=2h'), ['Missing argument HOST.'])
  t.match(await master.run(startCommand, 'host-8'), 'Down for maintenance: host-8\n')
  t.match(await master.run(stopCommand, 'host-8'), 'Back from maintenance: host-8\n')
  const start = { nanoseconds: Date.UTC(2026, 11, 24, 22) * 1e6 }
  const [{ machine_ids }] = windows as [(typeof windows)[0]]
  const update = (...more: object[]) => ({
    type: 'UPDATE_MAINTENANCE_SCHEDULE',
    update_maintenance_schedule: { schedule: { windows: [other, ...more] } },
  })
  const duration = { nanoseconds: 7_200e9 }
  const machines = [{ hostname: 'host-8' }]
  t.strictSame(master.calls, [
    update({ machine_ids, unavailability: { start, duration } }),
    update({ machine_ids, unavailability: { start } }),
    update(),
    { type: 'START_MAINTENANCE', start_maintenance: { machines } },
    { type: 'STOP_MAINTENANCE', stop_maintenance: { machines } },
  ])
  master.refusal = [400, "Machine 'x' is not part of a maintenance schedule"]
  await t.rejects(master.run(startCommand, 'host-7', 'x'), {
    code: 'conflict',
    hint: 'Schedule it first: mesos maintenance schedule host-7 x --from=now',
  })
  master.refusal = [400, 'down already']
  await t.rejects(master.run(startCommand, 'host-7'), { code: 'conflict', hint: undefined })
  await t.rejects(master.run(stopCommand, 'host-7'), {
    code: 'conflict',
    hint: /maintenance status/,
  })
  const idle = await answeringMaster(t, {
    '/maintenance/schedule': {},
    '/maintenance/status': {},
  })
  t.equal(await idle.run(scheduleCommand), 'No maintenance is scheduled.\n')
  t.equal(await idle.run(statusCommand), 'No host is under maintenance.\n')
})

t.test('roles are listed with their shares', async t => {
  const role = { name: 'eng', weight: 2, frameworks: ['F1'] }
  const master = await answeringMaster(t, {
    '/roles': {
      roles: [
        {
          ...role,
          allocated: { cpus: 1, mem: 0, ports: '[1-2]' },
          quota: { guarantee: { cpus: 4 }, limit: { cpus: 8, mem: 64 } },
        },
        { ...role, name: 'db', frameworks: [] },
      ],
    },
  })
  t.equal(
    await master.run(rolesCommand),
    `ROLE  WEIGHT  FRAMEWORKS  USES    OFFERED  RESERVED  GUARANTEED  LIMIT
eng   2       1           cpus:1  -        -         cpus:4      cpus:8;mem:64
db    2       0           -       -        -         -           -
`,
  )
  const none = await answeringMaster(t, { '/roles': { roles: [] } })
  t.match(await none.run(rolesCommand), /^No role has/)
})

t.test('frameworks are listed, shown and ended, also at an old master', async t => {
  const framework = (id: string, active: boolean, more = {}) => ({
    id,
    name: `name-${id}`,
    hostname: 'h',
    active,
    ...more,
  })
  const master = await answeringMaster(t, {
    '/frameworks': {
      frameworks: [framework('F1', true, { tasks: [{}, {}] }), framework('F2', false)],
      completed_frameworks: [framework('F3', false)],
    },
  })
  const { inspectCommand, listCommand, teardownCommand } = frameworks
  t.equal(
    await master.run(listCommand),
    'ID  Active  Hostname  Name\nF1  True    h         name-F1\n',
  )
  t.match(await master.run(listCommand, '--all'), /F1 +True.*\nF2 +False.*\nF3 +False/)
  t.strictSame(JSON.parse(String(await master.run(inspectCommand, 'f1'))), framework('F1', true))
  t.match(JSON.parse(String(await master.run(inspectCommand, 'f3'))), { id: 'F3' })
  await t.rejects(master.run(teardownCommand, 'F1'), {
    message: /This removes framework 'name-F1' \(F1\) and its 2 tasks at/,
  })
  await t.rejects(master.run(teardownCommand, 'F2'), { message: /'name-F2' \(F2\) at/ })
  await t.rejects(master.run(teardownCommand, 'F3', '--yes'), { message: /was already removed/ })
  t.strictSame(master.calls, [])
  t.match(await master.run(teardownCommand, 'F1', '--yes'), "'name-F1' (F1) was removed")
  t.strictSame(master.calls, [{ type: 'TEARDOWN', teardown: { framework_id: { value: 'F1' } } }])
})

t.test('all agents are listed with what is free, and one is shown although it is away', async t => {
  const amounts = (cpus: number, mem: number, disk: number) => ({ cpus, gpus: 0, mem, disk })
  const row = (id: string, hostname: string, state: string) => ({
    id,
    hostname,
    state,
    tasks: 2,
    attributes: {},
    resources: amounts(4, 64, 100),
    used_resources: amounts(0.7, 32, 0),
    offered_resources: amounts(0, 0, 0),
  })
  const rows = [row('M-S1', 'host-7', 'active'), row('M-S2', 'host-8', 'unreachable')]
  const answers: Record<string, unknown> = {
    '/list/agents': { total: 2, rows },
    '/slaves': (query: URLSearchParams) => ({
      slaves: query.get('slave_id') === 'M-S2' ? [] : [SLAVE],
    }),
  }
  const master = await answeringMaster(t, answers)
  t.equal(
    await master.run(agents.listCommand, '--all'),
    `Agent ID  Hostname  Active  State        Tasks  Free CPUs  Free MB  Free disk MB
M-S1      host-7    True    active       2      3.3/4      32/64    100/100
M-S2      host-8    False   unreachable  2      3.3/4      32/64    100/100
`,
  )
  const short = 'Agent ID  Hostname  Active\nM-S1      host-7    True\n'
  t.match(await master.outcome(agents.listCommand), { out: short, err: '' })
  answers['/list/overview'] = { agents: { active: 1, gone: 2 } }
  t.match(await master.outcome(agents.listCommand), { out: short, err: '' })
  answers['/list/overview'] = { agents: { active: 1, gone: 2, draining: 1, unreachable: 3 } }
  t.match(await master.outcome(agents.listCommand), {
    out: short,
    err: "Not active: 1 draining, 3 unreachable. 'mesos agent list --all' lists them.\n",
  })
  const inspect = async (said: string) =>
    JSON.parse(String(await master.run(agents.inspectCommand, said)))
  t.strictSame(await inspect('host-7'), SLAVE)
  t.match(await inspect('host-8'), { id: 'M-S2', state: 'unreachable' })
  await t.rejects(master.run(agents.goneCommand, 'host-8'), {
    message: /This marks agent 'host-8' \(M-S2\)/,
  })
  t.match(await master.run(agents.goneCommand, 'host-8', '--yes'), 'is gone')
  t.strictSame(master.calls, [
    { type: 'MARK_AGENT_GONE', mark_agent_gone: { agent_id: { value: 'M-S2' } } },
  ])
  master.calls.length = 0
  answers['/api/v1'] = () => (master.calls.length === 1 ? new Refused(400) : '')
  t.match(await master.run(agents.goneCommand, 'host-8', '--yes'), 'is gone')
  t.match(master.calls[1], { type: /^AGENT_GONE$/ }, 'an old master gets the name that it knows')
})

t.test('reasons are told with how much they keep away, and until when', async t => {
  const reason = { code: 'c', framework_id: 'F1', framework: 'web', role: 'eng', agents: 2 }
  const why = {
    about: 'Framework web',
    agents: 3,
    more_frameworks: 2,
    offered: [{ ...reason, agents: 1, resources: { cpus: 1, mem: 5 } }],
    reasons: [
      { ...reason, reason: 'Declined', amounts: { cpus: 3 }, until: 3_661, remedy: 'Revive' },
      { ...reason, reason: 'Full', framework_id: 'F2', agents: 0, amounts: {} },
    ],
  }
  const answers: Record<string, unknown> = { '/why?framework=web': why }
  const master = await answeringMaster(t, answers)
  t.equal(
    await master.run(whyCommand, '--framework=web'),
    `Framework web

Offered now:
FRAMEWORK  ROLE  AGENTS  RESOURCES
web        eng   1       cpus:1;mem:5

Why the rest is not offered (most important first):
  - Declined (web in role eng, 2 of 3 agents, cpus:3, until 01:01:01 UTC)
    Fix: Revive
  - Full (web in role eng)

2 more frameworks were not examined.
`,
  )
  answers['/why?role=eng'] = {
    about: 'Role eng',
    agents: 1,
    offered: [],
    reasons: [why.reasons[0]],
  }
  t.match(await master.run(whyCommand, '--role=eng'), /now: nothing\n[^]*Declined \(cpus:3, until/)
  t.strictSame(JSON.parse(String(await master.run(whyCommand, '--json', '--framework=web'))), why)
  answers['/why?role=db'] = { about: 'Role db', agents: 0, offered: [], reasons: [] }
  t.equal(await master.run(whyCommand, '--role=db'), 'Role db\n\nOffered now: nothing\n')
  const task = { id: 'db.1', name: 'db', state: 'TASK_RUNNING', framework_id: 'F1', slave_id: 'S1' }
  answers['/list/tasks'] = { total: 1, rows: [task] }
  answers['/tasks'] = { tasks: [] }
  answers['/why?task=db.1'] = { about: 'Task db.1', agents: 0, offered: [], reasons: [] }
  t.equal(await master.run(whyCommand, '--task=db'), 'Task db.1\n\nOffered now: nothing\n')
  await t.rejects(master.run(whyCommand, '--task=x'), { code: 'not_found' })
  const noRole = master.run(whyCommand, '--role=x')
  await t.rejects(noRole, { message: /is not a Mesos master/ })
  t.match(await master.run(whyCommand), [/Specify exactly one/])
  t.match(await master.run(whyCommand, '--task=x', '--role=y'), [/Specify exactly one/])
})

t.test('the leading master is that of all commands, or the one that is named', async t => {
  const answers: Record<string, unknown> = { '/master/health': '' }
  const master = await answeringMaster(t, answers)
  t.equal(await master.run(resolveCommand), `${master.address}\n`)
  t.equal(await master.run(resolveCommand, master.address), `${master.address}\n`)
  const secret = '--cluster_secret=0123456789abcdef0123456789abcdef'
  t.equal(await master.run(resolveCommand, secret), `${master.address}\n`)
  await t.rejects(master.run(resolveCommand, 'a:b:c'), { code: 'invalid_value' })
  delete answers['/master/health']
  answers['/slave(1)/state'] = {}
  await t.rejects(master.run(resolveCommand), { message: /is an agent/ })
})

const id = (value: string) => ({ value })
const EVENTS = [
  {
    type: 'SUBSCRIBED',
    subscribed: {
      get_state: {
        get_agents: { agents: [{ agent_info: { id: id('S1'), hostname: 'host-7' } }] },
        get_frameworks: { frameworks: [{ framework_info: { id: id('F1'), name: 'web' } }] },
      },
    },
  },
  { type: 'HEARTBEAT' },
  {
    type: 'TASK_ADDED',
    task_added: {
      task: { task_id: id('t'), framework_id: id('F1'), agent_id: id('S1'), state: 'TASK_STAGING' },
    },
  },
  {
    type: 'TASK_UPDATED',
    task_updated: {
      framework_id: id('F2'),
      state: 'TASK_FAILED',
      status: { task_id: id('t'), agent_id: id('S1'), message: 'exited' },
    },
  },
  {
    type: 'TASK_UPDATED',
    task_updated: {
      framework_id: id('F1'),
      state: 'TASK_LOST',
      status: { task_id: id('t'), message: '' },
    },
  },
]

t.test('events are told in words, with the names of agents and frameworks', async t => {
  const lines = new EventLines()
  t.strictSame(
    EVENTS.map(event => lines.take(event as never)),
    [
      undefined,
      undefined,
      "task t  TASK_STAGING  on host-7, of 'web'",
      'task t  TASK_FAILED  on host-7, of F2: exited',
      "task t  TASK_LOST  of 'web'",
    ],
  )
  const framework = (name: string, active: boolean, connected: boolean) => ({
    framework_info: { id: id('F2'), name },
    active,
    connected,
  })
  const agent = (hostname: string) => ({ agent: { agent_info: { id: id('S2'), hostname } } })
  for (const [event, line] of [
    [{ agent_added: agent('host-8') }, 'agent host-8  registered'],
    [{ agent_removed: { agent_id: id('S2') } }, 'agent host-8  removed'],
    [{ agent_removed: { agent_id: id('S9') } }, 'agent S9  removed'],
    [{ agent_added: agent('') }, 'agent S2  registered'],
    [
      { framework_added: { framework: framework('b\n', true, true) } },
      "framework 'b?'  subscribed",
    ],
    [{ framework_updated: { framework: framework('b', false, true) } }, "framework 'b'  inactive"],
    [
      { framework_updated: { framework: framework('', true, false) } },
      'framework F2  disconnected',
    ],
    [
      { framework_removed: { framework_info: { id: id('F2'), name: 'b' } } },
      "framework 'b'  removed",
    ],
    [{}, 'NEW'],
  ] as const) {
    t.equal(lines.take({ type: 'NEW', ...event }), line)
  }
})

t.test('only events with all the words are printed', async t => {
  const records = EVENTS.map(event => Buffer.from(encodeRecord(JSON.stringify(event))).toString())
  const master = await answeringMaster(t, { '/master/health': 'ok', '/api/v1': records.join('') })
  t.match(
    await master.run(eventsCommand, '--once', 'HOST-7', 'failed'),
    /^[\d:]{8} {2}task t.*exited\n$/,
  )
  const all = String(await master.run(eventsCommand, '--once', '--json', 'task'))
  t.strictSame(
    all
      .trim()
      .split('\n')
      .map(line => JSON.parse(line)),
    EVENTS.slice(2),
  )
  t.strictSame(master.calls[0], { type: 'SUBSCRIBE' })
  master.refusal = [403, 'no']
  await t.rejects(master.run(eventsCommand), { message: /returned HTTP 403: no/ })
})
