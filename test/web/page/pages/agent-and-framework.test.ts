// The agent and framework pages: details, offers, drains and confirmation dialogs.

import t from 'tap'
import type { AgentDrain } from '../../../../src/messages/draining.ts'
import type { AgentState, ListedAgent, ListedFramework } from '../../../../src/messages/list.ts'
import { confirm, factsOf, outlineOf, textsOf, Table, visibleText } from '../selectors.ts'
import {
  amounts,
  inMinutes,
  listedAgent,
  listedFramework,
  listedTask,
  minutesAgo,
  visit,
} from '../visit.ts'

const NO_REASONS = { offered: [], reasons: [] }
const TASKS = ['Active tasks 0', 'Completed tasks 0']

const openAgent = (more: Partial<ListedAgent>, answers: Record<string, unknown> = {}) =>
  visit('#/agents/S', { agents: [listedAgent(more)], answers })
const openFramework = (more: Partial<ListedFramework>, answers: Record<string, unknown> = {}) =>
  visit('#/frameworks/F', { frameworks: [listedFramework(more)], answers })

t.test('an absent agent shows a note instead of usage, address and offers', async t => {
  const answers = {
    'why?agent=S': NO_REASONS,
    'slaves?slave_id=S': { slaves: [{ version: '1.2.3', resources: {} }] },
  }
  const { page, server } = await openAgent({}, answers)
  const seen = async (state: AgentState, more: Partial<ListedAgent> = {}) => {
    server.agents = [listedAgent({ state, ...more })]
    await page.pass(1000)
    return {
      parts: outlineOf(page).slice(2),
      facts: factsOf(page),
      notes: textsOf(page, 'note'),
      buttons: textsOf(page, 'act').join(' '),
    }
  }
  const here = {
    parts: ['facts boxed', 'Resources', ...TASKS, 'Who gets offers for this agent 0'],
    facts: { ID: 'S', Version: '1.2.3' },
    notes: [],
    buttons: 'Drain… Deactivate… Mark gone…',
  }
  t.strictSame(await seen('active'), here)
  t.strictSame(await seen('disconnected'), here)
  t.strictSame(await seen('drained'), { ...here, buttons: 'Reactivate… Mark gone…' })
  t.strictSame(await seen('unfit', { unfit: 'Its disk is full.' }), {
    ...here,
    facts: { ...here.facts, 'Cannot launch': 'Its disk is full.' },
  })
  const away = { ...here, parts: ['note', 'facts boxed', ...TASKS], facts: { ID: 'S' } }
  t.strictSame(await seen('awaited'), {
    ...away,
    notes: [
      'The agent has not re-registered since this master was elected. Its tasks are listed when it does; otherwise they become unreachable.',
    ],
  })
  t.strictSame(await seen('gone', { since: minutesAgo(5) }), {
    ...away,
    notes: [
      'An operator marked the agent as gone. It cannot register with this ID again, and its tasks count as terminated. Since 5 min ago.',
    ],
    buttons: '',
  })
})

t.test('an agent shows its registration time and usage', async t => {
  const { page } = await openAgent(
    {
      registered_time: minutesAgo(9),
      reregistered_time: minutesAgo(4),
      attributes: { rack: 'r1' },
      resources: amounts(8, 0, 512, 100),
      used_resources: amounts(2, 0, 256, 20),
      offered_resources: amounts(1, 0, 56, 30),
    },
    {
      'slaves?slave_id=S': {
        slaves: [{ pid: 'slave(1)@10.0.0.7:5051', resources: { ports: '[1-2]' } }],
      },
    },
  )
  t.strictSame(factsOf(page), {
    ID: 'S',
    Address: '10.0.0.7:5051',
    Ports: '[1-2]',
    rack: 'r1',
    Registered: '9 min ago',
    'Re-registered': '4 min ago',
  })
  t.strictSame(textsOf(page, 'usage-legend'), [
    'Used 2 Offered 1 Free 5',
    'Used 256 MB Offered 56 MB Free 200 MB',
    'Used 20 MB Offered 30 MB Free 50 MB',
  ])
})

t.test('an agent’s confirmations count its tasks, and mention a lost connection', async t => {
  const agent = await openAgent({})
  const requested = async (button: string, state: AgentState, tasks: number) => {
    agent.server.agents = [listedAgent({ state, tasks })]
    await agent.page.pass(1000)
    return confirm(agent, `${button}…`)
  }
  const call = (type: string) =>
    `POST api/v1 ${JSON.stringify({ type, [type.toLowerCase()]: { agent_id: { value: 'S' } } })}`
  const stays =
    'No tasks are launched on the agent until you reactivate it. Reservations and volumes remain.'
  const field = 'Maximum grace period in seconds Cancel'
  t.strictSame(await requested('Drain', 'active', 1), {
    prompt: `Drain the agent? node:5051 runs 1 task. It is killed. ${stays} ${field} Drain and kill 1 task`,
    isFinal: false,
    sends: call('DRAIN_AGENT'),
    after: 'Drain the agent? The agent is draining. Its page shows the remaining tasks. Close',
  })
  t.equal(
    (await requested('Drain', 'disconnected', 0)).prompt,
    `Drain the agent? node:5051 runs no task. ${stays} The agent is disconnected: the drain starts when it reconnects. ${field} Drain the agent`,
  )

  t.match(await requested('Deactivate', 'active', 0), {
    prompt: 'No tasks are killed. Cancel',
    sends: call('DEACTIVATE_AGENT'),
  })
  t.match(await requested('Deactivate', 'active', 1), {
    prompt: 'No tasks are killed: 1 task keeps running. Cancel',
  })
  t.match(await requested('Reactivate', 'deactivated', 0), {
    prompt: 'node:5051 is offered to frameworks again',
    sends: call('REACTIVATE_AGENT'),
  })

  const ends = (when: string) => `The agent shuts down${when}, and terminates all its tasks.`
  const final = 'This cannot be undone. Use it when the host is permanently lost. Cancel Mark gone'
  const gone = async (state: AgentState, tasks: number) => {
    const { prompt, isFinal, sends } = await requested('Mark gone', state, tasks)
    t.strictSame([isFinal, sends], [true, call('MARK_AGENT_GONE')])
    return prompt!.split('Their data is not deleted. ')[1]
  }
  t.equal(await gone('active', 0), `It runs no tasks. ${ends('')} ${final}`)
  t.equal(
    await gone('unreachable', 0),
    `It has no known tasks. ${ends(' if it reconnects')} ${final}`,
  )
  t.equal(
    await gone('active', 1),
    `Frameworks are notified that 1 task is gone. ${ends('')} ${final} and abandon 1 task`,
  )
})

t.test('drain progress appears only on the page of its agent', async t => {
  const { page, server } = await openAgent({ state: 'draining' })
  const shown = async (more: Partial<AgentDrain>) => {
    const drain = {
      agent_id: 'S',
      state: 'draining',
      mark_gone: false,
      tasks: 0,
      left: [],
      ...more,
    }
    server.answers = { drains: { drains: [drain] } }
    await page.click('Pause')
    await page.click('Resume')
    return textsOf(page, 'drain')[0]
  }
  const until = inMinutes(20)
  const task = { framework_id: 'F', framework: 'shop', id: 'T', name: '', state: 'TASK_KILLING' }
  const left = '{waiting ◌ Killing} [T](#/tasks/F/T) of [shop](#/frameworks/F)'
  t.equal(await shown({ agent_id: 'other' }), undefined)
  t.equal(await shown({ until }), 'Draining: no task is left.')
  t.equal(page.document.querySelector('main ul'), null)
  t.equal(await shown({ tasks: 2 }), 'Draining: 2 tasks are left.')
  t.equal(
    await shown({ tasks: 1, left: [task], until, mark_gone: true }),
    `Draining: 1 task is left, and will be force-killed in 20 min. The agent will be marked gone once it is drained. ${left}`,
  )
  t.equal(
    await shown({ tasks: 3, left: [{ ...task, until }], waits_for: 'they are slow' }),
    `Draining: 3 tasks are left. Waiting: they are slow. ${left}, will be force-killed in 20 min and 2 more`,
  )
  const drained =
    'Drained, started 5 min ago: no tasks are running. Reactivate the agent when the machine is ready.'
  t.equal(await shown({ state: 'drained', since: minutesAgo(5), mark_gone: true }), drained)
  await page.go('#/maintenance')
  t.strictSame(textsOf(page, 'Drains'), [`Drains 1 [S](#/agents/S) ${drained}`])
})

t.test('a framework’s details omit missing fields', async t => {
  const answers = { 'why?framework=F': NO_REASONS }
  const { page } = await openFramework({}, answers)
  const least = {
    ID: 'F',
    Roles: '',
    User: '–',
    'Resources in use': 'nothing',
    'Failover timeout': '1 min',
  }
  t.strictSame(factsOf(page), least)
  t.strictSame(outlineOf(page).slice(2), [
    'facts boxed',
    'What is offered, and what limits offers 0',
    ...TASKS,
  ])
  const ended = await openFramework(
    {
      state: 'completed',
      roles: ['web/eu', 'db'],
      user: 'ann',
      principal: 'ops',
      hostname: 'box',
      webui_url: 'https://shop/',
      used_resources: amounts(2, 0, 64),
      registered_time: minutesAgo(9),
      reregistered_time: minutesAgo(8),
      unregistered_time: minutesAgo(7),
    },
    answers,
  )
  t.strictSame(factsOf(ended.page), {
    ...least,
    Roles: '[web/eu](#/roles/web%2Feu)[db](#/roles/db)',
    User: 'ann',
    Principal: 'ops',
    Host: 'box',
    'Web page': '[https://shop/](https://shop/)',
    'Resources in use': '2 CPUs, 64 MB memory',
    Registered: '9 min ago',
    'Re-registered': '8 min ago',
    Unregistered: '7 min ago',
  })
  t.strictSame(textsOf(ended.page, 'title'), ['shop {ended ■ Completed}'])
  t.strictSame(outlineOf(ended.page).slice(2), ['facts boxed', ...TASKS])
})

t.test('a framework shows its own tasks only', async t => {
  const tasks = [listedTask(), listedTask({ name: 'other', framework_id: 'G' })]
  const frameworks = [
    listedFramework({ id: 'G', name: 'bank', registered_time: 1 }),
    listedFramework(),
  ]
  const { page } = await visit('#/frameworks/F', { tasks, frameworks })
  t.equal(visibleText(page.document.querySelector('h1')), 'shop {good ● Active}')
  t.strictSame(new Table(page, 'Active tasks').names, ['till'])
})

t.test('the teardown confirmation counts the framework’s tasks', async t => {
  const requested = async (tasks: number) => confirm(await openFramework({ tasks }), 'Tear down…')
  t.match(await requested(0), {
    prompt: /shop is removed permanently\. It has no tasks\. .* Cancel Tear down the framework$/,
    isFinal: true,
    sends: /^POST teardown frameworkId=F$/,
  })
  t.match(
    (await requested(2)).prompt,
    /shop is removed permanently\. All 2 tasks are killed\. .* Tear down and kill 2 tasks$/,
  )
})

const WHY = {
  offered: [
    { framework_id: 'F', framework: 'shop', role: 'web', agents: 2, resources: { cpus: 2 } },
  ],
  reasons: [
    {
      reason: 'a quota is full',
      framework_id: 'G',
      framework: 'bank',
      role: 'db',
      agents: 1200,
      amounts: { cpus: 5 },
      remedy: 'raise it',
    },
    { reason: 'nothing is free', agents: 1 },
  ],
}

t.test('an agent shows which frameworks get offers, and why others do not', async t => {
  const { page } = await openAgent({}, { 'why?agent=S': WHY })
  const table = new Table(page, 'Who gets offers for this agent')
  t.strictSame(table.rows, [
    {
      '#': '1',
      Framework: '[shop](#/frameworks/F)',
      Role: 'web',
      Reason: 'currently offered',
      Resources: '2 CPUs',
      'Suggested fix': '–',
    },
    {
      '#': '2',
      Framework: '[bank](#/frameworks/G)',
      Role: 'db',
      Reason: 'a quota is full',
      Resources: '5 CPUs',
      'Suggested fix': 'raise it',
    },
    {
      '#': '3',
      Framework: '–',
      Role: '–',
      Reason: 'nothing is free',
      Resources: '–',
      'Suggested fix': '–',
    },
  ])
  t.strictSame(await table.orders(), {
    '#': '3, then 1',
    Framework: '3, then 1',
    Role: '3, then 1',
    Reason: '2, then 3',
    Resources: '3, then 2',
    'Suggested fix': '1, then 2',
  })
  t.strictSame(await table.finds('bank', 'free'), { bank: ['2'], free: ['3'] })
})

t.test('a framework shows the number of agents for each reason', async t => {
  const { page } = await openFramework({}, { 'why?framework=F': WHY })
  const table = new Table(page, 'What is offered, and what limits offers')
  t.strictSame(table.column('Agents'), ['2', '1,200', '1'])
  t.equal((await table.orders())['Agents'], '3, then 2')
})
