// Glob patterns of mesos find.

import t from 'tap'
import { bytesText } from '../../../../src/cli/shell/units.ts'
import { globMatcher } from '../../../../src/cli/task/files/glob.ts'

t.test('wildcards follow find(1), and other characters match literally', async t => {
  for (const [pattern, fits, fitsNot] of [
    ['//a/b', 'a/b', 'x/a/b'],
    ['a/./b', 'a/./b', 'a/b'],
    ['a/**', 'a/b/c', 'b/c'],
    ['a/**x', 'a/b/cx', 'a/b/c'],
    ['a/?', 'a/b', 'a//'],
    ['[]a]', ']', '[]a]'],
    ['[!]a]', 'b', ']'],
    ['[^a]', '^', 'b'],
    ['[ab]c', 'bc', 'abc'],
    ['a[', 'a[', 'a'],
    ['a]', 'a]', 'a'],
    ['(a|b).$', '(a|b).$', 'a'],
    ['a*', 'a\nb', 'ba'],
  ] as const) {
    t.strictSame([fits, fitsNot].map(globMatcher(pattern)), [true, false], pattern)
  }
  t.strictSame([1_023.94, 1_023.95, 2 ** 60].map(bytesText), ['1024 B', '1.0 KB', '1024.0 PB'])
})

t.test('patterns match file names, or paths if they contain a slash', t => {
  const paths = ['a.log', 'logs/b.log', 'logs/old/c.log', 'logs/[x].txt', 'a+log']
  const found = (pattern: string) => paths.filter(globMatcher(pattern)).join(' ')
  t.equal(found('*.log'), 'a.log logs/b.log logs/old/c.log')
  t.equal(found('logs/*.log'), 'logs/b.log')
  t.equal(found('./logs/**/*.log'), 'logs/b.log logs/old/c.log')
  t.equal(found('?.log'), 'a.log logs/b.log logs/old/c.log')
  t.equal(found('[a-b].log'), 'a.log logs/b.log')
  t.equal(found('[!a-b].log'), 'logs/old/c.log')
  t.equal(found('a+log'), 'a+log')
  t.equal(found('*].txt'), 'logs/[x].txt')
  t.throws(() => globMatcher('[z-a]'), { message: /is not a valid glob/ })
  t.end()
})
