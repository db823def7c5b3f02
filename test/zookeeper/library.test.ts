// The client library against a misbehaving server: it must neither crash nor hang.

import { createServer, type Server, type Socket } from 'node:net'
import t from 'tap'
import { Frames, openSession } from '../../src/zookeeper/library.ts'
import {
  type Session,
  type SessionEvents,
  type SessionOptions,
  ZooKeeperError,
} from '../../src/zookeeper/session.ts'
import fc from '../properties.ts'
import { KEPT, wireZooKeeper } from './wire-zookeeper.ts'

/** A frame's length, and its content. */
const frame = (content: Buffer): Buffer =>
  Buffer.concat([Buffer.from([0, 0, content.length >> 8, content.length & 255]), content])

/** Version, timeout, session's id and password. */
const CONNECTED = frame(
  Buffer.concat([
    Buffer.from([0, 0, 0, 0, 0, 0, 0x0f, 0xa0]),
    Buffer.from('0011223344556677', 'hex'),
    Buffer.from([0, 0, 0, 16]),
    Buffer.alloc(16),
  ]),
)

/** A reply to the first request: xid, zxid, error, and what follows. */
const reply = (error: number, body: Buffer = Buffer.alloc(0)): Buffer => {
  const header = Buffer.alloc(16)
  header.writeInt32BE(error, 12)
  return frame(Buffer.concat([header, body]))
}

async function against<T>(
  answers: (socket: Socket) => void,
  use: (session: Session, server: Server) => Promise<T>,
  options: Partial<SessionOptions> = {},
  listeners: Partial<SessionEvents> = {},
): Promise<T> {
  const sockets = new Set<Socket>()
  const server = createServer(socket => {
    sockets.add(socket)
    socket.on('error', () => {})
    answers(socket)
  })
  await new Promise<void>(done => server.listen(0, '127.0.0.1', done))
  const { port } = server.address() as { port: number }
  const events = { connected: () => {}, ended: () => {}, changed: () => {}, ...listeners }
  const servers = [`127.0.0.1:${port}`]
  const session = openSession({ servers, timeoutMs: 4_000, ...options }, events)
  try {
    return await use(session, server)
  } finally {
    session.abandon()
    for (const socket of sockets) socket.destroy()
    await new Promise(done => server.close(done))
  }
}

/** Answers the greeting, then the first request with `bytes`; on later connections nothing more than the greeting. */
function saying(...chunks: Buffer[]): (socket: Socket) => void {
  let isFirst = true
  return socket => {
    let requests = 0
    socket.on('data', () => {
      if (++requests === 1) socket.write(CONNECTED)
      else if (isFirst) {
        isFirst = false
        for (const chunk of chunks) socket.write(chunk)
      }
    })
  }
}

t.test('a malformed reply counts as a lost connection', async t => {
  const wrong: Record<string, Buffer> = {
    'an error that nobody knows': reply(-999),
    'a list that ends too soon': reply(0, Buffer.from([0, 0, 0, 9, 0, 0, 0, 1])),
    'a header that ends too soon': frame(Buffer.from([0, 0])),
    'a negative length': Buffer.from([255, 255, 255, 255]),
    'a frame of two gigabytes': Buffer.from([127, 255, 255, 255]),
    'a notice of an unknown kind': frame(
      Buffer.concat([
        Buffer.alloc(4, 255),
        Buffer.alloc(12),
        Buffer.from([0, 0, 0, 77]),
        Buffer.alloc(8),
      ]),
    ),
  }
  for (const [what, bytes] of Object.entries(wrong)) {
    await against(saying(bytes), async session => {
      await t.rejects(session.children('/mesos'), { code: 'CONNECTION_LOSS' }, what)
    })
  }
})

t.test('half a frame does not spoil the next connection', async t => {
  let connections = 0
  const answers = (socket: Socket): void => {
    connections++
    socket.once('data', () => {
      socket.write(CONNECTED)
      if (connections === 1) socket.end(Buffer.from([0, 0, 0, 50, 1, 2, 3]))
    })
  }
  await against(answers, async session => {
    await t.rejects(session.children('/mesos'), { code: 'CONNECTION_LOSS' })
    const { heard } = session
    await new Promise<void>(done => {
      const look = setInterval(() => {
        if (session.heard === heard) return
        clearInterval(look)
        done()
      }, 5)
    })
    t.equal(connections, 2)
    t.equal(session.id, '0011223344556677')
  })
})

t.test('credentials are sent before queued requests on every connection', async t => {
  const [credentials, children] = [100, 12]
  const connections: number[][] = []
  const answers = (socket: Socket): void => {
    const frames = new Frames()
    const kinds: number[] = []
    connections.push(kinds)
    let isGreeted = false
    socket.on('data', chunk => {
      for (const each of frames.push(chunk)) {
        if (isGreeted) kinds.push(each.readInt32BE(8))
        else socket.write(CONNECTED)
        isGreeted = true
      }
      if (kinds.length >= 2) socket.destroy()
    })
  }
  const ask = async (session: Session): Promise<void> => {
    await t.rejects(session.children('/mesos'), { code: 'CONNECTION_LOSS' })
  }
  await against(
    answers,
    async session => {
      await ask(session)
      await ask(session)
    },
    { credentials: { user: 'ada', password: 'engine' } },
  )
  t.strictSame(connections.slice(0, 2), [
    [credentials, children],
    [credentials, children],
  ])
})

t.test('pending requests fail when a session is abandoned', async t => {
  await against(
    () => {},
    async session => {
      const answer = session.children('/mesos')
      session.abandon()
      await t.rejects(answer, { code: 'SESSION_ENDED' })
      await t.rejects(session.exists('/mesos'), { code: 'SESSION_ENDED' })
    },
  )
})

t.test('nodes are made, read, listed, watched and confirmed', async t => {
  const { address, nodes, asked, notice } = await wireZooKeeper(t)
  let [connected, changed] = [0, () => {}]
  const isChanged = new Promise<void>(resolve => (changed = resolve))
  const session = openSession(
    { servers: [address], timeoutMs: 4_000 },
    { connected: () => connected++, ended: () => t.fail('it has ended'), changed },
  )
  const data = Buffer.from('one')
  t.equal(await session.create('/mesos', data, 'persistent'), '/mesos')
  await t.rejects(session.create('/mesos', data, 'persistent'), { code: 'NODE_EXISTS' })
  t.equal(connected, 1)
  t.strictSame(await session.children('/mesos'), [])
  const member = await session.create('/mesos/m_', Buffer.alloc(0), 'ephemeral sequential')
  t.equal(member, '/mesos/m_0000000001')
  t.strictSame(await session.children('/mesos'), ['m_0000000001'])
  t.strictSame(await session.read('/mesos'), { data, owner: KEPT.toString('hex') })
  t.match(await session.read(member), { data: { length: 0 }, owner: session.id })
  t.equal(await session.exists(member), true)
  t.equal(await session.exists('/none'), false)
  t.equal(await session.confirm(member), undefined)
  await t.rejects(session.confirm('/none'), { code: 'NO_NODE' })
  await t.rejects(session.read('/none'), { code: 'NO_NODE' })
  t.equal(session.timeoutMs, 4_000)
  t.strictSame(nodes.get('/mesos')?.schemes, ['world'])
  notice('/mesos')
  await isChanged
  session.close()
  await t.rejects(session.exists('/mesos'), { code: 'SESSION_ENDED' })
  session.close()
  t.strictSame(asked.slice(0, 3), [1, 1, 12])
  const owned = openSession(
    { servers: [address], timeoutMs: 4_000, credentials: { user: 'ada', password: 'x' } },
    { connected: () => {}, ended: () => {}, changed: () => {} },
  )
  await owned.create('/owned', data, 'persistent')
  t.strictSame(nodes.get('/owned')?.schemes, ['world', 'auth'], 'others may only read it')
  owned.close()
})

t.test('errors have their names', async t => {
  const answers = (['NO_NODE', 'OTHER', 'CONNECTION_LOSS', 'SESSION_ENDED'] as const).map(
    code => new ZooKeeperError(code, '').isAnswer,
  )
  t.strictSame(answers, [true, true, false, false], 'the others do not come from ZooKeeper')
  for (const [number, code] of [
    [-101, 'NO_NODE'],
    [-102, 'NO_AUTH'],
    [-110, 'NODE_EXISTS'],
    [-114, 'INVALID_ACL'],
    [-6, 'OTHER'],
  ] as const) {
    await against(saying(reply(number)), async session => {
      await t.rejects(session.children('/mesos'), { code })
    })
  }
})

t.test('frames are cut alike, however their bytes arrive', async () => {
  const contents = fc.array(fc.uint8Array({ maxLength: 40 }), { maxLength: 6 })
  fc.assert(
    fc.property(contents, fc.array(fc.nat(30), { maxLength: 20 }), (parts, cuts) => {
      const whole = parts.map(part => frame(Buffer.from(part)))
      let rest = Buffer.concat(whole)
      const frames = new Frames()
      const out: Buffer[] = []
      for (const cut of cuts) {
        out.push(...frames.push(rest.subarray(0, cut)))
        rest = rest.subarray(cut)
      }
      out.push(...frames.push(rest))
      return Buffer.concat(out).equals(Buffer.concat(whole)) && out.length === whole.length
    }),
  )
})

t.test('a frame has up to 8 MiB', async t => {
  const lengthOf = (size: number) => Buffer.from([size >> 24, size >> 16, size >> 8, size])
  t.strictSame(new Frames().push(lengthOf(8 << 20)), [])
  for (const size of [(8 << 20) + 1, -1])
    t.throws(() => new Frames().push(lengthOf(size)), { message: `a frame of ${size} bytes` })
})

t.test('a session that is closed says so to ZooKeeper, and answers what waits', async t => {
  const CLOSE = -11
  let closed = (): void => {}
  const isClosed = new Promise<void>(resolve => (closed = resolve))
  let asked = (): void => {}
  const isAsked = new Promise<void>(resolve => (asked = resolve))
  const answers = (socket: Socket): void => {
    const frames = new Frames()
    let count = 0
    socket.on('data', chunk => {
      for (const each of frames.push(chunk)) {
        if (count++ === 0) socket.write(CONNECTED)
        else if (each.readInt32BE(8) === CLOSE) closed()
        else asked()
      }
    })
  }
  await against(answers, async session => {
    const answer = session.children('/mesos')
    await isAsked
    session.close()
    await t.rejects(answer, { code: 'SESSION_ENDED', message: 'the session is closed' })
    await isClosed
  })
})

t.test('a session that ZooKeeper has expired says so once, and answers what waits', async t => {
  const expired = frame(
    Buffer.concat([Buffer.alloc(16), Buffer.from([0, 0, 0, 16]), Buffer.alloc(16)]),
  )
  const ended: string[] = []
  const why = 'ZooKeeper has expired the session'
  await against(
    socket => socket.once('data', () => socket.write(expired)),
    session => t.rejects(session.children('/mesos'), { code: 'SESSION_ENDED' }),
    {},
    { ended: text => void ended.push(text) },
  )
  t.strictSame(ended, [why])
})

t.test('an abandoned session disconnects without an event', async t => {
  let hungUp: Promise<unknown> | undefined
  let connected = (): void => {}
  const isConnected = new Promise<void>(resolve => (connected = resolve))
  const answers = (socket: Socket): void => {
    hungUp = new Promise(resolve => socket.on('close', resolve))
    saying()(socket)
  }
  const use = async (session: Session): Promise<void> => {
    await isConnected
    t.equal(session.heard, 1)
    session.abandon()
    await hungUp
  }
  await against(answers, use, {}, { connected, ended: () => t.fail('it was given up') })
})

t.test('a silent connection is broken on request, with what waits on it', async t => {
  let asked = (): void => {}
  const isAsked = new Promise<void>(resolve => (asked = resolve))
  const answers = (socket: Socket): void =>
    void socket.once('data', () => socket.once('data', asked).write(CONNECTED))
  await against(answers, async session => {
    const answer = session.children('/mesos')
    await isAsked
    session.reconnect()
    await t.rejects(answer, { code: 'CONNECTION_LOSS' })
  })
})
