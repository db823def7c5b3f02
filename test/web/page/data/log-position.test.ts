// The log position in the URL, and the keys that change it.

import t from 'tap'
import type { Past } from '../../../../src/messages/list.ts'
import {
  afterKey,
  clamp,
  pathAt,
  positionIn,
  searchAt,
} from '../../../../src/web/page/data/log-position.ts'

const past = (first: number, last: number) => ({ first, last }) as Past

t.test('the position in the URL must be an integer', async t => {
  t.strictSame(
    ['?position=12', '?x=1&position=0', '', '?position=', '?position=-1', '?position=1e3'].map(
      positionIn,
    ),
    [12, 0, undefined, undefined, undefined, undefined],
  )
  t.equal(positionIn(`?position=${'9'.repeat(15)}`), 999_999_999_999_999)
  t.equal(positionIn(`?position=${'9'.repeat(16)}`), undefined)
  t.equal(searchAt(7), '?position=7')
  t.equal(pathAt(0), 'list/overview?position=0')
  t.equal(pathAt(undefined), 'list/overview')
})

t.test('keys move within the bounds of the log', async t => {
  const log = past(3, 203)
  const after = (from: number) =>
    ['ArrowLeft', 'ArrowRight', 'PageDown', 'PageUp', 'Home', 'End', 'a'].map(key =>
      afterKey(key, from, log),
    )
  t.strictSame(after(100), [99, 101, 90, 110, 3, 203, undefined])
  t.strictSame(after(3), [3, 4, 3, 13, 3, 203, undefined])
  t.strictSame(after(203), [202, 203, 193, 203, 3, 203, undefined])
  t.equal(afterKey('PageUp', 3, past(3, 8)), 4, 'at least one step')
  t.strictSame(
    [2, 3, 5, 8, 9].map(at => clamp(at, past(3, 8))),
    [3, 3, 5, 8, 8],
  )
})
