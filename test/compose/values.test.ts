// Values of a Compose file: YAML, sizes, durations and words.

import t from 'tap'
import { type Node, plainValue, readTree } from '../../src/compose/tree.ts'
import { joinWords, mebibytes, parseSeconds, splitWords } from '../../src/compose/units.ts'

const tree = (source: string): Node => readTree(source, text => text)
const value = (source: string): unknown => plainValue(tree(source))

t.test('sizes', async t => {
  const sizes = { '1048576': 1, '524288b': 0.5, '512K': 0.5, ' 12.25  MiB ': 12.25, '2gb': 2048 }
  for (const [text, size] of Object.entries(sizes)) t.equal(mebibytes(text), size, text)
  t.equal(mebibytes('1t'), 1024 ** 2)
  for (const text of ['', 'm', '1x', '-1m', '1mm', '1.m']) t.equal(mebibytes(text), undefined, text)
})

t.test('durations', async t => {
  const times = {
    '0': 0,
    ' 10s ': 10,
    '1h1m30s': 3690,
    '1.25d': 108_000,
    '500ms': 0.5,
    '1us': 1e-6,
  }
  for (const [text, time] of Object.entries(times)) t.equal(parseSeconds(text), time, text)
  for (const text of ['', '1', 's', '-1s', '1s!', '1w'])
    t.equal(parseSeconds(text), undefined, text)
})

t.test('a command line is split as by a shell', async t => {
  const lines: readonly (readonly [string, string[] | undefined])[] = [
    ['  ', []],
    [' ab   cd ', ['ab', 'cd']],
    [`'' "" 'a "b' "c 'd"`, ['', '', 'a "b', "c 'd"]],
    [String.raw`"a\"b\\c\$d\ne"`, [String.raw`a"b\c$d\ne`]],
    [String.raw`a\ b\'c 'd\e'`, ["a b'c", String.raw`d\e`]],
    ['a "b', undefined],
    ['a\\', undefined],
  ]
  for (const [line, words] of lines) t.strictSame(splitWords(line), words, line)
  t.equal(joinWords(['ab', '--c=/d', 'e f', '', "it's"]), String.raw`ab --c=/d 'e f' '' 'it'\''s'`)
})

t.test('numeric and boolean scalars are converted for JSON', async t => {
  t.strictSame(value('[true, false, 0, -120, 10.25]'), [true, false, 0, -120, 10.25])
  const texts = ['007', '1.', 'x1', '1x', 'untrue', '1234567890123456', 'nullable', 'annull']
  t.strictSame(value(`[${texts.join()}]`), texts)
  t.strictSame(value('[~, null, NULL, "null", "", {a: }]'), [
    null,
    null,
    null,
    'null',
    '',
    { a: null },
  ])
  t.strictSame(tree(''), { kind: 'nothing', line: 1 })
})

t.test('aliases work for keys and values, and earlier merged keys take precedence', async t => {
  t.strictSame(value('&k a: &v b\nc: *k\n*v : d'), { a: 'b', c: 'a', b: 'd' })
  t.strictSame(value('- &a {x: 1, y: 1}\n- &b {y: 2, z: 2}\n- {x: 3, <<: [*a, *b]}'), [
    { x: 1, y: 1 },
    { y: 2, z: 2 },
    { x: 3, y: 1, z: 2 },
  ])
})

t.test('each value knows its line, and only values are changed', async t => {
  const seen: unknown[] = []
  readTree('a: b\n\nc:\n- d\n- [e,\n  f]', (text, line) => String(seen.push([text, line])))
  t.strictSame(seen, [
    ['b', 1],
    ['d', 4],
    ['e', 5],
    ['f', 6],
  ])
})

t.test('YAML that cannot be read is named with its line', async t => {
  const wrong: readonly (readonly [string, number, RegExp])[] = [
    ['a: 1\nb: 2\n---\nc: 3', 2, /more than one document/],
    ['a: 1\nb: *c', 2, /anchor '&c'/],
    ['a: 1\n? [b]\n: 2', 2, /a key must be a string/],
    ['a: 1\nb: 2\na: 3', 3, /duplicate key 'a'/],
    ['a: 1\nb:\n  <<: 5', 3, /'<<' takes a mapping/],
    ['#'.repeat(1_000_001), 1, /longer than 1000000/],
  ]
  for (const [source, line, message] of wrong) t.throws(() => tree(source), { line, message })
  t.equal(tree('#'.repeat(1_000_000)).kind, 'nothing')
})

t.test('a file may have 100,000 values with its aliases written out', async t => {
  // The list and 99 mappings of 1,001 values each are 99,100.
  const map = `&a {k: [${'x,'.repeat(999)}]}`
  const source = (more: number) => `[${map}, ${'*a,'.repeat(98)} ${'x,'.repeat(more)}]`
  t.equal(tree(source(900)).kind, 'list')
  t.throws(() => tree(source(901)), /more than 100000 values/)
})
