// Searching, sorting and paging long tables by mouse, keyboard and the Back button.

import t from 'tap'
import { agent, agentId, cluster, framework, task } from '../../fixtures.ts'
import { open, type PageWindow } from '../window.ts'

const tasks = Array.from({ length: 120 }, (_, i) =>
  task('TASK_RUNNING', 1_795_337_300 + i, { id: `t${i}`, name: `web-${i}` }),
)
const state = cluster({ slaves: [agent(0)], frameworks: [framework(0, { tasks })] })
const shown = (text: string) => /Active tasks, rows (.*?scending) /.exec(text)?.[1]

/** The names in the first column. */
const names = (page: PageWindow) =>
  page.document.body.querySelectorAll('tbody tr').map(row => row.querySelector('a')!.textContent)

t.test('rows sort by time or name, and the search covers all columns', async t => {
  const few = tasks.slice(0, 3).map((one, i) => ({ ...one, slave_id: agentId(i) }))
  const slaves = [agent(0), agent(1), agent(2)]
  const { page } = await open(cluster({ slaves, frameworks: [framework(0, { tasks: few })] }))
  t.strictSame(names(page), ['web-2', 'web-1', 'web-0'])
  await page.click('Task')
  t.strictSame(names(page), ['web-0', 'web-1', 'web-2'])
  await page.fill('Search active tasks', 'node-1')
  await page.pass(150)
  t.strictSame(names(page), ['web-1'])
  t.match(page.text, '1 of 3')
})

t.test('a page beyond the end is replaced by the last, without a history entry', async t => {
  const { page } = await open(state, '#/offers')
  await page.go('#/?active.page=9')
  t.equal(page.url, '#/?active.page=3')
  t.match(shown(page.text), /^101 to 120/)
  await page.back()
  t.equal(page.url, '#/offers')
  t.match(page.text, 'Offers')
})

t.test('the pager moves between pages', async t => {
  const { page } = await open(state)
  const disabled = () =>
    ['First', 'Previous', 'Next', 'Last'].filter(
      name => page.find(`${name} page`).getAttribute('disabled') !== null,
    )
  t.strictSame(
    [shown(page.text), disabled()],
    ['1 to 50 of 120, by Started descending', ['First', 'Previous']],
  )
  const after = async (name: string) => {
    await page.click(`${name} page`)
    return [page.url, disabled()]
  }
  t.strictSame(await after('Next'), ['#/?active.page=2', []])
  t.match(shown(page.text), /^51 to 100 of 120/)
  t.strictSame(await after('Last'), ['#/?active.page=3', ['Next', 'Last']])
  t.match(shown(page.text), /^101 to 120 of 120/)
  t.strictSame(await after('Previous'), ['#/?active.page=2', []])
  t.strictSame(await after('First'), ['#/', ['First', 'Previous']])
  await page.back()
  t.match(shown(page.text), /^51 to 100/)
})

t.test('names first sort in ascending order, and times in descending order', async t => {
  const { page } = await open(state, '#/?active.page=2')
  const after = async (name: string) => {
    await page.click(name)
    return [page.url, shown(page.text)]
  }
  t.strictSame(await after('Task'), ['#/?active.sort=name', '1 to 50 of 120, by Task ascending'])
  t.match(await after('Task ▴'), ['#/?active.sort=-name', /by Task descending$/])
  t.match(await after('Started'), [/^#\/\?active\.sort=-/, /by Started descending$/])
  t.match(await after('Started ▾'), [/^#\/\?active\.sort=\w/, /by Started ascending$/])
  const heads = page.document.body.querySelectorAll('th')
  t.strictSame(
    heads.filter(one => one.getAttribute('aria-sort') !== null).map(one => one.textContent),
    ['Started▴'],
  )
})

t.test('the search is debounced, and Escape clears it', async t => {
  const { page, env } = await open(state, '#/?active.page=2')
  await page.press('/')
  t.equal(page.focused, 'Search active tasks')
  await page.fill('Search active tasks', 'web-1')
  await page.pass(100)
  await page.fill('Search active tasks', 'web-11')
  await page.pass(149)
  t.equal(page.url, '#/?active.page=2')
  await page.pass(1)
  t.equal(page.url, '#/?active.search=web-11')
  t.match(page.text, '11 of 120')
  t.notOk(
    env.requested.some(path => path.includes('search=web-1&')),
    'not with every letter',
  )
  t.ok(await page.press('Escape'))
  t.equal(page.focused, 'Search active tasks')
  await page.pass(150)
  t.equal(page.url, '#/')
  await page.press('Escape')
  t.equal(page.focused, '')
  await page.fill('Search active tasks', 'none such')
  await page.pass(150)
  t.match(page.text, 'Nothing matches “none such”. Clear the filter')
  await page.click('Clear the filter')
  t.equal(page.url, '#/')
  await page.pass(150)
  t.equal(page.field('input[type=search]').value, '')
})

t.test('the / shortcut is ignored in fields and with modifier keys', async t => {
  const { page } = await open(state)
  for (const held of ['altKey', 'ctrlKey', 'metaKey']) {
    t.equal(await page.press('/', { [held]: true }), false, held)
  }
  t.equal(page.focused, '')
  t.ok(await page.press('/'))
  t.equal(await page.press('/'), false)
  await page.go('#/nowhere')
  t.equal(await page.press('/'), false, 'a view without a search')
})

t.test('arrow keys move between rows and pages', async t => {
  const { page } = await open(state)
  const press = async (...keys: readonly string[]) => {
    const taken: boolean[] = []
    for (const key of keys) taken.push(await page.press(key))
    return [page.focused, ...taken]
  }
  t.strictSame(await press('ArrowDown'), ['', false], 'the page scrolls')
  await press('/')
  t.strictSame(await press('a'), ['Search active tasks', false])
  t.strictSame(await press('ArrowDown'), ['web-119', true])
  t.strictSame(await press('ArrowDown', 'ArrowDown', 'ArrowUp'), ['web-118', true, true, true])
  for (const held of ['altKey', 'ctrlKey', 'metaKey', 'shiftKey']) {
    t.equal(await page.press('ArrowDown', { [held]: true }), false, held)
  }
  t.strictSame(await press('Home'), ['web-118', false])
  t.strictSame(await press('ArrowLeft'), ['web-118', true])
  t.equal(page.url, '#/')
  t.strictSame(await press('ArrowRight'), ['web-68', true], 'the same place of the next page')
  t.equal(page.url, '#/?active.page=2')
  t.strictSame(await press('ArrowRight', 'ArrowRight'), ['web-18', true, true])
  t.equal(page.url, '#/?active.page=3')
  await page.back()
  t.equal(page.url, '#/?active.page=2', 'a page that is there already is no step')
  await press('ArrowLeft')
  t.equal(page.url, '#/')
  t.strictSame(await press('ArrowUp', 'ArrowUp'), ['Search active tasks', true, true])
})

t.test('Back restores the scroll position and focuses the followed link', async t => {
  const { page } = await open(state)
  page.scrollY = 300
  await page.click('web-117')
  t.match([page.scrollY, page.url], [0, /^#\/tasks\/.*\/t117$/])
  await page.back()
  await page.pass(100)
  t.strictSame([page.scrollY, page.focused, page.url], [300, 'web-117', '#/'])
})
