// Mail notices against an SMTP server on loopback: delivery, TLS, authentication and timeouts.

import { createServer, type Socket } from 'node:net'
import tls, { type ConnectionOptions, TLSSocket } from 'node:tls'
import t, { type Test } from 'tap'
import { sendMail } from '../../../src/cli/servers/smtp.ts'
import { readJob } from '../../../src/jobs/definition/read-job.ts'
import { type MailFlags, mailOptions } from '../../../src/jobs/notices/mail.ts'
import type { Notice } from '../../../src/jobs/notices/notice.ts'
import { authority, listen } from '../../agent/web-servers.ts'

const { key, cert } = authority(t)
const job = readJob({ name: 'a' }, { epsilon: 'PT60S', cpus: 1, mem: 1, disk: 1, user: 'root' }, 0)
const NOTICE: Notice = { subject: 'failed', message: 'text', to: ['ops@example.org'], job }
const LOGIN = { mail_user: 'user', mail_password: 'secret' }
const AUTH_PLAIN = 'AUTH PLAIN AHVzZXIAc2VjcmV0'

interface ServerOptions {
  readonly extensions?: readonly string[]
  /** Responses that replace the usual ones, by the start of the command. */
  readonly responses?: Readonly<Record<string, string>>
  readonly flags?: Partial<MailFlags>
}

/** `commands` and `message` are what the server received; `(tls)` marks the start of TLS. */
async function smtpServer(t: Test, { extensions = [], responses, flags }: ServerOptions = {}) {
  const commands: string[] = []
  const message: string[] = []
  const table = Object.entries({
    ...responses,
    'EHLO ': ['250-test', ...extensions.map(name => `250-${name}`), '250 OK'].join('\r\n'),
    START: '220 ready',
    'AUTH LOGIN': '334 user',
    'dXNlcg==': '334 password',
    'RCPT TO:<nobody': '550 no such user',
    DATA: '354 go on',
  })
  const encrypt = (socket: Socket): Socket => {
    commands.push('(tls)')
    return serve(new TLSSocket(socket.removeAllListeners('data'), { isServer: true, key, cert }))
  }
  const serve = (socket: Socket): Socket => {
    let [unread, isData] = ['', false]
    socket.on('error', () => {})
    return socket.on('data', chunk => {
      const lines = (unread + String(chunk)).split('\r\n')
      unread = lines.pop()!
      for (const line of lines) {
        if (isData && line !== '.') {
          message.push(line)
          continue
        }
        commands.push(line)
        const response = table.find(([start]) => line.startsWith(start))?.[1] ?? '250 OK'
        isData = response.startsWith('354')
        if (response !== '') socket.write(`${response}\r\n`)
        if (response === '220 ready') encrypt(socket)
      }
    })
  }
  const port = await listen(
    t,
    createServer(socket => (flags?.mail_ssl ? encrypt : serve)(socket).write('220 test\r\n')),
  )
  const send = (notice: Partial<Notice> = {}, timeoutMs?: number) =>
    sendMail(optionsFor(port, flags), { ...NOTICE, ...notice }, timeoutMs)
  return { commands, message, send }
}

const optionsFor = (port: number, flags?: Partial<MailFlags>) =>
  mailOptions(
    {
      mail_server: `localhost:${port}`,
      mail_from: undefined,
      mail_user: undefined,
      mail_password: undefined,
      mail_ssl: false,
      ...flags,
    },
    '10.0.0.7',
  )!

function trustCertificate(t: Test): void {
  const { connect } = tls
  const trusting = (options: ConnectionOptions, connected: () => void) =>
    connect({ ...options, ca: cert }, connected)
  Object.assign(tls, { connect: trusting })
  t.teardown(() => void Object.assign(tls, { connect }))
}

t.test('delivers one mail to all owners, also to local ones', async t => {
  const { commands, message, send } = await smtpServer(t)
  t.strictSame(await send({ to: ['ops@example.org', 'root'] }), [])
  t.strictSame(commands, [
    'EHLO [10.0.0.7]',
    'MAIL FROM:<chronos@[10.0.0.7]>',
    'RCPT TO:<ops@example.org>',
    'RCPT TO:<root>',
    'DATA',
    '.',
  ])
  for (const line of [
    /^Subject: failed$/m,
    /^Auto-Submitted: auto-generated$/m,
    /^Date: /m,
    /^text$/m,
  ])
    t.match(message.join('\n'), line)
})

t.test('line breaks in the subject or text become no header or command', async t => {
  const { commands, message, send } = await smtpServer(t)
  await send({ subject: 'köln\r\nBcc: other@example.org', message: 'one\n.\nQUIT' })
  t.match(message.join('\n'), /^Subject: =\?UTF-8\?/m)
  t.notMatch(message.join('\n'), /^Bcc:/m)
  t.strictSame(message.slice(message.indexOf('') + 1), ['one', '..', 'QUIT'])
  t.strictSame(commands.slice(2), ['RCPT TO:<ops@example.org>', 'DATA', '.'])
})

t.test('reports rejected and malformed recipients, and delivers to the others', async t => {
  const { commands, send } = await smtpServer(t)
  t.match(await send({ to: ['nobody@x', 'a@b@c', 'ops@x'] }), [
    'nobody@x (550 no such user)',
    /^a@b@c \(Invalid recipient/,
  ])
  t.ok(commands.splice(0).includes('DATA'))
  t.strictSame(await send({ to: ['nobody@x'] }), ['nobody@x (550 no such user)'])
  t.notOk(commands.includes('DATA'))
})

t.test('falls back to HELO', async t => {
  const { commands, send } = await smtpServer(t, { responses: { EHLO: '502 unknown' } })
  await send()
  t.match(commands, [/^EHLO/, /^HELO/, /^MAIL FROM/])
})

t.test('without a password, STARTTLS accepts any certificate', async t => {
  const { commands, send } = await smtpServer(t, { extensions: ['STARTTLS'] })
  await send()
  t.match(commands, [/^EHLO/, 'STARTTLS', '(tls)', /^EHLO/, /^MAIL FROM/])
})

t.test('with a password or --mail_ssl, the certificate must be trusted', async t => {
  const extensions = ['STARTTLS', 'AUTH LOGIN PLAIN']
  const upgraded = await smtpServer(t, { extensions, flags: LOGIN })
  const implicit = await smtpServer(t, { extensions, flags: { mail_ssl: true } })
  for (const { commands, send } of [upgraded, implicit]) {
    await t.rejects(send(), /certificate/)
    t.equal(commands.splice(0).at(-1), '(tls)')
  }
  trustCertificate(t)
  await upgraded.send()
  t.match(upgraded.commands, [/^EHLO/, 'STARTTLS', '(tls)', /^EHLO/, AUTH_PLAIN, /^MAIL FROM/])
  await implicit.send()
  t.match(implicit.commands, ['(tls)', /^EHLO/, /^MAIL FROM/])
})

t.test('authenticates with LOGIN if the server lacks PLAIN', async t => {
  const { commands, send } = await smtpServer(t, { extensions: ['AUTH=LOGIN'], flags: LOGIN })
  await send()
  t.match(commands, [/^EHLO/, 'AUTH LOGIN', 'dXNlcg==', 'c2VjcmV0', /^MAIL FROM/])
})

t.test('does not authenticate with only a user or only a password', async t => {
  for (const flags of [{ mail_user: 'user' }, { mail_password: 'secret' }]) {
    const { commands, send } = await smtpServer(t, { extensions: ['AUTH PLAIN'], flags })
    await send()
    t.match(commands, [/^EHLO/, /^MAIL FROM/])
  }
})

t.test('sends no password and no mail if STARTTLS fails or no mechanism is offered', async t => {
  const cases: [ServerOptions, RegExp][] = [
    [{}, /neither AUTH PLAIN nor AUTH LOGIN/],
    [{ extensions: ['AUTH GSSAPI'] }, /neither/],
    [{ responses: { EHLO: '502 unknown' } }, /neither/],
    [{ extensions: ['STARTTLS', 'AUTH PLAIN'], responses: { STARTTLS: '454 no' } }, /454 no/],
  ]
  for (const [options, error] of cases) {
    const { commands, send } = await smtpServer(t, { ...options, flags: LOGIN })
    await t.rejects(send(), error)
    t.notMatch(commands.join('\n'), /^(AUTH|MAIL)/m)
  }
})

t.test("reports the server's response to a wrong password", async t => {
  const responses = { AUTH: '535 wrong' }
  const { send } = await smtpServer(t, { extensions: ['AUTH PLAIN'], responses, flags: LOGIN })
  await t.rejects(send(), /authentication failed: 535 wrong/)
})

t.test('times out if the server stops responding, or never greets', async t => {
  const { send } = await smtpServer(t, { responses: { MAIL: '' } })
  await t.rejects(send({}, 200), { code: 'ETIMEDOUT' })
  const port = await listen(t, createServer())
  for (const mail_ssl of [false, true])
    await t.rejects(sendMail(optionsFor(port, { mail_ssl }), NOTICE, 200), { code: 'ETIMEDOUT' })
})

t.test('fails if the connection is refused', async t => {
  const server = createServer()
  const port = await listen(t, server)
  server.close()
  for (const mail_ssl of [false, true])
    await t.rejects(sendMail(optionsFor(port, { mail_ssl }), NOTICE), { message: /ECONNREFUSED/ })
})
