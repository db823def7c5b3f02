// Challenges, tokens and URLs of image registries, and which of Docker's credentials are for them.

import t from 'tap'
import { isUrl } from '../../../../src/agent/containers/images/flags.ts'
import {
  credentialsFor,
  parseChallenges,
  tokenIn,
} from '../../../../src/agent/containers/images/registry-auth.ts'
import {
  validateRegistryUrl,
  resolveRemote,
} from '../../../../src/agent/containers/images/registry-url.ts'

const base64 = (text: string): string => Buffer.from(text).toString('base64')

t.test('finds credentials by host in old and new config formats', async t => {
  const auth = base64('me:secret')
  const of = (config: unknown, host = 'r.example') => credentialsFor(config, host)
  const cases: [unknown, string | undefined, string?][] = [
    [{ auths: { 'https://index.docker.io/v1/': { auth } } }, auth, 'registry-1.docker.io'],
    [{ auths: { 'docker.io': { auth } } }, undefined],
    [{ auths: { 'r.example': { auth } } }, undefined, 'docker.io'],
    [
      { auths: { 'r.example:5000': { username: 'me', password: 'secret' } } },
      auth,
      'r.example:5000',
    ],
    [{ auths: { 'http://r.example/v2': { auth } } }, auth],
    [{ auths: { 'r.example': { username: 'me' } } }, undefined],
    [{ auths: { 'r.example': { password: 'secret' } } }, undefined],
    [{ auths: { 'r.example': { auth: base64('token') } } }, undefined],
    [{ auths: { 'r.example': { auth: null }, 'https://r.example': { auth } } }, auth],
    [{ auths: { 'r.example': { auth } } }, undefined, 'r.example:5000'],
    [{ 'r.example': { auth, email: 'x' } }, auth],
    [{ auths: {}, 'r.example': { auth } }, undefined],
    [{ credsStore: 'x', HttpHeaders: {} }, undefined],
    [{}, undefined],
  ]
  for (const [config, found, host] of cases)
    t.equal(of(config, host), found, JSON.stringify(config))
  for (const config of [{ auths: { x: 1 } }, null, 'x']) {
    const message = "the credentials are not in the format of Docker's config.json"
    t.throws(() => of(config), { code: 'invalid_value', message })
  }
})

t.test('parses quoted and unquoted challenge parameters', async t => {
  const bearer = { scheme: 'bearer', params: { realm: 'https://x/t', service: 's', scope: 'q"q' } }
  const basic = { scheme: 'basic', params: { realm: 'a, b' } }
  const cases: [string, object[]][] = [
    ['Basic realm="a, b", Bearer realm="https://x/t",service=s,Scope="q\\"q"', [basic, bearer]],
    ['Negotiate', [{ scheme: 'negotiate', params: {} }]],
    ['Negotiate, Basic realm = "a, b"', [{ scheme: 'negotiate', params: {} }, basic]],
    ['realm="x" Basic', [{ scheme: 'basic', params: {} }]],
    ['Basic realm=', [{ scheme: 'basic', params: { realm: '' } }]],
    ['="', []],
    ['Basic ="x", Bearer', [{ scheme: 'bearer', params: {} }]],
    ['Basic realm="a, b" ? Bearer', [basic]],
    ['', []],
  ]
  for (const [header, found] of cases) t.strictSame(parseChallenges(header), found, header)
})

t.test('a token must consist of visible characters', async t => {
  t.equal(tokenIn({ token: 'a', access_token: 'b' }), 'a')
  t.equal(tokenIn({ token: null, access_token: 'b' }), 'b')
  t.equal(tokenIn({ token: '!'.repeat(65_536) }).length, 65_536)
  for (const token of ['', 'a b', 'a\n', 'ü', '!'.repeat(65_537)]) {
    t.throws(() => tokenIn({ token }), { code: 'unauthenticated' }, token.slice(0, 9))
  }
  t.throws(() => tokenIn({}), { code: 'unauthenticated' })
})

t.test('validates registry URLs', async t => {
  for (const text of ['http://r.example', 'https://r.example:5000/mirror/']) {
    t.equal(validateRegistryUrl(text), undefined)
  }
  for (const [text, why] of [
    ['ftp://r.example', /is not an http or https URL/],
    ['https://', /is not an http or https URL/],
    ['https://me@r.example', /--docker_config/],
    ['https://:secret@r.example', /--docker_config/],
    ['https://r.example?a=b', /must not have a query or a fragment/],
    ['https://r.example#a', /must not have a query or a fragment/],
  ] as const) {
    t.match(validateRegistryUrl(text), why, text)
  }
})

t.test('parses registry names, and challenges with spaces', async t => {
  const baseOf = (host: string) => resolveRemote({ name: `${host}/a` }, 'http://usual.test//').base
  for (const host of ['localhost:5000', '127.10.20.30']) t.equal(baseOf(host), `http://${host}`)
  for (const host of ['my.localhost', 'localhost.test', '127.0.0.1.test', '127.x.y.z']) {
    t.equal(baseOf(host), `https://${host}`)
  }
  t.equal(baseOf('team'), 'http://usual.test')
  t.equal(resolveRemote({ name: 'app.v2' }, 'http://usual.test').repository, 'app.v2')
  for (const url of ['xhttp://r.test', 'httpss://r.test'])
    t.match(validateRegistryUrl(url), /not an http or https URL/)
  t.strictSame(['http://r', '/images/a://b'].map(isUrl), [true, false])
  const auth = btoa('a:b')
  t.equal(credentialsFor({ auths: { 'r.http://test': { auth } } }, 'r.test'), undefined)
  t.strictSame(parseChallenges('  Bearer  a  =  1 ,, b=2, X'), [
    { scheme: 'bearer', params: { a: '1', b: '2' } },
    { scheme: 'x', params: {} },
  ])
})
