// Focus, search text and scroll position are preserved while rows and views change.

import t from 'tap'
import { partsNamed, textsOf, Table, viewOf } from '../selectors.ts'
import { listedAgent, listedTask, NO_RESPONSE, visit } from '../visit.ts'

const SEARCH = 'Search active tasks'
/** Tasks with these names, listed in this order. */
const named = (...names: readonly string[]) =>
  names.map((name, i) => listedTask({ id: name, name, started: -i }))
const numbered = (length: number) => named(...Array.from({ length }, (_, i) => `t${i}`))

t.test('the focus keeps its position when its row is removed', async t => {
  const { page, server } = await visit('#/', { tasks: named('a', 'b', 'c', 'd') })
  const after = async (...left: readonly string[]) => {
    server.tasks = server.tasks!.filter(({ name }) => left.includes(name))
    await page.pass(1000)
    return page.focused
  }
  t.equal(await after('a', 'b', 'c', 'd'), '', 'a table does not take the focus')
  page.find('c').focus({ preventScroll: true })
  t.equal(await after('a', 'b', 'd'), 'd')
  t.equal(await after('a', 'b'), 'b', 'there is no row below')
  page.find('a').focus({ preventScroll: true })
  t.equal(await after('b'), 'b')
  t.equal(page.document.scrolledTo, undefined, 'the page does not jump')
})

t.test('the focus stays on its link when rows change places', async t => {
  const [a, b, c] = named('a', 'b', 'c')
  const { page, server } = await visit('#/', { tasks: [a!, b!, c!] })
  for (const order of ['Task ▴', 'Task ▾']) {
    await page.go(`#/?active.sort=${order.endsWith('▴') ? '-' : ''}name`)
    page.find('stderr of c').focus()
    await page.go(`#/?active.sort=${order.endsWith('▴') ? '' : '-'}name`)
    t.equal(page.focused, 'stderr of c', order)
  }
  server.tasks = [b!, c!]
  await page.pass(1000)
  t.equal(page.focused, 'stderr of c')
})

t.test('rows with the same id are all shown, also after they have changed', async t => {
  const again = (name: string) => listedTask({ name, started: 1 })
  const { page, server } = await visit('#/', { tasks: ['a', 'b', 'c'].map(again) })
  const table = new Table(page, 'Active tasks')
  const before = table.section.querySelectorAll('tbody tr')
  server.tasks = [listedTask({ name: 'new', started: 2 }), ...server.tasks!]
  await page.pass(1000)
  t.strictSame(table.names, ['new', 'a', 'b', 'c'])
  t.strictSame(
    table.section.querySelectorAll('tbody tr').map(row => before.indexOf(row)),
    [-1, 0, 1, 2],
  )
})

t.test('old rows stay while a new order loads, but not when the filters change', async t => {
  const { page, server } = await visit('#/', { tasks: named('b', 'a') })
  const table = new Table(page, 'Active tasks')
  const seen = () => [table.names, table.section.querySelector('table')!.getAttribute('aria-busy')]
  t.strictSame(seen(), [['b', 'a'], 'false'])
  server.instead = NO_RESPONSE
  await page.click('Task')
  t.strictSame(seen(), [['b', 'a'], 'true'])

  const past = {
    directory: '/log',
    first: 1,
    last: 9,
    position: 7,
    written_at: 7,
    time_ms: 0,
    operations: [],
    more_operations: 0,
  }
  const then = await visit('#/agents', { overview: { past }, agents: [listedAgent()] })
  then.server.instead = NO_RESPONSE
  then.server.overview = { past: { ...past, position: 8 } }
  await then.page.pass(1000)
  t.strictSame(textsOf(then.page, 'empty'), ['Loading…'])
})

t.test('a table omits the default search and offset from its request', async t => {
  const { page, env } = await visit('#/offers')
  await page.go('#/offers?offers.search=a&offers.page=3&offers.sort=-role')
  t.strictSame(
    env.requested.filter(path => path.startsWith('list/offers')),
    ['list/offers?sort=id&limit=50', 'list/offers?search=a&sort=-role&offset=100&limit=50'],
  )
  t.equal(
    page.url,
    '#/offers?offers.search=a&offers.page=3&offers.sort=-role',
    'an empty list has no last page',
  )
})

t.test('a table shows its search field, match count and pager only when needed', async t => {
  const head = async (count: number, query = '') => {
    const { page } = await visit(`#/${query}`, { tasks: numbered(count) })
    const [top] = partsNamed(page, 'table-head')
    return top!.children.map(part => part.getAttribute('aria-label') ?? part.textContent)
  }
  t.strictSame(await head(1), ['Active tasks 1'])
  t.strictSame(await head(1, '?active.search=none'), ['Active tasks 1', SEARCH, '0 of 1'])
  t.strictSame(await head(51), ['Active tasks 51', SEARCH, 'Pages of active tasks'])
})

t.test('the search field follows Back, and keeps text typed during a search', async t => {
  const { page, env } = await visit('#/', { tasks: named('a', 'b') })
  const field = page.field('input[type=search]')
  await page.go('#/?active.search=a')
  t.equal(field.value, 'a')
  await page.back()
  await page.pass(150)
  t.strictSame([field.value, page.url], ['', '#/'])
  await page.fill(field, 'b')
  env.delay(150, () => queueMicrotask(() => void page.fill(field, 'bc')))
  await page.pass(150)
  t.strictSame([field.value, page.url], ['bc', '#/?active.search=b'])
})

t.test('arrow keys without a target are left to the browser', async t => {
  const { page } = await visit('#/', { tasks: named('a', 'b') })
  page.find('b').focus()
  for (const key of ['ArrowDown', 'ArrowRight', 'ArrowLeft'])
    t.equal(await page.press(key), false, key)
  page.find('Task').focus()
  t.equal(await page.press('ArrowDown'), false, 'a title is no row')
  t.equal(page.focused, 'Task')
})

t.test('the / key selects the search text, except in a dialog', async t => {
  const { page } = await visit('#/agents/S', { agents: [listedAgent()], tasks: named('a', 'b') })
  t.equal(await page.press('a'), false)
  await page.click('Drain…')
  page.find('Cancel').focus()
  t.equal(await page.press('/'), false)
  await page.click('Cancel')
  t.equal(await page.press('/'), true)
  t.ok(page.field('input[type=search]').isSelected)
})

t.test('following a link scrolls to the top, even in a visited view', async t => {
  const { page } = await visit('#/', { tasks: named('a', 'b') })
  const view = viewOf(page)
  t.strictSame([view.getAttribute('tabIndex'), page.focused], ['-1', ''])
  t.equal(page.history.scrollRestoration, 'manual')
  page.scrollY = 300
  await page.go('#/tasks/F/a')
  t.equal(page.document.activeElement, view)
  page.scrollY = 200
  await page.go('#/')
  t.strictSame([page.scrollY, page.document.activeElement === view], [0, true])
  await page.back()
  t.equal(page.scrollY, 200)
  await page.back()
  t.strictSame([page.scrollY, page.focused], [0, 'a'])
  t.equal(page.document.scrolledTo, undefined)
  await page.click('Agents 0')
  t.equal(page.focused, 'Agents 0', 'a link that is still there keeps the focus')
})

t.test('switching files or sort order keeps the scroll position', async t => {
  const { page } = await visit('#/tasks/F/T')
  const heightAt = async (hash: string) => {
    page.scrollY = 300
    await page.go(hash)
    return page.scrollY
  }
  t.equal(await heightAt('#/tasks/F/T/read/stderr'), 300)
  t.equal(await heightAt('#/tasks/F/U'), 0)
  t.equal(await heightAt('#/agents'), 0)
  t.equal(await heightAt('#/agents?agents.sort=id'), 300)
})

t.test('a URL keeps its page, and an unsortable column is ignored', async t => {
  const url = '#/?active.page=2&active.sort=Output'
  const { page } = await visit(url, { tasks: numbered(51) })
  await page.pass(150)
  t.strictSame([page.url, new Table(page, 'Active tasks').names], [url, ['t50']])
})
