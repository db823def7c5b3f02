// Environment, ports, containers and checks of a task.

import t from 'tap'
import type { CommandInfo } from '../../../src/messages/command.ts'
import type { TaskInfo } from '../../../src/messages/task.ts'
import { addressToCheck } from '../../../src/services/placement/checks.ts'
import type { Defaults } from '../../../src/services/state/settings.ts'
import type { App, HealthCheck, PortMapping } from '../../../src/services/model/app.ts'
import { appWith, docker, launched, placed, Round, spaceOf, taskOf } from './fixtures.ts'

const commandOf = ({ command, executor }: TaskInfo): CommandInfo =>
  command ?? executor?.command ?? {}

const environmentOf = (task: TaskInfo): Record<string, string> =>
  Object.fromEntries(
    (commandOf(task).environment?.variables ?? []).map(({ name, value, secret }) => [
      name,
      value ?? `secret ${Buffer.from(secret!.value!.data, 'base64').toString()}`,
    ]),
  )

const mapping = (containerPort: number, more: Partial<PortMapping> = {}): PortMapping => ({
  containerPort,
  hostPort: 0,
  servicePort: 10_000,
  protocol: 'tcp',
  labels: {},
  networkNames: [],
  ...more,
})

const bridge = (...portMappings: readonly PortMapping[]): Partial<App> => ({
  networks: [{ mode: 'container/bridge' }],
  container: docker({ portMappings }),
})

const check = (more: Partial<HealthCheck> = {}): HealthCheck => ({
  protocol: 'HTTP',
  gracePeriodSeconds: 300,
  intervalSeconds: 60,
  timeoutSeconds: 20,
  maxConsecutiveFailures: 3,
  delaySeconds: 15,
  ...more,
})

const port = (number: number, more = {}) => ({
  port: number,
  protocol: 'tcp' as const,
  labels: {},
  ...more,
})

t.test("the app's env overrides generated variables", async t => {
  const app = appWith({
    env: { PORT: '80', MARATHON_APP_ID: 'mine', PASSWORD: { secret: 'db' } },
    secrets: { db: { source: 'pässword' } },
    labels: { 'traffic.weight-a': '5', long: 'x'.repeat(600) },
    portDefinitions: [port(10_001, { name: 'http-api' }), port(10_002)],
    container: docker(),
  })
  const result = new Round().place(app, spaceOf('h1'))
  const { instance } = placed(result)
  const [first, second] = instance.ports.map(String)
  t.same(environmentOf(taskOf(result)), {
    HOST: 'h1',
    PORT: '80',
    PORTS: `${first},${second}`,
    PORT0: first,
    PORT1: second,
    PORT_10001: first,
    PORT_10002: second,
    'PORT_HTTP-API': first,
    MESOS_TASK_ID: instance.taskId,
    MARATHON_APP_ID: 'mine',
    MARATHON_APP_VERSION: app.version,
    MARATHON_APP_DOCKER_IMAGE: 'nginx',
    MARATHON_APP_RESOURCE_CPUS: '1',
    MARATHON_APP_RESOURCE_MEM: '128',
    MARATHON_APP_RESOURCE_DISK: '0',
    MARATHON_APP_RESOURCE_GPUS: '0',
    MARATHON_APP_ENFORCE_GROUP_ROLE: 'false',
    MARATHON_APP_LABELS: 'TRAFFIC_WEIGHT_A',
    MARATHON_APP_LABEL_TRAFFIC_WEIGHT_A: '5',
    PASSWORD: 'secret pässword',
  })
  const prefixed = environmentOf(launched(app, { environmentPrefix: 'X_' }))
  t.match(prefixed, { X_HOST: 'h1', X_PORT0: /^31/, PORT: '80', MARATHON_APP_ID: 'mine' })
  t.notOk('HOST' in prefixed)
})

t.test(
  'ports that are fixed are those of the definition, also when two protocols share one',
  async t => {
    const both = [
      mapping(8301, { hostPort: 31_001 }),
      mapping(8301, { hostPort: 31_001, protocol: 'udp' }),
      mapping(8302, { hostPort: 31_002, protocol: 'udp,tcp' }),
      mapping(9000),
    ]
    const result = new Round().place(appWith(bridge(...both)), spaceOf('h1'))
    const { ports } = placed(result).instance
    t.same(ports.slice(0, 3), [31_001, 31_001, 31_002])
    t.notOk(ports.slice(0, 3).includes(ports[3]!))
    t.match(taskOf(result).container?.docker, {
      network: 'BRIDGE',
      port_mappings: [
        { host_port: 31_001, container_port: 8301, protocol: 'tcp' },
        { host_port: 31_001, container_port: 8301, protocol: 'udp' },
        { host_port: 31_002, container_port: 8302, protocol: 'udp' },
        { host_port: 31_002, container_port: 8302, protocol: 'tcp' },
        { host_port: ports[3], container_port: 9000, protocol: 'tcp' },
      ],
    })
    t.equal(taskOf(result).discovery?.ports?.ports?.length, 5)
  },
)

t.test('a fixed port that no agent offers is named, with those that are offered', async t => {
  const fixed = appWith(bridge(mapping(8080, { hostPort: 8080 })))
  const required = appWith({ requirePorts: true, portDefinitions: [port(8080), port(31_000)] })
  for (const app of [fixed, required]) {
    t.match(new Round().place(app, spaceOf('h1')), {
      reason: 'InsufficientPorts',
      message: 'needs the ports [8080-8080], this offer has [31000-31099]',
    })
  }
  t.match(
    new Round().place(
      appWith({ portDefinitions: [port(0)] }),
      spaceOf('h', { resources: 'cpus:9;mem:999' }),
    ),
    {
      message: 'needs 1 port, this offer has 0',
    },
  )
})

t.test('ports come from reserved and other ranges together', async t => {
  const resources = 'cpus:9;mem:999;ports(shop):[80-80,8080-8080];ports:[31000-31998]'
  const app = appWith({
    role: 'shop',
    requirePorts: true,
    portDefinitions: [port(31_500), port(8080), port(80)],
  })
  const result = new Round().place(app, spaceOf('h1', { resources, role: 'shop' }))
  t.same(placed(result).instance.ports, [31_500, 8080, 80])
  t.equal(taskOf(result).resources!.filter(({ name }) => name === 'ports').length, 2)
})

t.test('random ports are seldom the same again', async t => {
  const app = appWith({ portDefinitions: [port(10_001), port(10_002)] })
  const round = new Round()
  const firsts = Array.from({ length: 20 }, () => {
    const { ports } = placed(round.place(app, spaceOf('h1'))).instance
    t.equal(new Set(ports).size, 2)
    t.ok(ports.every(number => number >= 31_000 && number <= 31_099))
    return ports[0]
  })
  t.ok(new Set(firsts).size > 10)
})

t.test(
  'named ports of containers are in the environment, and container port 0 is the host port',
  async t => {
    const app = appWith({
      ...bridge(mapping(0, { name: 'http' }), mapping(9090, { name: 'admin' })),
      healthChecks: [check({ protocol: 'MESOS_HTTP' })],
    })
    const mesos = { ...app, container: { ...app.container!, type: 'MESOS' as const } }
    const result = new Round().place(mesos, spaceOf('h1'))
    const [http, admin] = placed(result).instance.ports
    const task = taskOf(result)
    t.match(environmentOf(task), {
      PORT_HTTP: String(http),
      PORT_ADMIN: String(admin),
      PORT_9090: String(admin),
    })
    t.match(task.container?.network_infos, [
      { name: 'mesos-bridge', port_mappings: [{ host_port: http, container_port: http }, {}] },
    ])
    t.equal(task.health_check?.http?.port, http)
  },
)

t.test('on the network of the host nothing is mapped', async t => {
  const container = docker({ portMappings: [mapping(80)] })
  const task = launched(appWith({ container, portDefinitions: [port(10_001)] }))
  t.equal(task.container?.docker?.network, 'HOST')
  t.equal(task.container?.docker?.port_mappings, undefined)
})

t.test('containers on a named network need no port of the host', async t => {
  const app = appWith({
    networks: [{ mode: 'container', name: 'dev', labels: { a: 'b' } }],
    container: docker({ portMappings: [{ ...mapping(80), hostPort: undefined as never }] }),
  })
  const result = new Round().place(app, spaceOf('h1', { resources: 'cpus:1;mem:999' }))
  t.same(placed(result).instance.ports, [80])
  const { container } = taskOf(result)
  t.same(container?.docker?.network, 'USER')
  t.same(container?.network_infos, [
    { name: 'dev', labels: { labels: [{ key: 'a', value: 'b' }] } },
  ])
})

t.test('containers', async t => {
  const volumes = [
    { containerPath: '/etc/x', hostPath: '/srv/x', mode: 'RO' as const },
    { containerPath: '/run/key', secret: 'key' },
    {
      containerPath: '/data',
      mode: 'RW' as const,
      external: {
        provider: 'dvdi',
        name: 'v1',
        size: 5,
        options: { 'dvdi/driver': 'rexray', 'dvdi/iops': '7' },
      },
    },
  ]
  const parameters = [{ key: 'hostname', value: 'web' }]
  const image = { image: 'nginx', forcePullImage: true, privileged: true, parameters }
  const secrets = { key: { source: 'k' } }
  const inDocker = launched(appWith({ container: docker({ docker: image, volumes }), secrets }))
  const secret = { type: 'VALUE', value: { data: 'aw==' } }
  t.match(inDocker.container, {
    type: 'DOCKER',
    docker: { image: 'nginx', force_pull_image: true, privileged: true, parameters },
    volumes: [
      { container_path: '/etc/x', host_path: '/srv/x', mode: 'RO' },
      { container_path: '/run/key', source: { type: 'SECRET', secret } },
      {
        container_path: '/data',
        source: {
          type: 'DOCKER_VOLUME',
          docker_volume: {
            driver: 'rexray',
            name: 'v1',
            driver_options: {
              parameter: [
                { key: 'size', value: '5' },
                { key: 'iops', value: '7' },
              ],
            },
          },
        },
      },
    ],
  })
  const linuxInfo = {
    seccomp: { unconfined: false, profileName: 'default' },
    ipcInfo: { mode: 'PRIVATE', shmSize: 64 },
  }
  const container = docker({
    type: 'MESOS',
    docker: { ...image, pullConfig: { secret: 'key' } },
    linuxInfo,
  })
  t.match(launched(appWith({ container, secrets, tty: true })).container, {
    type: 'MESOS',
    mesos: { image: { type: 'DOCKER', docker: { name: 'nginx', config: secret }, cached: false } },
    linux_info: {
      seccomp: { unconfined: false, profile_name: 'default' },
      ipc_mode: 'PRIVATE',
      shm_size: 64,
    },
    tty_info: {},
  })
  t.equal(launched(appWith()).container, undefined)
})

t.test('a volume of a CSI plugin never becomes a new one of Docker', async t => {
  const external = { provider: 'csi', name: 'v1', options: { pluginName: 'nfs', share: '/x' } }
  const volumes = [{ containerPath: '/data', mode: 'RW' as const, external }]
  t.match(launched(appWith({ container: docker({ volumes }) })).container?.volumes, [
    {
      source: {
        type: 'CSI_VOLUME',
        csi_volume: {
          plugin_name: 'nfs',
          static_provisioning: { volume_id: 'v1', volume_context: { share: '/x' } },
        },
      },
    },
  ])
})

t.test('commands, arguments, and executors of the user', async t => {
  const run = ({ cmd, ...changes }: Partial<App>) => {
    const { cmd: _cmd, ...app } = appWith(changes)
    const task = launched(cmd === undefined ? app : { ...app, cmd })
    const { environment: _environment, ...rest } = commandOf(task)
    return rest
  }
  const container = docker()
  t.same(run({ cmd: 'a b' }), { shell: true, value: 'a b' })
  t.same(run({ args: ['a', 'b'] }), { shell: false, value: 'a', arguments: ['a', 'b'] })
  t.same(run({ args: ['a', 'b'], container }), { shell: false, arguments: ['a', 'b'] })
  t.same(run({ container }), { shell: false, arguments: [] })

  const own = appWith({ executor: "/opt/it's", executorResources: { cpus: 1, mem: 50, disk: 0 } })
  const space = spaceOf('h1')
  const { command, executor } = taskOf(new Round().place(own, space))
  t.equal(command, undefined)
  t.equal(executor?.command?.value, `chmod ug+rx '/opt/it'\\''s' && exec '/opt/it'\\''s' serve`)
  t.match(executor?.resources, [
    { name: 'cpus', scalar: { value: 1 } },
    { name: 'mem', scalar: { value: 50 } },
  ])
  t.equal(space.resources.get('cpus'), 2)
})

t.test(
  'the agent runs one health check, so that a busy leader kills no healthy instance',
  async t => {
    const healthOf = (changes: Partial<App>, defaults?: Defaults) =>
      launched(appWith({ portDefinitions: [port(10_001), port(10_002)], ...changes }), defaults)
        .health_check
    const second = Number(
      environmentOf(launched(appWith({ portDefinitions: [port(1), port(2)] })))['PORT1'],
    )
    t.same(healthOf({ healthChecks: [check({ path: 'ok', portIndex: 1 })] }), {
      type: 'HTTP',
      http: { protocol: 'IPv4', scheme: 'http', port: second, path: '/ok' },
      delay_seconds: 0,
      interval_seconds: 60,
      timeout_seconds: 20,
      grace_period_seconds: 300,
      consecutive_failures: 1000,
    })
    const zero = { maxConsecutiveFailures: 0 }
    t.match(healthOf({ healthChecks: [check({ protocol: 'HTTPS', port: 443, ...zero })] }), {
      http: { scheme: 'https', port: 443, path: '/' },
      consecutive_failures: 0xffff_ffff,
    })
    t.match(
      healthOf({
        healthChecks: [check(), check({ protocol: 'MESOS_TCP', ipProtocol: 'IPv6' })],
      }),
      { type: 'TCP', tcp: { protocol: 'IPv6' }, delay_seconds: 15, consecutive_failures: 1000 },
    )
    t.match(healthOf({ healthChecks: [check({ protocol: 'MESOS_TCP', ...zero })] }), {
      consecutive_failures: 0xffff_ffff,
    })
    const commands = ['a', 'b'].map(value =>
      check({ protocol: 'COMMAND', command: { value }, intervalSeconds: value === 'a' ? 9 : 5 }),
    )
    t.match(healthOf({ healthChecks: [check(), ...commands] }), {
      type: 'COMMAND',
      command: { shell: true, value: '(a\n) && (b\n)' },
      interval_seconds: 5,
      timeout_seconds: 40,
    })
    t.match(healthOf({ healthChecks: commands.slice(0, 1) }), { command: { value: 'a' } })
    t.equal(healthOf({}), undefined)
    t.equal(healthOf({ healthChecks: [check()], executor: '/mine' }), undefined)
  },
)

t.test('the leader checks containers where others reach them', async t => {
  const alone = { ...mapping(82), hostPort: undefined as never }
  const app = appWith({
    ...bridge(mapping(80), mapping(81, { name: 'admin' }), alone),
    healthChecks: [check({ portIndex: 1 })],
  })
  const result = new Round().place(app, spaceOf('h1'))
  t.equal(taskOf(result).health_check, undefined, 'agents do not reach into Docker networks')
  const { instance } = placed(result)
  const [first, second] = instance.ports
  t.same(addressToCheck(app, app.healthChecks[0]!, instance), { host: 'h1', port: second })
  t.same(addressToCheck(app, { portName: 'admin' }, instance), { host: 'h1', port: second })
  t.same(addressToCheck(app, {}, instance), { host: 'h1', port: first })
  t.same(addressToCheck(app, { port: 9 }, instance), { host: 'h1', port: 9 })
  t.equal(addressToCheck(app, { portIndex: 2 }, instance), undefined)
  const ipAddresses = [{ ipAddress: '172.17.0.2', protocol: 'IPv4' }]
  t.same(addressToCheck(app, { portIndex: 2 }, { ...instance, ipAddresses }), {
    host: '172.17.0.2',
    port: 82,
  })
  t.equal(addressToCheck(app, { portName: 'none' }, instance), undefined)
})

t.test('checks that only report', async t => {
  const pace = { intervalSeconds: 60, timeoutSeconds: 20, delaySeconds: 15 }
  const checkOf = (own: Partial<App['check']>) =>
    launched(appWith({ check: { ...pace, ...own }, portDefinitions: [port(1)] })).check
  t.match(checkOf({ http: { path: '/x', portIndex: 0 } }), {
    type: 'HTTP',
    http: { port: /^31/, path: '/x' },
    interval_seconds: 60,
  })
  t.match(checkOf({ tcp: { port: 5 } }), { type: 'TCP', tcp: { port: 5 } })
  t.match(checkOf({ exec: { command: { shell: 'true' } } }), {
    type: 'COMMAND',
    command: { command: { shell: true, value: 'true' } },
  })
})
