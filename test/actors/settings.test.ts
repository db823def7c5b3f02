// What operators give and get at a server's edges: flags of trust and HTTP, headers with credentials, and the page of help.

import t from 'tap'
import { bodyText } from '../../src/actors/http.ts'
import { Authentication } from '../../src/actors/routes/authentication.ts'
import { Credentials } from '../../src/actors/routes/credentials.ts'
import { help } from '../../src/actors/routes/help.ts'
import { authenticationFlags, httpFlags } from '../../src/actors/routes/http-flags.ts'
import { processTrustFlags } from '../../src/actors/trust/trust-flags.ts'
import { parseFlags } from '../../src/base/flags.ts'

const FLAGS = { ...processTrustFlags, ...httpFlags, ...authenticationFlags }
const parsed = (...argv: string[]) => parseFlags(FLAGS, { argv, env: {}, readFile: () => '' })

t.test('a short secret is refused without being shown, and so is a URL for a host', async t => {
  for (const name of ['cluster_secret', 'old_cluster_secret']) {
    const result = parsed(`--${name}=sesame`)
    t.match(result, { ok: false, errors: [new RegExp(name)] })
    t.notMatch(JSON.stringify(result), /sesame/)
  }
  t.notOk(parsed('--allowed_hosts=http://proxy/').ok)
  t.match(parsed('--allowed_hosts=proxy', '--authenticate_http'), {
    values: {
      allowed_hosts: ['proxy'],
      authenticate_http_readwrite: true,
      http_authenticators: 'basic',
    },
  })
})

t.test('a header with credentials has one scheme, one word, and any blanks', async t => {
  const authentication = new Authentication()
  authentication.install({
    server: 'mesos-master',
    closed: new Set(['readonly']),
    credentials: new Credentials('{"credentials":[{"principal":"a","secret":"b"}]}'),
    isOperator: token => token === 'token',
  })
  const passes = (authorization: string): boolean => {
    const request = {
      method: 'GET',
      path: '/',
      query: new URLSearchParams(),
      headers: { authorization },
      body: new Uint8Array(),
    }
    return 'request' in authentication.check(request, 'readonly', false)
  }
  for (const [scheme, word] of [
    ['Basic', btoa('a:b')],
    ['Bearer', 'token'],
  ] as const) {
    for (const header of [`${scheme} ${word}`, `${scheme.toUpperCase()}  ${word}  `])
      t.ok(passes(header), header)
    for (const header of [`x${scheme} ${word}`, `${scheme} ${word} x`, `${scheme}${word}`])
      t.notOk(passes(header), header)
  }
})

t.test('only a file of names and secrets is taken for the form that Mesos once read', async t => {
  const isOld = (text: string): boolean => {
    try {
      void new Credentials(text)
      return false
    } catch (error) {
      return (error as Error).message.includes("'principal secret'")
    }
  }
  for (const text of ['ops sesame', '  ops \t sesame  ', 'one\nops sesame\nthree'])
    t.ok(isOld(text), text)
  for (const text of ['sesame', 'one two three', '"ops" sesame', ' {\nops sesame'])
    t.notOk(isOld(text), text)
})

t.test('help is sorted, and shows the texts of actors as text', async t => {
  const endpoints = ['/c', '/', '/b'].map(name => ({ name, help: '<b> & "c"' }))
  const processes = ['m', 'z', 'a'].map(id => ({ id, endpoints }))
  const page = bodyText(help(processes, '/help', new URLSearchParams()))
  t.strictSame(
    [...page.matchAll(/<h3><a href="(.*?)"/g)].map(([, path]) => path),
    ['a', 'm', 'z'].flatMap(id => [`/${id}`, `/${id}/b`, `/${id}/c`]),
  )
  t.match(page, '&lt;b&gt; &amp; &quot;c&quot;')
})
