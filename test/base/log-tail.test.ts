import t from 'tap'
import { LogTail } from '../../src/base/log-tail.ts'

t.test('the end of a long log is retained, and every part of it can be read', async t => {
  const tail = new LogTail()
  const lines = Array.from({ length: 70_000 }, (_, i) => `line ${i} ${'ü'.repeat(i % 80)}\n`)
  for (const line of lines) tail.write(line)
  const whole = Buffer.from(lines.join(''))
  t.equal(tail.total, whole.length)
  const oldest = tail.read(0, 1).offset
  const kept = whole.length - oldest
  t.ok(kept > 4e6 && kept < 4.3e6, `${kept} bytes are kept`)
  for (const [offset, length] of [
    [oldest, 100],
    [oldest + 12_345, 65_536],
    [whole.length - 1, 100],
  ] as const) {
    const read = tail.read(offset, length)
    t.equal(read.offset, offset)
    t.ok(whole.subarray(offset, offset + length).equals(read.bytes))
  }
  t.strictSame(tail.read(tail.total, 10).bytes.length, 0)
})

t.test('a read returns exactly the requested range', async t => {
  const tail = new LogTail()
  const read = (offset: number, length: number) => {
    const { offset: from, bytes } = tail.read(offset, length)
    return [from, String(Buffer.from(bytes))]
  }
  t.strictSame(read(0, 10), [0, ''])
  for (const line of ['one\n', 'two\n', 'three\n']) tail.write(line)
  t.equal(tail.total, 14)
  t.strictSame(read(0, 100), [0, 'one\ntwo\nthree\n'])
  t.strictSame(read(0, 4), [0, 'one\n'])
  t.strictSame(read(3, 2), [3, '\nt'])
  t.strictSame(read(4, 4), [4, 'two\n'])
  t.strictSame(read(13, 1), [13, '\n'])
  t.strictSame(read(14, 5), [14, ''])
  t.strictSame(read(20, 5), [20, ''])
  t.strictSame(read(5, 0), [5, ''])
})

t.test('a line is kept until four megabytes follow it', async t => {
  const tail = new LogTail()
  const half = 'x'.repeat(2 * 2 ** 20)
  tail.write('old\n')
  tail.write(half)
  tail.write(half)
  t.equal(tail.read(0, 4).offset, 0)
  tail.write('y')
  t.equal(tail.read(0, 4).offset, 4)
  t.equal(tail.read(0, 4).bytes.length, 4)
  tail.write(half)
  t.equal(tail.read(0, 4).offset, 4 + half.length)
})

t.test('the last four megabytes are retained after several wraparounds', async t => {
  const tail = new LogTail()
  const megabyte = 1024 * 1024
  for (const [i, letter] of 'abcdefghijkl'.split('').entries()) {
    tail.write(letter.repeat(megabyte))
    const { offset, bytes } = tail.read(0, 1)
    const oldest = Math.max(0, i - 4)
    t.strictSame([offset, bytes[0]], [oldest * megabyte, 'a'.charCodeAt(0) + oldest])
  }
})
