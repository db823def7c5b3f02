import t from 'tap'
import { Authentication } from '../../../src/actors/routes/authentication.ts'
import { Credentials } from '../../../src/actors/routes/credentials.ts'

t.test('an Authorization header has one scheme and one token, with any spacing', async t => {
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

t.test('only a file of names and secrets is reported as the legacy format', async t => {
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
