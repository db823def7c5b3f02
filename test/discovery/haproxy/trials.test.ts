// Apps and hosts for which HAProxy would reject its configuration, or route wrongly.

import { existsSync, readFileSync } from 'node:fs'
import { createServer, type ServerResponse } from 'node:http'
import { join } from 'node:path'
import t from 'tap'
import { silentLogger } from '../../../src/base/log.ts'
import { runSteps } from '../../../src/base/steps.ts'
import { ProxyFile } from '../../../src/cli/dns/proxy-file.ts'
import { type App, readApps } from '../../../src/discovery/haproxy/apps.ts'
import { proxyText } from '../../../src/discovery/haproxy/config.ts'
import { Trials } from '../../../src/discovery/haproxy/trials.ts'
import { listen } from '../../agent/web-servers.ts'
import { withoutPauses } from '../../cli/in-process.ts'

const ALL = { groups: ['*'], certificates: [] }
const WRONG = { labels: { HAPROXY_0_BALANCE: 'leastcon' } }

const at = (port: number) => ({ tasks: [{ host: '10.0.0.1', ports: [port] }] })
const app = (id: string, port: number, more: object = {}): App =>
  runSteps(readApps({ apps: [{ id, ports: [port], ...at(31_000), ...more }] }))[0]!
const textOf = (...apps: App[]) => runSteps(proxyText(apps, ALL))

t.test('an app that HAProxy refuses does not hold back the others', async t => {
  withoutPauses(t, 1_000)
  const folder = t.testdir({})
  const [path, loaded] = [join(folder, 'haproxy.cfg'), join(folder, 'loaded')]
  let apps = [app('/web', 1)]
  let stream: ServerResponse | undefined
  const marathon = createServer(({ url }, response) => {
    if (url === '/v2/events') (stream = response).writeHead(200).write('\r\n')
    else response.end(JSON.stringify({ apps }))
  })
  const reload = `! grep -q leastcon '${path}' && cp '${path}' '${loaded}'`
  const file = new ProxyFile({ path, reload, proxy: ALL, caller: {}, log: silentLogger })
  t.teardown(() => file.end())
  file.follow(`127.0.0.1:${await listen(t, marathon)}`)
  const until = async (text: string): Promise<void> => {
    while (!existsSync(loaded) || !readFileSync(loaded, 'utf8').includes(text))
      await new Promise(resolve => setTimeout(resolve, 5))
  }
  await until('backend web_1')
  apps = [app('/bad', 2, WRONG), app('/good', 3), app('/web', 1, at(31_001))]
  stream!.write('data: {}\r\n\r\n')
  await until('backend good_3')
  t.match(readFileSync(loaded, 'utf8'), '10.0.0.1:31001')
  t.notMatch(readFileSync(path, 'utf8'), 'leastcon', 'HAProxy could start with the file')
})

t.test('a refused change leaves an app as it was, with its present instances', async t => {
  const trials = new Trials()
  trials.choose([app('/web', 1)], 0)
  trials.loaded()
  const changed = [app('/web', 1, { ...WRONG, ...at(31_001) })]
  t.strictSame(trials.choose(changed, 0), changed)
  trials.failed(0)
  t.strictSame(trials.choose(changed, 1_000), [app('/web', 1, at(31_001))])
  trials.loaded()
  t.strictSame(
    [trials.refused, trials.isDue(59_000), trials.isDue(60_000)],
    [['/web'], false, true],
  )
  t.strictSame(trials.choose(changed, 60_000), changed)
})

t.test('while every reload fails, no app is blamed', async t => {
  const trials = new Trials()
  trials.choose([], 0)
  trials.loaded()
  const apps = [app('/web', 1)]
  for (const nowMs of [0, 1_000]) {
    trials.choose(apps, nowMs)
    trials.failed(nowMs)
  }
  trials.choose(apps, 2_000)
  trials.loaded()
  t.strictSame([trials.refused, trials.isDue(2_000)], [[], true])
  t.strictSame(trials.choose(apps, 3_000), apps)
})

t.test('an app that has stopped loading can be fixed by new labels', async t => {
  const trials = new Trials()
  const withCertificate = (file: string) => [
    app('/web', 1, { labels: { HAPROXY_0_SSL_CERT: file } }),
  ]
  const [gone, misspelt, right] = ['/gone.pem', '/nwe.pem', '/new.pem'].map(withCertificate)
  const fails = (apps: readonly App[], nowMs: number): readonly App[] => {
    const chosen = trials.choose(apps, nowMs)
    trials.failed(nowMs)
    return chosen
  }
  trials.choose(gone!, 0)
  trials.loaded()
  fails(gone!, 0)
  t.strictSame(fails(misspelt!, 1_000), misspelt)
  t.strictSame(fails(misspelt!, 2_000), gone)
  t.strictSame(fails(right!, 60_000), gone, 'one such trial a minute')
  t.strictSame(
    trials.choose([...right!, app('/new', 2)], 61_000),
    right,
    'a new app cannot be the fix',
  )
  trials.loaded()
  t.strictSame([trials.refused, trials.isDue(61_000)], [[], true])
})

t.test('a low limit of open files does not keep HAProxy from starting', async t => {
  t.match(textOf().text, /^ {2}no strict-limits$/m)
})

t.test('port 80 has one frontend', async t => {
  const named = { labels: { HAPROXY_0_VHOST: 'example.org' } }
  const both = textOf(app('/shop', 80), app('/web', 1, named))
  t.equal(both.text.match(/bind \*:80$/gm)!.length, 1)
  t.strictSame(both.problems, ['/shop: port 80 is reserved for virtual hosts'])
  t.match(textOf(app('/shop', 80)).text, 'frontend shop_80')
})

t.test("a port that is not mapped to the agent is reached at the container's address", async t => {
  const portMappings = [
    { containerPort: 80, servicePort: 1 },
    { containerPort: 81, hostPort: 0, servicePort: 2 },
  ]
  const tasks = [{ host: 'agent', ports: [80, 31_000], ipAddresses: [{ ipAddress: '10.1.0.2' }] }]
  const more = { networks: [{ mode: 'container' }], container: { portMappings }, tasks }
  const servers = textOf(app('/web', 1, more)).text.match(/(?<=^ {2}server \S+ )\S+/gm)
  t.strictSame(servers, ['10.1.0.2:80', 'agent:31000'])
})
