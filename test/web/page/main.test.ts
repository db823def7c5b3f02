// The entry points: request timeouts, the clipboard fallback, and pausing in hidden tabs.

import t, { type Test } from 'tap'
import { cluster } from '../fixtures.ts'
import { overviewOf } from '../lists.ts'
import { InputElement } from './fake-dom.ts'
import { classOf, textsOf, viewOf, visibleText } from './selectors.ts'
import { reply, unreachable, FakeEnv } from './fake-env.ts'
import { listedAgent, minutesAgo, visit } from './visit.ts'
import { pageFrom, PageWindow } from './window.ts'

const [dashboard, jobs] = await Promise.all([
  pageFrom(`import './main.tsx'`),
  pageFrom(`import './schedulers/jobs/main.tsx'`),
])

type Fetch = (path: string, request: RequestInit) => Promise<unknown>

/** Starts a page in a document whose element with this id says that the page needs JavaScript. */
async function load(t: Test, start: typeof dashboard, fetch: Fetch, id = 'app') {
  const requests = t.capture(globalThis, 'fetch', fetch as typeof globalThis.fetch)
  const page = new PageWindow(new FakeEnv(), '#/', (...globals: unknown[]) => {
    const { document } = globals[1] as PageWindow
    const root = document.createElement('div')
    root.setAttribute('id', id)
    root.textContent = 'It needs JavaScript.'
    document.body.append(root)
    start(...globals)
  })
  await page.pass()
  return { page, requests }
}

/** Rejects when the request is given up. */
const untilAborted = ({ signal }: RequestInit) =>
  new Promise<never>((_, reject) =>
    signal!.addEventListener('abort', () => reject(new Error('aborted'))),
  )
const silent: Fetch = (_, request) => untilAborted(request)

t.test('the dashboard times out after eight seconds without headers', async t => {
  const { page } = await load(t, dashboard, silent)
  await page.pass(7999)
  t.match(
    page.text,
    /^Skip to content Mesos Overview Frameworks Agents Offers .* Connecting Pause Loading…$/,
  )
  await page.pass(1)
  t.match(page.text, /Stale Pause Cannot reach here:8080 /)
})

t.test('a response body may take a minute', async t => {
  const { page } = await load(t, dashboard, async (_, request) => ({
    text: () => untilAborted(request),
  }))
  await page.pass(59_999)
  t.match(page.text, 'Connecting')
  await page.pass(1)
  t.match(page.text, 'Cannot reach')
})

t.test('a completed request is not aborted later, and Pause stops polling', async t => {
  const signals: AbortSignal[] = []
  const overview = JSON.stringify(overviewOf(cluster()))
  const { page, requests } = await load(t, dashboard, async (path, request) => {
    if (path !== 'list/overview') return new Promise(() => {})
    signals.push(request.signal!)
    return { status: 200, headers: new Map(), text: async () => overview }
  })
  t.match(requests()[0]!.args, ['list/overview', { cache: 'no-store', redirect: 'manual' }])
  t.match(page.text, /Live Pause Leader .* Uptime \d+ \w+ /)
  await page.click('Pause')
  await page.pass(61_000)
  t.strictSame(
    signals.map(({ aborted }) => aborted),
    [false],
  )
})

t.test('errors on a scheduler’s page name the scheduler', async t => {
  const { page } = await load(t, jobs, () => Promise.reject(new TypeError('Failed to fetch')))
  t.match(page.text, /^Skip to content Jobs Stale The scheduler is not responding\./)
  t.equal(page.document.title, 'Jobs · here:8080')
})

t.test('a document without the root element is left unchanged', async t => {
  for (const start of [dashboard, jobs]) {
    await t.test('one page', async t => {
      const { page, requests } = await load(t, start, silent, 'other')
      t.strictSame([page.text, requests()], ['It needs JavaScript.', []])
    })
  }
})

t.test('without a clipboard an id is copied as a selection, and the focus comes back', async t => {
  const { page } = await visit('#/agents', { agents: [listedAgent()] })
  delete page.navigator.clipboard
  const { document } = page
  const name = 'Copy the agent id S'
  for (const [works, words] of [
    [true, 'Copied'],
    [false, 'Not copied'],
  ] as const) {
    let selected: string | undefined
    const execCommand = () => {
      const area = document.querySelector('textarea')
      if (area instanceof InputElement && area.isSelected) selected = area.value
      area!.focus()
      return works
    }
    Object.assign(document, { execCommand })
    await page.click(name)
    t.strictSame(
      [selected, page.find(name).textContent, page.focused, document.querySelector('textarea')],
      ['S', words, name, null],
    )
    await page.pass(1000)
    t.equal(page.find(name).textContent, words, 'each outcome has its own moment')
  }
})

function hide(page: PageWindow, isHidden: boolean): Promise<void> {
  page.document.hidden = isHidden
  page.document.dispatch('visibilitychange')
  return page.pass()
}

t.test('a file is followed only while it is visible', async t => {
  const { page, env } = await visit('#/masters', {
    answers: { leader: {} },
    files: { ':/master/log': '' },
  })
  const reads = async () => {
    env.requested.length = 0
    await page.pass(2000)
    return env.requested.filter(path => path.startsWith('files/read')).length
  }
  await hide(page, true)
  t.equal(await reads(), 0)
  await hide(page, false)
  t.equal(await reads(), 2)
  await page.go('#/roles')
  t.equal(await reads(), 0)
  await hide(page, false)
  t.equal(await reads(), 0, 'nor after its view has gone')
})

t.test('a paused page stays paused when its tab becomes visible', async t => {
  const { page, env } = await visit('#/')
  await page.click('Pause')
  env.requested.length = 0
  await hide(page, true)
  await hide(page, false)
  t.strictSame(env.requested, [])
  t.equal(classOf(viewOf(page)), '', 'it is not stale')
})

t.test('timestamps use the master’s clock, and retry times the browser’s', async t => {
  const { page, env } = await visit('#/agents/S', {
    agents: [listedAgent({ registered_time: minutesAgo(5) })],
  })
  const usual = env.answer
  env.answer = async (path, headers) => ({
    ...(await usual(path, headers)),
    serverTimeMs: env.now() + 600_000,
  })
  await page.pass(1000)
  t.match(textsOf(page, 'facts'), ['Registered 15 min ago'])
  const banner = () => visibleText(page.document.querySelector('div[role=alert]'))
  env.answer = unreachable
  await page.pass(1000)
  t.equal(banner(), 'Cannot reach here:5050 … retrying in 1 s. Last updated 1 s ago. Retry now')
  env.answer = () => new Promise(() => {})
  await page.pass(1000)
  t.equal(banner(), 'Cannot reach here:5050 … retrying now. Last updated 2 s ago. Retry now')
})

t.test(
  'an action refreshes the view immediately, and a retry clears the previous error',
  async t => {
    const { page, env, server } = await visit('#/agents/S', { agents: [listedAgent()] })
    const usual = env.answer
    await page.click('Drain…')
    const field = page.field('dialog input')
    t.strictSame(
      ['inputMode', 'required'].map(name => field.getAttribute(name)),
      ['decimal', null],
    )
    const outcome = () => page.document.querySelector('dialog p[role=status]')!
    env.answer = async (path, headers) =>
      path === 'api/v1' ? reply(409, 'Not now.') : usual(path, headers)
    await page.click('Drain the agent')
    env.answer = async (path, headers) => {
      if (path === 'api/v1') await new Promise<void>(done => env.delay(10, done))
      return usual(path, headers)
    }
    server.agents = [listedAgent({ state: 'draining' })]
    t.equal(
      page.document.querySelector('form')!.dispatch('submit'),
      true,
      'the browser sends no form',
    )
    await page.pass()
    t.strictSame(
      [visibleText(outcome()), classOf(outcome())],
      ['Waiting for the master…', 'outcome'],
    )
    await page.pass(10)
    t.match(textsOf(page, 'title'), ['Draining'])
    const dialog = page.document.querySelector('dialog')!
    const place = dialog.parentNode!
    await page.click('Close')
    t.equal(place.parentNode, null, 'the dialog is removed')
  },
)
