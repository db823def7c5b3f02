// mesos-dns: its flags, its sockets, the servers that it asks about other names, and how it follows masters and Marathon.

import { createSocket, Socket as Datagrams } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { type Logger, silentLogger } from '../../src/base/log.ts'
import { VERSION } from '../../src/base/version.ts'
import { framed, listenForQueries } from '../../src/cli/dns/dns-sockets.ts'
import { followMasters } from '../../src/cli/dns/master-feed.ts'
import { ProxyFile } from '../../src/cli/dns/proxy-file.ts'
import { forwardTo } from '../../src/cli/dns/resolvers.ts'
import { dnsCommand } from '../../src/cli/servers/dns.ts'
import { listen, serve } from '../agent/web-servers.ts'
import { agent, task } from '../discovery/events.ts'
import { replace } from './here.ts'
import { begin, errorsOf, heldPauses, running, until } from './running.ts'
import { failureOf } from './scripted.ts'

const ip = '127.0.0.1'

t.test('which flags of mesos-dns are refused', async t => {
  const errors = (...argv: string[]) => errorsOf(dnsCommand, '--master=m:1', ...argv)
  for (const right of [
    '--domain=a.b --ttl=0 --ip_sources=netinfo,host --timeout=60',
    '--resolvers=10.0.0.2,10.0.0.3:5353 --port=65535 --http_port=0',
    '--haproxy=/x --reload=true --marathon=m:1 --haproxy_certs=/a/b-c.pem,d_e',
    '--haproxy=/x',
  ]) {
    t.strictSame(errors(...right.split(' ')), [], right)
  }
  for (const [wrong, said] of [
    ['--domain=Mesos', "'Mesos' is not a lower-case domain name"],
    ['--domain=', '--domain'],
    ['--ip_sources=host,docker', "'docker' is not one of"],
    ['--resolvers=10.0.0.2,dns.example', "'dns.example' is not an IP address or IP:port"],
    ['--resolvers=dns.example:53', 'is not an IP address or IP:port'],
    ['--resolvers=10.0.0.2:0', 'is not an IP address or IP:port'],
    ['--marathon=m', "'m' is not host:port"],
    [
      '--haproxy_certs=/a,/b c',
      'paths may contain only letters, digits and the characters _ . / -',
    ],
    ['--reload=true', "Flag '--reload' requires '--haproxy'."],
    ['--ttl=86401', '--ttl'],
    ['--timeout=0', '--timeout'],
    ['--port=65536', '--port'],
    ['--http_port=65536', '--http_port'],
  ] as const) {
    t.match(errors(wrong), { length: 1, 0: said }, wrong)
  }
})

/** A log that keeps the fields of its warnings. */
function warningLog() {
  const warnings: unknown[] = []
  const log = { ...silentLogger, warn: (fields: unknown) => void warnings.push(fields) } as Logger
  return { log, warnings: () => warnings.splice(0) }
}

/** A master that sends what the test tells it to. Who follows it rests for ever when the test has ended. */
async function master(t: Test) {
  const nextPause = heldPauses(t, ms => ms === 100)
  const made = { leader: { leading: true } as object, status: 200, asked: [] as IncomingMessage[] }
  let stream: ServerResponse | undefined
  const { host: address } = new URL(
    await serve(t, (request, response) => {
      if (request.method === 'GET') return void response.end(JSON.stringify(made.leader))
      made.asked.push(request)
      if (made.status !== 200) return void response.writeHead(made.status).end()
      response.flushHeaders()
      stream = response
    }),
  )
  const send = async (event: object): Promise<void> => {
    await until(() => stream)
    const text = JSON.stringify(event)
    stream!.write(`${text.length}\n${text}`)
  }
  /** Resolves with the pause that the follower then makes. */
  const hangUp = async () => {
    await until(() => stream)
    stream!.end()
    stream = undefined
    return nextPause()
  }
  t.teardown(async () => void (stream && (await hangUp())))
  return Object.assign(made, { address, send, hangUp, nextPause })
}

t.test(
  'the leading master is followed again and again, and troubles are told once a while',
  async t => {
    const leader = await master(t)
    const { log, warnings } = warningLog()
    let nowMs = 0
    t.capture(Date, 'now', () => nowMs)
    const seen: unknown[] = []
    const inputs = {
      leaderChanged: (known: object) => void seen.push(known),
      masterEvent: ({ type }: { type: string }) => void seen.push(type),
    }
    const { address } = leader
    leader.leader = {}
    void followMasters({ master: address, caller: { principal: 'ann', secret: 'x' }, log, inputs })
    for (const event of [{ type: 'HEARTBEAT' }, { type: 5 }, { type: 6 }, { type: 'OTHER' }])
      await leader.send(event)
    let pause = await leader.hangUp()
    t.strictSame(seen.splice(0), [
      { leader: address, masters: [], reportsHealth: false },
      'HEARTBEAT',
      'OTHER',
    ])
    t.match(leader.asked[0], {
      url: '/api/v1?health=true',
      headers: { authorization: `Basic ${btoa('ann:x')}` },
    })
    t.match(warnings(), {
      length: 2,
      0: { reason: /5/ },
      1: { reason: 'the leading master closed the connection' },
    })

    leader.status = 401
    pause.end()
    pause = await leader.nextPause()
    t.strictSame(warnings(), [])
    nowMs = 30_000
    pause.end()
    pause = await leader.nextPause()
    t.strictSame(warnings(), [
      { reason: `The master at ${address} requires authentication.`, suppressed: 1 },
    ])

    const port = Number(address.split(':')[1])
    const self = { hostname: 'localhost', port, pid: `master@${address}` }
    Object.assign(leader, {
      status: 200,
      leader: { leading: true, leader: self, masters: [address] },
    })
    pause.end()
    await leader.send({ type: 5 })
    await leader.hangUp()
    t.strictSame(seen, [{ leader: address, masters: [address], reportsHealth: true }])
    t.match(warnings(), [{ suppressed: 1 }])
  },
)

const subscribed = (...pages: string[]) => ({
  type: 'SUBSCRIBED',
  subscribed: {
    get_state: {
      get_tasks: { tasks: [task('a', { name: '1web' })] },
      get_agents: { agents: [agent('S1')] },
      get_frameworks: {
        frameworks: pages.map((webui_url, i) => ({
          framework_info: {
            id:
              i === 0
                ? (task('a') as { framework_id: object }).framework_id
                : { value: `other${i}` },
            name: 'marathon',
            webui_url,
          },
        })),
      },
    },
  },
})

async function names(t: Test, ...argv: string[]) {
  const leader = await master(t)
  const followed: string[] = []
  replace(t, ProxyFile.prototype, 'follow', (address: string) => followed.push(address))
  const server = await running(
    t,
    dnsCommand,
    `--master=${leader.address}`,
    '--http_port=0',
    ...argv,
  )
  const dns = new Resolver({ timeout: 20_000, tries: 1 })
  const port = await server.portOf(1)
  dns.setServers([`${ip}:${port}`])
  const addressesOf = (name: string) =>
    dns.resolve4(name, { ttl: true }).catch(({ code }: { code: string }) => code)
  const know = async (event: object, domain: string): Promise<void> => {
    await leader.send(event)
    await until(async () => (await addressesOf(`ns1.${domain}`)) !== 'ESERVFAIL')
  }
  return { ...server, followed, addressesOf, know }
}

t.test('mesos-dns answers for the tasks of its master, and tells HAProxy of Marathon', async t => {
  const { read, know, addressesOf, followed, stop, listens } = await names(t, '--haproxy=/unused')
  await know(
    subscribed(
      'https://secure:1',
      'x http://odd:1',
      'http://a b',
      'http://first:1/ui',
      'http://second:1',
    ),
    'mesos',
  )
  t.strictSame(await addressesOf('1web.marathon.mesos'), [{ address: '10.0.0.1', ttl: 1 }])
  t.strictSame(await addressesOf('ns1.mesos'), [{ address: ip, ttl: 1 }])
  t.equal(await addressesOf('a.example'), 'EREFUSED')
  t.match(await read('/v1/version'), { Version: VERSION })
  t.match(await read('/v1/config'), {
    ip_sources: /autoip.*host/,
    haproxy_groups: /\*/,
    timeout: 5,
  })
  await until(() => followed.length > 0)
  t.strictSame([...new Set(followed)], ['first:1'])
  t.equal(await stop(), 0)
  t.notOk(listens())
})

t.test('the flags of mesos-dns decide about names, other servers and Marathon', async t => {
  // The same question with the bit of an answer, and the code for a name that does not exist.
  const other = await byDatagrams(t, asked => [asked.fill(0x81, 2, 3).fill(0x83, 3, 4)])
  const flags = ['--domain=home', '--ttl=9', '--enforce_rfc952', `--resolvers=${ip}:${other.port}`]
  const { know, addressesOf, followed } = await names(
    t,
    ...flags,
    '--haproxy=/unused',
    '--marathon=given:1',
  )
  await know(subscribed('http://first:1'), 'home')
  t.strictSame(await addressesOf('web.marathon.home'), [{ address: '10.0.0.1', ttl: 9 }])
  t.equal(await addressesOf('a.example'), 'ENOTFOUND')
  t.strictSame(followed, ['given:1'])
  const own = [
    `--master=${ip}:${await listen(t, createServer())}`,
    '--http_port=0',
    `--port=${other.port}`,
    `--resolvers=${ip}:${(await byDatagrams(t, () => [])).port},${ip}:${other.port}`,
  ]
  t.equal(
    await begin(dnsCommand, `--ip=${ip}`, '--quiet', ...own).catch(failureOf),
    "invalid_value: Flag '--resolvers' includes this server, which would forward queries to itself.",
  )
})

/** A DNS server over UDP that gives these answers to each question. */
async function byDatagrams(t: Test, answers: (asked: Buffer) => readonly Uint8Array[]) {
  const socket = createSocket('udp4')
  socket.on('message', (asked, { port, address }) => {
    for (const answer of answers(asked)) socket.send(answer, port, address)
  })
  await new Promise<void>(resolve => socket.bind(0, ip, resolve))
  t.teardown(() => socket.close())
  return { ip, port: socket.address().port }
}

/** A DNS server over TCP. */
async function byStream(t: Test, answer: (socket: Socket) => unknown) {
  return {
    ip,
    port: await listen(
      t,
      createServer(socket => socket.setNoDelay().once('data', () => answer(socket))),
    ),
  }
}

const message = (first: number, second: number, bytes = 12) =>
  Buffer.from([first, second, ...new Uint8Array(bytes - 2)])
const LONG_MS = 60_000

t.test(
  'only an answer to the question counts, and the next server is asked if there is none',
  async t => {
    const asked = message(1, 2, 20)
    const right = message(1, 2)
    const forgeries = [message(1, 2, 11), message(9, 2), message(1, 9)]
    const noisy = await byDatagrams(t, () => [...forgeries, right])
    t.strictSame(await forwardTo([noisy], LONG_MS)(asked, 'udp'), right)
    const silent = await byDatagrams(t, () => [])
    await t.rejects(forwardTo([silent, silent], 1)(asked, 'udp'), { message: 'no answer' })

    const slow = await byStream(t, async socket => {
      const bytes = Buffer.concat([framed(right), Buffer.from('more')])
      for (const [from, to] of [
        [0, 1],
        [1, 13],
        [13, 99],
      ]) {
        socket.write(bytes.subarray(from, to))
        await new Promise(resolve => setTimeout(resolve, 2))
      }
    })
    const exact = await byStream(t, socket => socket.write(framed(right)))
    const gone = await byStream(t, socket => socket.end())
    let isClosed = false
    const wrong = await byStream(t, socket =>
      socket.on('close', () => (isClosed = true)).write(framed(forgeries[1]!)),
    )
    t.strictSame(await forwardTo([slow], LONG_MS)(asked, 'tcp'), right)
    t.strictSame(await forwardTo([gone, wrong, exact], LONG_MS)(asked, 'tcp'), right)
    await until(() => isClosed)
    await t.rejects(forwardTo([wrong, gone], LONG_MS)(asked, 'tcp'), { message: 'no answer' })
    await t.rejects(forwardTo([gone, wrong], LONG_MS)(asked, 'tcp'), { message: 'not an answer' })
  },
)

t.test('no more than 500 questions are passed on at once', async t => {
  const silent = await byDatagrams(t, () => [])
  // No socket is opened, and each question waits for its time limit.
  replace(t, Datagrams.prototype, 'connect', () => {})
  const forward = forwardTo([silent], 1)
  const ask = () => forward(message(1, 2), 'udp').catch((error: Error) => error.message)
  const ends = await Promise.all(Array.from({ length: 501 }, ask))
  t.strictSame(ends.slice(499), ['no answer', 'too many concurrent queries'])
  t.equal(await ask(), 'no answer')
})

t.test('questions that are too long get no answer', async t => {
  const asked: string[] = []
  const server = await listenForQueries({ ip, port: 0 }, (bytes, by, reply) => {
    asked.push(`${by} ${bytes.length}`)
    reply(Buffer.from('ok'))
  })
  t.teardown(() => server.close())
  const datagrams = createSocket('udp4')
  t.teardown(() => datagrams.close())
  for (const bytes of [4_097, 4_096]) datagrams.send(new Uint8Array(bytes), server.port, ip)
  t.equal(String((await once(datagrams, 'message'))[0]), 'ok')
  const socket = connect({ host: ip, port: server.port })
  t.teardown(() => socket.destroy())
  for (const bytes of [0, 4_094]) {
    socket.write(framed(new Uint8Array(bytes)))
    t.strictSame([...(await once(socket, 'data'))[0]], [0, 2, ...Buffer.from('ok')])
  }
  socket.write(framed(new Uint8Array(4_095)).subarray(0, 2))
  await once(socket.resume(), 'close')
  t.strictSame(asked, ['udp 4096', 'tcp 0', 'tcp 4094'])
})

t.test('a port that cannot be had is refused with the reason', async t => {
  const taken = await byDatagrams(t, () => [])
  const refusal = () => listenForQueries(taken, () => {}).catch(failureOf)
  t.equal(await refusal(), `conflict: Another DNS server is listening on ${ip}:${taken.port}.`)
  let code = 'EACCES'
  replace(t, Datagrams.prototype, 'bind', function (this: Datagrams) {
    this.emit('error', Object.assign(new Error('no'), { code }))
  })
  t.equal(await refusal(), `forbidden: No permission to listen on port ${taken.port}.`)
  code = 'EADDRNOTAVAIL'
  t.equal(await refusal(), `unavailable: Cannot listen on ${ip}:${taken.port}: no`)
})

t.test('HAProxy is reloaded once for each change, and again if that failed', async t => {
  const nextPause = heldPauses(t)
  let nowMs = 0
  t.capture(Date, 'now', () => nowMs)
  const app = (id: string) => ({ id, ports: [10_001], tasks: [] })
  const marathon = { status: 200, apps: [app('/web')], takesMs: 0 }
  const asked: IncomingMessage[] = []
  let events: ServerResponse | undefined
  const url = await serve(t, (request, response) => {
    asked.push(request)
    if (request.url === '/v2/events') return void (events = response).write('\n')
    nowMs += marathon.takesMs
    response.writeHead(marathon.status).end(JSON.stringify({ apps: marathon.apps }))
  })
  const dir = t.testdir({ reloads: '' })
  const path = join(dir, 'haproxy.cfg')
  const reload = `cd ${dir}; if test -e broken; then cat broken >&2; exit 1; fi; printf x >> reloads`
  const { log, warnings } = warningLog()
  const caller = { principal: 'ann', secret: 'x' }
  const file = new ProxyFile({
    path,
    reload,
    proxy: { groups: ['*'], certificates: [] },
    caller,
    log,
  })
  t.teardown(() => file.end())
  const { host } = new URL(url)
  file.follow(host)
  file.follow(host)
  let pause = await nextPause()
  const state = () => [pause.ms, readFileSync(join(dir, 'reloads'), 'utf8').length, ...warnings()]
  /** The pause after the next look, the number of reloads so far, and the warnings. `isTold`: an event comes first. */
  const look = async (change: Partial<typeof marathon>, isTold = true) => {
    Object.assign(marathon, change)
    pause.end()
    if (isTold) events!.write('\n')
    pause = await nextPause()
    return state()
  }
  t.strictSame(state(), [1_000, 1])
  const authorization = `Basic ${btoa('ann:x')}`
  t.match(asked, {
    length: 2,
    0: { headers: { accept: 'text/event-stream', authorization } },
    1: { headers: { authorization } },
  })
  t.strictSame(await look({}), [100, 1])
  t.strictSame(await look({ takesMs: 50 }), [200, 1], 'looking takes a fifth of the time')
  t.strictSame(await look({ takesMs: 400 }), [1_000, 1])
  t.strictSame(await look({ takesMs: 0, status: 503 }), [
    1_000,
    1,
    { path, reason: `Marathon at ${host} returned HTTP 503` },
  ])
  t.strictSame(await look({}, false), [1_000, 1])

  nowMs += 30_000
  writeFileSync(join(dir, 'broken'), ' bad line\n')
  t.strictSame(await look({ status: 200, apps: [app('/new')] }, false), [
    1_000,
    1,
    { path, reason: "'--reload' failed: bad line", suppressed: 1 },
  ])
  t.match(readFileSync(path, 'utf8'), 'backend new_10001')
  nowMs += 30_000
  writeFileSync(join(dir, 'broken'), '')
  t.match(await look({}, false), [
    1_000,
    1,
    { problems: '/new: HAProxy rejects its labels or ports' },
    { reason: /^'--reload' failed: Command failed/ },
  ])
  rmSync(join(dir, 'broken'))
  t.strictSame(await look({}, false), [1_000, 2], 'first without the new app')
  t.strictSame(await look({}, false), [1_000, 3], 'which was not to blame')
  t.match(readFileSync(path, 'utf8'), 'backend new_10001')

  t.match(await look({ apps: [app('/new'), app('/other')] }), {
    length: 3,
    2: { problems: /10001/ },
  })
  t.equal((await look({})).length, 2, 'a problem is told once')
  t.equal((await look({ apps: [app('/new')] })).length, 2)
  const closed = once(events!, 'close')
  let isNextAsked = false
  const next = await serve(t, () => (isNextAsked = true))
  file.follow(new URL(next).host)
  await closed
  ;(await nextPause()).end()
  await until(() => isNextAsked)
  file.end()
  t.equal((await nextPause()).ms, 1_000, 'its end closes the connection')
})
