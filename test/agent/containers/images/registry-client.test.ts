// The registry client, with a mocked HTTP client.

import { Readable } from 'node:stream'
import t from 'tap'
import { httpRegistry } from '../../../../src/agent/containers/images/registry.ts'
import { parseReference } from '../../../../src/agent/containers/spec/image-reference.ts'
import type { WebClient } from '../../../../src/agent/containers/transfer/client.ts'
import { sha256 } from './image-files.ts'
import { PretendedTime } from '../../fake-host.ts'

/** A registry whose web client answers as a test says. Nothing is sent anywhere. */
function asking(url: string, config?: unknown) {
  type Given = { status?: number; headers?: object; body?: string }
  const asked: {
    url: string
    accept: unknown
    authorization: unknown
    check: (url: URL) => void
  }[] = []
  const answers: Given[] = []
  const bodies: Readable[] = []
  const web = {
    without: () => web,
    get: async (
      at: URL,
      {
        headers,
        authorization,
        check,
      }: { headers: { accept?: string }; authorization: unknown; check: () => void },
    ) => {
      asked.push({ url: at.href, accept: headers.accept, authorization, check })
      const { status = 200, body = '', headers: given = {} } = answers.shift() ?? { status: 404 }
      bodies.push(Readable.from([Buffer.from(body)]))
      return { status, text: String(status), headers: given, body: bodies.at(-1) }
    },
  }
  const registry = httpRegistry({ url, web: web as unknown as WebClient, config })
  const find = async (own?: unknown) =>
    (await registry.find(parseReference('app:1'), { stop: AbortSignal.any([]), config: own }))!
  const challenge = (text: string): Given => ({
    status: 401,
    headers: { 'www-authenticate': text },
  })
  return { asked, answers, bodies, find, challenge }
}

t.test("requests a token with the image's credentials, or else the agent's", async t => {
  const time = new PretendedTime(t)
  const auths = (host: string, login: string) => ({ auths: { [host]: { auth: btoa(login) } } })
  const { asked, answers, bodies, find, challenge } = asking(
    'https://r.test',
    auths('r.test', 'agent:x'),
  )
  const bearer = challenge('Basic, Bearer realm="https://t.test/token",scope="all"')
  for (const [own, login] of [
    [auths('r.test', 'own:x'), 'own:x'],
    [auths('other.test', 'own:x'), 'agent:x'],
  ] as const) {
    answers.push(bearer, { body: '{"token":"t"}' }, { status: 401 })
    await t.rejects((await find(own)).manifest('amd64'), { code: 'forbidden' })
    const [first, token, second] = asked.splice(0)
    t.match(token, { url: /^https:\/\/t\.test\/token\?scope=all$/, accept: 'application/json' })
    t.strictSame(
      [token!.authorization, second!.authorization],
      [`Basic ${btoa(login)}`, 'Bearer t'],
    )
    t.match(first!.accept, /oci\.image\.index.*docker\.distribution\.manifest\.v2/)
    t.doesNotThrow(() => first!.check(new URL('https://elsewhere.test')))
    t.throws(
      () => first!.check(new URL('http://elsewhere.test')),
      /redirects to 'elsewhere.test' without TLS/,
    )
  }
  for (const [given, why] of [
    [[bearer, { body: 'token' }], /^the token of 't.test' is not JSON$/],
    [[bearer, { status: 500 }], /failed to get a token/],
    [[challenge('Negotiate')], /scheme is not supported$/],
    [[{ status: 401 }], /scheme is not supported$/],
    [[challenge('Negotiate, Basic'), { status: 416 }], /failed to download .*: HTTP 416$/],
  ] as const) {
    answers.push(...given)
    await t.rejects((await find()).manifest('amd64'), why)
  }
  await t.rejects((await find()).stream('sha256:0'), { code: 'not_found' })
  t.ok(
    bodies.every(({ destroyed }) => destroyed),
    'no answer stays open',
  )
  t.strictSame(time.due, [])
})

t.test('a layer is limited to the size in its manifest', async t => {
  const { asked, answers, find } = asking('http://r.test')
  const config = JSON.stringify({
    rootfs: { type: 'layers', diff_ids: [sha256('a'), sha256('b')] },
  })
  const layers = [
    { digest: sha256('four'), size: 4 },
    { digest: sha256('seven'), size: 4 },
  ]
  answers.push(
    { body: JSON.stringify({ config: { digest: sha256(config) }, layers }) },
    { body: config },
  )
  const image = await find()
  await image.manifest('amd64')
  t.match(asked[1], { url: `http://r.test/v2/app/blobs/${sha256(config)}`, accept: '*/*' })
  t.doesNotThrow(() => asked[0]!.check(new URL('http://elsewhere.test')))
  const read = async (body: string): Promise<string> => {
    answers.push({ body })
    return (await (await image.stream(sha256(body)))!.toArray()).join('')
  }
  t.equal(await read('four'), 'four')
  await t.rejects(read('seven'), { code: 'too_large' })
})
