// Which app gets a port or a virtual host, and what new versions of HAProxy refuse.

import t from 'tap'
import { runSteps } from '../../../src/base/steps.ts'
import { readApps } from '../../../src/discovery/haproxy/apps.ts'
import { proxyText } from '../../../src/discovery/haproxy/config.ts'

const app = (id: string, labels: Record<string, string> = {}, fields: object = {}) => ({
  id,
  ports: [7],
  labels: Object.fromEntries(Object.entries(labels).map(([k, value]) => [`HAPROXY_0_${k}`, value])),
  ...fields,
})

function config(apps: object[], previous?: string, account?: string[]) {
  const options = { groups: ['*'], certificates: [], account }
  const { text, problems } = runSteps(proxyText(runSteps(readApps({ apps })), options, previous))
  const all = (pattern: RegExp): string[] => [...text.matchAll(pattern)].map(match => match[1]!)
  return { text, problems, all, bound: all(/default_backend (.*)/g) }
}

t.test('an app keeps its port and its virtual host', async t => {
  const [a, z] = ['/a', '/z'].map(id => app(id, { VHOST: `${id.slice(1)},x`, PATH: '/p' }))
  const both = config([a!, z!], config([z!]).text)
  t.strictSame(both.bound, ['z_7'])
  t.strictSame(both.all(/use_backend a_7 .* -i (.*?) \}/g), ['a'])
  t.strictSame(both.problems, [
    '/a: virtual host x/p is already used by /z',
    '/a: *:7 is already used by /z',
  ])
  t.equal(config([z!, a!], both.text).text, both.text)
  t.strictSame(config([a!], both.text).bound, ['a_7'])
})

t.test('without a record, the older definition gets the port', async t => {
  const since = (year: string) => ({ versionInfo: { lastConfigChangeAt: year } })
  t.strictSame(config([app('/a', {}, since('2026')), app('/z', {}, since('2025'))]).bound, ['z_7'])
})

t.test('only two different IP addresses share a port', async t => {
  const count = (a: string, b: string): number =>
    config([app('/a', { BIND_ADDR: a }), app('/b', { BIND_ADDR: b })]).bound.length
  for (const same of ['*', '0.0.0.0', '::', 'localhost', '010.0.0.1', '::ffff:10.0.0.1']) {
    t.equal(count('10.0.0.1', same), 1, same)
  }
  t.equal(count('10.0.0.1', '10.0.0.2'), 2)
  const vhost = app('/v', { VHOST: 'v' })
  t.strictSame(config([vhost, app('/a', { PORT: '80', BIND_ADDR: '0.0.0.0' })]).bound, ['v_7'])
  t.strictSame(config([app('/a', { PORT: '9090', BIND_ADDR: '127.0.0.1' })]).bound, [])
  t.strictSame(config([app('/a', { PORT: '9090' })]).bound, ['a_9090'])
  const udp = app('/a', {}, { portDefinitions: [{ protocol: 'udp' }] })
  t.strictSame(config([udp, app('/b')]).bound, ['b_7'])
})

t.test('a port that an app needs on its agents is bound only on request', async t => {
  const mapped = (servicePort: number) => ({
    container: { portMappings: [{ hostPort: 7, servicePort }] },
  })
  for (const fields of [mapped(7), { requirePorts: true }]) {
    const { bound, problems } = config([app('/db', {}, fields)], config([app('/db')]).text)
    t.strictSame(bound, [])
    t.match(problems, [/needs port 7 on its agents/])
    t.strictSame(config([app('/db', { PORT: '7' }, fields)]).bound, ['db_7'])
  }
  const apps = [app('/a'), app('/db', {}, mapped(8))]
  t.strictSame(config(apps).bound, ['db_8'])
  t.strictSame(config(apps, config([app('/a')]).text).bound, ['a_7', 'db_8'])
})

t.test('names are unique, lines are short, and host names are checked', async t => {
  const hosts = Array.from({ length: 100 }, (_, i) => `h${i}`)
  const labels = {
    HAPROXY_0_VHOST: hosts.join(),
    HAPROXY_0_BIND_ADDR: '10.0.0.1',
    HAPROXY_1_BIND_ADDR: '10.0.0.2',
  }
  const tasks = ['h', 'h', 'x backup'].map(host => ({ host, ports: [1] }))
  const { all, problems } = config([app('/a', {}, { ports: [7, 7], labels, tasks })])
  t.strictSame(all(/^\w+end (.*)/gm), ['marathon_http_in', 'a_7_in', 'a_7', 'a_7.1_in', 'a_7.1'])
  t.strictSame(all(/^ {2}server (.*)/gm), ['h_1 h:1'])
  t.match(problems, ['/a: "x backup" is not a host name'])
  t.strictSame(
    all(/ -i (.*) \}/g).map(rule => rule.split(' ').length),
    [40, 40, 20],
  )
})

t.test('the user and group are set in the global section', async t => {
  t.match(config([], '', ['user a', 'group b']).text, /^global\n {2}user a\n {2}group b\n {2}max/)
})
