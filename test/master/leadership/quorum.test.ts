// The error of a master without a quorum.

import t from 'tap'
import { missingQuorum } from '../../../src/master/leadership/quorum.ts'

t.test('the error names the missing masters and a remedy', async t => {
  const of = (...all: ('VOTING' | 'EMPTY' | 'silent' | 'stranger')[]) =>
    missingQuorum(
      all.map((standing, i) => ({ member: `h${i + 1}:5050`, standing })),
      2,
      'h1:5050',
    )
  t.equal(of('VOTING', 'silent', 'VOTING'), undefined)
  t.match(of('VOTING', 'silent', 'EMPTY'), {
    why: '1 of 3 masters vote on the registry, and 2 must: h2:5050 does not answer, h3:5050 has an empty disk.',
    hint: /mesos-log restore/,
  })
  t.match(of('EMPTY', 'stranger'), { hint: /mesos-log members --add=h1:5050/ })
})
