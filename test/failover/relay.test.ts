// A standby forwards requests to the leader: what the leader receives, and what the client gets on
// failure.

import t, { type Test } from 'tap'
import { bodyText, type HttpRequest, type HttpResponse } from '../../src/actors/http.ts'
import { silentLogger } from '../../src/base/log.ts'
import { RELAY_ID, RelayActor } from '../../src/failover/relay.ts'
import { World } from '../../src/sim/world.ts'

const [LEADER, STANDBY] = ['10.0.0.1:80', '10.0.0.2:80']

function pair(t: Test, answer = Promise.resolve<HttpResponse>({ status: 201, body: 'made' })) {
  const world = new World({ log: silentLogger })
  t.teardown(() => world.stop())
  const seen: HttpRequest[] = []
  const start = (address: string) => {
    const runtime = world.start(address)
    const relay = new RelayActor({
      ...{ paths: ['/jobs'], header: 'x-leader', leader: () => LEADER },
      isOwnHost: host => host === 'standby',
      answer: request => {
        seen.push(request)
        return answer
      },
    })
    runtime.spawn(relay, RELAY_ID)
    runtime.delegate = RELAY_ID
    return runtime
  }
  const runtimes = { leader: start(LEADER), standby: start(STANDBY) }
  const ask = async (more: Partial<HttpRequest> = {}, who: keyof typeof runtimes = 'standby') => {
    await world.settle()
    const request = { method: 'GET', path: '/jobs', query: new URLSearchParams(), headers: {} }
    const response = runtimes[who].http({ ...request, body: new Uint8Array(), ...more })
    await world.advance(31_000)
    return response
  }
  return { world, seen, ask }
}

t.test('the leader sees the request as it came, and the client its answer', async t => {
  const { seen, ask } = pair(t, Promise.resolve({ status: 201, headers: { a: 'b' }, body: 'made' }))
  const [query, body] = [new URLSearchParams('x=1&x=2'), Uint8Array.of(1, 2)]
  const response = await ask({ method: 'PUT', path: '/relay/jobs/a', query, body })
  t.strictSame([response.status, bodyText(response)], [201, 'made'])
  t.match(response.headers, { a: 'b', 'x-leader': LEADER })
  const { method, path, headers } = seen[0]!
  t.strictSame([method, path, headers, [...seen[0]!.body]], ['PUT', '/jobs/a', {}, [1, 2]])
  t.equal(String(seen[0]!.query), 'x=1&x=2')
})

t.test('the leader receives the original caller and host name', async t => {
  const { seen, ask } = pair(t)
  const before = { 'x-forwarded-for': '10.9.9.9', 'x-forwarded-host': 'proxy' }
  await ask({ headers: { host: 'standby' }, clientIp: '10.1.1.1' })
  await ask({ headers: { host: 'standby', ...before }, clientIp: '10.1.1.1' })
  await ask({ headers: { host: 'other', accept: 'text/plain' } })
  t.strictSame(
    seen.map(({ headers }) => headers),
    [
      { host: LEADER, 'x-forwarded-for': '10.1.1.1', 'x-forwarded-host': 'standby' },
      {
        host: LEADER,
        'x-forwarded-for': '10.9.9.9, 10.1.1.1',
        'x-forwarded-host': 'proxy, standby',
      },
      { host: 'other', accept: 'text/plain' },
    ],
  )
})

t.test('a client that wants a stream is sent to the leader', async t => {
  const response = await pair(t).ask({
    path: '/jobs/a b',
    headers: { accept: 'text/event-stream' },
  })
  t.equal(response.headers?.['location'], `http://${LEADER}/jobs/a%20b`)
})

t.test('the status says whether the leader is not ready, slow or gone', async t => {
  const { world, ask, seen } = pair(t, new Promise(() => {}))
  t.equal((await ask({}, 'leader')).status, 503)
  t.strictSame(seen, [])
  t.equal((await ask()).status, 504)
  world.crash(LEADER)
  t.match(await ask(), { status: 502, body: `The leader, ${LEADER}, does not respond` })
})
