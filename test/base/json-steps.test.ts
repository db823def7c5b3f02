// Long JSON is read in steps, with the same result.

import assert from 'node:assert/strict'
import t from 'tap'
import { parseInSteps } from '../../src/base/json-steps.ts'
import { runSteps } from '../../src/base/steps.ts'
import fc from '../properties.ts'

/** Makes a text long enough to be read in steps. */
const PADDING = 'é"\\'.repeat(11_000)
const read = (text: string, depth = 5): unknown =>
  runSteps(parseInSteps(new TextEncoder().encode(text), depth))

/** The value, or the error's text. */
function outcome(parse: () => unknown): unknown {
  try {
    return { value: parse() }
  } catch (error) {
    return String(error)
  }
}

t.test('any value is read as by JSON.parse', async t => {
  fc.assert(
    fc.property(fc.json({ maxDepth: 8 }), fc.constantFrom('', ' ', '\n\t'), (json, blank) => {
      const text = `${blank}[${JSON.stringify(PADDING)}${blank},${json}${blank}]${blank}`
      t.strictSame(read(text), JSON.parse(text))
    }),
    { numRuns: 100 },
  )
})

t.test('invalid JSON fails with the error of JSON.parse', async t => {
  const long = JSON.stringify({ a: [[[[[{ b: [1, { c: PADDING }] }]]]]], d: {}, e: null })
  fc.assert(
    fc.property(
      fc.nat(long.length),
      fc.nat(3),
      fc.constantFrom('', '"', ',', ':', '{', '}', '[', ']', '\\', 'x', ' '),
      (at, cut, put) => {
        const text = long.slice(0, at) + put + long.slice(at + cut)
        assert.deepStrictEqual(
          outcome(() => read(text)),
          outcome(() => JSON.parse(text)),
        )
      },
    ),
    { numRuns: 200 },
  )
  for (const end of ['', ']', ',', '}', '"']) {
    const text = long.slice(0, -1) + end
    t.strictSame(
      outcome(() => read(text)),
      outcome(() => JSON.parse(text)),
      end,
    )
  }
})

t.test('__proto__ is an ordinary key', async t => {
  const text = `{"__proto__": {"a": 1}, "b": ${JSON.stringify(PADDING)}}`
  t.strictSame(Object.keys(read(text) as object), ['__proto__', 'b'])
})

t.test('each item of a long list takes one step', async t => {
  const tasks = Array.from({ length: 1_000 }, (_, id) => ({ id, labels: 'x'.repeat(100) }))
  const state = { subscribed: { get_state: { get_tasks: { tasks } } } }
  const steps = parseInSteps(new TextEncoder().encode(JSON.stringify(state)), 5)
  let count = 0
  while (!steps.next().done) count++
  t.equal(count, 1_000)
})
