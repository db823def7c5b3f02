// Protection against cross-site request forgery and DNS rebinding.

import t from 'tap'
import { type HttpRequest, type Realm, text } from '../../../src/actors/http.ts'
import { rejectCrossSite } from '../../../src/actors/routes/cross-site.ts'
import { ownHosts, validateHosts } from '../../../src/actors/routes/host-names.ts'
import { A, withStage } from '../probe.ts'

const host = '10.0.0.1:5050'

t.test('non-browser and same-origin requests pass; cross-origin requests do not', t => {
  const passes = (headers: Record<string, string>) =>
    rejectCrossSite({ headers }, () => true) === undefined
  const origin = 'http://mesos.example'
  for (const [headers, expected, name] of [
    [{}, true, 'a program without any header'],
    [{ host }, true, 'curl and frameworks'],
    [{ host, 'sec-fetch-site': 'same-origin', origin: 'https://proxy.example' }, true, 'https'],
    [{ host, 'sec-fetch-site': 'none' }, true, 'an address that somebody typed'],
    [{ host, 'sec-fetch-site': 'cross-site' }, false, 'another site'],
    [{ host, 'sec-fetch-site': 'same-site' }, false, 'another port of this machine'],
    [{ host, 'sec-fetch-site': 'cross-site', 'x-requested-with': 'x' }, false, 'with a header'],
    [{ host, origin: `http://${host}` }, true, 'the page, over plain http'],
    [{ host: 'Mesos.example:80', origin }, true, 'a port that browsers leave out'],
    [{ host, origin }, false, 'another origin, over plain http'],
    [{ host, origin: 'http://10.0.0.1' }, false, 'another port'],
    [{ host, origin: 'null' }, false, 'a page without an origin'],
    [{ origin }, false, 'no host to compare with'],
    [{ host, origin, 'x-forwarded-host': 'a.example, mesos.example' }, true, 'two proxies'],
    [{ host, origin, 'x-forwarded-host': 'a.example' }, false, 'a proxy for another name'],
    [{ host, origin, 'x-requested-with': 'mesos' }, true, 'the page, behind a silent proxy'],
  ] as const) {
    t.equal(passes(headers), expected, name)
  }
  t.end()
})

t.test('a page may change something only under a name of this server', t => {
  const isOwn = ownHosts(['Node-7', 'mesos.example.', '.dev.example'])
  for (const [name, expected] of [
    ['10.0.0.1:5050', true],
    ['[::1]:5050', true],
    ['localhost:5050', true],
    ['mesos.localhost', true],
    ['node-7', true],
    ['MESOS.example.:5050', true],
    ['a.dev.example', true],
    ['dev.example', false],
    ['evil-dev.example', false],
    ['node-7.evil.example:5050', false],
    ['10.0.0.1.evil.example', false],
    ['localhost.evil.example', false],
    ['1.2.3.400', false],
    ['', false],
  ] as const) {
    t.equal(isOwn(name), expected, name)
    const page = { host: name, origin: `http://${name}`, 'x-requested-with': 'mesos' }
    t.equal(rejectCrossSite({ headers: page }, isOwn) === undefined, expected, `http://${name}`)
    const typed = { host: name, 'sec-fetch-site': 'none' }
    t.equal(rejectCrossSite({ headers: typed }, isOwn) === undefined, expected, `typed: ${name}`)
    t.equal(rejectCrossSite({ headers: { host: name } }, isOwn), undefined, `a program: ${name}`)
  }
  t.ok(ownHosts(['*'])('any.example'))

  const host = 'evil.example:5050'
  const headers = { host, origin: `http://${host}`, 'x-forwarded-host': '10.0.0.1:5050' }
  t.match(String(rejectCrossSite({ headers }, isOwn)?.body), /--allowed_hosts=evil\.example\b/)
  const proved = { host: 'a.example', origin: 'https://a.example', 'sec-fetch-site': 'same-origin' }
  t.equal(
    rejectCrossSite({ headers: proved }, isOwn),
    undefined,
    'a proxy has proved the name by https',
  )
  const { 'sec-fetch-site': _, ...unproved } = proved
  t.ok(rejectCrossSite({ headers: unproved }, isOwn), 'a form of an https page that leads here')
  t.end()
})

t.test('--allowed_hosts accepts only host names', t => {
  t.equal(validateHosts(['mesos.example', '.example', '*', 'a']), undefined)
  for (const wrong of ['http://a.example', 'a.example:80', '*.example', 'a b', '.', '-']) {
    t.match(validateHosts(['a.example', wrong]), `'${wrong}' is not a host name`)
  }
  t.end()
})

t.test('only requests that may change something are refused', async t => {
  await withStage(t, async ({ world, probe, runtime }) => {
    const realms: readonly Realm[] = ['open', 'readonly', 'readwrite', 'scheduler']
    probe(
      A,
      {
        initialize: self => {
          for (const realm of realms) self.route(`/${realm}`, '', () => text(200, ''), realm)
        },
      },
      'x',
    )
    await world.settle()
    const status = async (method: string, path: string) => {
      const request: HttpRequest = {
        method,
        path,
        query: new URLSearchParams(),
        headers: { host, 'sec-fetch-site': 'cross-site' },
        body: new Uint8Array(),
      }
      const answer = runtime(A).http(request)
      await world.settle()
      return (await answer).status
    }
    const all = (method: string) => Promise.all(realms.map(realm => status(method, `/x/${realm}`)))
    t.strictSame(await all('GET'), [200, 200, 200, 200])
    t.strictSame(await all('POST'), [200, 200, 403, 403])
    t.equal(await status('GET', '/logging/toggle'), 403, 'a GET may change something, too')
    t.equal(await status('GET', '/metrics/snapshot'), 200)
  })
})
