// Notices by mail: the conversation with a mail server, and what it is told when something is odd.

import t from 'tap'
import { readJob } from '../../src/jobs/definition/read-job.ts'
import { type MailLine, mailOptions, mailSender, mailServer } from '../../src/jobs/notices/mail.ts'
import { noticeOf } from '../../src/jobs/notices/notice.ts'

const DEFAULTS = { epsilon: 'PT60S', cpus: 0.1, mem: 128, disk: 256, user: 'root' }

/** A mail server that refuses the addresses of `refused`, and offers `features`. */
class Post {
  readonly said: string[] = []
  readonly strict: boolean[] = []
  readonly #features: readonly string[]
  readonly #refused: string
  isEnded = false

  constructor(features: readonly string[] = [], refused = 'nobody@example.org') {
    this.#features = features
    this.#refused = refused
  }

  readonly dial = (): Promise<MailLine> => {
    const answers = ['220 ready']
    let isLetter = false
    const answerTo = (line: string): string[] => {
      if (isLetter) {
        isLetter = line !== '.'
        return isLetter ? [] : ['250 taken']
      }
      isLetter = line === 'DATA'
      if (isLetter) return ['354 go on']
      if (line.startsWith('EHLO'))
        return ['250-hello', ...this.#features.map(f => `250-${f}`), '250 X']
      if (line.includes(this.#refused)) return ['550-no', '550 such user']
      return [line === 'AUTH LOGIN' || line === 'dXNlcg==' ? '334 more' : '250 well']
    }
    const line: { isEncrypted: boolean } & MailLine = {
      isEncrypted: false,
      read: () => Promise.resolve(answers.shift() ?? '421 nothing was asked'),
      write: text => {
        for (const line of text.split('\r\n').slice(0, -1)) {
          this.said.push(line)
          answers.push(...answerTo(line))
        }
      },
      encrypt: isStrict => {
        line.isEncrypted = true
        this.strict.push(isStrict)
        return Promise.resolve()
      },
      end: () => (this.isEnded = true),
    }
    return Promise.resolve(line)
  }
}

const FLAGS = {
  ...{ mail_server: 'mail.example.org:2525', mail_from: undefined, mail_ssl: false },
  ...{ mail_user: undefined, mail_password: undefined },
}

async function send(post: Post, owner: string, flags: object = {}): Promise<string | undefined> {
  const world = { hostname: '10.0.0.7', nowMs: () => 1_767_225_600_000, dial: post.dial }
  const job = readJob({ name: 'nightly', command: 'x', owner }, DEFAULTS, 0)
  const notice = noticeOf({ kind: 'failed', job, message: 'zu spät\n.\nQUIT' }, 'köln')!
  try {
    await mailSender(mailOptions({ ...FLAGS, ...flags }, world)!)(notice)
    return undefined
  } catch (error) {
    return (error as Error).message
  }
}

t.test('each owner gets the notice', async t => {
  const post = new Post()
  t.equal(await send(post, 'ops@example.org, dev@example.org'), undefined)
  t.same(post.said.slice(0, 5), [
    'EHLO [10.0.0.7]',
    'MAIL FROM:<chronos@[10.0.0.7]>',
    'RCPT TO:<ops@example.org>',
    'RCPT TO:<dev@example.org>',
    'DATA',
  ])
  const letter = post.said.slice(5)
  t.match(letter.join('\n'), /^Date: Thu, 01 Jan 2026 00:00:00 \+0000$/m)
  t.match(letter.join('\n'), /^Subject: =\?utf-8\?B\?/m)
  t.same(letter.slice(-2), ['.', 'QUIT'])
  const body = letter.slice(letter.indexOf('') + 1, -2)
  t.ok(body.every(line => line.length <= 76))
  t.match(
    Buffer.from(body.join(''), 'base64').toString(),
    /'nightly' has failed: zu spät\n\.\nQUIT/,
  )
  t.ok(post.isEnded)
})

t.test('owners that are no addresses are named, and the others hear', async t => {
  const post = new Post()
  const why = await send(post, 'a b, x@y\r\nDATA, nobody@example.org, ops@example.org')
  t.match(why, /no mail was sent to a b, x@y\s+DATA, nobody@example\.org \(.*550 such user\)/)
  t.equal(post.said.filter(line => line === 'DATA').length, 1)
  t.equal(post.said.filter(line => line.startsWith('RCPT')).length, 2)
  const none = new Post()
  t.equal(await send(none, ''), undefined)
  t.same(none.said, [], 'a job without an owner bothers nobody')
  await send(none, 'nobody@example.org')
  t.notOk(none.said.includes('DATA'))
})

t.test('of many notices at once each has the server to itself', async t => {
  let open = 0
  let most = 0
  const dial = async (): Promise<MailLine> => {
    most = Math.max(most, ++open)
    await new Promise(resolve => setImmediate(resolve))
    // The second connection fails, which must not hold up the others.
    if (++dialled === 2) {
      open--
      throw new Error('refused')
    }
    const line = await new Post().dial()
    return Object.assign(line, { end: () => open-- })
  }
  let dialled = 0
  const sender = mailSender(mailOptions(FLAGS, { hostname: 'h', nowMs: () => 0, dial })!)
  const job = readJob({ name: 'a', command: 'x', owner: 'ops@example.org' }, DEFAULTS, 0)
  const notice = noticeOf({ kind: 'deleted', job, message: '' })!
  const results = await Promise.allSettled(Array.from({ length: 1_001 }, () => sender(notice)))
  const failed = results.flatMap((result, index) => (result.status === 'rejected' ? index : []))
  t.same(failed, [1, 1_000], 'only so many may wait')
  t.equal(most, 1)
  t.equal(await sender(notice), undefined, 'there is room again')
})

t.test('passwords', async t => {
  const user = { mail_user: 'user', mail_password: 'secret' }
  const plain = new Post(['STARTTLS', 'AUTH LOGIN PLAIN'])
  t.equal(await send(plain, 'ops@example.org', user), undefined)
  t.same(plain.said.slice(0, 4), [
    'EHLO [10.0.0.7]',
    'STARTTLS',
    'EHLO [10.0.0.7]',
    'AUTH PLAIN AHVzZXIAc2VjcmV0',
  ])
  t.same(plain.strict, [true], 'who gets the password has to prove its name')
  const login = new Post(['AUTH=LOGIN'])
  t.equal(await send(login, 'ops@example.org', user), undefined)
  t.same(login.said.slice(1, 4), ['AUTH LOGIN', 'dXNlcg==', 'c2VjcmV0'])
  t.match(await send(new Post(), 'ops@example.org', user), /takes no password/)
})

t.test('addresses of mail servers', async t => {
  t.same(mailServer('mail', false), { host: 'mail', port: 25, isEncrypted: false })
  t.same(mailServer('[::1]:2525', true), { host: '::1', port: 2525, isEncrypted: true })
  for (const wrong of ['', 'a b', 'mail:0', 'mail:99999', 'smtp://mail']) {
    t.equal(mailServer(wrong, false), undefined, wrong)
  }
})

t.test('a mail server has the usual port of its encryption, or any that exists', async t => {
  t.strictSame(mailServer(' mail ', true), { host: 'mail', port: 465, isEncrypted: true })
  t.equal(mailServer('mail:65535', false)?.port, 65_535)
  t.equal(mailServer('[FE80::1]', false)?.host, 'FE80::1')
  for (const wrong of ['mail:65536', 'mail:', '[x]']) t.equal(mailServer(wrong, false), undefined)
})

t.test('only the number of a machine stands in brackets', async t => {
  const world = { nowMs: () => 0, dial: new Post().dial }
  const from = (hostname: string) => mailOptions(FLAGS, { ...world, hostname })!.from
  t.strictSame(['node1', '1node'].map(from), ['chronos@node1', 'chronos@1node'])
  t.equal(mailOptions({ ...FLAGS, mail_server: undefined }, { ...world, hostname: 'h' }), undefined)
})

const NOTICE = {
  ...{ subject: 'plain ~', message: 'x'.repeat(60), to: ['a@x'] },
  job: readJob({ name: 'a' }, DEFAULTS, 0),
}

/** A mail server that gives these answers in their order, and then hangs up. */
function scripted(answers: readonly string[], flags: object = {}, isEncrypted = false) {
  const said: string[] = []
  const dial = (): Promise<MailLine> => {
    const left = [...answers]
    said.push('(dial)')
    return Promise.resolve({
      isEncrypted,
      read: () =>
        left.length > 0 ? Promise.resolve(left.shift()!) : Promise.reject(new Error('gone')),
      write: text => void said.push(text.trimEnd()),
      encrypt: isStrict => Promise.resolve(void said.push(`(encrypt ${isStrict})`)),
      end: () => void said.push('(end)'),
    })
  }
  const given = { ...FLAGS, mail_from: 'jobs@x', ...flags }
  return { said, send: mailSender(mailOptions(given, { hostname: 'h', nowMs: () => 7, dial })!) }
}

/** Answers to MAIL, one RCPT, DATA and the letter. */
const TAKEN = ['250', '250', '354', '250']

t.test('each letter has an id of its own, and its text in lines of base64', async t => {
  const { said, send } = scripted(['220', '250', '250', ...TAKEN])
  const notice = { ...NOTICE, to: ['a@x', 'b@x'] }
  await send(notice)
  t.strictSame(said.at(-3)!.split('\r\n'), [
    ...['From: <jobs@x>', 'To: <a@x>,', ' <b@x>', 'Subject: plain ~'],
    ...['Date: Thu, 01 Jan 1970 00:00:00 +0000', 'Message-ID: <7.1.chronos@h>'],
    ...['Auto-Submitted: auto-generated', 'MIME-Version: 1.0'],
    ...['Content-Type: text/plain; charset=utf-8', 'Content-Transfer-Encoding: base64', ''],
    ...['eHh4'.repeat(19), 'eHh4', '.'],
  ])
  await send({ ...notice, message: '' })
  t.match(said.at(-3), /<7\.2\.chronos@h>.*base64\r\n\r\n\.$/s)
})

t.test('an old server is greeted by HELO, but not one that has hung up', async t => {
  const old = scripted(['220', '502 what', '250', ...TAKEN])
  await old.send(NOTICE)
  t.strictSame(old.said.slice(1, 4), ['EHLO h', 'HELO h', 'MAIL FROM:<jobs@x>'])
  const gone = scripted(['220'])
  await t.rejects(gone.send(NOTICE), /^gone$/)
  t.strictSame(gone.said, ['(dial)', 'EHLO h', '(end)'])
  await t.rejects(scripted(['220', '250', '250']).send(NOTICE), /^gone$/)
})

t.test('a line is encrypted once, and only if the server offers just that', async t => {
  const open = scripted(['220', '250 starttls', '220', '250', ...TAKEN])
  await open.send(NOTICE)
  t.strictSame(open.said.slice(2, 5), ['STARTTLS', '(encrypt false)', 'EHLO h'])
  for (const { said, send } of [
    scripted(['220', '250 STARTTLS', ...TAKEN], {}, true),
    scripted(['220', '250-XSTARTTLS', '250 STARTTLS2', ...TAKEN]),
    scripted(['220', '250 AUTH PLAIN', ...TAKEN], { mail_user: 'user' }),
    scripted(['220', '250 AUTH PLAIN', ...TAKEN], { mail_password: 'secret' }),
  ]) {
    await send(NOTICE)
    t.equal(said[2], 'MAIL FROM:<jobs@x>')
  }
})

t.test('a password is sent only in a way that the server names', async t => {
  const user = { mail_user: 'user', mail_password: 'secret' }
  for (const offer of ['250 XAUTH PLAIN', '250 AUTH XPLAIN LOGIN2'])
    await t.rejects(scripted(['220', offer], user).send(NOTICE), /takes no password/)
  const { said, send } = scripted(['220', '250 auth plain', '235', ...TAKEN], user)
  await send(NOTICE)
  t.match(said[2], /^AUTH PLAIN /)
})

t.test('an answer that is none, or has no end, is told in short', async t => {
  const why = (...answers: string[]) => scripted(answers).send(NOTICE)
  await t.rejects(why('hello 220'), /^the mail server said: hello 220$/)
  await t.rejects(why('554 '.padEnd(300, 'x')), /said: 554 x{196}$/)
  await t.rejects(why(...Array.from({ length: 101 }, (_, i) => `554-${i + 1}`)), /554-100$/)
})

t.test('the server is not called for owners of whom none has an address', async t => {
  const { said, send } = scripted([])
  await t.rejects(send({ ...NOTICE, to: ['<a@x', 'b@x>'] }), /^no mail was sent to <a@x, b@x>$/)
  t.strictSame(said, [])
})
