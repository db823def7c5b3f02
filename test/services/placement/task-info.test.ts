// The parts of a task, field by field: agents get all that an app says, and nothing else.

import t from 'tap'
import { addressToCheck, checkInfo, healthCheck } from '../../../src/services/placement/checks.ts'
import { containerInfo } from '../../../src/services/placement/container.ts'
import { environment } from '../../../src/services/placement/environment.ts'
import { instanceOfTask, taskNumber } from '../../../src/services/model/ids.ts'
import type { Port } from '../../../src/services/placement/ports.ts'
import { type LaunchInfo, taskInfo } from '../../../src/services/placement/task.ts'
import type { App, Container, Network, Volume } from '../../../src/services/model/app.ts'
import { CHECK, COMMAND, instanceOf } from '../reconcile/samples.ts'
import { appWith, docker } from './fixtures.ts'

const portOf = (host: number, more: Partial<Port> = {}): Port => ({
  host,
  number: host,
  inside: 80,
  declared: 0,
  protocol: 'tcp',
  labels: {},
  networkNames: [],
  ...more,
})
const mapped = (host_port: number) => ({ host_port, container_port: 80, protocol: 'tcp' })
const SEAT: LaunchInfo = {
  taskId: 't',
  host: 'h',
  agentId: 'a',
  ports: [],
  enforcesRole: true,
  resources: [],
  ofExecutor: [],
  shutdownDelayMs: 0,
}
const BRIDGE: readonly Network[] = [{ mode: 'container/bridge' }]
const mesos = (more: Partial<Container> = {}): Container => ({
  type: 'MESOS',
  volumes: [],
  ...more,
})

t.test('a plain task has no field that its app does not ask for', async t => {
  const app = appWith()
  const seat = { ...SEAT, ports: [portOf(1)] }
  t.strictSame(taskInfo(app, seat), {
    name: 'web.shop',
    task_id: { value: 't' },
    agent_id: { value: 'a' },
    resources: [],
    kill_policy: { drain_delay: { nanoseconds: 300e9 } },
    command: { shell: true, value: 'serve', environment: { variables: environment(app, seat) } },
    labels: { labels: [] },
    discovery: {
      visibility: 'FRAMEWORK',
      name: 'web.shop',
      ports: { ports: [{ number: 1, protocol: 'tcp' }] },
    },
  })
  const file = { extract: false, executable: true, cache: false }
  t.strictSame(taskInfo(appWith({ fetch: [{ uri: 'a', ...file }] }), SEAT).command?.uris, [
    { value: 'a', ...file },
  ])
})

t.test('a kill policy has a grace period, a delay, or both', async t => {
  // No other agent can replace the instance of a global app, so a drain does not wait for that.
  const labels = { MARATHON_ON_EVERY_AGENT: 'true' }
  const policy = (app: Partial<App>, shutdownDelayMs: number) =>
    taskInfo(appWith({ ...app, labels }), { ...SEAT, shutdownDelayMs }).kill_policy
  t.strictSame(policy({ taskKillGracePeriodSeconds: 0 }, 0), { grace_period: { nanoseconds: 0 } })
  t.strictSame(policy({}, 2), { shutdown_delay: { nanoseconds: 2e6 } })
})

t.test('an executor of the app gets its arguments and its container', async t => {
  const { cmd: _, ...app } = appWith({ executor: '/own', container: mesos() })
  const { executor, container } = taskInfo({ ...app, args: ['a', 'b'] }, SEAT)
  const value = "chmod ug+rx '/own' && exec '/own' "
  t.strictSame(executor, {
    type: 'CUSTOM',
    executor_id: { value: 'marathon-t' },
    name: 'web.shop',
    resources: [],
    command: {
      shell: true,
      value: `${value}a b`,
      environment: { variables: environment(app, SEAT) },
    },
    container: { type: 'MESOS' },
  })
  t.equal(container, undefined)
  t.equal(taskInfo(app, SEAT).executor?.command?.value, value)
})

t.test('variables about ports and labels', async t => {
  const variables = (app: Partial<App>, ports: readonly Port[] = []) =>
    environment(appWith(app), { ...SEAT, ports }).map(({ name, value }) => `${name}=${value}`)
  const about = (pattern: RegExp, all: readonly string[]) => all.filter(it => pattern.test(it))
  t.strictSame(about(/^(?!MARATHON)|IMAGE|ROLE/, variables({})), [
    ...['HOST=h', 'MESOS_TASK_ID=t', 'MARATHON_APP_ENFORCE_GROUP_ROLE=true'],
  ])
  t.strictSame(about(/^PORT/, variables({}, [portOf(7)])), [
    'PORT=7',
    'PORTS=7',
    'PORT_7=7',
    'PORT0=7',
  ])
  t.strictSame(about(/^HOST/, variables({ env: { HOST: 'own' } })), ['HOST=own'])
  const [longest, more] = ['A'.repeat(511), 'B'.repeat(512)]
  const labels = { 'a - b': longest, [longest]: '1', [more]: '2', c: more }
  t.strictSame(about(/LABEL/, variables({ labels })), [
    `MARATHON_APP_LABELS=A_B ${longest}`,
    `MARATHON_APP_LABEL_A_B=${longest}`,
    `MARATHON_APP_LABEL_${longest}=1`,
  ])
})

t.test('Docker maps ports itself, unless it is in the network of the host', async t => {
  const info = (networks: readonly Network[], ...ports: readonly Port[]) =>
    containerInfo(appWith({ container: docker(), networks }), ports)
  const plain = (network: string, more = {}) => ({
    type: 'DOCKER',
    docker: { image: 'nginx', network, force_pull_image: false, ...more },
  })
  const port_mappings = [mapped(1)]
  t.strictSame(info([{ mode: 'host' }], portOf(1)), plain('HOST'))
  t.strictSame(info(BRIDGE), plain('BRIDGE'))
  t.strictSame(info(BRIDGE, portOf(1)), plain('BRIDGE', { port_mappings }))
  t.strictSame(info([{ mode: 'container', name: 'a' }], portOf(1)), {
    ...plain('USER', { port_mappings }),
    network_infos: [{ name: 'a' }],
  })
})

t.test("an agent's own container has each port in the networks that it names", async t => {
  const networks = ['a', 'b'].map(name => ({ mode: 'container' as const, name }))
  t.strictSame(
    containerInfo(appWith({ networks }), [portOf(1), portOf(2, { networkNames: ['b'] })]),
    {
      type: 'MESOS',
      network_infos: [
        { name: 'a', port_mappings: [mapped(1)] },
        { name: 'b', port_mappings: [mapped(1), mapped(2)] },
      ],
    },
  )
  t.strictSame(containerInfo(appWith({ tty: true }), [portOf(1)]), { type: 'MESOS', tty_info: {} })
  t.strictSame(containerInfo(appWith({ tty: false, container: docker({ type: 'MESOS' }) }), []), {
    type: 'MESOS',
    mesos: { image: { type: 'DOCKER', docker: { name: 'nginx' }, cached: true } },
  })
  const linux = (linuxInfo: object) =>
    containerInfo(appWith({ container: mesos({ linuxInfo }) }), [])?.linux_info
  t.strictSame(linux({ seccomp: {} }), { seccomp: {} })
  t.strictSame(linux({ ipcInfo: {} }), {})
})

t.test('external volumes have only the options that are given', async t => {
  const source = (mode: 'RO' | 'RW', provider: string, options = {}) => {
    const volumes: readonly Volume[] = [
      { containerPath: 'a', mode: 'RW', persistent: { type: 'root', size: 1, constraints: [] } },
      { containerPath: 'b', mode, external: { provider, name: 'v', options } },
    ]
    return containerInfo(appWith({ container: mesos({ volumes }) }), [])?.volumes
  }
  t.strictSame(source('RW', 'dvdi'), [
    {
      container_path: 'b',
      mode: 'RW',
      source: { type: 'DOCKER_VOLUME', docker_volume: { name: 'v' } },
    },
  ])
  const access = { RO: 'MULTI_NODE_READER_ONLY', RW: 'SINGLE_NODE_WRITER' }
  for (const mode of ['RO', 'RW'] as const) {
    t.strictSame(source(mode, 'csi', { pluginName: 'p' })?.[0]?.source?.csi_volume, {
      plugin_name: 'p',
      static_provisioning: {
        volume_id: 'v',
        volume_context: {},
        volume_capability: { mount: {}, access_mode: { mode: access[mode] } },
      },
    })
  }
})

t.test('checks on the agent keep to the settings of the app', async t => {
  const patient = { ...COMMAND, maxConsecutiveFailures: 2_000, gracePeriodSeconds: 7 }
  t.match(healthCheck(appWith({ healthChecks: [patient] }), []), {
    consecutive_failures: 2_000,
    grace_period_seconds: 7,
    delay_seconds: 15,
  })
  t.match(healthCheck(appWith({ healthChecks: [{ ...CHECK, path: '/a' }] }), [portOf(1)]), {
    http: { port: 80, path: /^\/a$/ },
  })
  const secure = appWith({ healthChecks: [{ ...CHECK, protocol: 'MESOS_HTTPS' }] })
  t.equal(healthCheck(secure, [])?.http?.scheme, 'https')
  const times = { delaySeconds: 1, intervalSeconds: 2, timeoutSeconds: 3 }
  const pace = { delay_seconds: 1, interval_seconds: 2, timeout_seconds: 3 }
  t.strictSame(checkInfo({ ...times, http: {} }, [portOf(1)]), {
    ...pace,
    type: 'HTTP',
    http: { port: 80, path: '/' },
  })
  t.strictSame(checkInfo({ ...times, exec: { command: { shell: 'a' } } }, []), {
    ...pace,
    type: 'COMMAND',
    command: { command: { shell: true, value: 'a' } },
  })
})

t.test('the leader finds a port of the host by its name', async t => {
  const portDefinitions = ['a', 'b'].map(name => ({
    port: 0,
    protocol: 'tcp' as const,
    name,
    labels: {},
  }))
  t.strictSame(
    addressToCheck(appWith({ portDefinitions }), { portName: 'b' }, instanceOf({ ports: [1, 2] })),
    { host: 'host-1', port: 2 },
  )
})

t.test('the id of a task names its instance and its number', async t => {
  t.equal(instanceOfTask('a.b.instance-12._app.34'), 'a.b.instance-12')
  t.equal(taskNumber('a.b.instance-12._app.34'), 34)
  for (const id of ['a.instance-1', 'a.instance-1._app.1x', 'a.instance-1.2._app.1'])
    t.equal(instanceOfTask(id), undefined, id)
})
