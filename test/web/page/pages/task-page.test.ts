// The task page: details, timeline, command, resource usage and sandbox files.

import t from 'tap'
import type { ShownCommand, TaskDetails } from '../../../../src/messages/task-details.ts'
import type { Status, Task } from '../../../../src/web/page/data/state.ts'
import {
  classOf,
  confirm,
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
import { inMinutes, minutesAgo, now, pathWith, NO_RESPONSE, visit } from '../visit.ts'
import type { PageWindow } from '../window.ts'

const HERE = '#/tasks/F/T'
const SANDBOX = '/frameworks/F/executors/T/runs/latest'
const about = (path: string) => pathWith(path, { framework: 'F', task: 'T' })
const listing = (folder = '') => pathWith('files/browse', { agent_id: 'S', path: SANDBOX + folder })
const files = {
  [`S:${SANDBOX}/stdout`]: 'said',
  [`S:${SANDBOX}/stderr`]: 'complained',
  [`S:${SANDBOX}/logs/a`]: 'logged',
}

const status = (state: string, minutes: number, more: Partial<Status> = {}): Status => ({
  state: `TASK_${state}`,
  timestamp: minutesAgo(minutes),
  ...more,
})

function details(state: string, more: Partial<Task> = {}, beside: Partial<TaskDetails> = {}) {
  const task: Task = {
    id: 'T',
    name: 'till',
    framework_id: 'F',
    executor_id: '',
    slave_id: 'S',
    state: `TASK_${state}`,
    resources: {},
    ...more,
  }
  return { [about('task')]: { task, framework: 'shop', deadlines: [], ...beside } }
}

const open = (answers: Record<string, unknown>, url = HERE) => visit(url, { answers, files })
const entry = (name: string, size = 1, minutes = 1, mode = '-rw-r--r--') => ({
  path: `${SANDBOX}/${name}`,
  size,
  mtime: minutesAgo(minutes),
  mode,
})

/** The titles of the tabs, with a star at the current one, and the words below them. */
function sandboxOf(page: PageWindow) {
  const [tabs, shown] = partsNamed(page, 'Output')[0]!.children
  const titles = tabs!.children.map(
    tab => `${tab.getAttribute('aria-current') === 'page' ? '*' : ''}${tab.textContent}`,
  )
  return [titles.join(' | '), visibleText(shown)]
}

t.test('an active task shows its details first, and a terminated one its output', async t => {
  const seen = async (state: string, message?: string) => {
    const statuses = [
      status('STARTING', 2),
      status(state, 1, message === undefined ? {} : { message }),
    ]
    const { page } = await open({
      ...details(state, { statuses }, { command: { shell: true, value: 'serve' } }),
      [about('usage/history')]: { samples: [{ time: now, cpus_used: 1, mem_used: 1 }] },
    })
    return [
      ...textsOf(page, 'title'),
      classOf(partsNamed(page, 'Output')[0]!),
      outlineOf(page).slice(2),
    ]
  }
  const [life, use] = ['States of the task', 'CPU and memory usage']
  const active = ['facts boxed', life, use, 'Output', 'Command']
  const over = ['Output', life, use, 'Command', 'facts boxed']
  t.strictSame(await seen('RUNNING', 'It is well.'), [
    `till {good ● Running} [Open a terminal](terminal.html${HERE}) Kill the task…`,
    'sandbox',
    active,
  ])
  t.strictSame(await seen('KILLING'), [
    'till {waiting ◌ Killing} Kill the task…',
    'sandbox',
    active,
  ])
  t.strictSame(await seen('FINISHED', 'It is done.'), [
    'till {done ✓ Finished}',
    'sandbox over',
    over,
  ])
  t.strictSame(await seen('LOST'), ['till {bad ✕ Lost}', 'sandbox over', over])
  t.strictSame(await seen('FAILED', 'It broke.'), [
    'till {bad ✕ Failed}',
    'sandbox over',
    ['attention failure', ...over],
  ])
})

t.test('a task’s details omit missing fields', async t => {
  const facts = async (...given: Parameters<typeof details>) =>
    factsOf((await open(details(...given))).page)
  const least = {
    ID: 'T',
    Framework: '[shop](#/frameworks/F)',
    Host: '[Agent offline](#/agents/S)',
    Role: '–',
    CPUs: '0',
    Memory: '0 B',
  }
  t.strictSame(await facts('STAGING'), least)
  const inside = (value: string) => ({ container_status: { container_id: { value } } })
  const statuses = [
    status('STARTING', 3, inside('C1')),
    status('RUNNING', 2, { ...inside('C2'), healthy: true }),
    status('RUNNING', 1, { healthy: false }),
  ]
  const all = {
    role: 'web',
    user: 'ann',
    executor_id: 'E',
    statuses,
    limits: { cpus: 2, mem: 2048 },
    resources: { cpus: 0.5, mem: 64, disk: 100, ports: '[80-81]' },
    labels: [{ key: 'team', value: 'red' }, { key: 'urgent' }],
  }
  t.strictSame(await facts('RUNNING', all, { hostname: 'node', port: 5051 }), {
    ...least,
    Host: '[node:5051](#/agents/S)',
    Role: 'web',
    User: 'ann',
    CPUs: '0.5, limit 2',
    Memory: '64 MB, limit 2.0 GB',
    Disk: '100 MB',
    Ports: '[80-81]',
    Health: '{bad Unhealthy}',
    Executor: 'E',
    Container: 'C2',
    team: 'red',
    urgent: '',
  })
  t.strictSame(await facts('STAGING', { limits: { mem: 'Infinity' } }), {
    ...least,
    Memory: '0 B, limit none',
  })
})

t.test('the kill confirmation names the task and its host', async t => {
  const named = await open(details('RUNNING', {}, { hostname: 'node', port: 5051 }))
  t.strictSame(await confirm(named, 'Kill the task…', ' 2.5 '), {
    prompt:
      'Kill the task? till of framework shop on node:5051 receives SIGTERM, then SIGKILL if it does not exit within the grace period. ' +
      'The framework is notified that an operator killed the task, and may start a replacement. ' +
      'Seconds between SIGTERM and SIGKILL Cancel Kill 1 task',
    isFinal: false,
    sends: 'POST kill framework=F&task=T&grace=2.5',
    after:
      'Kill the task? The kill request was sent to the agent. The task’s state changes when it exits. Close',
  })
  const nameless = await open(details('RUNNING', { name: '' }))
  t.match(textsOf(nameless.page, 'title'), [/^T \{good/])
  t.match((await confirm(nameless, 'Kill the task…')).prompt, '? T of framework shop on S receives')
})

t.test('the timeline shows each state with its duration and reason', async t => {
  const life = async (...given: Parameters<typeof details>) => {
    const { page } = await open(details(...given))
    const list = partsNamed(page, 'timeline')[0]
    return {
      notes: textsOf(page, 'note'),
      steps: itemsOf(list),
      reasons: textsOf(page, 'why').length,
    }
  }
  const statuses = [
    status('STARTING', 30),
    status('RUNNING', 28, { healthy: true, message: 'It is up.' }),
    status('RUNNING', 25, { healthy: false, reason: 'REASON_CHECK' }),
  ]
  const deadlines = [
    { what: 'kill', time: now, text: 'it is killed' },
    { what: 'failover', time: inMinutes(20), text: 'its framework ends' },
  ] as const
  const begun = [
    '{waiting ◌ Starting} 30 min ago for 2 min',
    '{good ● Running} 28 min ago for 3 min It is up.',
  ]
  const ill = '{good ● Running} 25 min ago{bad Unhealthy}'
  t.strictSame(await life('RUNNING', { statuses }, { deadlines: [...deadlines] }), {
    notes: [],
    steps: [
      ...begun,
      `${ill} for 25 min so far REASON_CHECK`,
      'any moment it is killed',
      'in 20 min its framework ends',
    ],
    reasons: 4,
  })
  const end = status('KILLED', 26, { message: 'It was killed.\n\nanon 7', reason: 'REASON_KILL' })
  t.strictSame((await life('KILLED', { statuses: [...statuses, end] })).steps, [
    ...begun,
    `${ill} for 0 ms REASON_CHECK`, // The clocks of the agent and the master differ.
    '{ended ■ Killed} 26 min ago It was killed. REASON_KILL Counters anon 7',
  ])
  const { notes, steps } = await life('STAGING')
  t.match(notes, [/^No status update yet/])
  t.strictSame(steps, [])
})

t.test('a command is shown with shell quoting', async t => {
  const { page, server } = await open({})
  const shown = async (command: ShownCommand) => {
    server.answers = details('RUNNING', {}, { command })
    await page.go('#/nowhere')
    await page.go(HERE)
    return textsOf(page, 'Command')[0]
  }
  t.equal(
    await shown({ shell: true, value: 'echo "a" | wc', arguments: ['x', 'y'] }),
    'echo "a" | wc',
  )
  t.equal(await shown({ shell: false, value: '/bin/true' }), '/bin/true')
  t.equal(
    await shown({
      shell: false,
      value: '/bin/a',
      arguments: ['a', '--to=x@y:1,2', '$b', 'c;', "it's", ''],
    }),
    String.raw`/bin/a --to=x@y:1,2 '$b' 'c;' 'it'\''s' ''`,
  )
  t.equal(
    await shown({ shell: true, value: 'a', uris: ['/one', '/two'] }),
    'a Fetched URIs: 2 /one /two',
  )
  t.equal(
    await shown({ shell: true, value: 'a', environment: [{ name: 'A', value: '1' }] }),
    'a Environment: 1 A 1',
  )
})

t.test('charts show usage over time, and the value under the pointer', async t => {
  const samples = [10, 5, 0].map((minutes, i) => ({
    time: minutesAgo(minutes),
    cpus_used: [0.5, 2, 0.5][i],
    mem_used: 2 ** 20,
  }))
  const { page } = await open({
    ...details('RUNNING'),
    [about('usage/history')]: { samples, cpus_requested: 2.5 },
  })
  const [cpus, memory] = partsNamed(page, 'chart')
  const picture = cpus!.querySelector('svg')!
  const lines = (chart = cpus!) =>
    Object.fromEntries(
      chart.querySelectorAll('path').map(one => [classOf(one), one.getAttribute('d')]),
    )
  const line = 'M0 58.7L200 18.7L400 58.7'
  const plain = { area: `${line}L400 72L0 72Z`, line, limit: 'M0 5.3L400 5.3' }
  t.strictSame(lines(), plain)
  t.strictSame(Object.keys(lines(memory)), ['area', 'line'])
  t.strictSame(textsOf(page, 'chart'), [
    'CPUs now 0.5 · mean 1 · peak 2 · requested 2.5 10 min ago10 minjust now',
    'Memory now 1 MB · mean 1 MB · peak 1 MB 10 min ago10 minjust now',
  ])
  // The picture is 800 wide on the screen, and begins at 100.
  picture.dispatch('pointermove', { clientX: 650 })
  await page.pass()
  t.strictSame(lines(), { ...plain, cursor: 'M200 0L200 72' })
  t.equal(textsOf(page, 'scale')[0], '10 min ago2, 5 min agojust now')
  picture.dispatch('pointerleave')
  await page.pass()
  t.strictSame(lines(), plain)
})

t.test('one sample shows figures without a line, and no samples show no chart', async t => {
  const charts = async (history: object) =>
    textsOf(
      (await open({ ...details('RUNNING'), [about('usage/history')]: history })).page,
      'chart',
    )
  t.strictSame(
    await charts({
      samples: [{ time: now, cpus_used: 1, mem_used: 1024 }],
      mem_limit: 2048,
      mem_requested: 1024,
    }),
    ['CPUs now 1 · mean 1 · peak 1', 'Memory now 1 KB · mean 1 KB · peak 1 KB · limit 2 KB'],
  )
  t.strictSame(await charts({ samples: [] }), [])
  t.strictSame(await charts({}), [])
})

t.test('tabs lead to the usual files, to all files, and to the one that is open', async t => {
  const { page, env } = await open(details('RUNNING'))
  t.strictSame(sandboxOf(page), ['*stdout | stderr | All files', 'Following 4 B said'])
  t.notOk(env.requested.includes(listing()), 'a task that runs needs no list of files')
  t.strictSame(textsOf(page, 'tabs'), [
    `[stdout](${HERE}/read/stdout)[stderr](${HERE}/read/stderr)[All files](${HERE}/browse)`,
  ])
  const at = async (place: string) => {
    await page.go(`${HERE}/${place}`)
    return sandboxOf(page)
  }
  t.strictSame(await at('read/stderr'), [
    'stdout | *stderr | All files',
    'Following 10 B complained',
  ])
  t.strictSame(await at('read/logs/a'), [
    'stdout | stderr | *logs/a | All files',
    'Following 6 B logged',
  ])
  t.strictSame(await at('read'), ['stdout | stderr | All files', 'Loading…'])
  for (const folder of ['logs', 'stdout']) {
    t.strictSame(await at(`browse/${folder}`), ['stdout | stderr | *All files', 'Loading…'])
  }
})

t.test('a failed task opens stderr, unless it is empty', async t => {
  const shown = async (state: string, listed: unknown, url = HERE) =>
    sandboxOf((await open({ ...details(state), [listing()]: listed }, url)).page)
  const stdout = ['*stdout | stderr | All files', 'Following 4 B said']
  const both = [entry('stdout', 0), entry('stderr', 10)]
  t.strictSame(await shown('FAILED', both), [
    'stdout | *stderr | All files',
    'Following 10 B complained',
  ])
  t.strictSame(await shown('FAILED', [entry('stdout'), entry('stderr', 0)]), stdout)
  t.strictSame(await shown('FAILED', [entry('stdout')]), stdout)
  t.strictSame(await shown('FAILED', new Refused(404, 'It is gone.')), stdout)
  t.strictSame(await shown('FAILED', NO_RESPONSE), ['stdout | stderr | All files', 'Loading…'])
  t.strictSame(await shown('FAILED', both, `${HERE}/read/stdout`), stdout, 'the user has chosen')
  t.strictSame(await shown('FINISHED', both), stdout)
})

t.test('the saved output replaces an unavailable sandbox', async t => {
  const gone = new Refused(404, 'It is gone.')
  const shown = async (kept: object, place = '', listed: unknown = gone, state = 'FAILED') => {
    const answers = { ...details(state), [listing()]: listed, [about('task/output')]: kept }
    const { page, env } = await open(answers, HERE + place)
    return env.requested.includes(about('task/output')) ? sandboxOf(page) : 'not asked for'
  }
  const [onStdout, onStderr] = ['*stdout | stderr | All files', 'stdout | *stderr | All files']
  const words = 'The sandbox is unavailable. Showing the end of the output as saved by the master'
  const stdout = { data: 'Käse', total: 5 }
  const both = { stdout, stderr: { data: 'full', total: 2048 } }
  const errors = [onStderr, `${words}: the last 4 B of 2 KB. full`]
  t.strictSame(await shown(both), errors)
  t.strictSame(await shown(both, '/read/logs/a'), errors)
  t.strictSame(await shown(both, '/read/stdout'), [onStdout, `${words}. Käse`])
  t.strictSame(await shown({ stdout }), [onStdout, `${words}. Käse`])
  t.strictSame(await shown({ stdout }, '/read/stderr'), [onStderr, `${words}. (empty)`])
  t.strictSame(await shown({}), [onStdout, 'Following 4 B said'])
  t.equal(await shown(both, '', []), 'not asked for')
  t.equal(await shown(both, '/browse', gone, 'RUNNING'), 'not asked for')
})

t.test('a file list has directories first, and links to each entry', async t => {
  const top = [entry('b', 2048, 3), entry('logs/', 4096, 2, 'drwxr-xr-x'), entry('a', 3000, 1)]
  const answers = { ...details('RUNNING'), [listing()]: top, [listing('/logs')]: [entry('logs/a')] }
  const { page } = await open(answers, `${HERE}/browse`)
  const table = new Table(page, 'Sandbox')
  t.strictSame(table.rows, [
    {
      Name: `[logs/](${HERE}/browse/logs)`,
      Size: '4 KB',
      Changed: '2 min ago',
      Mode: 'drwxr-xr-x',
    },
    { Name: `[a](${HERE}/read/a)`, Size: '3 KB', Changed: '1 min ago', Mode: '-rw-r--r--' },
    { Name: `[b](${HERE}/read/b)`, Size: '2 KB', Changed: '3 min ago', Mode: '-rw-r--r--' },
  ])
  t.strictSame(await table.orders(), {
    Name: 'b, then logs/',
    Size: 'logs/, then b',
    Changed: 'a, then b',
  })
  await page.click('logs/')
  t.strictSame(new Table(page, 'logs').column('Name'), [`[a](${HERE}/read/logs/a)`])
})

t.test('a file list is refreshed only on request', async t => {
  const answers: Record<string, unknown> = { ...details('RUNNING'), [listing()]: [] }
  const { page } = await open(answers, `${HERE}/browse`)
  answers[listing()] = new Refused(503, 'The agent is away.')
  await page.pass(2000)
  t.match(visibleText(viewOf(page)), /Sandbox 0 The directory is empty\. Refresh$/)
  await page.click('Refresh')
  t.equal(sandboxOf(page)[1], 'Cannot list the directory: The agent is away. Refresh')
})
