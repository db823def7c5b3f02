// One complete example of each message and response, and every way in which one of its fields can
// be invalid.

import t from 'tap'
import * as v from 'valibot'
import { AgentMaster, MasterAgent } from '../../src/messages/agent-registration.ts'
import { Detected, MasterDetector } from '../../src/messages/detector.ts'
import { AgentHistory, RetainedOutput } from '../../src/messages/history.ts'
import { Holdings } from '../../src/messages/holding.ts'
import { AgentPage, FrameworkPage, OfferPage, Overview, TaskPage } from '../../src/messages/list.ts'
import { OperationList } from '../../src/messages/operation-list.ts'
import { Origin } from '../../src/messages/origin.ts'
import { QuotaConfig, QuotaRequest, WeightInfo } from '../../src/messages/quota.ts'
import { AgentTasks, TaskDetails } from '../../src/messages/task-details.ts'
import { AgentTerminals } from '../../src/messages/terminal.ts'
import { AgentUsage } from '../../src/messages/usage.ts'
import { Why } from '../../src/messages/why.ts'

type Schema = v.GenericSchema<unknown, unknown>

const id = { value: 'x' }
const scalar = { value: 1 }
const framework = { user: 'u', name: 'n' }
const task = { name: 't', task_id: id, framework_id: id, agent_id: id, state: 'TASK_RUNNING' }
const amounts = { cpus: 1, gpus: 0, mem: 2, disk: 3 }
const page = (row: object) => ({ total: 1, all: 2, offset: 0, rows: [row] })
const listedTask = {
  id: 't',
  name: 'n',
  framework_id: 'f',
  framework: 'F',
  slave_id: 's',
  'hostname?': 'h',
  'port?': 1,
  state: 'TASK_RUNNING',
  role: '*',
  user: 'u',
  resources: amounts,
  'started?': 1,
  'ended?': 2,
  'healthy?': true,
  message: '',
}
const reservation = { 'role?': 'r', 'principal?': 'p' }
/** Amounts by name. */
const some = { 'cpus?': 1 }
const status = { state: 'OPERATION_FINISHED', 'uuid?': id, 'message?': 'm' }
const operation = { type: 'RESERVE', reserve: { 'resources?': [] } }
const shownCommand = {
  'value?': 'x',
  shell: true,
  'arguments?': ['a'],
  'user?': 'u',
  'uris?': ['/a'],
  'environment?': [{ name: 'A', 'value?': '1' }],
}
const size = { rows: 24, columns: 80 }
const usage = {
  'cpus_used?': 1,
  'cpu_seconds?': 1,
  'cpus_requested?': 1,
  'cpus_limit?': 1,
  'mem_used?': 1,
  'mem_requested?': 1,
  'mem_limit?': 1,
}
const { completed } = AgentHistory.entries
const { open, read, write, close } = AgentTerminals.entries
const { command } = AgentTasks.entries
const { now, history } = AgentUsage.entries

/** Each message with its fields. A name that ends with `?` is that of a field which may be absent. */
const MESSAGES: readonly (readonly [Schema, object])[] = [
  [
    MasterAgent.entries.operation_status.request,
    { agent_id: id, 'framework_id?': id, operation_uuid: 'AQ==', status },
  ],
  [MasterAgent.entries.pong.request, { agent_id: id, 'unfit?': 'full' }],
  [
    AgentMaster.entries.apply_operation.request,
    { 'framework_id?': id, 'by?': 'me', uuid: 'AQ==', operation },
  ],
  [
    AgentMaster.entries.operation_status_acknowledgement.request,
    { operation_uuid: 'AQ==', status_uuid: 'AQ==' },
  ],
  [
    AgentMaster.entries.kill_task.request,
    { framework_id: id, task_id: id, 'why?': { message: 'm' } },
  ],
  [MasterDetector.entries.detect.request, { 'known?': 'm', 'wait_ms?': 1 }],
  [Detected, { 'leader?': { id: 'm', ip: 1, port: 2 }, 'id?': 'm', 'masters?': ['a:1'] }],
  [completed.request, { skip: 0 }],
  [completed.response, { 'frameworks?': [framework], 'tasks?': [task], left: 0 }],
  [
    RetainedOutput,
    {
      framework,
      task,
      'hostname?': 'h',
      'port?': 1,
      time: 1,
      'stdout?': { data: 'eA==', total: 1 },
      'stderr?': { data: 'eA==', total: 1 },
    },
  ],
  [
    Holdings,
    {
      holdings: [
        {
          agent_id: 's',
          hostname: 'h',
          role: 'r',
          'principal?': 'p',
          static: false,
          'amounts?': some,
          'volume?': 'v',
          'made?': 1,
          in_use: true,
          'maker?': { 'framework_id?': 'f', 'name?': 'F', 'exists?': true },
          'frameworks?': [{ id: 'f', name: 'F' }],
        },
      ],
      giving_back: [{ agent_id: 's', 'hostname?': 'h', roles: ['r'] }],
    },
  ],
  [TaskPage, page(listedTask)],
  [
    AgentPage,
    page({
      id: 's',
      hostname: 'h',
      'port?': 1,
      state: 'unfit',
      'unfit?': 'full',
      tasks: 1,
      resources: amounts,
      used_resources: amounts,
      offered_resources: amounts,
      'attributes?': { 'rack?': 'a', 'size?': 1 },
      'registered_time?': 1,
      'reregistered_time?': 1,
      'since?': 1,
    }),
  ],
  [
    FrameworkPage,
    page({
      id: 'f',
      name: 'F',
      state: 'active',
      hostname: 'h',
      webui_url: '',
      user: 'u',
      principal: 'p',
      roles: ['r'],
      tasks: 1,
      failover_timeout: 0,
      used_resources: amounts,
      offered_resources: amounts,
      'registered_time?': 1,
      'reregistered_time?': 1,
      'unregistered_time?': 1,
    }),
  ],
  [
    OfferPage,
    page({
      id: 'o',
      framework_id: 'f',
      framework: 'F',
      slave_id: 's',
      hostname: 'h',
      'port?': 1,
      role: 'r',
      resources: amounts,
    }),
  ],
  [
    Overview,
    {
      version: '1',
      id: 'm',
      'cluster?': 'c',
      'leader?': { hostname: 'h', port: 1 },
      start_time: 1,
      elected_time: 1,
      agents: { 'active?': 1 },
      frameworks: { 'active?': 1 },
      tasks: { 'TASK_RUNNING?': 1 },
      offers: 1,
      resources: { total: amounts, used: amounts, offered: amounts },
      failed: { count: 1, 'latest?': listedTask },
      disconnected_agents: [{ id: 's', hostname: 'h', 'port?': 1 }],
      disconnected_frameworks: [{ id: 'f', name: 'F', tasks: 1, failover_timeout: 1 }],
      refused: [{ address: 'a:1', reason: 'no' }],
      'past?': {
        directory: '/a',
        first: 0,
        last: 9,
        position: 5,
        written_at: 4,
        time_ms: 1,
        operations: [{ what: 'a', who: 'b', learned: true, changes: ['c'], more_changes: 0 }],
        more_operations: 0,
      },
    },
  ],
  [
    OperationList,
    {
      operations: [
        {
          uuid: 'u',
          type: 'RESERVE',
          state: 's',
          'message?': 'm',
          agent_id: 's',
          hostname: 'h',
          'framework_id?': 'f',
          'framework?': 'F',
          role: 'r',
          'amounts?': some,
          volumes: ['v'],
          waits_for: 'its agent',
        },
      ],
    },
  ],
  [
    Origin,
    {
      'reservations?': [reservation],
      'volume?': 'v',
      made_ms: 1,
      'framework_id?': id,
      'by?': 'me',
    },
  ],
  [
    QuotaConfig,
    {
      role: 'r',
      'guarantees?': { 'cpus?': scalar },
      'limits?': { 'cpus?': scalar },
      'lend?': true,
    },
  ],
  [QuotaRequest, { 'force?': true, 'role?': 'r', 'guarantee?': [] }],
  [WeightInfo, { 'role?': 'r', weight: 2 }],
  [command.request, { framework_id: id, task_id: id }],
  [command.response, { 'command?': shownCommand }],
  [
    TaskDetails,
    {
      framework: 'F',
      'hostname?': 'h',
      'port?': 1,
      'command?': shownCommand,
      'no_command?': 'why',
      deadlines: [{ time: 1, what: 'kill', text: 'soon' }],
    },
  ],
  [open.request, { container_id: id, size, 'by?': 'me' }],
  [open.response, { 'terminal?': 't', 'refusal?': 'no' }],
  [read.request, { terminal: 't' }],
  [read.response, { 'data?': 'eA==', 'end?': 'exited' }],
  [write.request, { terminal: 't', 'data?': 'eA==', 'size?': size }],
  [write.response, { 'end?': 'killed' }],
  [close.request, { terminal: 't' }],
  [now.request, {}],
  [
    now.response,
    { 'tasks?': [{ framework_id: id, task_id: id, time: 1, ...usage, 'shared_by?': 2 }] },
  ],
  [history.request, { framework_id: id, task_id: id }],
  [history.response, { 'samples?': [{ time: 1, cpus_used: 1, mem_used: 1 }], ...usage }],
  [
    Why,
    {
      about: 'all',
      agents: 1,
      'more_frameworks?': 1,
      offered: [{ framework_id: 'f', framework: 'F', role: 'r', agents: 1, 'resources?': some }],
      reasons: [
        {
          code: 'c',
          reason: 'r',
          'framework_id?': 'f',
          'framework?': 'F',
          'role?': 'r',
          agents: 1,
          'amounts?': some,
          'until?': 1,
          'remedy?': 'wait',
        },
      ],
    },
  ],
]

type Change = { readonly field: string; readonly how: 'left out' | 'of another type' }

/** The message without the marks at the names, and with one change. */
function changed(value: unknown, change?: Change, at = ''): unknown {
  if (Array.isArray(value)) return value.map(item => changed(item, change, at))
  if (typeof value !== 'object' || value === null) return value
  const fields = Object.entries(value).flatMap(([name, inner]) => {
    const field = `${at}.${name}`
    const plain = name.replace('?', '')
    if (field !== change?.field) return [[plain, changed(inner, change, field)]]
    // No field takes this value.
    return change.how === 'left out' ? [] : [[plain, Number.NaN]]
  })
  return Object.fromEntries(fields)
}

function fieldsOf(value: unknown, at = ''): string[] {
  if (Array.isArray(value)) return value.flatMap(item => fieldsOf(item, at))
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([name, inner]) => {
    const field = `${at}.${name}`
    return [field, ...fieldsOf(inner, field)]
  })
}

t.test('a message is refused if a field is missing, or of another type', t => {
  for (const [schema, whole] of MESSAGES) {
    const fields = fieldsOf(whole)
    t.ok(v.is(schema, changed(whole)), fields.join(' '))
    for (const field of fields) {
      t.notOk(v.is(schema, changed(whole, { field, how: 'of another type' })), `${field} is wrong`)
      const isTaken = v.is(schema, changed(whole, { field, how: 'left out' }))
      t.equal(isTaken, field.endsWith('?'), `without ${field}`)
    }
  }
  t.end()
})
