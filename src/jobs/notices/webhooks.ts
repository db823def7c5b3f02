// Sends notices over HTTP: to Slack, Mattermost, Sentry or any URL.

import type { Notice, Sender } from './notice.ts'

interface Post {
  readonly method: 'POST'
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

/** As much of `fetch` as is used here. */
export type Fetch = (
  url: string,
  post: Post,
) => Promise<{ readonly ok: boolean; readonly status: number }>

interface Urls {
  readonly slack_url: string | undefined
  readonly mattermost_url: string | undefined
  readonly raven_dsn: string | undefined
  readonly http_notification_url: string | undefined
  readonly http_notification_credentials: string | undefined
}

/** One sender for each configured URL. */
export function webhooks(urls: Urls, fetch: Fetch): Sender[] {
  const { slack_url, mattermost_url, raven_dsn, http_notification_url } = urls
  const { http_notification_credentials: credentials } = urls
  const to =
    (url: string, body: (notice: Notice) => object, headers = {}): Sender =>
    async notice => {
      const { href, ...own } = withoutPassword(url)
      const { ok, status } = await fetch(href, {
        method: 'POST',
        headers: { 'content-type': 'application/json', ...own.headers, ...headers },
        body: JSON.stringify(body(notice)),
      })
      if (!ok) throw new Error(`the webhook responded with HTTP ${status}`)
    }
  return [
    ...(slack_url ? [to(slack_url, slack)] : []),
    ...(mattermost_url ? [to(mattermost_url, chat)] : []),
    ...(http_notification_url
      ? [to(http_notification_url, plain, credentials ? basic(credentials) : {})]
      : []),
    ...(raven_dsn ? [toSentry(raven_dsn, to)] : []),
  ]
}

const basic = (credentials: string) => ({
  authorization: `Basic ${Buffer.from(credentials).toString('base64')}`,
})

/** Moves credentials from the URL to a header, because `fetch` rejects URLs with credentials. */
function withoutPassword(text: string) {
  const url = new URL(text)
  const { username, password } = url
  if (username === '' && password === '') return { href: text, headers: {} }
  url.username = ''
  url.password = ''
  const headers = basic(`${decodeURIComponent(username)}:${decodeURIComponent(password)}`)
  return { href: url.href, headers }
}

const chat = ({ subject, message }: Notice): { text: string } => ({
  text: `${subject}\n${message}`,
})

/** Slack reads `<…>` as a link or a mention, and a task's output may contain anything. */
const slack = (notice: Notice): object => ({
  text: chat(notice).text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;'),
})

const plain = ({ subject, message, to, job, failure }: Notice): object => ({
  subject,
  message,
  to: to.join(', '),
  job: job.name,
  command: job.command,
  successCount: job.successCount,
  errorCount: job.errorCount,
  errorsSinceLastSuccess: job.errorsSinceLastSuccess,
  lastSuccess: job.lastSuccess,
  lastError: job.lastError,
  ...failure,
})

type To = (url: string, body: (notice: Notice) => object, headers?: object) => Sender

/** `https://KEY[:SECRET]@HOST/PROJECT` */
function toSentry(dsn: string, to: To): Sender {
  const { protocol, host, pathname, username, password } = new URL(dsn)
  const at = pathname.lastIndexOf('/')
  const url = `${protocol}//${host}${pathname.slice(0, at)}/api/${pathname.slice(at + 1)}/store/`
  const secret = password === '' ? '' : `, sentry_secret=${password}`
  const client = 'sentry_version=7, sentry_client=mesos-chronos/1'
  const auth = `Sentry ${client}, sentry_key=${username}${secret}`
  const event = ({ subject, message, job }: Notice) => ({
    message: `${subject}\n${message}`,
    level: 'error',
    logger: 'chronos',
    platform: 'other',
    tags: { job: job.name },
  })
  return to(url, event, { 'x-sentry-auth': auth })
}
