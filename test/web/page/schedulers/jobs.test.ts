// The jobs page: its tables, its buttons and their requests.

import t from 'tap'
import type { JobSummary, Run } from '../../../../src/web/page/schedulers/jobs/model.ts'
import { confirm, factsOf, outlineOf, textsOf, Table } from '../selectors.ts'
import { Refused } from '../renderer.ts'
import { inMinutes, iso, minutesAgo, NO_RESPONSE, visit } from '../visit.ts'
import { schedulerPage } from '../window.ts'

const jobs = await schedulerPage('JOBS', 'jobs')
const SUMMARY = 'v1/scheduler/jobs/summary'

const job = (name: string, more: Partial<JobSummary> = {}): JobSummary => ({
  name,
  status: 'fresh',
  state: 'idle',
  schedule: 'R/PT1H',
  parents: [],
  disabled: false,
  ...more,
})

const open = (url: string, answers: Record<string, unknown>) => visit(url, { answers }, jobs)
const openJob = (more: Partial<JobSummary> = {}, answers: Record<string, unknown> = {}) =>
  open('#/tidy', {
    [SUMMARY]: { jobs: [job('other'), job('tidy', more)] },
    'v1/scheduler/job/tidy': { command: 'cleanup.sh' },
    ...answers,
  })

t.test('jobs are listed by name, with their last and their next run', async t => {
  const all = [
    job('b', { status: 'success', state: '2 running', nextRun: iso(inMinutes(30)) }),
    job('d', { status: 'newer', schedule: 'R0/PT1H' }),
    job('a', {
      status: 'failure',
      state: 'queued',
      reason: 'No room.',
      nextRun: iso(inMinutes(20)),
    }),
    job('c', { schedule: '', parents: ['a', 'b'], disabled: true }),
  ]
  const { page } = await open('#/', { [SUMMARY]: { jobs: all } })
  const table = new Table(page, 'Jobs')
  const usual = { 'Next run': '–', Schedule: 'R/PT1H', 'Pending reason': '' }
  t.strictSame(table.rows, [
    {
      ...usual,
      Name: '[a](#/a)',
      State: '{unsure ? Waiting}',
      'Last run': '{bad ✕ Failure}',
      'Next run': 'in 20 min',
      'Pending reason': 'No room.',
    },
    {
      ...usual,
      Name: '[b](#/b)',
      State: '{good ● 2 running}',
      'Last run': '{done ✓ Success}',
      'Next run': 'in 30 min',
    },
    {
      ...usual,
      Name: '[c](#/c)',
      State: '{ended ■ Disabled}',
      'Last run': '{waiting ◌ None yet}',
      Schedule: 'after [a](#/a)[b](#/b)',
    },
    {
      ...usual,
      Name: '[d](#/d)',
      State: '{ended ■ Idle}',
      'Last run': '{unsure ? Unknown}',
      Schedule: 'R0/PT1H',
    },
  ])
  t.strictSame(await table.orders(), {
    Name: 'd, then a',
    State: 'b, then a',
    'Last run': 'a, then b',
    'Next run': 'a, then b',
    Schedule: 'c, then d',
  })
  t.strictSame(await table.finds('disabled', 'success'), { disabled: ['c'], success: ['b'] })
})

t.test('an empty job list shows an example command or the error', async t => {
  const words = async (url: string, answer: unknown) =>
    textsOf((await open(url, { [SUMMARY]: answer })).page, 'empty')[0]
  t.match(
    await words('#/', { jobs: [] }),
    /^No jobs yet\. Add one: curl .* http:\/\/here:8080\/v1\/scheduler\/iso8601 -d/,
  )
  for (const [answer, why] of [
    [NO_RESPONSE, 'Loading…'],
    [new Refused(503, 'It recovers.'), 'It recovers.'],
  ] as const) {
    t.equal(await words('#/', answer), why)
    t.equal(await words('#/tidy', answer), `${why} [All jobs](#/)`)
  }
})

t.test('a job shows its command and its next times in its own time zone', async t => {
  const { page } = await openJob()
  const facts = { Command: 'cleanup.sh', 'Next run': '–', Schedule: 'R/PT1H' }
  t.strictSame(factsOf(page), facts)
  t.strictSame(outlineOf(page), ['Breadcrumb', 'title', 'facts boxed', 'Runs 0'])
  const coming = ['2027-03-28T01:15:00.000+01:00', '2027-03-28T03:15:00.000+02:00']
  const due = await openJob({}, { 'v1/scheduler/job/next/tidy?count=4': coming })
  t.strictSame(factsOf(due.page), {
    ...facts,
    'Upcoming runs': '2027-03-28 01:15 +01:00, 2027-03-28 03:15 +02:00',
  })
})

t.test(
  'runs are listed with the latest first, and with a reason unless they succeeded',
  async t => {
    const run = (minutes: number, status: string, more: Partial<Run> = {}): Run => ({
      taskId: `T${minutes}`,
      due: iso(minutesAgo(minutes)),
      attempt: 0,
      startTime: 'N/A',
      duration: 'N/A',
      status,
      ...more,
    })
    const runs = [
      run(4, 'Success', { duration: '3s', host: 'node', message: 'It exited.' }),
      run(5, 'Fail', { attempt: 2, host: 'box', message: 'It broke.' }),
      ...[run(3, 'Skipped'), run(2, 'Running'), run(1, 'Idle'), run(6, 'Newer')],
    ]
    const table = new Table(
      (await openJob({}, { 'v1/scheduler/job/history/tidy': runs })).page,
      'Runs',
    )
    const row = (minutes: number, Result: string, more = {}) => ({
      Due: `${minutes} min ago`,
      Result,
      Duration: '–',
      Attempt: '1',
      Host: '',
      Task: `T${minutes}`,
      Reason: '',
      ...more,
    })
    t.strictSame(table.rows, [
      row(1, '{unsure ? Waiting}'),
      row(2, '{good ● Running}'),
      row(3, '{ended ■ Skipped}'),
      row(4, '{done ✓ Success}', { Duration: '3s', Host: 'node' }),
      row(5, '{bad ✕ Failure}', { Attempt: '3', Host: 'box', Reason: 'It broke.' }),
      row(6, '{unsure ? Unknown}'),
    ])
    t.strictSame(await table.orders(), {
      Due: '6 min ago, then 1 min ago',
      Result: '5 min ago, then 4 min ago',
      Host: '3 min ago, then 4 min ago',
    })
    t.strictSame(await table.finds('node', 'broke'), { node: ['4 min ago'], broke: ['5 min ago'] })
  },
)

t.test('a job shows only the applicable buttons', async t => {
  const buttons = async (...given: Parameters<typeof openJob>) =>
    textsOf((await openJob(...given)).page, 'actions')[0]
  t.equal(await buttons(), 'Run now… Disable…')
  t.equal(await buttons({ state: '2 running', disabled: true }), 'Kill… Enable…')
  t.equal(
    await buttons({}, { 'v1/scheduler/job/tidy': NO_RESPONSE }),
    'Run now…',
    'its definition is needed',
  )
})

t.test('a job’s confirmations reflect its current state', async t => {
  const once = 'Run the job now? tidy runs once more, as soon as resources are available.'
  const rest = 'Its schedule does not change. Cancel Run the job'
  const idle = await openJob()
  t.equal((await confirm(idle, 'Run now…')).prompt, `${once} ${rest}`)
  t.match(await confirm(idle, 'Disable…'), {
    prompt: 'Disable the job? tidy does not run until it is enabled again.',
    sends: 'POST v1/scheduler/iso8601 {"command":"cleanup.sh","disabled":true}',
    after: 'The job is disabled.',
  })
  t.equal(
    (await confirm(await openJob({ state: '2 running' }), 'Run now…')).prompt,
    `${once} It is currently running. ${rest}`,
  )
  t.match(await confirm(await openJob({ disabled: true, parents: ['other'] }), 'Enable…'), {
    prompt: 'Enable the job? tidy runs again at its next scheduled time.',
    sends: 'POST v1/scheduler/dependency {"command":"cleanup.sh","disabled":false}',
    after: 'The job is enabled.',
  })
})

t.test('a typed URL may omit the slash and have a query', async t => {
  const { page } = await open('#tidy', { [SUMMARY]: { jobs: [] } })
  t.equal(page.document.title, 'tidy · Jobs · here:8080')
  await page.go('#/a%2Fb?runs.page=2')
  t.equal(page.document.title, 'a/b · Jobs · here:8080')
})
