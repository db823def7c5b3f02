// The app fields that each service key maps to.

import t from 'tap'
import type { ComposeOptions } from '../../src/compose/compose.ts'
import { appIn, read, service } from './files.ts'

const app = (keys: string, rest = '', more: Partial<ComposeOptions> = {}) =>
  appIn(service(keys, rest, more))
const MESOS = { containerizer: 'mesos' } as const

const COMMON = {
  id: '/shop/web',
  instances: 1,
  cpus: 0.1,
  mem: 128,
  taskKillGracePeriodSeconds: 10,
  upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 1 },
}
const IMAGE = {
  ...COMMON,
  resourceLimits: { mem: 'unlimited' },
  networks: [{ mode: 'container/bridge' }],
  container: { type: 'DOCKER', docker: { image: 'x' }, portMappings: [] },
}
const COMMAND = { ...COMMON, cmd: 'run', networks: [{ mode: 'host' }], portDefinitions: [] }

t.test('a service gets no field that it does not ask for', async t => {
  t.strictSame(app('image: x'), IMAGE)
  t.strictSame(app('image: x, command: ~, entrypoint: ~, pull_policy: missing'), IMAGE)
  t.strictSame(app('image: x, deploy: {mode: replicated, placement: {}}'), IMAGE)
  t.strictSame(app('command: run'), COMMAND)
  t.strictSame(app('image: x, user: me', '', MESOS), {
    ...COMMON,
    user: 'me',
    networks: IMAGE.networks,
    container: { ...IMAGE.container, type: 'MESOS' },
  })
})

t.test('simple keys become fields', async t => {
  const cases: readonly (readonly [string, object])[] = [
    ['stop_grace_period: 0s', { taskKillGracePeriodSeconds: 0 }],
    ['stop_grace_period: 1500ms', { taskKillGracePeriodSeconds: 2 }],
    ['deploy: {restart_policy: {delay: 1m}}', { backoffSeconds: 60 }],
    [
      'deploy: {mode: global}',
      {
        labels: { MARATHON_ON_EVERY_AGENT: 'true' },
        upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 0 },
      },
    ],
    ['labels: [a=b=c, d], deploy: {labels: {e: f}}', { labels: { a: 'b=c', d: '', e: 'f' } }],
    ['user: me', { user: 'me' }],
    ['cpus: 12.25, mem_limit: 1g', { cpus: 12.25, mem: 1024 }],
    ['mem_reservation: 64m', { mem: 64 }],
    ['mem_reservation: 64m, mem_limit: 1g', { mem: 64, resourceLimits: { mem: 1024 } }],
    [
      'cpus: 2, deploy: {resources: {reservations: {cpus: 1}}}',
      { cpus: 1, resourceLimits: { cpus: 2 } },
    ],
    ['deploy: {resources: {reservations: {cpus: 1}}}', { cpus: 1 }],
    [
      'x-marathon: {gpus: 1, tty: true, env: {A: ~, B: 1x}}',
      { gpus: 1, tty: true, env: { A: null, B: '1x' } },
    ],
  ]
  for (const [keys, fields] of cases)
    t.strictSame(app(`command: run, ${keys}`), { ...COMMAND, ...fields }, keys)
})

t.test('true and false have three spellings each', async t => {
  const docker = (word: string) => app(`image: x, privileged: ${word}`).container?.docker
  for (const word of ['true', 'Yes', 'ON'])
    t.strictSame(docker(word), { image: 'x', privileged: true }, word)
  for (const word of ['False', 'no', 'off']) t.strictSame(docker(word), { image: 'x' }, word)
  t.strictSame(app('image: x, pull_policy: always').container?.docker, {
    image: 'x',
    forcePullImage: true,
  })
})

t.test(
  'variables come from the service, then from later files, then from earlier ones',
  async t => {
    const files: Record<string, string> = { one: 'A=1\nB=1\nC=1', two: 'A=2\nB=2' }
    const more = {
      readFile: (path: string) => files[path],
      variables: (name: string) => (name === 'SET' ? 'outside' : undefined),
    }
    const keys = 'image: x, env_file: [one, {path: two}], environment: {A: own, SET: ~, UNSET: ~}'
    t.strictSame(app(keys, '', more).env, { A: 'own', SET: 'outside', B: '2', C: '1' })
    t.strictSame(app('image: x, environment: [SET, UNSET, E=]', '', more).env, {
      SET: 'outside',
      E: '',
    })
  },
)

t.test('commands without an image, and entry points', async t => {
  const command = (keys: string) => {
    const { cmd, args } = app(keys)
    return cmd ?? args
  }
  t.strictSame(command('command: [a, b c]'), ['a', 'b c'])
  t.equal(command('command: b "c d", entrypoint: a'), "a b 'c d'")
  t.strictSame(app('image: x, entrypoint: []').container?.docker?.parameters, [
    { key: 'entrypoint', value: '' },
  ])
})

t.test("keys become options of Docker under Docker's names", async t => {
  const cases: readonly (readonly [string, ...string[]])[] = [
    ['cap_add: [A, B], cap_drop: ALL', 'cap-add A', 'cap-add B', 'cap-drop ALL'],
    ['cgroup: host, cgroup_parent: p', 'cgroupns host', 'cgroup-parent p'],
    ['cpuset: 0-3, pids_limit: 9', 'cpuset-cpus 0-3', 'pids-limit 9'],
    ['devices: [/dev/a], device_cgroup_rules: [c 1]', 'device /dev/a', 'device-cgroup-rule c 1'],
    ['dns: [a], dns_opt: [b], dns_search: [c]', 'dns a', 'dns-option b', 'dns-search c'],
    ['domainname: a, hostname: b, mac_address: c', 'domainname a', 'hostname b', 'mac-address c'],
    ['extra_hosts: ["a:10.0.0.1", "b=::1"]', 'add-host a:10.0.0.1', 'add-host b:::1'],
    ['extra_hosts: {a: 10.0.0.1}', 'add-host a:10.0.0.1'],
    ['group_add: [mail], userns_mode: host', 'group-add mail', 'userns host'],
    [
      'init: true, read_only: true, stdin_open: true',
      'init true',
      'read-only true',
      'interactive true',
    ],
    ['ipc: host, pid: host, uts: host', 'ipc host', 'pid host', 'uts host'],
    ['mem_swappiness: 0, memswap_limit: 1g', 'memory-swappiness 0', 'memory-swap 1g'],
    ['oom_kill_disable: true, shm_size: 1g', 'oom-kill-disable true', 'shm-size 1g'],
    ['platform: linux, runtime: runc', 'platform linux', 'runtime runc'],
    ['security_opt: [a], stop_signal: SIGINT', 'security-opt a', 'stop-signal SIGINT'],
    [
      'storage_opt: {size: 1G}, sysctls: ["a:b=1", c]',
      'storage-opt size=1G',
      'sysctl a:b=1',
      'sysctl c=',
    ],
    ['tmpfs: [/a], volumes: [{type: tmpfs, target: /b}]', 'tmpfs /a', 'tmpfs /b'],
    ['working_dir: /srv, user: me, hostname: ~', 'workdir /srv', 'user me'],
    [
      'ulimits: {a: 1, b: {soft: 2, hard: 3}, c: {soft: 4}}',
      'ulimit a=1',
      'ulimit b=2:3',
      'ulimit c=4:4',
    ],
    ['deploy: {resources: {limits: {pids: 5}, reservations: {pids: ~}}}', 'pids-limit 5'],
  ]
  for (const [keys, ...options] of cases) {
    const { docker, volumes } = app(`image: x, ${keys}`).container!
    t.strictSame(
      docker?.parameters?.map(({ key, value }) => `${key} ${value}`),
      options,
    )
    t.equal(volumes, undefined)
  }
})

t.test('placement becomes constraints', async t => {
  const constraints = (keys: string) => app(`image: x, deploy: {placement: {${keys}}}`).constraints
  t.strictSame(
    constraints(
      'constraints: ["node.hostname==a.b ", "  node.labels.my-rack  !=  r.1 ", "engine.labels.os == x y"]',
    ),
    [
      ['hostname', 'IS', 'a.b'],
      ['my-rack', 'UNLIKE', 'r\\.1'],
      ['os', 'IS', 'x y'],
    ],
  )
  t.strictSame(constraints('preferences: [{spread: node.labels.zone}], max_replicas_per_node: 2'), [
    ['zone', 'GROUP_BY'],
    ['hostname', 'MAX_PER', '2'],
  ])
  t.equal(constraints('max_replicas_per_node: ~'), undefined)
})

t.test('update_config translates to whole numbers of instances', async t => {
  const shares = (replicas: number, update: string, keys = 'image: x') =>
    Object.values(
      app(`${keys}, deploy: {replicas: ${replicas}, update_config: {${update}}}`).upgradeStrategy!,
    )
  t.strictSame(shares(3, ''), [1, 0.333334])
  t.strictSame(shares(3, 'order: stop-first'), [0.666666, 0])
  t.strictSame(shares(4, 'parallelism: 0'), [1, 1])
  t.strictSame(shares(2, 'parallelism: 5'), [1, 1])
  t.strictSame(shares(2, 'parallelism: 5, order: stop-first'), [0, 0])
  t.strictSame(shares(0, ''), [1, 1])
  t.strictSame(shares(2, '', 'image: x, network_mode: host'), [1, 0.5])
  t.strictSame(shares(2, '', 'image: x, ports: [80], expose: [81]'), [1, 0.5])
  t.strictSame(shares(2, '', 'image: x, ports: [80, {target: 81, mode: host}]'), [0.5, 0])
  t.strictSame(shares(2, '', 'command: x, network_mode: host, ports: [80]'), [1, 0.5])
})

t.test('ports of a container with a network of its own', async t => {
  const port = (containerPort: number, servicePort = 0, more = {}) => ({
    containerPort,
    hostPort: 0,
    servicePort,
    protocol: 'tcp',
    ...more,
  })
  const cases: readonly (readonly [string, ...object[]])[] = [
    ['expose: [80-81, 53/udp]', port(80), port(81), port(53, 0, { protocol: 'udp' })],
    ['expose: [80, 81], ports: ["8080:80"]', port(81), port(80, 8080)],
    ['ports: [80, 80]', port(80)],
    ['ports: ["1:80", "2:80"]', port(80, 1), port(80, 2)],
    ['ports: ["8000-8005:80"]', port(80, 8000)],
    ['ports: ["0.0.0.0::80-81"]', port(80), port(81)],
    ['ports: [{target: 80}, {target: 81, mode: ingress}]', port(80), port(81)],
    ['ports: [{target: 80, mode: host}]', port(80, 0, { hostPort: 80 })],
    [
      'ports: [{target: 53, published: 54, protocol: udp, name: dns-1}]',
      port(53, 54, { protocol: 'udp', name: 'dns-1' }),
    ],
    ['ports: [{target: 80, name: Web}, {target: 81, name: web!}]', port(80), port(81)],
  ]
  for (const [keys, ...ports] of cases)
    t.strictSame(app(`image: x, ${keys}`).container?.portMappings, ports, keys)
})

t.test('ports of a service on the host network', async t => {
  t.strictSame(app('command: run, ports: [80, "8080:81", {target: 82, name: api}]'), {
    ...COMMAND,
    portDefinitions: [
      { port: 0, protocol: 'tcp' },
      { port: 8080, protocol: 'tcp' },
      { port: 0, protocol: 'tcp', name: 'api' },
    ],
  })
  t.strictSame(app('command: run, ports: [{target: 80, mode: host}]').portDefinitions, [
    { port: 80, protocol: 'tcp' },
  ])
  t.strictSame(app('image: x, network_mode: host, ports: ["8080:80"]'), {
    ...IMAGE,
    upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 0 },
    networks: [{ mode: 'host' }],
    portDefinitions: [{ port: 80, protocol: 'tcp' }],
    requirePorts: true,
    container: { type: 'DOCKER', docker: { image: 'x' } },
  })
})

t.test('a service joins only networks that agents have', async t => {
  const rest = 'networks: {own: ~, a: {external: true}, b: {external: true, name: net-b}}'
  const networks = (names: string) => app(`image: x, networks: ${names}`, rest).networks
  t.strictSame(networks('[own, default]'), IMAGE.networks)
  t.strictSame(networks('[own, a]'), [{ mode: 'container', name: 'a' }])
  t.strictSame(networks('{b: ~}'), [{ mode: 'container', name: 'net-b' }])
})

t.test('volumes of the agent, of a driver, and directories', async t => {
  const rest = `volumes:
  plain: ~
  tiny: {name: Small_one, driver_opts: {size: 1k, type: ext4}}
  far: {driver: nfs, name: share, driver_opts: {server: a}}
  near: {driver: nfs}`
  const persistent = (containerPath: string, size: number, name = containerPath) => ({
    containerPath,
    mode: 'RW',
    persistent: { type: 'root', size, name },
  })
  const external = (name: string, more = {}) => ({
    provider: 'dvdi',
    name,
    options: { 'dvdi/driver': 'nfs', ...more },
  })
  const mounts = '["plain:/a", "plain:/b:ro", {source: tiny, target: /c}, "far:/d", "near:/e"]'
  const { container } = app(`image: x, volumes: ${mounts}`, rest)
  t.strictSame(container?.volumes, [
    persistent('plain', 1024),
    { containerPath: '/a', mode: 'RW', hostPath: 'plain' },
    { containerPath: '/b', mode: 'RO', hostPath: 'plain' },
    persistent('tiny', 1, '/Small_one'),
    { containerPath: '/c', mode: 'RW', hostPath: 'tiny' },
    { containerPath: '/d', mode: 'RW', external: external('share', { server: 'a' }) },
    { containerPath: '/e', mode: 'RW', external: external('near') },
  ])
  t.strictSame(app('command: run, volumes: [/lost, {source: /a, target: /b, read_only: true}]'), {
    ...COMMAND,
    container: { type: 'MESOS', volumes: [{ containerPath: '/b', mode: 'RO', hostPath: '/a' }] },
  })
})

t.test('health checks have the defaults of Docker', async t => {
  const checks = (keys: string) => app(`image: x, healthcheck: {${keys}}`).healthChecks
  const check = {
    protocol: 'COMMAND',
    command: { value: 'a | b' },
    delaySeconds: 0,
    intervalSeconds: 30,
    timeoutSeconds: 30,
    maxConsecutiveFailures: 3,
  }
  t.strictSame(checks('test: a | b, disable: ~'), [check])
  t.strictSame(checks('test: [CMD-SHELL, a |, b]'), [check])
  t.strictSame(checks('test: [CMD, a, b c]'), [
    { ...check, command: { value: "a 'b c'", arguments: ['a', 'b c'] } },
  ])
  t.strictSame(checks('test: a, interval: 0s, timeout: 0s, retries: 0'), checks('test: a'))
  t.strictSame(checks('test: a | b, interval: 5s, timeout: 2s, retries: 7, start_period: 1m'), [
    {
      ...check,
      intervalSeconds: 5,
      timeoutSeconds: 2,
      maxConsecutiveFailures: 7,
      gracePeriodSeconds: 60,
    },
  ])
  t.strictSame(checks('test: a | b, interval: 5ms, timeout: 1ms'), [
    { ...check, intervalSeconds: 1, timeoutSeconds: 1 },
  ])
  t.equal(checks('test: a, disable: true'), undefined)
})

t.test('each dependency is named once', async t => {
  const dependencies = (keys: string) =>
    appIn(read(`services: {web: {image: x, ${keys}}, My_DB: {image: x}, b: {image: x}}`))
      .dependencies
  t.strictSame(dependencies('depends_on: {My_DB: ~, b: {required: false}}'), ['/shop/my-db'])
  t.strictSame(dependencies('depends_on: [b], links: [b, "My_DB:x"]'), ['/shop/b', '/shop/my-db'])
})

t.test('the project is named by the caller, by the file or by its directory', async t => {
  const id = (rest: string, more = {}) => service('image: x', rest, more).group?.id
  t.equal(id('name: file', { project: 'given' }), '/given')
  t.equal(id('name: file'), '/file')
  t.equal(id('', { directory: '.-My  Shop.v2-.' }), '/my-shop.v2')
})

t.test('profiles choose services', async t => {
  const source = `services:
  x-template: {image: x}
  always: {image: x, profiles: []}
  a: {image: x, profiles: [one, two]}
  b: {image: x, profiles: three}
x-other: {image: x}`
  const ids = (more = {}) => read(source, more).group?.apps.map(({ id }) => id?.slice(6))
  t.strictSame(ids(), ['always'])
  t.strictSame(ids({ profiles: ['two'] }), ['always', 'a'])
  t.strictSame(ids({ profiles: ['*'] }), ['always', 'a', 'b'])
})
