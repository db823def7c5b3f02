// The rendered markup of tasks, drains, roles, reservations, maintenance and masters.

import t from 'tap'
import type { ListedAgent, ListedFramework } from '../../../../src/messages/list.ts'
import type { TaskDetails } from '../../../../src/messages/task-details.ts'
import type { Task } from '../../../../src/web/page/data/state.ts'
import { sandboxPath } from '../../../../src/web/page/data/timeline.ts'
import { agent, agentId, cluster, framework, frameworkId, task } from '../../fixtures.ts'
import { Refused, renderer, textOf } from '../renderer.ts'

const { ask, html } = await renderer()
const state = cluster({ slaves: [agent(0)], frameworks: [framework(0)] })
const text = (hash: string, answered: Readonly<Record<string, unknown>>) =>
  textOf(html(hash, state, answered))
/** The page's time, in seconds. */
const now = 1_795_337_500

const taskMarkup = (shown: Task, more: Partial<TaskDetails> = {}, others = {}) => {
  const query = new URLSearchParams({ framework: frameworkId(0), task: shown.id })
  const answer = {
    task: shown,
    framework: 'shop',
    hostname: 'node-0',
    port: 5051,
    deadlines: [],
    ...more,
  }
  const hash = `#/tasks/${frameworkId(0)}/${shown.id}`
  return html(hash, state, { [`task?${query}`]: answer, ...others })
}
const taskPage = (...all: Parameters<typeof taskMarkup>) => textOf(taskMarkup(...all))

t.test('a running task shows its command, usage and deadlines', async t => {
  const command = {
    shell: false,
    value: '/bin/serve',
    arguments: ['serve', '--name=a b'],
    environment: [{ name: 'MODE', value: 'fast' }, { name: 'KEY' }],
  }
  const deadlines = [{ what: 'completion' as const, time: now + 120, text: 'its time is over' }]
  const usage = {
    samples: [
      { time: now - 60, cpus_used: 0.5, mem_used: 2 ** 20 },
      { time: now, cpus_used: 1.5, mem_used: 3 * 2 ** 20 },
    ],
    mem_limit: 32 * 2 ** 20,
  }
  const history = `usage/history?${new URLSearchParams({ framework: frameworkId(0), task: 't1' })}`
  const page = taskPage(
    task('TASK_RUNNING', now - 60),
    { command, deadlines },
    { [history]: usage },
  )
  t.match(page, /t1 ● Running Open a terminal Kill the task…/)
  t.match(page, "/bin/serve '--name=a b'")
  t.match(page, /Environment: 2 MODE fast KEY not shown/)
  t.match(page, /in 2 min its time is over/)
  t.match(page, 'CPUs now 1.5 · mean 1 · peak 1.5 ')
  t.match(page, 'Memory now 3 MB · mean 2 MB · peak 3 MB · limit 32 MB')
  const limited = { ...usage, cpus_limit: 2, mem_limit: undefined, mem_requested: 2 ** 25 }
  const other = taskPage(task('TASK_RUNNING', now - 60), {}, { [history]: limited })
  t.match(other, 'CPUs now 1.5 · mean 1 · peak 1.5 · limit 2')
  t.match(other, 'peak 3 MB · requested 32 MB')
  t.match(page, 'node-0:5051')
  const old = taskPage(task('TASK_RUNNING', now), { no_command: 'its agent is away' })
  t.match(old, 'The command is unavailable: its agent is away.')
})

t.test('a failed task shows its failure reason first, and cannot be killed', async t => {
  const message =
    'Memory limit exceeded: Requested: 64MB Maximum Used: 63MB\n\nMEMORY STATISTICS: \nanon 7'
  const failed = task('TASK_FAILED', now - 60)
  const [first, second, last] = failed.statuses!
  const statuses = [first!, second!, { ...last!, message, reason: 'REASON_MEMORY' }]
  const page = taskPage({ ...failed, statuses })
  t.notMatch(page, 'Kill the task')
  t.match(
    page,
    /^Tasks shop t1 ✕ Failed ✕ Out of memory: the task was killed at 63 MB, with a limit of 64 MB\. stdout/,
  )
  t.match(page, /Counters MEMORY STATISTICS: anon 7/)
  const exited = taskPage(task('TASK_FAILED', now, { id: 'x' }))
  t.match(exited, /Failed ✕ Command exited with status 1/)
  t.match(exited, /Starting .* for 2 s .*Running .* for 2 s .*Failed/)
})

t.test('a failed task with an unreadable sandbox shows the saved output', async t => {
  const failed = task('TASK_FAILED', now - 60)
  const files = new URLSearchParams({ agent_id: agentId(0), path: sandboxPath(failed, '') })
  const output = `task/output?${new URLSearchParams({ framework: frameworkId(0), task: 't1' })}`
  const kept = { stdout: { data: 'begun', total: 5 }, stderr: { data: 'no space', total: 2048 } }
  const markup = (status: number) =>
    taskMarkup(failed, {}, { [`files/browse?${files}`]: new Refused(status, ''), [output]: kept })
  const page = (status: number) => textOf(markup(status))
  t.match(markup(404), /aria-current="page"[^>]*>stderr</, 'the tab names the file that is shown')
  t.match(page(404), /is unavailable\. .* the last 8 B of 2 KB\. no space/)
  t.notMatch(page(0), 'no space', 'a master that does not answer says nothing about the sandbox')
})

t.test('sandbox files show their size and modification time', t => {
  const shown = task('TASK_RUNNING', now)
  const files = new URLSearchParams({ agent_id: agentId(0), path: sandboxPath(shown, '') })
  const entry = (name: string, mtime: number, mode = '-rw-r--r--') => ({
    path: `${sandboxPath(shown, '')}/${name}`,
    size: 2048,
    mtime,
    mode,
  })
  const browsed = [entry('new', now - 60), entry('data', now - 7200, 'drwxr-xr-x')]
  const page = textOf(
    html(`#/tasks/${frameworkId(0)}/${shown.id}/browse`, state, {
      [`task?${new URLSearchParams({ framework: frameworkId(0), task: shown.id })}`]: {
        task: shown,
        framework: 'shop',
        hostname: 'node-0',
        port: 5051,
        deadlines: [],
      },
      [`files/browse?${files}`]: browsed,
    }),
  )
  t.match(page, /stdout stderr All files/)
  t.match(page, /data\/? 2 KB 2 h( 0 min)? ago drwxr-xr-x new 2 KB 1 min ago -rw-r--r--/)
  t.end()
})

const amounts = { cpus: 0, gpus: 0, mem: 0, disk: 0 }
const listedAgent = (
  state: ListedAgent['state'],
  more: Partial<ListedAgent> = {},
): ListedAgent => ({
  id: agentId(0),
  hostname: 'node-0',
  port: 5051,
  state,
  tasks: 2,
  attributes: { rack: 'r1' },
  resources: { ...amounts, cpus: 4 },
  used_resources: amounts,
  offered_resources: amounts,
  ...more,
})

t.test('an agent has the buttons for its state, also when it is unreachable', async t => {
  const path = `list/agents?id=${agentId(0)}`
  const page = (state: ListedAgent['state'], more = {}) =>
    text(`#/agents/${agentId(0)}`, { [path]: { rows: [listedAgent(state, more)] } })
  t.match(
    page('active'),
    /node-0:5051 ● Active Drain… Deactivate… Mark gone… ID .*rack r1 .*CPUs 0 % of 4 used/,
  )
  t.match(page('draining'), /Draining Mark gone…/)
  t.match(page('drained'), /Drained Reactivate… Mark gone…/)
  t.match(page('deactivated'), /Deactivated Reactivate… Drain… Mark gone…/)
  const facts = {
    [path]: { rows: [listedAgent('active')] },
    [`slaves?slave_id=${agentId(0)}`]: {
      slaves: [{ pid: 'slave(1)@10.0.0.7:5051', version: '1.2.3', resources: { ports: '[1-2]' } }],
    },
  }
  t.match(
    text(`#/agents/${agentId(0)}`, facts),
    /Address 10\.0\.0\.7:5051 Version 1\.2\.3 Ports \[1-2\]/,
  )
  const lost = page('unreachable', { since: now - 60 })
  t.match(lost, /Unreachable Drain… .*Its tasks may still be running.* Since 1 min ago/)
  t.match(page('gone', { hostname: '' }), /Agent \S+ ■ Gone An operator marked the agent as gone/)
})

t.test('a framework links to its page only by http', async t => {
  const framework = (more: Partial<ListedFramework>): ListedFramework => ({
    id: 'F',
    name: 'shop',
    state: 'disconnected',
    hostname: 'h',
    user: 'u',
    principal: '',
    roles: ['web'],
    tasks: 3,
    failover_timeout: 60,
    webui_url: '',
    used_resources: { ...amounts, cpus: 1 },
    offered_resources: amounts,
    ...more,
  })
  const page = (more: Partial<ListedFramework>) =>
    html('#/frameworks/F', state, { 'list/frameworks?id=F': { rows: [framework(more)] } })
  t.match(
    textOf(page({})),
    /shop \S Disconnected Tear down… The scheduler is disconnected\. Unless it reconnects within 1 min /,
  )
  t.match(textOf(page({})), /Roles web User u Host h Resources in use 1 CPU /)
  t.match(page({ webui_url: 'http://shop.example/' }), 'href="http://shop.example/"')
  t.notMatch(page({ webui_url: 'javascript:alert(1)' }), 'javascript')
})

t.test('a drain shows the remaining tasks and what it waits for', async t => {
  const drain = {
    agent_id: agentId(0),
    hostname: 'node-0',
    port: 5051,
    state: 'draining',
    since: now - 60,
    mark_gone: false,
    tasks: 22,
    left: [
      {
        framework_id: 'F',
        framework: 'shop',
        id: 't1',
        name: 'till',
        state: 'TASK_KILLING',
        until: now + 30,
      },
    ],
    until: now + 60,
    waits_for: '22 tasks have not ended',
  }
  const drains = { drains: [drain] }
  const shown = { [`list/agents?id=${agentId(0)}`]: { rows: [listedAgent('draining')] }, drains }
  for (const hash of ['#/maintenance', `#/agents/${agentId(0)}`]) {
    const page = text(hash, shown)
    t.match(
      page,
      /Draining , started 1 min ago : 22 tasks are left, the last one will be force-killed in 1 min \. Waiting: 22 tasks have not ended\./,
      hash,
    )
    t.match(page, 'node-0:5051')
    t.match(page, /Killing till of shop , will be force-killed in 30 s and 21 more/)
  }
})

t.test('maintenance lists machines with the responses of frameworks', async t => {
  const start = (seconds: number) => ({ nanoseconds: seconds * 1e9 })
  const window = (hostname: string, at: number) => ({
    machine_ids: [{ hostname, ip: hostname }],
    unavailability: { start: start(at), duration: start(3600) },
  })
  const answered = {
    drains: { drains: [] },
    'maintenance/schedule': {
      windows: [window('a', now + 600), window('b', now - 5), window('c', now)],
    },
    'maintenance/status': {
      draining_machines: [{ id: { hostname: 'a', ip: 'a' }, statuses: [{ status: 'DECLINE' }] }],
      down_machines: [{ hostname: 'b', ip: 'b' }],
    },
  }
  const page = text('#/maintenance', answered)
  t.match(page, 'No agents are draining')
  t.notMatch(page, 'a, a', 'an address that is the name, too, is there once')
  t.match(
    page,
    /b ■ Down .*c \? Due, still up .*a ◌ Scheduled in 10 min .* 1 h 0 accepted, 1 declined/,
  )
})

t.test('roles show their share, weight and quota', async t => {
  const role = {
    name: 'web/eu',
    weight: 2,
    quota: { guarantee: { cpus: 1 }, limit: { cpus: 4, mem: 1024 }, consumed: { cpus: 4 } },
    allocated: { cpus: 4, mem: 1024 },
    offered: {},
    reserved: {},
    frameworks: ['F'],
  }
  const page = text('#/roles', { roles: { roles: [role] } })
  t.match(page, /web\/eu 50 % of cpus 2 1 4 CPUs, 1\.0 GB memory – – /)
  t.match(page, '4 CPUs in use, guaranteed 1 CPU, limit 4 CPUs full')
  t.match(page, '0 B memory in use, limit 1.0 GB memory')
  t.match(text('#/roles/web%2Feu', { roles: { roles: [role] } }), /Roles web\/eu Weight 2/)
  t.match(text('#/roles/x', { roles: { roles: [role] } }), /This role has no frameworks/)
})

t.test('reservations show their users, and the effect of releasing them', async t => {
  const common = {
    agent_id: agentId(0),
    hostname: 'node-0',
    port: 5051,
    static: false,
    frameworks: [],
    in_use: false,
  }
  const holdings = [
    { ...common, role: 'db', amounts: { disk: 100 }, volume: 'data', in_use: true },
    { ...common, role: 'db/eu', amounts: { cpus: 2 } },
    { ...common, role: 'dbx', amounts: { cpus: 3 } },
    { ...common, role: 'own', amounts: { cpus: 1 }, static: true },
  ]
  const operations = [
    {
      uuid: 'u',
      type: 'GROW_VOLUME',
      state: 'OPERATION_PENDING',
      agent_id: agentId(0),
      hostname: 'node-0',
      port: 5052,
      role: 'db',
      volumes: [],
      waits_for: 'the agent is away',
    },
  ]
  const page = text('#/reservations', {
    holdings: { holdings, giving_back: [{ agent_id: 'S7', roles: ['old'] }] },
    operations: { operations },
  })
  t.match(page, /S7 is disconnected\. Its reservations for old will be released when it reconnects/)
  t.match(page, 'no framework')
  t.match(page, /db node-0:5051 data/)
  t.equal(page.match(/Release/g)?.length, 3, 'what is in the flags of an agent stays')
  const confirmation = ask('confirmRelease', holdings[0], holdings)
  t.match(
    textOf(confirmation.markup),
    /volume data, with all its data: 100 MB disk – in use, .* 2 CPUs \(db\/eu\) Cancel Release 2 reservations, and delete 1 volume$/,
  )
  t.match(confirmation.toRequest(''), { path: 'give-back', body: /^role=db&agent=[^&]+$/ })
  const bare = holdings.filter(each => !('volume' in each))
  const careful = ask('confirmRelease', bare[0], bare)
  t.match(careful.toRequest(''), { body: /&keep_data=true$/ }, 'a newer volume is not destroyed')
  t.match(page, /Grow volume Pending node-0:5052 db .*an operator the agent is away/)
})

t.test('masters show the leader, voting status and lag', async t => {
  const leader = {
    leader: { hostname: 'm1', port: 5050, pid: 'master@m1:5050' },
    masters: ['m4:5050'],
  }
  const members = {
    members: ['m1:5050', 'm2:5050', 'm3:5050'],
    quorum: 2,
    standings: [
      { member: 'm1:5050', standing: 'VOTING', end: 1000 },
      { member: 'm2:5050', standing: 'VOTING', end: 400 },
      { member: 'm3:5050', standing: 'silent' },
    ],
  }
  const page = text('#/masters', { leader, 'replicated-log/members': members })
  t.match(
    page,
    '2 of 3 masters are voting; the quorum is 2. The cluster cannot tolerate another failure.',
  )
  t.match(page, /m1:5050 ● Leader voting 1,000 m2:5050 Standby \? voting 400 \(600 behind\)/)
  t.match(page, /m3:5050 Standby \? not responding – m4:5050 Standby \? not a member/)
  const alone = { leader, 'replicated-log/members': new Refused(404, '') }
  t.match(text('#/masters', alone), /keeps its registry in memory only/)
})

t.test('a confirmation counts the affected tasks, and builds the matching request', async t => {
  const target = { id: 'S1', host: 'node-1', tasks: 12, isDisconnected: false }
  const says = (name: string, value: object) => textOf(ask(name, value).markup)
  t.match(
    says('confirmDrain', target),
    /runs 12 tasks\. All of them are killed\..*Drain and kill 12 tasks$/,
  )
  t.match(
    says('confirmDrain', { ...target, tasks: 0 }),
    /runs no task\. No tasks.*Drain the agent$/,
  )
  t.match(
    says('confirmDrain', { ...target, isDisconnected: true }),
    /the drain starts when it reconnects/,
  )
  t.match(says('confirmDeactivate', target), /No tasks are killed: 12 tasks keep running\./)
  t.match(says('confirmMarkGone', target), /12 tasks are gone.*cannot be undone.*abandon 12 tasks$/)
  const framework = { id: 'F', name: 'shop', tasks: 1 }
  t.match(
    says('confirmTeardown', framework),
    /shop is removed permanently\. Its task is killed\..*kill 1 task$/,
  )
  const task = { id: 't/1', name: '', frameworkId: 'F', framework: 'shop', host: 'node-1' }
  t.match(says('confirmKill', task), /t\/1 of framework shop on node-1 receives SIGTERM/)
  const toRequest = (name: string, value: object, seconds = '') =>
    ask(name, value).toRequest(seconds)
  t.match(toRequest('confirmKill', task), { path: 'kill', body: 'framework=F&task=t%2F1' })
  t.match(toRequest('confirmKill', task, '5'), { body: 'framework=F&task=t%2F1&grace=5' })
  t.match(toRequest('confirmTeardown', framework), { path: 'teardown', body: 'frameworkId=F' })
  const body = (name: string, seconds?: string) =>
    JSON.parse(toRequest(name, target, seconds).body) as unknown
  const agent_id = { value: 'S1' }
  t.strictSame(body('confirmDrain', '1.5'), {
    type: 'DRAIN_AGENT',
    drain_agent: { agent_id, max_grace_period: { nanoseconds: 1.5e9 } },
  })
  t.strictSame(body('confirmDrain'), { type: 'DRAIN_AGENT', drain_agent: { agent_id } })
  t.strictSame(body('confirmMarkGone'), { type: 'MARK_AGENT_GONE', mark_agent_gone: { agent_id } })
  t.strictSame(body('confirmReactivate'), {
    type: 'REACTIVATE_AGENT',
    reactivate_agent: { agent_id },
  })
})

t.test('user input is escaped', async t => {
  const evil = '<img src=x onerror=alert(1)>'
  const command = {
    shell: true,
    value: evil,
    environment: [{ name: evil, value: evil }],
    uris: [evil],
  }
  const shown = task('TASK_RUNNING', now, { name: evil })
  const query = new URLSearchParams({ framework: frameworkId(0), task: 't1' })
  const answer = { task: shown, framework: evil, deadlines: [], command }
  const page = html(`#/tasks/${frameworkId(0)}/t1`, state, { [`task?${query}`]: answer })
  t.match(page, '&lt;img')
  t.notMatch(page, '<img')
})
