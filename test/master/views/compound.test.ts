// Large responses are assembled from encoded messages, and only changed records are encoded again.

import t from 'tap'
import { Compound, encodeCompound, joined, Runs } from '../../../src/master/views/compound.ts'
import { EncodingCache } from '../../../src/master/views/encoding-cache.ts'

const inJson = (message: Compound): unknown => JSON.parse(String(encodeCompound('json', message)))
const inProtobuf = (message: Compound): number[] => [
  ...encodeCompound('protobuf', message).joined(),
]

t.test('nested messages in JSON', async t => {
  const inner = new Compound('{"a":1}', [['none', 1, new Runs([])]])
  const runs = new Runs([joined(1, ['1', '2']), joined(1, ['3'])])
  const whole = new Compound('{}', [
    ['one', 1, inner],
    ['all', 2, [inner, new Compound('{}', [])]],
    ['runs', 3, runs],
  ])
  t.strictSame(inJson(whole), {
    one: { a: 1, none: [] },
    all: [{ a: 1, none: [] }, {}],
    runs: [1, 2, 3],
  })
  t.strictSame(inJson(new Compound('{"b":2}', [['c', 1, new Compound('{}', [])]])), { b: 2, c: {} })
})

t.test('in protobuf each inner message follows its number and its length', async t => {
  const head = (...bytes: number[]) => Uint8Array.from(bytes)
  const inner = new Compound(head(8, 1), [])
  const runs = new Runs([joined(3, [head(8, 5), head(8, 6)])])
  const whole = new Compound(head(8, 9), [
    ['one', 1, new Compound(head(), [['two', 2, [inner, inner]]])],
    ['runs', 3, runs],
  ])
  const two = [18, 2, 8, 1]
  t.strictSame(inProtobuf(whole), [8, 9, 10, 8, ...two, ...two, 26, 2, 8, 5, 26, 2, 8, 6])
  for (const [length, prefix] of [
    [127, [127]],
    [128, [128, 1]],
    [300, [172, 2]],
    [16_384, [128, 128, 1]],
  ] as const) {
    const long = new Compound(head(), [['long', 1, new Compound(new Uint8Array(length), [])]])
    t.strictSame(inProtobuf(long).slice(0, 1 + prefix.length), [10, ...prefix])
  }
})

t.test('a record is encoded again when one of its sources changes', async t => {
  const kept = new EncodingCache<object>()
  const records = Array.from({ length: 130 }, (_, id) => ({ id }))
  const sources = new Map<object, unknown[]>()
  let encoded = 0
  const list = (of: readonly object[], number = 0) => {
    const all = kept.list(number)
    for (const record of of) {
      const own = sources.get(record) ?? []
      all.add(record, own, () => {
        encoded++
        return JSON.stringify([record, own.length])
      })
    }
    const runs = all.end()
    const text = `[${runs.bytes.map(bytes => new TextDecoder().decode(bytes)).join()}]`
    return { values: JSON.parse(text) as unknown[], bytes: runs.bytes }
  }
  const first = list(records)
  t.strictSame([first.values.length, first.bytes.length, encoded], [130, 3, 130])
  const again = list(records)
  t.strictSame([again.values, encoded], [first.values, 130])
  t.equal(again.bytes[0], first.bytes[0], 'the bytes are the same')
  sources.set(records[70]!, ['new'])
  const changed = list(records)
  t.strictSame([encoded, changed.values[70]], [131, [{ id: 70 }, 1]])
  t.strictSame(
    [0, 1].map(run => changed.bytes[run] === first.bytes[run]),
    [true, false],
  )
  t.equal(list(records.slice(1)).values.length, 129)
  t.strictSame(list([]).values, [])
  t.not(list(records, 1).bytes[0], first.bytes[0], 'in another field')
})
