// Formatting of findings.

import t from 'tap'
import { findingsText, note, spanText, problem } from '../../../src/cli/doctor/finding.ts'

t.test('equal problems share a line, and notes come last', async t => {
  const same = ['a', 'b', 'c', 'd', 'e'].map(each => problem(each, 'ill', 'Mend it.'))
  t.equal(
    findingsText([note('x\u001b', 'odd', 'Look.'), ...same, problem('f', 'ill', 'Leave it.')]),
    'a, b, c and 2 more: ill. Mend it.\nf: ill. Leave it.\nnote: x?: odd. Look.\n',
  )
})

t.test('time spans use the largest fitting unit', async t => {
  const [minute, hour, day] = [60_000, 3_600_000, 86_400_000]
  for (const [ms, text] of [
    [0, '0 seconds'],
    [2 * minute - 1, '120 seconds'],
    [2 * minute, '2 minutes'],
    [2 * hour - minute, '119 minutes'],
    [2 * hour, '2 hours'],
    [2 * day, '2 days'],
  ] as const) {
    t.equal(spanText(ms), text)
  }
})
