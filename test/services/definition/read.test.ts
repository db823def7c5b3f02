import t from 'tap'
import { RequestError } from '../../../src/services/definition/request-error.ts'
import type { ReadOptions } from '../../../src/services/definition/options.ts'
import { readApp } from '../../../src/services/definition/read.ts'
import { mistakes } from './errors.ts'

const OPTIONS: ReadOptions = { role: '*' }

t.test('absent fields get the defaults of the contract', async t => {
  const { app, warnings } = readApp({ id: 'shop/web', cmd: 'serve' }, OPTIONS)
  t.strictSame(warnings, [])
  t.strictSame(app, {
    id: '/shop/web',
    cmd: 'serve',
    env: {},
    secrets: {},
    fetch: [],
    executor: '',
    instances: 1,
    cpus: 1,
    mem: 128,
    disk: 0,
    gpus: 0,
    labels: {},
    constraints: [],
    role: '*',
    dependencies: [],
    healthChecks: [],
    readinessChecks: [],
    backoffSeconds: 1,
    backoffFactor: 1.15,
    maxLaunchDelaySeconds: 300,
    upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 1 },
    unreachableStrategy: { inactiveAfterSeconds: 0, expungeAfterSeconds: 0 },
    killSelection: 'YOUNGEST_FIRST',
    requirePorts: false,
    networks: [{ mode: 'host' }],
    portDefinitions: [{ port: 0, protocol: 'tcp', name: 'default', labels: {} }],
  })
})

t.test('all errors are reported together, each with its path', async t => {
  const found = mistakes({
    id: '/Shop/web',
    instances: -1,
    cpus: 'a lot',
    env: { A: { secrets: 1 } },
    constraints: [
      ['hostname', 'UNIQ'],
      ['rack', 'MAX_PER', 'x'],
      ['rack', 'LIKE', '('],
    ],
    container: { docker: { image: '' } },
    healthChecks: [{ portIndex: 3 }, { protocol: 'COMMAND' }],
    upgradeStrategy: { minimumHealthCapacity: 1.5 },
    unreachableStrategy: { inactiveAfterSeconds: 9, expungeAfterSeconds: 3 },
  })
  t.strictSame(Object.keys(found).toSorted(), [
    '/constraints(0)',
    '/constraints(1)',
    '/constraints(2)',
    '/container/docker/image',
    '/cpus',
    '/env/A/secret',
    '/healthChecks(0)/portIndex',
    '/healthChecks(1)/command',
    '/id',
    '/instances',
    '/unreachableStrategy/inactiveAfterSeconds',
    '/upgradeStrategy/minimumHealthCapacity',
  ])
  t.equal(found['/cpus'], 'must be a number from 0, not "a lot"')
  t.match(found['/constraints(0)'], /did you mean UNIQUE\?/)
  t.equal(found['/upgradeStrategy/minimumHealthCapacity'], 'must be a number from 0 to 1, not 1.5')
  t.match(found['/healthChecks(0)/portIndex'], /less than 1/)
})

t.test('a field of the wrong type causes no second error', async t => {
  t.strictSame(mistakes({ id: '/a', cmd: ['x'] }), { '/cmd': 'must be text, not a list' })
  t.strictSame(mistakes({ id: 5.5, cmd: 'x' }), {})
  t.strictSame(mistakes({ id: {}, cmd: 'x' }), { '/id': 'must be text, not an object' })
  t.strictSame(mistakes([]), { '/': 'must be an object, not a list' })
  t.strictSame(mistakes(null), { '/': 'must be an object, not null' })
})

t.test("the error response has Marathon's format", async t => {
  t.plan(3)
  try {
    readApp({ cmd: 'x' }, OPTIONS)
  } catch (error) {
    t.ok(error instanceof RequestError)
    t.equal((error as RequestError).status, 422)
    t.strictSame((error as RequestError).body, {
      message: 'Object is not valid',
      details: [{ path: '/id', errors: ['must name the app, such as "/shop/web"'] }],
    })
  }
})

t.test('unknown fields cause a warning with a suggestion', async t => {
  const json = { id: 'a', cmd: 'x', instnaces: 3, healthChecks: [{ intervalSecond: 5 }], foo: 1 }
  t.strictSame(readApp(json, OPTIONS).warnings, [
    { path: '/instnaces', message: 'is an unknown field, and is ignored: did you mean instances?' },
    {
      path: '/healthChecks(0)/intervalSecond',
      message: 'is an unknown field, and is ignored: did you mean intervalSeconds?',
    },
    { path: '/foo', message: 'is an unknown field, and is ignored' },
  ])
  t.strictSame(Object.keys(mistakes(json, { strict: true })), [
    '/instnaces',
    '/healthChecks(0)/intervalSecond',
    '/foo',
  ])
  const answered = { id: 'a', cmd: 'x', version: 'v', versionInfo: {}, tasksRunning: 1, tasks: [] }
  t.strictSame(readApp(answered, { ...OPTIONS, strict: true }).warnings, [], 'parts of answers')
})

t.test('a role is the default role or the top-level group', async t => {
  const role = (json: object): string =>
    readApp({ id: '/shop/web', cmd: 'x', ...json }, { role: 'main' }).app.role
  t.equal(role({}), 'main')
  t.equal(role({ role: 'shop' }), 'shop')
  t.match(mistakes({ id: '/a', cmd: 'x', role: 'b' }), { '/role': /must be "\*", not "b"/ })
})

t.test('an app with data is upgraded in place, and its agent waited for', async t => {
  const volumes = [{ containerPath: 'data', persistent: { size: 10 } }]
  const json = { id: 'db', container: { docker: { image: 'a' }, volumes } }
  const { app } = readApp(json, { role: 'data' })
  t.strictSame(app.upgradeStrategy, { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 })
  t.equal(app.unreachableStrategy, 'disabled')
})

t.test('a label that limits deployments is a whole number', async t => {
  const found = (text: string): Record<string, unknown> =>
    mistakes({ id: '/a', cmd: 'x', labels: { MARATHON_DEPLOYMENT_MAX_FAILURES: text } })
  const message = /must be an integer, not 'few'/
  t.match(found('few'), { '/labels/MARATHON_DEPLOYMENT_MAX_FAILURES': message })
  t.strictSame(found('3'), {})
})
