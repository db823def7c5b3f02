// RecordIO streams, at any chunk boundaries.

import t from 'tap'
import { encodeRecord, RecordDecoder } from '../../src/base/record-io.ts'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const text = (record: Uint8Array): string => new TextDecoder().decode(record)

/** What a decoder finds in pieces of so many bytes. */
function decoded(stream: Uint8Array, pieceBytes: number, maxBytes = 1_000): string[] {
  const decoder = new RecordDecoder(maxBytes)
  const found: string[] = []
  for (let at = 0; at < stream.length; at += pieceBytes) {
    // The decoder must not keep a view of the piece, which belongs to the sender.
    const piece = new Uint8Array(stream.subarray(at, at + pieceBytes))
    found.push(...decoder.take(piece).map(text))
    piece.fill(0)
  }
  return found
}

t.test('a record is its length in bytes and its content', async t => {
  t.equal(text(encodeRecord('Zoë')), '4\nZoë')
  t.equal(text(encodeRecord(bytes('a\nb'))), '3\na\nb')
  t.equal(text(encodeRecord('')), '0\n')
})

t.test('records are decoded at any chunk boundaries', async t => {
  const all = ['a', '123456789', '', '12\n34', 'x'.repeat(300), 'Zoë', '']
  const stream = Buffer.concat(all.map(each => encodeRecord(each)))
  const blanks = Buffer.concat(all.map(each => Buffer.concat([bytes('\n\n'), encodeRecord(each)])))
  for (let size = 1; size <= stream.length; size++) {
    t.strictSame(decoded(stream, size), all, `pieces of ${size} bytes`)
    t.strictSame(decoded(blanks, size), all, `with newlines before each length`)
  }
})

t.test('a stream that ends within a record is detected', async t => {
  const decoder = new RecordDecoder(10)
  t.notOk(decoder.isWithin)
  t.strictSame(decoder.take(bytes('3\nab')), [])
  t.ok(decoder.isWithin)
  t.strictSame(decoder.take(bytes('c')).map(text), ['abc'])
  t.notOk(decoder.isWithin)
  t.strictSame(decoder.take(bytes('1')), [])
  t.ok(decoder.isWithin, 'the length is part of it')
})

t.test('an invalid or too large length is rejected', async t => {
  t.strictSame(decoded(encodeRecord('x'.repeat(10)), 100, 10), ['x'.repeat(10)])
  t.throws(() => decoded(encodeRecord('x'.repeat(11)), 100, 10), {
    code: 'invalid_value',
    message: 'a record has 11 bytes, more than 10',
  })
  for (const wrong of ['x', '1x\na', '-1\n', '1/\n', '1:\n', '{"type": 1}', '0000000000001\na'])
    t.throws(() => decoded(bytes(wrong), 100), { message: /does not begin with its length/ }, wrong)
  t.strictSame(decoded(bytes('000000000001\na'), 100), ['a'])
})
