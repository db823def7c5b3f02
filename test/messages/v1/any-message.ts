// Random messages of the types that the v1 API describes.

import type { Field, Message } from '../../../src/messages/v1/description/grammar.ts'
import fc from '../../properties.ts'

/** Messages inside messages, down to here. */
const DEPTH = 4

const text = fc.oneof(
  fc.string({ unit: 'grapheme', maxLength: 8 }),
  fc.constantFrom('', '"\\\n', 'ü€😀'),
)
const integers = {
  int32: 2 ** 31 - 1,
  uint32: 2 ** 32 - 1,
  int64: 2 ** 53 - 1,
  uint64: 2 ** 53 - 1,
}

/** A message with any of its fields that protobuf has, and all that are required. */
export function anyMessage({ fields }: Message, depth = DEPTH): fc.Arbitrary<object> {
  const inBoth = fields.filter(
    ({ number, isRequired }) => number !== undefined && (isRequired || depth > 0),
  )
  return fc.record(
    Object.fromEntries(inBoth.map(field => [field.name, anyValue(field, depth - 1)])),
    {
      requiredKeys: inBoth.filter(({ isRequired }) => isRequired).map(({ name }) => name),
      noNullPrototype: true,
    },
  )
}

function anyValue({ type, form }: Field, depth: number): fc.Arbitrary<unknown> {
  const one = fc.constant(undefined).chain(() => anyOne(type, depth))
  if (form === 'list') return fc.array(one, { minLength: 1, maxLength: 3 })
  if (form === 'map')
    return fc.dictionary(fc.string({ minLength: 1, maxLength: 5 }), one, {
      minKeys: 1,
      maxKeys: 3,
      noNullPrototype: true,
    })
  return one
}

function anyOne(type: Field['type'], depth: number): fc.Arbitrary<unknown> {
  if (typeof type === 'object')
    return 'numbers' in type ? fc.constantFrom(...type.numbers.keys()) : anyMessage(type, depth)
  switch (type) {
    case 'string':
      return text
    case 'bytes':
      return fc.uint8Array({ maxLength: 20 }).map(bytes => Buffer.from(bytes).toString('base64'))
    case 'bool':
      return fc.boolean()
    case 'double':
      return fc.double()
    case 'Duration':
      return fc.integer({ min: 0, max: 2 ** 50 }).map(nanoseconds => ({ nanoseconds }))
    default:
      return fc.integer({ min: type.startsWith('u') ? 0 : -integers[type], max: integers[type] })
  }
}
