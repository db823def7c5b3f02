// Each Marathon-lb label: its valid values, and the configuration lines that it produces.

import t from 'tap'
import { runSteps } from '../../../src/base/steps.ts'
import {
  type App,
  serverAddresses,
  readApps,
  servicePorts,
} from '../../../src/discovery/haproxy/apps.ts'
import { isInGroup, settingsOf } from '../../../src/discovery/haproxy/labels.ts'
import { type ProxyOptions, proxyText } from '../../../src/discovery/haproxy/config.ts'

const app = (fields: object = {}): App =>
  runSteps(readApps({ apps: [{ id: '/a', ports: [1], ...fields }] }))[0]!

/** An app with these labels for its first port. */
const labelled = (labels: Record<string, string>, fields: object = {}) => {
  const named = Object.entries(labels).map(([name, value]) => [`HAPROXY_0_${name}`, value])
  return app({ labels: Object.fromEntries(named), ...fields })
}

const textOf = (apps: App[], options: Partial<ProxyOptions> = {}) =>
  runSteps(proxyText(apps, { head: 'head\n\n', groups: ['*'], certificates: [], ...options }))
const linesOf = (...given: Parameters<typeof textOf>) =>
  textOf(...given)
    .text.trim()
    .split(/\n\s*/)

t.test("a label's whole value must be valid", async t => {
  const truth = [['TRUE', 'false'], ['yes']]
  for (const [name, [good = [], bad = []]] of Object.entries({
    MODE: [['http', 'tcp'], ['udp']],
    PORT: [
      ['1', '65535'],
      ['0', '123456', '1x'],
    ],
    BIND_ADDR: [['*', '::1', 'a-b.c'], ['']],
    BIND_OPTIONS: [['', 'alpn h2,http/1.1 ciphers !RC4:A+B@x=1'], []],
    SSL_CERT: [['/etc/a-b.pem'], ['', 'a b']],
    BALANCE: [
      ['source', 'hdr(X-User)', 'uri whole'],
      ['Source', 'hdr()', 'a b c'],
    ],
    VHOST: [
      ['a.org', 'a.org,b.org', 'a.org  ,  b.org, c'],
      ['a.org,', 'a b', 'a$,b', 'a,$b', '-m,reg,.', 'a,-f'],
    ],
    PATH: [['/', '/~a/b%20.c'], ['a']],
    STICKY: truth,
    REDIRECT_TO_HTTPS: truth,
    USE_HSTS: truth,
    ENABLED: truth,
  })) {
    const problemsOf = (value: string) => textOf([labelled({ [name]: value })]).problems
    for (const value of good) t.strictSame(problemsOf(` ${value}\n`), [], `${name}: ${value}`)
    for (const value of [...bad, `#${good[0]}`, `${good[0]}#`])
      t.strictSame(
        problemsOf(value),
        [`/a: label HAPROXY_0_${name} has an invalid value and is ignored`],
        value,
      )
  }
})

t.test('a port is served unless it is disabled or invalid', async t => {
  const portOf = (labels: Record<string, string>, servicePort = 1) =>
    settingsOf(labelled(labels), 0, servicePort, () => {})?.port
  t.strictSame(
    [portOf({ ENABLED: 'true' }), portOf({ PORT: 'x' }), portOf({ PORT: '65535' }, 0)],
    [1, 1, 65_535],
  )
  for (const port of [portOf({ ENABLED: 'False' }), portOf({}, 0), portOf({ PORT: '65536' })])
    t.equal(port, undefined)
})

const HTTP = [
  'option forwardfor',
  'http-request set-header X-Forwarded-Port %[dst_port]',
  'http-request set-header X-Forwarded-Proto https if { ssl_fc }',
]

t.test('labels for HTTP have no effect on a port for TCP', async t => {
  const tasks = [{ host: 'fd00::1', ports: [7] }]
  const wishes = { STICKY: 'True', USE_HSTS: 'true', REDIRECT_TO_HTTPS: 'true' }
  const bind = { SSL_CERT: '/c.pem', BIND_OPTIONS: 'alpn h2' }
  const lines = (labels: Record<string, string>) =>
    linesOf([labelled({ ...bind, ...labels }, { tasks })], { certificates: ['/a.pem'] })
  const common = (mode: string) => [
    ...['head', 'frontend a_1_in', 'bind *:1 ssl crt /c.pem alpn h2', `mode ${mode}`],
    ...['default_backend a_1', 'backend a_1', `mode ${mode}`, 'balance roundrobin'],
  ]
  const server = 'server fd00__1_7 [fd00::1]:7'
  t.strictSame(lines(wishes), [...common('tcp'), server])
  t.strictSame(lines({ MODE: 'http', STICKY: 'false' }), [...common('http'), ...HTTP, server])
  t.strictSame(lines({ MODE: 'http', ...wishes }), [
    ...[...common('http'), ...HTTP, 'cookie mesos_server insert indirect nocache'],
    'http-response set-header Strict-Transport-Security max-age=15768000',
    `${server} cookie fd00__1_7`,
  ])
})

t.test('HTTPS and redirects need certificates', async t => {
  const plain = labelled({ VHOST: 'b.org' }, { id: '/b', ports: [2] })
  const apps = [labelled({ VHOST: 'a.org', REDIRECT_TO_HTTPS: 'true' }), plain]
  const without = textOf(apps)
  t.strictSame(without.problems, [
    'REDIRECT_TO_HTTPS labels are ignored, because no certificate is configured',
  ])
  t.notMatch(without.text, /https_in|redirect/)
  t.ok(without.text.startsWith('head\n\nfrontend marathon_http_in\n'))
  const { problems, text } = textOf(apps, { certificates: ['/1', '/2'] })
  t.strictSame(problems, [])
  t.match(text, 'bind *:443 ssl crt /1 crt /2\n')
  t.equal(text.match(/redirect scheme/g)!.length, 1)
})

t.test('apps are sorted by id, and rules by path length', async t => {
  const apps = [
    labelled({ VHOST: 'x', PATH: '/1' }, { id: 'b/x', ports: [2] }),
    labelled({ VHOST: 'x', PATH: '/123' }, { id: 'c', ports: [3] }),
    app({ id: 'd', ports: [4] }),
    labelled({ VHOST: 'x' }, { id: 'a' }),
  ]
  const named = (word: string) =>
    linesOf(apps).flatMap(line => (line.startsWith(word) ? line.split(' ')[1]! : []))
  t.strictSame(named('backend'), ['a_1', 'b_x_2', 'c_3', 'd_4'])
  t.strictSame(named('use_backend'), ['c_3', 'b_x_2', 'a_1'])
})

t.test('an app without a group is served only by a balancer of all groups', async t => {
  t.notOk(isInGroup(app(), 0, ['external']))
  t.ok(isInGroup(labelled({ GROUP: 'a, external' }), 0, ['external']))
})

t.test('instances with an address are sorted by host and port', async t => {
  const places = (tasks: object[], fields: object = {}) =>
    serverAddresses(app({ tasks, ...fields }), 0).map(({ host, port }) => `${host}:${port}`)
  const on = (host: string, port: number, more: object = {}) => ({ host, ports: [port], ...more })
  const tasks = [on('b', 2), on('a', 3), on('c', 1), on('b', 1), on('a', 4), on('b', 3)]
  t.strictSame(places(tasks), ['a:3', 'a:4', 'b:1', 'b:2', 'b:3', 'c:1'])
  const inside = { host: 'a', ipAddresses: [{ ipAddress: '10.1.1.1' }] }
  for (const container of [undefined, {}, { portMappings: [{}] }])
    t.strictSame(places([inside], { container }), [])
  t.strictSame(
    places([{ host: 'a' }], { container: { portMappings: [{ containerPort: 80 }] } }),
    [],
  )
  const results = (...all: boolean[]) => ({ healthCheckResults: all.map(alive => ({ alive })) })
  const checked = [on('a', 1), on('b', 1, results(true, false)), on('c', 1, results(true, true))]
  t.strictSame(places(checked, { healthChecks: [{}] }), ['c:1'])
})

t.test("a container's service ports override those of its app", async t => {
  const portMappings = [{ servicePort: 5 }, { servicePort: null }]
  t.strictSame(servicePorts(app({ container: { portMappings } })), [5, 0])
  t.strictSame(servicePorts(app({ container: {} })), [1])
  t.strictSame(servicePorts(app({ ports: null })), [])
  t.throws(() => app({ tasks: [{}] }), { name: 'ValiError' })
})
