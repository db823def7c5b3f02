// Lists are searched and sorted as people expect.

import t from 'tap'
import { compareKeys, type SortValue, sorted, sortKey, wordsOf } from '../../src/base/listing.ts'

/** Has more digits than a number can tell apart. */
const LONG = `a${'9'.repeat(20)}`

interface Row {
  readonly at: number
  readonly value: SortValue
}

t.test('rows without a value come last, equal ones keep their order', async t => {
  const rows = [undefined, 2, 1, 2, undefined].map((value, at): Row => ({ at, value }))
  const places = (descending: boolean) =>
    sorted(rows, { valueOf: row => row.value, descending }).map(row => row.at)
  t.strictSame(places(false), [2, 1, 3, 0, 4])
  t.strictSame(places(true), [1, 3, 2, 0, 4])
})

t.test('a column of names is sorted either way', async t => {
  const rows = ['task-10', 'task-9', 'Task-11'].map((value, at): Row => ({ at, value }))
  const places = (descending: boolean) =>
    sorted(rows, { valueOf: row => row.value, descending }).map(row => row.at)
  t.strictSame(places(false), [1, 0, 2])
  t.strictSame(places(true), [2, 0, 1])
})

t.test('blanks around the words of a search do not matter', async t => {
  t.strictSame(wordsOf('  Web   running '), ['web', 'running'])
  t.strictSame(wordsOf(''), [])
})

t.test('strings sort in natural order', async t => {
  const compareTexts = (a: string, b: string) => compareKeys(sortKey(a), sortKey(b), false)
  const texts = [
    '',
    'a',
    'A1',
    'a01x',
    'a9',
    'a19',
    'a-1',
    'B',
    'é',
    'É2',
    LONG,
    `${LONG}8`,
    `${LONG}9`,
  ]
  const shown = texts.toReversed().toSorted(compareTexts)
  t.strictSame(shown, [
    '',
    'a',
    'a-1',
    'A1',
    'a01x',
    'a9',
    'a19',
    LONG,
    `${LONG}8`,
    `${LONG}9`,
    'B',
    'é',
    'É2',
  ])
})

t.test('numbers sort by value, ignoring leading zeros', async t => {
  const rows = [10, 9, -1, 0].map((value, at): Row => ({ at, value }))
  t.strictSame(
    sorted(rows, { valueOf: row => row.value, descending: false }).map(row => row.value),
    [-1, 0, 9, 10],
  )
  t.equal(sortKey('a007'), sortKey('A7'))
  t.equal(sortKey('a0'), sortKey('a000'))
  t.equal(sortKey(7), 7)
  t.equal(sortKey(undefined), undefined)
  t.equal(compareKeys(undefined, undefined, true), 0)
})
