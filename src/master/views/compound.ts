// Assembles a large JSON or protobuf message from pieces that are already encoded, by copying only.

import { Pieces } from '../../actors/http.ts'
import type { Form } from '../../messages/v1/exchange.ts'

/** A field: its name in JSON, its number in protobuf (at most 15), and its value: a message, or a list of messages. */
export type Field = readonly [
  name: string,
  number: number,
  value: Compound | Runs | readonly Compound[],
]

/** A message. Its first fields are in `head`, which is an encoded message itself. */
export class Compound {
  readonly head: Uint8Array
  readonly fields: readonly Field[]

  constructor(head: Uint8Array | string, fields: readonly Field[]) {
    this.head = typeof head === 'string' ? encoder.encode(head) : head
    this.fields = fields
  }
}

/** A list of messages. Each item of `bytes` is a run of consecutive messages, made by `joined`. */
export class Runs {
  readonly bytes: readonly Uint8Array[]

  constructor(bytes: readonly Uint8Array[]) {
    this.bytes = bytes
  }
}

export function encodeCompound(form: Form, message: Compound): Pieces {
  const parts: Uint8Array[] = []
  if (form === 'json') addJson(message, parts)
  else addProtobuf(message, parts)
  return new Pieces(parts)
}

/** Several values of a repeated field: texts of JSON with commas between, or messages of protobuf, each after its number and length. */
export function joined(number: number, pieces: readonly (string | Uint8Array)[]): Uint8Array {
  if (typeof pieces[0] === 'string') return encoder.encode(pieces.join(','))
  return Buffer.concat(
    (pieces as readonly Uint8Array[]).flatMap(piece => [prefixOf(number, piece.length), piece]),
  )
}

const encoder = new TextEncoder()
const COMMA = encoder.encode(',')
const LIST_END = encoder.encode(']')
const OBJECT_END = encoder.encode('}')

function addJson({ head, fields }: Compound, to: Uint8Array[]): void {
  // Without the brace at its end.
  const open = head.subarray(0, -1)
  to.push(open)
  let comma = open.length > 1 ? ',' : ''
  for (const [name, , value] of fields) {
    const isList = !(value instanceof Compound)
    to.push(encoder.encode(`${comma}"${name}":${isList ? '[' : ''}`))
    comma = ','
    if (!isList) {
      addJson(value, to)
      continue
    }
    const items = value instanceof Runs ? value.bytes : value
    for (const [index, item] of items.entries()) {
      if (index > 0) to.push(COMMA)
      if (item instanceof Compound) addJson(item, to)
      else to.push(item)
    }
    to.push(LIST_END)
  }
  to.push(OBJECT_END)
}

/** Returns how many bytes were added. */
function addProtobuf({ head, fields }: Compound, to: Uint8Array[]): number {
  to.push(head)
  let size = head.length
  for (const [, number, value] of fields) {
    if (value instanceof Runs) {
      for (const run of value.bytes) size += run.length
      to.push(...value.bytes)
      continue
    }
    for (const message of value instanceof Compound ? [value] : value) {
      // A placeholder for the length prefix, which is known only after the message is added.
      const at = to.push(head) - 1
      const length = addProtobuf(message, to)
      const prefix = prefixOf(number, length)
      to[at] = prefix
      size += prefix.length + length
    }
  }
  return size
}

/** The protobuf wire type of length-prefixed values: texts, bytes and messages. */
const LENGTH_DELIMITED = 2

function prefixOf(number: number, length: number): Uint8Array {
  const bytes = [(number << 3) | LENGTH_DELIMITED]
  let rest = length
  for (; rest > 0x7f; rest = Math.floor(rest / 0x80)) bytes.push((rest & 0x7f) | 0x80)
  bytes.push(rest)
  return Uint8Array.from(bytes)
}
