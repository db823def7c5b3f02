import t from 'tap'
import { plural } from '../../src/base/plural.ts'

t.test('only a count of one takes the singular', async t => {
  const texts = [0, 1, 2].map(count => plural(count, 'task'))
  t.same(texts, ['0 tasks', '1 task', '2 tasks'])
  t.equal(plural(2, 'entry', 'entries'), '2 entries')
})
