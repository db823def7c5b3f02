// Variables in Compose files and in `.env`.

import t from 'tap'
import { expand, readVariables } from '../../src/compose/variables.ts'

const VALUES: Readonly<Record<string, string>> = { A: 'a', EMPTY: '' }
const lookup = (name: string): string | undefined => VALUES[name]

t.test('each form of a variable', async t => {
  const forms: readonly (readonly [string, string])[] = [
    ['$A/${A}', 'a/a'],
    ['$$A', '$A'],
    ['${B:-x}${EMPTY:-y}${EMPTY-z}', 'xy'],
    ['${A:+set}${EMPTY:+no}${EMPTY+yes}${B+no}', 'setyes'],
    ['${B:-${A:-x}}', 'a'],
    ['${A:?no}', 'a'],
    ['100%', '100%'],
  ]
  for (const [text, value] of forms)
    t.strictSame(expand(text, lookup), { text: value, unset: [] }, text)
  t.strictSame(expand('$B${A:-$C}', lookup), { text: 'a', unset: ['B'] })
})

t.test('interpolation errors name their cause', async t => {
  const wrong = {
    '${B:?set it}': 'B must be set: set it',
    $1: "write '$$'",
    '${A': "'}'",
    '${A!b}': "':-'",
  }
  for (const [text, message] of Object.entries(wrong))
    t.match(expand(text, lookup).problem, message, text)
})

t.test('an env file is parsed', async t => {
  const source = `# comment
PLAIN=some text # comment
export QUOTED='$A # no comment'
DOUBLE="a\\n\${A} $PLAIN"
EMPTY_ONE=
HASH=a#b
A
`
  t.strictSame(Object.fromEntries(readVariables(source, lookup)), {
    PLAIN: 'some text',
    QUOTED: '$A # no comment',
    DOUBLE: 'a\na some text',
    EMPTY_ONE: '',
    HASH: 'a#b',
    A: 'a',
  })
})

t.test('a variable that is not set is named only where its value is used', async t => {
  const cases: readonly (readonly [string, string, ...string[]])[] = [
    ['${B}}', '}', 'B'],
    ['${B:-$C}', '', 'C'],
    ['${A:+$C}', '', 'C'],
    ['${B:+$C}', ''],
    ['$EMPTY${EMPTY?no}', ''],
    ['$A_1.x', '.x', 'A_1'],
  ]
  for (const [source, text, ...unset] of cases)
    t.strictSame(expand(source, lookup), { text, unset }, source)
})

t.test('a value with an interpolation error is empty', async t => {
  const nested = (depth: number) => `${'${B:-'.repeat(depth)}x${'}'.repeat(depth)}`
  t.equal(expand(nested(10), lookup).text, 'x')
  const wrong = {
    [nested(11)]: 'variables are nested more than 10 deep',
    '$C${B:-x': "a '${' has no closing '}'",
    '${EMPTY:?}': 'the variable EMPTY must be set',
  }
  for (const [source, mistake] of Object.entries(wrong))
    t.strictSame(expand(source, lookup), { text: '', unset: [], problem: mistake })
})

t.test('spaces, quotes and comments in an env file', async t => {
  const lines: readonly (readonly [string, Record<string, string>])[] = [
    [' \t export  x.y-z \t=  b  ', { 'x.y-z': 'b' }],
    ['B:  "c"', { B: 'c' }],
    ['B=#c', { B: '' }],
    ['# B=c', {}],
    ['UNSET', {}],
    [String.raw`B="\t\r\"\\\x"`, { B: '\t\r"\\\\x' }],
    ['B="1\n2"', { B: '1\n2' }],
    ['B=costs 5$', { B: 'costs 5$' }],
    ['A=file\nB=$A', { A: 'file', B: 'a' }],
  ]
  for (const [source, values] of lines)
    t.strictSame(Object.fromEntries(readVariables(source, lookup)), values, source)
})
