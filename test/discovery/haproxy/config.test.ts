// The HAProxy configuration: its text, and the file that follows Marathon.

import { existsSync, readFileSync } from 'node:fs'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { silentLogger } from '../../../src/base/log.ts'
import { ProxyFile } from '../../../src/cli/dns/proxy-file.ts'
import { runSteps } from '../../../src/base/steps.ts'
import { type App, readApps } from '../../../src/discovery/haproxy/apps.ts'
import {
  DEFAULT_HEAD,
  type ProxyOptions,
  proxyText,
} from '../../../src/discovery/haproxy/config.ts'
import fc from '../../properties.ts'

const ALL = { groups: ['*'], certificates: [] }

const tasks = [31_002, 31_001].map(port => ({
  host: '10.0.0.1',
  ports: [port],
  healthCheckResults: [{ alive: port === 31_002 }],
}))

const app = (fields: object = {}): App =>
  runSteps(readApps({ apps: [{ id: '/shop/web', ports: [10_001], tasks, ...fields }] }))[0]!
const textOf = (apps: readonly App[], options: ProxyOptions) => runSteps(proxyText(apps, options))

const sections = (text: string): readonly string[] => text.slice(DEFAULT_HEAD.length).split('\n\n')

t.test('a service port is balanced over all instances', async t => {
  const { text, problems } = textOf([app()], ALL)
  t.strictSame(problems, [])
  t.ok(text.startsWith(DEFAULT_HEAD))
  t.equal(
    text.slice(DEFAULT_HEAD.length),
    `
frontend shop_web_10001_in
  bind *:10001
  mode tcp
  default_backend shop_web_10001

backend shop_web_10001
  mode tcp
  balance roundrobin
  server 10_0_0_1_31001 10.0.0.1:31001
  server 10_0_0_1_31002 10.0.0.1:31002
`,
  )
})

t.test("Marathon-lb's labels are applied", async t => {
  const labels = {
    HAPROXY_0_VHOST: 'Web.example.org, example.org',
    HAPROXY_0_PATH: '/shop',
    HAPROXY_0_PORT: '8000',
    HAPROXY_0_BIND_ADDR: '10.0.0.42',
    HAPROXY_0_BALANCE: 'leastconn',
    HAPROXY_0_STICKY: 'true',
    HAPROXY_0_REDIRECT_TO_HTTPS: 'true',
    HAPROXY_0_USE_HSTS: 'true',
  }
  const other = app({ id: '/all', ports: [10_002], labels: { HAPROXY_0_VHOST: 'example.org' } })
  const { text } = textOf([other, app({ labels })], { ...ALL, certificates: ['/a.pem'] })
  const [http, https, , , front, back] = sections(text)
  const rules = `
  use_backend shop_web_8000 if { hdr(host),field(1,:) -i web.example.org example.org } { path_beg /shop }
  use_backend all_10002 if { hdr(host),field(1,:) -i example.org }`
  t.equal(http, `\nfrontend marathon_http_in\n  bind *:80\n  mode http${rules}`)
  t.equal(https, `frontend marathon_https_in\n  bind *:443 ssl crt /a.pem\n  mode http${rules}`)
  t.match(front, /bind 10\.0\.0\.42:8000\n {2}mode http/)
  for (const line of [
    'balance leastconn',
    'cookie mesos_server insert',
    'Strict-Transport-Security',
    'redirect scheme https',
    'server 10_0_0_1_31001 10.0.0.1:31001 cookie 10_0_0_1_31001',
  ]) {
    t.ok(back!.includes(line), line)
  }
})

t.test('instances that fail their checks are left out, unless all do', async t => {
  const serversOf = (given: App): readonly string[] =>
    textOf([given], ALL).text.match(/(?<=^ {2})server .*/gm) ?? []
  const healthChecks = [{ protocol: 'HTTP' }]
  t.match(serversOf(app({ healthChecks })), [/^server 10_0_0_1_31002 .* check/])
  t.equal(serversOf(app({ healthChecks, tasks: tasks.slice(1) })).length, 1)
  t.equal(serversOf(app({ tasks: [{ ...tasks[0], state: 'TASK_STAGING' }] })).length, 0)
  const container = { portMappings: [{ containerPort: 80, servicePort: 10_001 }] }
  const inside = { host: '10.0.0.1', ports: [], ipAddresses: [{ ipAddress: '172.17.0.2' }] }
  t.match(serversOf(app({ container, tasks: [inside] })), [/ 172\.17\.0\.2:80$/])
})

t.test('groups divide apps among load balancers, and two apps cannot have one port', async t => {
  const labels = { HAPROXY_GROUP: 'internal', HAPROXY_1_GROUP: 'external,more' }
  const text = (groups: string[]) =>
    textOf([app({ ports: [1, 2], labels })], { ...ALL, groups }).text
  t.match(text(['external']), /bind \*:2\n/)
  t.notMatch(text(['external']), /bind \*:1\n/)
  t.match(text(['internal']), /bind \*:1\n/)
  t.notMatch(text(['none']), /backend/)
  const { problems } = textOf([app(), app({ id: '/other' })], ALL)
  t.strictSame(problems, ['/shop/web: *:10001 is already used by /other'])
})

t.test('no label can inject configuration lines', async t => {
  const names = [
    'VHOST',
    'PATH',
    'MODE',
    'BALANCE',
    'SSL_CERT',
    'BIND_ADDR',
    'BIND_OPTIONS',
    'PORT',
  ]
  const value = fc.oneof(fc.string(), fc.constantFrom('a\n  bind *:1', 'x } { always_true', '#'))
  const labels = fc.dictionary(fc.constantFrom(...names.map(name => `HAPROXY_0_${name}`)), value)
  fc.assert(
    fc.property(labels, given => {
      const { text } = textOf([app({ labels: given })], ALL)
      const firsts = text.slice(DEFAULT_HEAD.length).match(/^ *\S+/gm) ?? []
      t.ok(firsts.filter(word => word.trim() === 'bind').length <= 2)
      t.notOk(text.slice(DEFAULT_HEAD.length).includes('#'))
      t.notOk(text.includes('always_true'))
    }),
  )
})

t.test('the file follows Marathon, and stays when Marathon fails', async t => {
  const folder = t.testdir({})
  const [path, loaded] = [join(folder, 'haproxy.cfg'), join(folder, 'loaded')]
  let answer = { status: 200, apps: [app()] }
  let stream: ServerResponse | undefined
  let refused = 0
  const marathon = createServer(({ url }, response) => {
    if (url === '/v2/events') {
      stream = response
      return void response.writeHead(200).write('\r\n')
    }
    if (answer.status !== 200) refused++
    response.writeHead(answer.status).end(JSON.stringify({ apps: answer.apps }))
  })
  await new Promise<void>(resolve => marathon.listen(0, '127.0.0.1', resolve))
  t.teardown(() => {
    marathon.close()
    marathon.closeAllConnections()
  })
  const reload = `cat '${path}' >> '${loaded}'`
  const file = new ProxyFile({ path, reload, proxy: ALL, caller: {}, log: silentLogger })
  t.teardown(() => file.end())
  file.follow(`127.0.0.1:${(marathon.address() as AddressInfo).port}`)
  const until = async (holds: () => boolean): Promise<void> => {
    while (!holds()) await new Promise(resolve => setTimeout(resolve, 20))
  }
  const text = (): string => (existsSync(loaded) ? readFileSync(loaded, 'utf8') : '')
  await until(() => text().includes('backend shop_web_10001'))
  answer = { status: 503, apps: [] }
  stream!.write('data: {}\r\n\r\n')
  await until(() => refused > 0)
  t.match(readFileSync(path, 'utf8'), /backend shop_web_10001/)
  answer = { status: 200, apps: [app({ id: '/new' })] }
  stream!.write('data: {}\r\n\r\n')
  await until(() => text().includes('backend new_10001'))
  t.equal(text().match(/^global$/gm)!.length, 2, 'loaded once for each change')
  t.match(readFileSync(path, 'utf8'), /backend new_10001/)
})

t.test('a silent Marathon is polled again, and a new one is followed', async t => {
  const path = join(t.testdir({}), 'haproxy.cfg')
  const apps = new Map<number, App>()
  const start = async (id: string): Promise<string> => {
    const marathon = createServer(({ url }, response) => {
      response.writeHead(200)
      if (url === '/v2/events') return void response.write('\r\n')
      response.end(JSON.stringify({ apps: [apps.get(port)] }))
    })
    await new Promise<void>(resolve => marathon.listen(0, '127.0.0.1', resolve))
    t.teardown(() => {
      marathon.close()
      marathon.closeAllConnections()
    })
    const { port } = marathon.address() as AddressInfo
    apps.set(port, app({ id }))
    return `127.0.0.1:${port}`
  }
  const options = { path, reload: undefined, proxy: ALL, caller: {}, log: silentLogger }
  const file = new ProxyFile({ ...options, silenceMs: 50 })
  t.teardown(() => file.end())
  const hasBackend = async (name: string): Promise<void> => {
    const read = () => (existsSync(path) ? readFileSync(path, 'utf8') : '')
    while (!read().includes(`backend ${name}_10001`)) {
      await new Promise(resolve => setTimeout(resolve, 20))
    }
  }
  file.follow(await start('/first'))
  await hasBackend('first')
  for (const port of apps.keys()) apps.set(port, app({ id: '/later' }))
  await hasBackend('later')
  file.follow(await start('/next'))
  await hasBackend('next')
})
