// The kinds of flags: how a text is read, which values are refused, and what people are told about them.

import t from 'tap'
import { type Flag, flag, problemWith } from '../../src/base/flag.ts'

const help = 'h'

/** The values of texts, or the reasons why they are refused. */
function read<T>(kind: Flag<T>, texts: readonly string[]): unknown[] {
  return texts.map(text => {
    try {
      return kind.parse(text)
    } catch (error) {
      return (error as Error).message
    }
  })
}

t.test('a number may have a sign, a fraction and an exponent', async t => {
  const texts = ['1', '+1.5', '-2.', '.5', '1e3', '2E-1', '1e+2', '', '.', '1e', '0x1', '1 ', ' 1']
  t.strictSame(read(flag.number({ help }), texts), [
    1,
    1.5,
    -2,
    0.5,
    1000,
    0.2,
    100,
    ...['', '.', '1e', '0x1', '1 ', ' 1'].map(text => `'${text}' is not a number`),
  ])
  t.strictSame(
    read(flag.integer({ help }), ['-12', '+3', '007', '1.0', '1e3', '', '9'.repeat(16)]),
    [
      -12,
      3,
      7,
      ...['1.0', '1e3', ''].map(text => `'${text}' is not an integer`),
      `'${'9'.repeat(16)}' is too large`,
    ],
  )
})

t.test('bounds are inclusive', async t => {
  const texts = ['1', '2', '3', '4', '5']
  const [small, large] = ["'1' is too small", "'5' is too large"]
  t.strictSame(read(flag.integer({ help, min: 2, max: 4 }), texts), [small, 2, 3, 4, large])
  t.strictSame(read(flag.number({ help, min: 2 }), texts), [small, 2, 3, 4, 5])
  t.strictSame(read(flag.number({ help, max: 4 }), texts), [1, 2, 3, 4, large])
  t.equal(flag.integer({ help }).expected, 'an integer')
  t.equal(flag.integer({ help, min: 0, max: 0 }).expected, 'an integer from 0 to 0')
  t.equal(flag.number({ help, min: 0 }).expected, 'a number, at least 0')
  t.equal(flag.duration({ help, max: 1_000 }).expected, 'a duration, at most 1secs')
  t.equal(flag.bytes({ help, min: 1024 }).expected, 'a size, at least 1KB')
})

t.test('true and false have two spellings each', async t => {
  t.strictSame(read(flag.boolean({ help }), ['true', '1', 'false', '0', 'no', 'True', '']), [
    true,
    true,
    false,
    false,
    ...['no', 'True', ''].map(text => `'${text}' is neither true nor false`),
  ])
})

t.test('a list has no empty words', async t => {
  t.strictSame(read(flag.list({ help }), ['', ' , ', 'a', ' a ,b b,, c']), [
    [],
    [],
    ['a'],
    ['a', 'b b', 'c'],
  ])
})

t.test('a path must not be empty; a string may be', async t => {
  t.strictSame(read(flag.path({ help }), ['', ' ', '/x']), ['the value is empty', ' ', '/x'])
  t.strictSame(read(flag.file({ help }), ['', '/x']), ['the value is empty', '/x'])
  t.strictSame(read(flag.string({ help }), ['', 'x']), ['', 'x'])
})

t.test('the example is the default, the minimum, or a typical value', async t => {
  const examples = (flags: readonly { readonly example: string }[]) => flags.map(it => it.example)
  t.strictSame(
    examples([
      flag.integer({ help }),
      flag.integer({ help, min: 3 }),
      flag.integer({ help, default: 0 }),
    ]),
    ['1', '3', '0'],
  )
  t.strictSame(
    examples([
      flag.number({ help }),
      flag.number({ help, min: 0 }),
      flag.number({ help, default: 2 }),
    ]),
    ['0.5', '0', '2'],
  )
  t.strictSame(
    examples([
      flag.duration({ help }),
      flag.duration({ help, min: 0 }),
      flag.duration({ help, default: 60_000, min: 0 }),
    ]),
    ['15secs', '0ns', '1mins'],
  )
  t.strictSame(
    examples([
      flag.bytes({ help }),
      flag.bytes({ help, min: 5 }),
      flag.bytes({ help, default: 0 }),
    ]),
    ['1MB', '5B', '0B'],
  )
  t.strictSame(
    examples([
      flag.choice(['a', 'b'], { help }),
      flag.choice(['a', 'b'], { help, default: 'b' }),
      flag.list({ help, default: ['x', 'y'] }),
      flag.path({ help, default: '/d' }),
      flag.file({ help, default: '/f' }),
      flag.string({ help, example: 'mine' }),
    ]),
    ['a', 'b', 'x,y', '/d', '/f', 'mine'],
  )
})

t.test('a value is displayed without its secrets', async t => {
  const url = flag.string({ help, shown: value => value.replace(/:.*@/, ':…@') })
  t.equal(url.show('u:p@host'), 'u:…@host')
  t.equal(url.format('u:p@host'), 'u:p@host')
  t.equal(flag.string({ help, secret: true, shown: value => value }).show('p'), '<secret>')
  t.equal(flag.string({ help }).show('p'), 'p')
})

t.test('the description of the expected value can be overridden', async t => {
  t.equal(flag.string({ help, expected: 'a name' }).expected, 'a name')
  t.equal(flag.string({ help }).expected, 'text')
})

t.test('problemWith turns a throwing parser into a validator', async t => {
  const validate = problemWith(text => JSON.parse(text))
  t.equal(validate('{}'), undefined)
  t.match(validate('{'), /JSON/)
  t.strictSame(read(flag.string({ help, validate: () => 'never' }), ['a']), ['never'])
})
