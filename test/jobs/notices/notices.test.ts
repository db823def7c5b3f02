// Notices to job owners, and their webhook formats.

import t from 'tap'
import { readJob } from '../../../src/jobs/definition/read-job.ts'
import { lastLines, type Notice, noticeOf } from '../../../src/jobs/notices/notice.ts'
import { webhooks } from '../../../src/jobs/notices/webhooks.ts'
import type { JobEvent } from '../../../src/jobs/runs/state.ts'
import { TestBed } from '../test-bed.ts'

const DEFAULTS = { epsilon: 'PT60S', cpus: 0.1, mem: 128, disk: 256, user: 'root' }
const owner = 'ops@example.org, dev@example.org'
const job = readJob({ name: 'nightly', command: 'run.sh', owner }, DEFAULTS, 0)

t.test('each webhook gets its own format', async t => {
  const posts: { url: string; headers: Readonly<Record<string, string>>; body: unknown }[] = []
  const senders = webhooks(
    {
      slack_url: 'http://slack/hook',
      mattermost_url: undefined,
      raven_dsn: 'https://key:secret@sentry/base/7',
      http_notification_url: 'http://notices/',
      http_notification_credentials: 'ops:secret',
    },
    (url, { headers, body }) => {
      posts.push({ url, headers, body: JSON.parse(body) })
      return Promise.resolve({ ok: url !== 'http://notices/', status: 503 })
    },
  )
  const notice = noticeOf({ kind: 'failed', job, message: 'exit status 3' })!
  const results = await Promise.allSettled(senders.map(send => send(notice)))
  t.same(
    results.map(({ status }) => status),
    ['fulfilled', 'rejected', 'fulfilled'],
  )
  const [slack, plain, sentry] = posts
  t.equal(plain?.headers['authorization'], 'Basic b3BzOnNlY3JldA==')
  t.match(slack, { url: 'http://slack/hook', body: { text: /job 'nightly' failed\n.*status 3/ } })
  t.match(plain?.body, { to: owner, job: 'nightly', command: 'run.sh', errorCount: 0 })
  t.equal(sentry?.url, 'https://sentry/base/api/7/store/')
  t.match(sentry?.headers['x-sentry-auth'], /sentry_key=key, sentry_secret=secret/)
})

t.test('URL credentials move to a header, and the subject has the cluster name', async t => {
  const posts: { url: string; headers: Readonly<Record<string, string>>; body: string }[] = []
  const none = { slack_url: undefined, mattermost_url: undefined, raven_dsn: undefined }
  const [send] = webhooks(
    {
      ...none,
      http_notification_url: 'http://o%40ps:secret@notices/x',
      http_notification_credentials: undefined,
    },
    (url, { headers, body }) => {
      posts.push({ url, headers, body })
      return Promise.resolve({ ok: true, status: 200 })
    },
  )
  await send!(noticeOf({ kind: 'deleted', job, message: '' }, 'berlin')!)
  t.match(posts, [
    {
      url: 'http://notices/x',
      headers: { authorization: `Basic ${Buffer.from('o@ps:secret').toString('base64')}` },
      body: /"subject":"\[berlin\] job 'nightly' deleted"/,
    },
  ])
})

t.test('owners are notified of final failures, and of disabled or deleted jobs', async t => {
  const subjects: string[] = []
  const bed = new TestBed({
    program: () => ({ durationMs: 100, exitCode: 1 }),
    flags: ['--disable_after_failures=2', '--failure_retry=1000'],
    senders: [
      ({ subject }) => {
        subjects.push(subject)
        // The scheduler goes on if a notice cannot be sent.
        return Promise.reject(new Error('no network'))
      },
    ],
  })
  await bed.advance(5_000)
  await bed.post({ name: 'bad', schedule: 'R/2026-01-01T00:01:00Z/PT1M', command: 'x' })
  await bed.advance(10 * 60_000)
  t.same(subjects, ["job 'bad' failed", "job 'bad' failed", "job 'bad' disabled"])
  t.equal(bed.starts.length, 6)
  await bed.post({ name: 'bad', command: 'x' })
  await bed.post({ name: 'bad', command: 'x', disabled: true })
  await bed.post({ name: 'bad', command: 'x', disabled: true })
  await bed.request('DELETE', '/v1/scheduler/job/bad')
  t.same(subjects.slice(3), ["job 'bad' disabled", "job 'bad' deleted"])
  await bed.stop()
})

t.test('a notice that waits for output delays later notices of its job only', async t => {
  const subjects: string[] = []
  const bed = new TestBed({
    program: () => ({ durationMs: 100, exitCode: 1 }),
    senders: [async ({ subject }) => void subjects.push(subject)],
    readOutput: async () => undefined,
  })
  await bed.advance(5_000)
  await bed.post({ name: 'other', command: 'x', disabled: true })
  await bed.post({ name: 'bad', command: 'x', retries: 0 })
  await bed.advance(3_000)
  for (const name of ['bad', 'other']) await bed.request('DELETE', `/v1/scheduler/job/${name}`)
  await bed.advance(20_000)
  t.same(
    subjects.filter(subject => !subject.endsWith('disabled')),
    ["job 'other' deleted", "job 'bad' failed", "job 'bad' deleted"],
  )
  await bed.stop()
})

t.test('a failure notice has the host, the last output and links', async t => {
  const notices: Notice[] = []
  const outputs = [undefined, { stdout: 'begun\n', stderr: '\u001b[31m<!here> full\u001b[0m\n' }]
  const bed = new TestBed({
    program: () => ({ durationMs: 100, exitCode: 1 }),
    senders: [async notice => void notices.push(notice)],
    readOutput: async () => {
      if (outputs.length === 0) throw new Error('no answer')
      return outputs.shift()
    },
  })
  await bed.advance(5_000)
  for (const name of ['first', 'second']) {
    await bed.post({ name, command: 'x', retries: 0 })
    await bed.advance(20_000)
  }
  const host = bed.starts[0]!.environment['HOST']
  const output = 'stdout:\nbegun\nstderr:\n<!here> full'
  const taskUrl = /^http:..[\d.:]+\/#\/tasks\/[\w-]+\/ct%3A\d+%3A0%3Afirst%3A$/
  t.match(notices, [
    { failure: { host, output, taskUrl, jobUrl: 'http://jobs/#/first' } },
    { failure: { host, output: '(not available: no answer)' } },
  ])
  for (const part of [`Host: ${host}`, 'Logs: http://', '\n    begun\n'])
    t.match(notices[0]!.message, part)
  const bodies: unknown[] = []
  const none = { mattermost_url: undefined, raven_dsn: undefined }
  const urls = { slack_url: 'http://slack', http_notification_url: 'http://notices' }
  const senders = webhooks(
    { ...none, ...urls, http_notification_credentials: undefined },
    async (_, { body }) => ({ ok: bodies.push(JSON.parse(body)) > 0, status: 200 }),
  )
  for (const send of senders) await send(notices[0]!)
  t.match(bodies, [{ text: '&lt;!here&gt; full' }, { host, output, taskUrl }])
  t.equal(lastLines({ stdout: 'x\n'.repeat(50), stderr: '' }), `stdout:${'\nx'.repeat(20)}`)
  await bed.stop()
})

t.test('a notice describes the event, and is addressed to all owners', async t => {
  const failing = { ...job, owner: ' a@x,, b@x ,', errorsSinceLastSuccess: 3 }
  const of = (kind: JobEvent['kind'], message = 'why') => noticeOf({ kind, job: failing, message })
  for (const [kind, message] of [
    ['failed', 'has failed: why. 3 failures since the last success.'],
    ['disabled', 'is disabled: why.'],
    ['deleted', 'was deleted.'],
  ] as const) {
    t.strictSame(of(kind), {
      job: failing,
      to: ['a@x', 'b@x'],
      subject: `job 'nightly' ${kind}`,
      message: `The job 'nightly' ${message}`,
    })
  }
  t.match(of('failed', '')!.message, 'has failed: unknown reason.')
  for (const kind of ['skipped', 'merged'] as const)
    t.equal(noticeOf({ kind, job, message: '' }, 'berlin'), undefined)
})

t.test('a webhook gets credentials only if its URL has them', async t => {
  const posted = async (urls: object) => {
    const posts: object[] = []
    const none = {
      slack_url: undefined,
      mattermost_url: undefined,
      raven_dsn: undefined,
      http_notification_url: undefined,
      http_notification_credentials: undefined,
    }
    const senders = webhooks({ ...none, ...urls }, (url, post) => {
      posts.push({ url, ...post, body: JSON.parse(post.body) as unknown })
      return Promise.resolve({ ok: true, status: 200 })
    })
    for (const send of senders) await send({ subject: 'S', message: 'M', job, to: [] })
    return posts
  }
  const post = (url: string, headers: object = {}, body: object = { text: 'S\nM' }) => [
    { url, method: 'POST', headers: { 'content-type': 'application/json', ...headers }, body },
  ]
  const basic = (text: string) => ({ authorization: `Basic ${btoa(text)}` })
  t.strictSame(await posted({}), [])
  t.strictSame(await posted({ mattermost_url: 'http://chat' }), post('http://chat'))
  t.strictSame(await posted({ slack_url: 'http://u@chat/' }), post('http://chat/', basic('u:')))
  t.strictSame(await posted({ slack_url: 'http://:p@chat/' }), post('http://chat/', basic(':p')))
  t.strictSame(
    await posted({ raven_dsn: 'http://key@sentry:9000/7' }),
    post(
      'http://sentry:9000/api/7/store/',
      { 'x-sentry-auth': 'Sentry sentry_version=7, sentry_client=mesos-chronos/1, sentry_key=key' },
      {
        message: 'S\nM',
        level: 'error',
        logger: 'chronos',
        platform: 'other',
        tags: { job: 'nightly' },
      },
    ),
  )
})
