// The toolbar of the historical view: buttons, slider, number field and keys.

import t from 'tap'
import type { Past } from '../../../../src/messages/list.ts'
import { cluster } from '../../fixtures.ts'
import { overviewOf } from '../../lists.ts'
import { reply } from '../fake-env.ts'
import { open } from '../window.ts'

const NOTHING = { total: 0, all: 0, offset: 0, rows: [] }
const operation = {
  what: 'admit_agent S0',
  who: 'master',
  learned: true,
  changes: ['+ agent S0', '- agent S1', 'agent S2: x'],
  more_changes: 0,
}

/** The page of a log with the positions 3 to 43. */
async function openPast(url: string, more: Partial<Past> = {}) {
  const answer = async (path: string) => {
    if (!path.startsWith('list/overview')) return reply(200, NOTHING)
    const position = Number(/position=(\d+)/.exec(path)?.[1] ?? 43)
    const past = {
      directory: '/log',
      first: 3,
      last: 43,
      position,
      written_at: 3,
      time_ms: 1_795_337_440_000,
      operations: [],
      more_operations: 0,
      ...more,
    }
    return reply(200, { ...overviewOf(cluster()), past })
  }
  const { page } = await open(cluster(), url, [], answer)
  return page
}

t.test('buttons lead to the ends of the log, and no further', async t => {
  const page = await openPast('?position=4#/agents')
  const names = ['First', 'Previous', 'Next', 'Last'] as const
  const disabled = () =>
    names.filter(name => page.find(`${name} position`).getAttribute('disabled') !== null)
  t.match(page.text, /as of position 4 of the log, .* \( 1 min ago \). This view is read-only\./)
  t.strictSame(disabled(), [])
  const after = async (name: (typeof names)[number]) => {
    await page.click(`${name} position`)
    return [page.url, disabled()]
  }
  t.strictSame(await after('Previous'), ['?position=3#/agents', ['First', 'Previous']])
  t.strictSame(await after('Next'), ['?position=4#/agents', []])
  t.strictSame(await after('Last'), ['?position=43#/agents', ['Next', 'Last']])
  t.strictSame(await after('First'), ['?position=3#/agents', ['First', 'Previous']])
  t.match(page.text, 'as of position 3 of the log')
  t.match(page.text, /Past Leader/, 'nothing to pause')
})

t.test('the slider and the number field set the position', async t => {
  const page = await openPast('#/')
  const slider = page.find('Position in the log')
  const field = page.field('input[type=number]')
  t.equal(slider.getAttribute('aria-valuetext'), 'position 43 of 3 to 43')
  await page.fill('Position in the log', '20')
  t.equal(page.url, '?position=20#/')
  const typed = async (value: string) => {
    await page.fill(field, value, 'change')
    return [page.url, field.value]
  }
  t.strictSame(await typed('7'), ['?position=7#/', '7'])
  t.strictSame(await typed(''), ['?position=7#/', '7'], 'an empty field leads nowhere')
  t.strictSame(await typed('-5'), ['?position=7#/', '3'])
  t.strictSame(await typed('99'), ['?position=43#/', '43'])
})

t.test('a key press moves one step, wherever the focus is', async t => {
  const page = await openPast('?position=20#/')
  const after = async (key: string, more = {}) => [await page.press(key, more), page.url]
  t.strictSame(await after('ArrowLeft'), [true, '?position=19#/'])
  t.strictSame(await after('End'), [false, '?position=19#/'], 'the page scrolls')
  t.strictSame(await after('a'), [false, '?position=19#/'])
  for (const held of ['altKey', 'ctrlKey', 'metaKey', 'shiftKey']) {
    t.strictSame(await after('ArrowLeft', { [held]: true }), [false, '?position=19#/'], held)
  }
  page.find('Position in the log').focus()
  t.strictSame(await after('ArrowRight'), [true, '?position=20#/'])
  t.strictSame(await after('PageUp'), [true, '?position=22#/'])
  t.strictSame(await after('End'), [true, '?position=43#/'])
  t.strictSame(await after('Tab'), [false, '?position=43#/'])
  page.field('input[type=number]').focus()
  t.strictSame(await after('ArrowLeft'), [false, '?position=43#/'], 'it moves in the field')
})

t.test('lists the operations at a position, with their changes', async t => {
  const none = await openPast('?position=9#/')
  t.match(
    none.text,
    /Nothing was written to the registry at position 9; the last write before it is at 3\./,
  )
  const more = { ...operation, learned: false, more_changes: 2 }
  const page = await openPast('#/', { operations: [operation, more], more_operations: 4 })
  const [list] = page.document.body.querySelectorAll('ol')
  t.equal(list!.getAttribute('aria-label'), 'Written at position 43')
  const message = 'admit_agent S0by master+ agent S0- agent S1agent S2: x'
  const changes = [
    ['added', '+ agent S0'],
    ['removed', '- agent S1'],
    ['changed', 'agent S2: x'],
  ]
  t.strictSame(
    list!.querySelectorAll('li').map(one => [one.getAttribute('class'), one.textContent]),
    [
      ['operation', message],
      ...changes,
      ['operation', `${message.replace('S0', 'S0 (not known to be committed)')}… and 2 more`],
      ...changes,
      [null, '… and 2 more'],
      ['operation', '… and 4 more operations'],
    ],
  )
})
