// Notices by mail, over SMTP (RFC 5321). The connection is passed in.

import type { Notice, Sender } from './notice.ts'

/** A connection to a mail server, line by line. */
export interface MailLine {
  readonly isEncrypted: boolean
  /** The next line, without its line break. Rejects if the connection ends or times out. */
  read(): Promise<string>
  write(text: string): void
  /** Upgrades the connection to TLS. The server's certificate is verified if `isStrict`. */
  encrypt(isStrict: boolean): Promise<void>
  end(): void
}

export interface MailServer {
  readonly host: string
  readonly port: number
  /** Encrypted from the first byte on. */
  readonly isEncrypted: boolean
}

export interface MailOptions {
  readonly server: MailServer
  readonly from: string
  readonly user?: string | undefined
  readonly password?: string | undefined
  /** Name of this machine, which the server is told. */
  readonly hostname: string
  readonly nowMs: () => number
  readonly dial: (server: MailServer) => Promise<MailLine>
}

export interface MailFlags {
  readonly mail_server: string | undefined
  readonly mail_from: string | undefined
  readonly mail_user: string | undefined
  readonly mail_password: string | undefined
  readonly mail_ssl: boolean
}

/** `host:port` or `host`. Undefined if the text is neither. */
export function mailServer(text: string, isEncrypted: boolean): MailServer | undefined {
  const [, host = '', port] = /^([\w.-]+|\[[\da-f:.]+\])(?::(\d{1,5}))?$/i.exec(text.trim()) ?? []
  if (host === '' || Number(port ?? 1) > 65_535 || port === '0') return undefined
  const usual = isEncrypted ? 465 : 25
  return { host: host.replace(/^\[|\]$/g, ''), port: Number(port ?? usual), isEncrypted }
}

/** Undefined without a mail server. */
export function mailOptions(
  flags: MailFlags,
  world: Pick<MailOptions, 'hostname' | 'nowMs' | 'dial'>,
): MailOptions | undefined {
  const server = mailServer(flags.mail_server ?? '', flags.mail_ssl)
  // SMTP writes IP addresses in brackets.
  const hostname = /^[\d.]+$/.test(world.hostname) ? `[${world.hostname}]` : world.hostname
  const from = flags.mail_from ?? `chronos@${hostname}`
  const { mail_user: user, mail_password: password } = flags
  return server && { ...world, hostname, server, from, user, password }
}

/** Number of notices that may wait for a slow mail server. */
const MAX_WAITING = 1_000

/** Sends one mail after the other. When many jobs fail together, a server would not accept a parallel connection for each. */
export function mailSender(options: MailOptions): Sender {
  let count = 0
  let waiting = 0
  let last: Promise<void> = Promise.resolve()
  return async notice => {
    if (notice.to.length === 0) return
    if (waiting === MAX_WAITING) throw new Error('too many notices wait for the mail server')
    waiting++
    const sent = last.then(() => send(notice, options, ++count)).finally(() => waiting--)
    last = sent.catch(() => {})
    await sent
  }
}

async function send(notice: Notice, options: MailOptions, count: number): Promise<void> {
  // An owner's address is untrusted input, and a line break in it would be a command to the server.
  const to = notice.to.filter(address => /^[^\s<>"\p{Cc}]+$/u.test(address))
  const odd = notice.to.filter(address => !to.includes(address))
  const line = to.length > 0 ? await options.dial(options.server) : undefined
  try {
    if (line) odd.push(...(await deliver(line, { ...notice, to }, options, count)))
  } finally {
    line?.end()
  }
  if (odd.length > 0) throw new Error(`no mail was sent to ${odd.join(', ')}`)
}

/** Returns the addresses that the server refuses. */
async function deliver(
  line: MailLine,
  notice: Notice,
  options: MailOptions,
  count: number,
): Promise<string[]> {
  const { from, hostname } = options
  await answer(line, 2)
  let features = await greet(line, hostname)
  const hasPassword = options.user !== undefined && options.password !== undefined
  if (!line.isEncrypted && features.some(feature => /^starttls$/i.test(feature))) {
    await say(line, 'STARTTLS', 2)
    await line.encrypt(hasPassword)
    features = await greet(line, hostname)
  }
  if (hasPassword) await logIn(line, features, options)
  await say(line, `MAIL FROM:<${from}>`, 2)
  const refused: string[] = []
  for (const address of notice.to) {
    await say(line, `RCPT TO:<${address}>`, 2).catch((error: unknown) => {
      if (!(error instanceof Refusal)) throw error
      refused.push(`${address} (${error.message})`)
    })
  }
  if (refused.length < notice.to.length) {
    await say(line, 'DATA', 3)
    await say(line, `${letter(notice, options, count)}\r\n.`, 2)
  }
  line.write('QUIT\r\n')
  return refused
}

async function greet(line: MailLine, hostname: string): Promise<string[]> {
  try {
    return await say(line, `EHLO ${hostname}`, 2)
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    return say(line, `HELO ${hostname}`, 2)
  }
}

async function logIn(
  line: MailLine,
  features: readonly string[],
  { user = '', password = '' }: MailOptions,
): Promise<void> {
  const ways = features.find(feature => /^auth[ =]/i.test(feature))?.toUpperCase() ?? ''
  if (/\bPLAIN\b/.test(ways)) {
    await say(line, `AUTH PLAIN ${base64(`\0${user}\0${password}`)}`, 2)
  } else if (/\bLOGIN\b/.test(ways)) {
    await say(line, 'AUTH LOGIN', 3)
    await say(line, base64(user), 3)
    await say(line, base64(password), 2)
  } else throw new Error('the mail server takes no password by PLAIN or LOGIN')
}

class Refusal extends Error {}

async function say(line: MailLine, text: string, expected: 2 | 3): Promise<string[]> {
  line.write(`${text}\r\n`)
  return answer(line, expected)
}

/** The texts of an answer, whose code has to begin with `expected`. */
async function answer(line: MailLine, expected: 2 | 3): Promise<string[]> {
  const texts: string[] = []
  for (;;) {
    const said = await line.read()
    const [, code = '', mark, text = ''] = /^(\d{3})([ -]?)(.*)$/.exec(said) ?? []
    texts.push(text)
    if (mark === '-' && texts.length < MAX_LINES) continue
    if (code.startsWith(String(expected))) return texts
    throw new Refusal(`the mail server said: ${said.slice(0, 200)}`)
  }
}

const MAX_LINES = 100

function letter({ subject, message, to }: Notice, options: MailOptions, count: number): string {
  const { from, hostname, nowMs } = options
  const time = nowMs()
  return [
    `From: <${from}>`,
    `To: ${to.map(address => `<${address}>`).join(',\r\n ')}`,
    `Subject: ${encoded(subject)}`,
    `Date: ${new Date(time).toUTCString().replace('GMT', '+0000')}`,
    `Message-ID: <${time}.${count}.chronos@${hostname}>`,
    'Auto-Submitted: auto-generated',
    'MIME-Version: 1.0',
    'Content-Type: text/plain; charset=utf-8',
    'Content-Transfer-Encoding: base64',
    '',
    ...(base64(message).match(/.{1,76}/g) ?? []),
  ].join('\r\n')
}

/** A header may have only printable ASCII. Other text is sent as a base64 encoded word. */
const encoded = (text: string): string =>
  /^[ -~]*$/.test(text) ? text : `=?utf-8?B?${base64(text)}?=`

const base64 = (text: string): string => Buffer.from(text).toString('base64')
