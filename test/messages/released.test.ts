import t from 'tap'
import * as agentApi from '../../src/messages/agent-api.ts'
import * as agents from '../../src/messages/agent-registration.ts'
import * as agent from '../../src/messages/agent.ts'
import * as checks from '../../src/messages/check.ts'
import * as commands from '../../src/messages/command.ts'
import * as constraints from '../../src/messages/constraint.ts'
import * as containers from '../../src/messages/container.ts'
import * as detector from '../../src/messages/detector.ts'
import * as discovery from '../../src/messages/discovery.ts'
import * as executors from '../../src/messages/executor-api.ts'
import * as files from '../../src/messages/files.ts'
import * as frameworks from '../../src/messages/framework.ts'
import * as ids from '../../src/messages/ids.ts'
import * as membership from '../../src/messages/log-membership.ts'
import * as log from '../../src/messages/log.ts'
import * as offers from '../../src/messages/offer.ts'
import * as operations from '../../src/messages/operation.ts'
import * as operators from '../../src/messages/operator-api.ts'
import * as resources from '../../src/messages/resource.ts'
import * as schedulers from '../../src/messages/scheduler-api.ts'
import * as statuses from '../../src/messages/status.ts'
import * as tasks from '../../src/messages/task.ts'
import * as values from '../../src/messages/values.ts'
import * as volumes from '../../src/messages/volume.ts'
import { breaks, fieldsOf, type Schema, schemasOf } from './fields.ts'
import { RELEASED, RELEASED_TYPES } from './released-messages.ts'

interface Protocol {
  readonly name: string
  readonly entries: Readonly<
    Record<string, { readonly request: Schema; readonly response?: Schema }>
  >
}

const modules = [
  agentApi,
  agents,
  agent,
  checks,
  commands,
  containers,
  detector,
  discovery,
  executors,
  files,
  frameworks,
  ids,
  membership,
  log,
  offers,
  operations,
  operators,
  resources,
  schedulers,
  statuses,
  tasks,
  values,
  volumes,
  constraints,
]
const schemas = schemasOf(modules)
const names = new Map([...schemas].map(([name, schema]) => [schema, name]))

t.test('messages have the fields that released programs send and expect', async t => {
  const protocols = modules
    .flatMap(module => Object.values<unknown>(module))
    .filter(it => typeof it === 'object' && it !== null && 'wire' in it)
  const now = new Map<string, readonly string[]>()
  for (const { name, entries } of protocols as unknown as readonly Protocol[]) {
    for (const [entry, { request, response }] of Object.entries(entries)) {
      now.set(`${name}/${entry}`, [fieldsOf(request, names), fieldsOf(response, names)])
    }
  }
  for (const [name, [request = '', response = '']] of Object.entries(RELEASED)) {
    const [asked = '', answered = ''] = now.get(name) ?? []
    t.strictSame(breaks(asked, request), [], name)
    t.strictSame(breaks(answered, response), [], `the answer to ${name}`)
  }
})

t.test('nested types also have the released fields', async t => {
  for (const [name, released] of Object.entries(RELEASED_TYPES)) {
    t.strictSame(breaks(fieldsOf(schemas.get(name), names), released), [], name)
  }
})

t.test('detects an incompatible change', async t => {
  const released = 'id name? limits?(cpus? mem)'
  t.strictSame(breaks('id name? limits?(cpus? mem gpus?) later?', released), [])
  t.strictSame(breaks('id name limits?(cpus? disk)', released), [
    'name may be absent, or not',
    'limits.mem is gone',
    'limits.disk is demanded',
  ])
  t.strictSame(breaks('KILL{type kill} LATER{type later}', 'KILL{type kill}'), [])
})
