// Interleaving the output of several instances.

import t from 'tap'
import { NamedLines } from '../../../src/cli/services/named-lines.ts'

t.test('lines of different instances do not mix, and partial lines are buffered', async t => {
  // The results of this test go the same way, so all is written before the first of them.
  const out = t.capture(process.stdout, 'write', () => true)
  const err = t.capture(process.stderr, 'write', () => true)
  const texts = (written: typeof out) => written().map(({ args }) => String(args[0]))
  const lines = new NamedLines()
  const [a, b, errors] = ['a stdout', 'b stdout', 'a stderr'].map(name => lines.printer(name))
  for (const text of ['o', 'ne\ntwo\nth']) await a!(Buffer.from(text))
  await b!(Buffer.from('\nsecond\n'))
  await errors!(Buffer.from('wrong\n'))
  const whole = [texts(out), texts(err)]
  lines.end()
  const rests = texts(out)
  lines.end()
  const none = texts(out)
  out.restore()
  err.restore()
  t.strictSame(whole, [['a | one\na | two\n', 'b | \nb | second\n'], ['a | wrong\n']])
  t.strictSame(rests, ['a | th\n'], 'the last line without an end')
  t.strictSame(none, [])
})
