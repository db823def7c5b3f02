// Parts of a definition as they are stored: with their defaults, and with all that was given.

import t, { type Test } from 'tap'
import { changeApp } from '../../../src/services/definition/change.ts'
import type { ReadOptions } from '../../../src/services/definition/options.ts'
import { readApp } from '../../../src/services/definition/read.ts'
import { appOf } from '../reconcile/samples.ts'
import { BRIDGE, check as times, HOST, port } from './sample.ts'

const OPTIONS: ReadOptions = {
  role: 'data',
  network: 'usual',
  features: new Set(['secrets', 'external_volumes']),
}
const read = (fields: object) => readApp({ id: 'a', cmd: 'x', ...fields }, OPTIONS)
const secrets = { s: { source: 'vault' } }

/** Given fields, and stored ones. Without these, the given fields are stored as they are. */
type Case = readonly [given: object, stored?: object]

function check(t: Test, cases: readonly Case[]): void {
  for (const [given, stored = given] of cases) {
    const app: Readonly<Record<string, unknown>> = read(given).app
    const found = Object.keys(stored).map(name => [name, app[name]])
    t.strictSame(Object.fromEntries(found), stored, JSON.stringify(given))
  }
}

t.test('values from templates get their types', async t => {
  check(t, [
    [
      { tty: 'true', requirePorts: 'false' },
      { tty: true, requirePorts: false },
    ],
    [{ env: { A: true, B: 1 } }, { env: { A: 'true', B: '1' } }],
    [{ resourceLimits: { cpus: '2' } }, { resourceLimits: { cpus: 2 } }],
    [{ killSelection: 'oldest_first' }, { killSelection: 'OLDEST_FIRST' }],
    [{ constraints: [['a', 'unique', '']] }, { constraints: [['a', 'UNIQUE']] }],
  ])
})

t.test('executors, files and residency', async t => {
  const file = { executable: false, cache: false }
  const uris = { 'a.tgz': true, 'a.tar.bz2': true, 'a.zip.sig': false, azip: false }
  check(t, [
    [{ executor: '/own' }, { executorResources: { cpus: 0.1, mem: 32, disk: 10 } }],
    [{ executor: '//cmd' }, { executorResources: undefined }],
    [{ executorResources: { cpus: 1, mem: 2, disk: 3 } }],
    [{ fetch: [{ uri: 'a' }] }, { fetch: [{ uri: 'a', extract: true, ...file }] }],
    [{ fetch: [{ uri: 'a', extract: false, executable: true, cache: true, destPath: 'b' }] }],
    [
      { uris: Object.keys(uris) },
      { fetch: Object.entries(uris).map(([uri, extract]) => ({ uri, extract, ...file })) },
    ],
    [{ secrets, env: { A: { secret: 's' } } }],
    [
      { residency: {} },
      { residency: { relaunchEscalationTimeoutSeconds: 3600, taskLostBehavior: 'WAIT_FOREVER' } },
    ],
    [
      {
        residency: {
          relaunchEscalationTimeoutSeconds: 1,
          taskLostBehavior: 'RELAUNCH_AFTER_TIMEOUT',
        },
      },
    ],
    [{ unreachableStrategy: 'disabled', backoffFactor: 2, maxLaunchDelaySeconds: 9 }],
    [
      { unreachableStrategy: { inactiveAfterSeconds: 5 } },
      { unreachableStrategy: { inactiveAfterSeconds: 5, expungeAfterSeconds: 5 } },
    ],
  ])
})

t.test('checks', async t => {
  const usual = { intervalSeconds: 60, timeoutSeconds: 20, delaySeconds: 15 }
  const own = { intervalSeconds: 3, timeoutSeconds: 2, delaySeconds: 1 }
  const command = { value: 'true' }
  const portDefinitions = [{ port: 0, protocol: 'tcp', name: 'http-api', labels: {} }]
  const ready = {
    name: 'readinessCheck',
    protocol: 'HTTP',
    path: '/',
    portName: 'http-api',
    intervalSeconds: 30,
    timeoutSeconds: 10,
    httpStatusCodesForReady: [200],
    preserveLastResponse: false,
  }
  const others = { name: 'a', protocol: 'HTTPS', path: '/a', httpStatusCodesForReady: [204] }
  check(t, [
    [
      { healthChecks: [{}, { port: 80 }, { command }] },
      {
        healthChecks: [
          times({ protocol: 'HTTP', portIndex: 0 }),
          times({ protocol: 'HTTP', port: 80 }),
          times({ protocol: 'COMMAND', command }),
        ],
      },
    ],
    [{ healthChecks: [times({ protocol: 'TCP', portIndex: 0, ipProtocol: 'IPv6', ...own })] }],
    [{ check: { tcp: { port: 1 } } }, { check: { tcp: { port: 1 }, ...usual } }],
    [{ check: { http: { path: '/a', portIndex: 0 }, ...own } }],
    [{ check: { exec: { command: { shell: 'true' } }, ...own } }],
    [{ portDefinitions, readinessChecks: [{}] }, { readinessChecks: [ready] }],
    [{ portDefinitions, readinessChecks: [{ ...ready, ...others, preserveLastResponse: true }] }],
  ])
})

t.test('containers and volumes', async t => {
  const docker = { image: 'a', forcePullImage: false, privileged: false, parameters: [] }
  const mesos = (...volumes: object[]) => ({ container: { type: 'MESOS', volumes } })
  const at = { containerPath: 'a', mode: 'RW' }
  const external = { provider: 'csi', name: 'v', size: 1, options: { a: 'b' }, shared: true }
  const disk = { type: 'mount', size: 1, profileName: 'fast', constraints: [] }
  const careful = { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 }
  const host = { ...at, hostPath: '/a' }
  check(t, [
    [
      { container: { docker: { image: 'a' } } },
      { container: { type: 'DOCKER', docker, volumes: [] } },
    ],
    [
      {
        secrets,
        container: {
          type: 'MESOS',
          linuxInfo: { a: 1 },
          volumes: [{ containerPath: 'a', secret: 's' }],
          docker: { ...docker, forcePullImage: true, pullConfig: { secret: 's' } },
        },
      },
    ],
    [mesos({ ...at, mode: 'RO', external })],
    [mesos(host, { ...at, external }), { upgradeStrategy: careful }],
    [
      mesos({ ...at, persistent: { size: 1, profileName: 'fast' } }),
      mesos({ ...at, persistent: disk }),
    ],
    [mesos({ ...at, persistent: { ...disk, maxSize: 2, constraints: [['path', 'LIKE', 'a']] } })],
    [mesos(host, { ...at, persistent: disk }), { unreachableStrategy: 'disabled' }],
  ])
})

t.test('networks and their ports', async t => {
  const mapped = (...portMappings: object[]) => ({
    container: { type: 'MESOS', portMappings, volumes: [] },
  })
  const labels = { a: 'b' }
  const { hostPort: _, ...inner } = port(80, { name: 'web', protocol: 'udp,tcp' }) as {
    hostPort: number
  }
  const discovery = { ports: [{ number: 80, name: 'web', protocol: 'tcp,udp' }] }
  check(t, [
    [{ networks: [] }, { networks: HOST }],
    [{ networks: [{ labels: {} }] }, { networks: [{ mode: 'container', name: 'usual' }] }],
    [
      { ipAddress: { networkName: 'n', labels, discovery } },
      { networks: [{ mode: 'container', name: 'n', labels }], ...mapped(inner) },
    ],
    [
      { ipAddress: { networkName: 'n' }, container: { docker: { image: 'a', network: 'BRIDGE' } } },
      { networks: BRIDGE },
    ],
    [
      { networks: BRIDGE, requirePorts: true },
      { requirePorts: false, ...mapped(port(0)) },
    ],
    [{ networks: BRIDGE, ports: [5] }, mapped(port(0, { servicePort: 5 }))],
    [
      { networks: BRIDGE, portDefinitions: [{ port: 5 }, { port: 6 }], ...mapped(port(80)) },
      mapped(port(80), port(0, { servicePort: 6 })),
    ],
    [{ networks: BRIDGE, ...mapped() }],
    [{ portDefinitions: [{ port: 1, protocol: 'udp', name: 'a', labels }] }],
  ])
})

t.test('mappings in host mode are warned of where they stand', async t => {
  const warned = (container: object) =>
    read({ container: { docker: { image: 'a' }, ...container } }).warnings.map(({ path }) => path)
  t.strictSame(warned({ portMappings: [{}] }), ['/container/portMappings'])
  t.strictSame(warned({ docker: { image: 'a', portMappings: [{}] } }), [
    '/container/docker/portMappings',
  ])
  t.strictSame(warned({ portMappings: [] }), [])
})

t.test(
  'twenty unknown fields get a suggestion, and read-only fields are accepted only at the top level',
  async t => {
    const healthChecks = Array.from({ length: 21 }, () => ({ pth: '/' }))
    const { warnings } = read({ ['x'.repeat(41)]: 1, healthChecks })
    t.equal(warnings.filter(({ message }) => message.endsWith('did you mean path?')).length, 20)
    t.match(read({ healthChecks: [{ version: 1, toString: 1 }], tasks: [] }).warnings, {
      0: { path: '/healthChecks(0)/version' },
      1: { path: '/healthChecks(0)/toString' },
      length: 2,
    })
  },
)

t.test('a change keeps ports, networks and strategies that it does not name', async t => {
  const change = (own: object, given: object) => {
    const { version, versionInfo } = appOf()
    const app = { ...read(own).app, version, versionInfo }
    const changed = changeApp(app, given, { ...OPTIONS, partial: true })
    return 'app' in changed ? changed.app : undefined
  }
  const owns = [
    { ports: [5], uris: ['a'], unreachableStrategy: { inactiveAfterSeconds: 5 } },
    { networks: BRIDGE, container: { docker: { image: 'a' }, portMappings: [port(80)] } },
    { container: { docker: { image: 'a' } }, upgradeStrategy: { maximumOverCapacity: 0.5 } },
  ]
  for (const own of owns)
    t.strictSame(change(own, { mem: 5, version: null }), read({ ...own, mem: 5 }).app)
  const volumes = [{ containerPath: 'a', persistent: { size: 1 } }]
  const [plain, resident] = [
    { container: { type: 'MESOS' } },
    { container: { type: 'MESOS', volumes } },
  ]
  t.strictSame(change(plain, resident), read(resident).app)
  t.strictSame(change(resident, plain), read(plain).app)
  t.strictSame(change({ networks: BRIDGE }, { networks: [] })?.networks, HOST)
})

t.test('unknown fields are found in values that may be a text or an object', async t => {
  t.match(read({ unreachableStrategy: { inactiveAfter: 5 } }).warnings, [
    { path: '/unreachableStrategy/inactiveAfter' },
  ])
})
