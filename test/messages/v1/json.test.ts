// JSON from outside: how much of it is read, where a text stops being JSON, and which numbers protobuf's integers hold.

import t from 'tap'
import { fitting } from '../../../src/messages/v1/integers.ts'
import { checkSize } from '../../../src/messages/v1/json-size.ts'
import { syntaxError } from '../../../src/messages/v1/json-syntax.ts'

t.test('the place at which a text stops being JSON', t => {
  const near = (text: string, rest: string, line = 1) => {
    t.throws(() => JSON.parse(text), SyntaxError, text)
    t.equal(syntaxError(text), `syntax error at line ${line} near: ${rest}`, text)
  }
  near('', '')
  near('  ', '')
  near('tru', 'tru')
  near('[1,]', ']')
  near('[1}', '}')
  near('[1 2]', '2]')
  near('[[1,2],[3,4}]', '}]')
  near('{"a":1]', ']')
  near('{"a" 1}', '1}')
  near('{a:1}', 'a:1}')
  near('{"a":1,}', '}')
  near('{"a":1,"b"}', '}')
  near('{"a":{"b":[{}, {"c":-}]}}', '-}]}}')
  near('{"a":1', '')
  near('{', '')
  near('["a\\x"]', '"a\\x"]')
  near('["a\\u12g4"]', '"a\\u12g4"]')
  near('["a\tb"]', '"a\tb"]')
  near('["a', '"a')
  near('[\n\n1,\n"a" "b"\n]', '"b"', 4)
  near('[1.]', '.]')
  near('[1e]', 'e]')
  const behind = (text: string, rest: string) => {
    t.throws(() => JSON.parse(text), SyntaxError, text)
    const why = 'Parsed JSON included non-whitespace trailing characters:'
    t.equal(syntaxError(text), `${why} ${rest}`, text)
  }
  behind('{} {}', ' {}')
  behind('[1] ]', ' ]')
  behind('01', '1')
  behind('"a\\n\\u00fc\\\\" x', ' x')
  behind('[[], {"a":[]}, -1.5e+3, true, false, null, "\\""]x', 'x')
  t.end()
})

t.test('depth and value count of long JSON texts are limited', t => {
  const padding = `"${'x'.repeat(64 * 1024)}"`
  const nested = (levels: number) => `[${padding},${'['.repeat(levels - 1)}${']'.repeat(levels)}`
  const tooDeep = { message: 'its lists and objects are nested too deeply' }
  t.doesNotThrow(() => checkSize(nested(220)))
  t.throws(() => checkSize(nested(221)), tooDeep)
  t.throws(() => checkSize(nested(221).replaceAll('[', '{').replaceAll(']', '}')), tooDeep)
  t.doesNotThrow(() => checkSize('['.repeat(64 * 1024)), 'a short one is read whatever it has')
  t.throws(() => checkSize('['.repeat(64 * 1024 + 1)), tooDeep)
  // The list itself counts as one.
  const list = (commas: number) => `[${','.repeat(commas)}]`
  t.doesNotThrow(() => checkSize(list(1_999_999)))
  t.throws(() => checkSize(list(2_000_000)), { message: 'it has more than 2000000 values' })
  const quoted = (text: string) => `["${text}",${'['.repeat(221)}`
  const long = 'x'.repeat(64 * 1024)
  for (const text of [`${long}\\\\`, `${long}\\"`, `\\\\\\"${long}[[`]) {
    t.throws(() => checkSize(quoted(text)), tooDeep, 'what is behind a string counts')
  }
  t.end()
})

t.test('a number becomes the nearest one that the integer holds', t => {
  for (const [type, least, most] of [
    ['int32', -2_147_483_648, 2_147_483_647],
    ['uint32', 0, 4_294_967_295],
    ['int64', -(2 ** 63), 2 ** 63 - 1_024],
    ['uint64', 0, 2 ** 64 - 2_048],
  ] as const) {
    const fit = fitting(type)
    const given = [least, least - 1e4, Number.NEGATIVE_INFINITY, most, most + 1e4, 2 ** 70]
    t.strictSame(given.map(fit), [least, least, least, most, most, most], type)
    t.strictSame([1.9, 0, Number.NaN, 7].map(fit), [1, 0, 0, 7])
  }
  t.equal(fitting('int32')(-1.9), -1)
  t.end()
})
