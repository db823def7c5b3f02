// Findings about agents and frameworks.

import t from 'tap'
import {
  agentFinding,
  frameworkFinding,
  overviewFindings,
} from '../../../src/cli/doctor/members.ts'

const none = { cpus: 0, gpus: 0, mem: 0, disk: 0 }
const amounts = { resources: none, used_resources: none, offered_resources: none }

t.test('agents that are not active are reported with a fix', async t => {
  const agent = { id: 'S0', hostname: 'h', port: 5051, tasks: 0, attributes: {}, ...amounts }
  const start = "Start its machine, or run 'systemctl start mesos-agent' on it."
  const gone = `${start} If the agent is permanently lost, mark it gone (no data is deleted, and services wait for their volumes): mesos agent gone S0`
  const again = 'To put it back into service: mesos reactivate h:5051'
  for (const [state, level, what, todo] of [
    ['active'],
    ['draining'],
    ['gone'],
    [
      'unfit',
      'wrong',
      'the agent cannot launch tasks: no disk',
      'Fix this on its machine; its resources are offered again within a minute.',
    ],
    ['disconnected', 'wrong', 'the agent is disconnected', gone],
    ['unreachable', 'wrong', 'the agent is unreachable for 2 h', gone],
    ['awaited', 'wrong', 'the agent has not reregistered since this master was elected', gone],
    ['drained', 'note', 'the agent is drained, so its resources are not offered', again],
    ['deactivated', 'note', 'the agent is deactivated, so its resources are not offered', again],
  ] as const) {
    t.strictSame(
      agentFinding({ ...agent, state, unfit: 'no disk', since: 0 }, 7_200_000),
      level && { level, where: 'h:5051', what, todo },
    )
  }
  t.match(agentFinding({ ...agent, hostname: '', state: 'unreachable' }, 0), {
    where: 'S0',
    what: /^the agent is unreachable$/,
  })
  const beside = (more: Partial<Parameters<typeof agentFinding>[0]>) =>
    agentFinding({ ...agent, state: 'unreachable' }, 0, [
      { ...agent, id: 'S1', state: 'active', ...more },
    ])
  t.match(beside({}), {
    level: 'note',
    what: 'the agent S0 is back under the new id S1',
    todo: /do not mark it gone/,
  })
  t.match(beside({ port: 5052 }), { level: 'wrong', todo: /^Its machine runs the agent h:5052/ })
  for (const more of [{ hostname: 'other' }, { state: 'gone' }, { state: 'awaited' }] as const) {
    t.match(beside(more), { level: 'wrong', todo: gone })
  }
})

t.test('frameworks whose tasks are at risk are reported', async t => {
  const framework = {
    id: 'F',
    name: 'web',
    hostname: '',
    webui_url: '',
    user: '',
    principal: '',
    roles: [],
    tasks: 2,
    failover_timeout: 0,
    ...amounts,
  }
  const of = (more: Partial<Parameters<typeof frameworkFinding>[0]>) =>
    frameworkFinding({ ...framework, state: 'active', ...more })
  t.strictSame(of({}), {
    level: 'note',
    where: 'web',
    what: 'its tasks are killed as soon as its scheduler fails, or is restarted',
    todo: "To keep them running, set the framework's failover_timeout.",
  })
  t.equal(of({ failover_timeout: 60 }), undefined)
  t.equal(of({ state: 'recovered', tasks: 0 }), undefined)
  const away = { ...framework, name: 'marathon', state: 'disconnected', tasks: 0 } as const
  t.match(of(away), {
    level: 'wrong',
    todo: /may lose the data in their volumes: mesos framework teardown F$/,
  })
  t.match(of({ ...away, name: 'chronos' }), { what: /^the scheduler of jobs is disconnected/ })
  t.equal(frameworkFinding(away, [{ ...away, state: 'active' }]), undefined)
  for (const state of ['disconnected', 'recovered'] as const) {
    t.strictSame(of({ state, failover_timeout: 3_600 }), {
      level: 'wrong',
      where: 'web (F)',
      what: 'its scheduler is disconnected, and 2 tasks will be killed 60 minutes after the disconnection',
      todo: 'Restart the scheduler, or kill its tasks: mesos framework teardown F',
    })
  }
})

t.test('a cluster without agents and rejected processes are reported', async t => {
  const overview = {
    version: '',
    id: 'M',
    start_time: 0,
    elected_time: 0,
    frameworks: {},
    tasks: {},
    offers: 0,
    resources: { total: none, used: none, offered: none },
    disconnected_agents: [],
    disconnected_frameworks: [],
    refused: [],
    failed: { count: 0 },
  }
  const of = (more: object) =>
    overviewFindings({ ...overview, agents: { lost: 1 }, ...more }, 'm:1')
  t.strictSame(of({}), [])
  const alone = {
    level: 'wrong',
    where: 'm:1',
    what: 'no agent is registered, so nothing can run',
    todo: "Start agents with '--master=m:1'; if they do not register, check their logs.",
  }
  t.strictSame(of({ agents: {} }), [alone])
  t.strictSame(of({ agents: { gone: 3, active: 0 } }), [alone])
  t.strictSame(of({ agents: { gone: 3, active: 1 } }), [])
  t.strictSame(of({ refused: [{ address: 'x:1', reason: 'old' }] }), [
    {
      level: 'wrong',
      where: 'x:1',
      what: 'the master rejects this process: old',
      todo: "Start it with the cluster's secret ('--cluster_secret').",
    },
  ])
})
