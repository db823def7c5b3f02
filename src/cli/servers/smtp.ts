// Sends notices over SMTP with nodemailer, which is loaded for the first mail.

import { connect } from 'node:net'
import type { NodemailerError } from 'nodemailer'
import type { SMTPConnectionCustomAuthContext } from 'nodemailer/lib/smtp-connection'
import type { MailOptions } from '../../jobs/notices/mail.ts'
import type { Notice } from '../../jobs/notices/notice.ts'

const TIMEOUT_MS = 30_000

/** Resolves to the rejected recipients, each with the reason. */
export async function sendMail(
  { server: { host, port, isEncrypted }, from, user, password, hostname }: MailOptions,
  { to, subject, message }: Notice,
  timeoutMs = TIMEOUT_MS,
): Promise<readonly string[]> {
  const { createTransport } = await import('nodemailer')
  const hasPassword = user !== undefined && password !== undefined
  const transport = createTransport({
    host,
    port,
    secure: isEncrypted,
    name: hostname,
    // Nodemailer's own resolver would prefer DNS to /etc/hosts.
    getSocket: (_, done) => done(null, { connection: connect({ host, port }) }),
    // STARTTLS is opportunistic, so the certificate matters only if a password is sent.
    tls: isEncrypted ? {} : { rejectUnauthorized: hasPassword },
    ...(hasPassword && {
      auth: { user, pass: password, method: 'PASSWORD' },
      customAuth: { PASSWORD: authenticate },
      forceAuth: true,
    }),
    connectionTimeout: 2 * timeoutMs,
    greetingTimeout: timeoutMs,
    socketTimeout: timeoutMs,
    disableFileAccess: true,
    disableUrlAccess: true,
  })
  const { rejectedErrors = [] } = await transport
    .sendMail({
      from: { name: '', address: from },
      to: to.map(address => ({ name: '', address })),
      subject,
      text: message,
      headers: { 'Auto-Submitted': 'auto-generated' },
    })
    .catch((error: NodemailerError) => {
      // The error has this list if all recipients were rejected.
      if (error.rejectedErrors) return error
      throw error
    })
  return rejectedErrors.map(error => `${error.recipient} (${error.response ?? error.message})`)
}

/** Nodemailer's own login would also send the password to a server that offers neither mechanism. */
async function authenticate(context: SMTPConnectionCustomAuthContext): Promise<void> {
  const { user, pass } = context.auth.credentials
  const send = async (command: string, expected: 2 | 3): Promise<void> => {
    const { response } = await context.sendCommand(command)
    if (!response.startsWith(String(expected))) throw new Error('SMTP authentication failed')
  }
  if (context.authMethods.includes('PLAIN'))
    return send(`AUTH PLAIN ${base64(`\0${user}\0${pass}`)}`, 2)
  if (!context.authMethods.includes('LOGIN'))
    throw new Error('the mail server supports neither AUTH PLAIN nor AUTH LOGIN')
  await send('AUTH LOGIN', 3)
  await send(base64(user), 3)
  await send(base64(pass), 2)
}

const base64 = (text: string): string => Buffer.from(text).toString('base64')
