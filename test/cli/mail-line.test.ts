// Conversations with mail servers over real sockets: plain, and encrypted from the start or later.

import { createServer, Socket } from 'node:net'
import tls, { createServer as createTlsServer, TLSSocket } from 'node:tls'
import t from 'tap'
import { dialMail } from '../../src/cli/servers/mail-line.ts'
import { type Authority, authority, listen } from '../agent/web-servers.ts'
import { replace } from './here.ts'
import { replaceBuiltin } from './running.ts'

/** Repeats each line. After `STARTTLS` it goes on encrypted. */
function echo(socket: Socket, { key, cert }: Authority): void {
  socket.on('error', () => {})
  socket.on('data', chunk => {
    if (String(chunk) !== 'STARTTLS\r\n') return void socket.write(chunk)
    socket.removeAllListeners('data')
    // The second line is not encrypted, and must not count as said after that.
    socket.write('go on\r\nan intruder\r\n', () => {
      const secure = new TLSSocket(socket, { isServer: true, key, cert })
      secure.on('error', () => {})
      secure.on('data', text => secure.write(text))
    })
  })
}

t.test('lines arrive whole, and their ends are told', async t => {
  const keys = authority(t)
  const port = await listen(
    t,
    createServer(socket => echo(socket, keys)),
  )
  const line = await dialMail({ host: '127.0.0.1', port, isEncrypted: false })
  line.write('one\r\ntwo\nthr')
  t.equal(await line.read(), 'one')
  t.equal(await line.read(), 'two')
  line.write('ee\r\n')
  t.equal(await line.read(), 'three')
  line.write('STARTTLS\r\n')
  t.equal(await line.read(), 'go on')
  await line.encrypt(false)
  t.ok(line.isEncrypted)
  line.write('secret\r\n')
  t.equal(await line.read(), 'secret')
  line.end()
  await t.rejects(line.read(), { message: /ended the connection/ })
})

t.test('a server without a known certificate gets nothing', async t => {
  const keys = authority(t)
  const secure = createTlsServer({ key: keys.key, cert: keys.cert }, socket => echo(socket, keys))
  const port = await listen(t, secure)
  await t.rejects(dialMail({ host: '127.0.0.1', port, isEncrypted: true }), /certificate/)
  const plain = await listen(
    t,
    createServer(socket => echo(socket, keys)),
  )
  const line = await dialMail({ host: '127.0.0.1', port: plain, isEncrypted: false })
  line.write('STARTTLS\r\n')
  await line.read()
  await t.rejects(line.encrypt(true), /certificate/)
  line.end()
})

t.test('a server is told the name that it has to prove, but no address', async t => {
  const asked: unknown[] = []
  replaceBuiltin(t, tls, 'connect', (options: object) => {
    asked.push(options)
    const socket = new Socket()
    setImmediate(() => socket.emit('secureConnect'))
    t.teardown(() => socket.destroy())
    return socket
  })
  for (const host of ['mail.example', '192.0.2.1'])
    t.ok((await dialMail({ host, port: 465, isEncrypted: true })).isEncrypted)
  t.strictSame(asked, [
    { port: 465, host: 'mail.example', servername: 'mail.example' },
    { port: 465, host: '192.0.2.1' },
  ])
})

t.test('a server that says too much, or nothing, is given up', async t => {
  const port = await listen(
    t,
    createServer(socket => socket.pipe(socket)),
  )
  const patience: [number, () => void][] = []
  replace(t, Socket.prototype, 'setTimeout', (...args: [number, () => void]) => patience.push(args))
  const dial = () => dialMail({ host: '127.0.0.1', port, isEncrypted: false })
  const talker = await dial()
  talker.write(`\n\ra\rb\r\n${'x'.repeat(64 * 1024 + 1)}`)
  t.strictSame(
    [await talker.read(), await talker.read(), talker.isEncrypted],
    ['', '\ra\rb', false],
  )
  await t.rejects(talker.read(), { message: 'the mail server says too much' })
  talker.end()
  const silent = await dial()
  const [ms, giveUp] = patience.at(-1)!
  giveUp()
  await t.rejects(silent.read(), { message: 'the mail server does not answer' })
  t.equal(ms, 30_000)
})
