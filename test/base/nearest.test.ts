import t from 'tap'
import { editDistance, nearest } from '../../src/base/nearest.ts'
import fc from '../properties.ts'

t.test('the distance counts edits, and a swap as one', async t => {
  t.equal(editDistance('work_dir', 'work_dir'), 0)
  t.equal(editDistance('work_dri', 'work_dir'), 1)
  t.equal(editDistance('workdir', 'work_dir'), 1)
  t.equal(editDistance('prot', 'port'), 1)
  t.equal(editDistance('kitten', 'sitting'), 3)
  t.equal(editDistance('', 'abc'), 3)
  t.equal(editDistance('abc', ''), 3)
})

t.test('the distance is symmetric and within its bounds', async () => {
  const word = fc.string({ unit: fc.constantFrom('a', 'b', 'c'), maxLength: 8 })
  fc.assert(
    fc.property(word, word, (a, b) => {
      const distance = editDistance(a, b)
      return (
        distance === editDistance(b, a) &&
        distance >= Math.abs(a.length - b.length) &&
        distance <= Math.max(a.length, b.length) &&
        (distance === 0) === (a === b)
      )
    }),
  )
})

t.test('only a near word is suggested', async t => {
  const flags = ['work_dir', 'port', 'ip', 'zk']
  t.equal(nearest('work_dri', flags), 'work_dir')
  t.equal(nearest('work-dir', flags), 'work_dir')
  t.equal(nearest('WORK_DIR', flags), 'work_dir')
  t.equal(nearest('ports', flags), 'port')
  t.equal(nearest('prt', ['port', 'part']), 'port', 'the first of two that are as near')
  t.equal(nearest('quorum', flags), undefined)
  t.equal(nearest('anything', []), undefined)
})

t.test('a third of the letters may differ, and always one', async t => {
  t.equal(nearest('ab', ['ac']), 'ac')
  t.equal(nearest('ab', ['cd']), undefined)
  t.equal(nearest('abcde', ['abcxy']), undefined)
  t.equal(nearest('abcdef', ['abcdxy']), 'abcdxy')
  t.equal(nearest('abcdefgh', ['abcdexyz']), undefined)
  t.equal(nearest('abcdefghi', ['abcdefxyz']), 'abcdefxyz')
  t.equal(nearest('abcd', ['abcdef']), 'abcdef', 'the longer word counts')
  t.equal(nearest('abcdef', ['abcd']), 'abcd')
  t.equal(nearest('abcdef', ['abcdxy', 'abcdex', 'abcdez']), 'abcdex')
})
