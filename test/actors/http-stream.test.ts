// Streaming response bodies: what the reader gets, and how a stream ends.

import t from 'tap'
import { BodyStream, type StreamEnd } from '../../src/actors/http-stream.ts'

function opened(maxBufferedBytes = 1_000) {
  const ends: StreamEnd[] = []
  const stream = new BodyStream({ maxBufferedBytes, onDone: why => void ends.push(why) })
  const reader = stream[Symbol.asyncIterator]()
  const read = async () => {
    const { done, value } = await reader.next()
    return done ? 'the end' : Buffer.from(value).toString()
  }
  return { stream, ends, reader, read }
}

t.test('chunks are read in order, whether the reader or the writer is first', async t => {
  const { stream, ends, read } = opened()
  const early = read()
  t.ok(stream.write('ü'))
  t.equal(await early, 'ü')
  t.ok(stream.write('b') && stream.write(Buffer.from('c')))
  t.strictSame(
    [stream.isOpen, stream.bufferedBytes],
    [true, 200],
    'a short one counts as 100 bytes',
  )
  stream.end()
  t.notOk(stream.write('d'))
  t.strictSame([stream.isOpen, ends], [false, ['ended']])
  t.strictSame(
    [await read(), await read(), await read(), await read()],
    ['b', 'c', 'the end', 'the end'],
  )
  stream.end()
  stream.fail('too late')
  t.strictSame([ends, await read()], [['ended'], 'the end'])
})

t.test('a waiting reader is woken when the stream ends', async t => {
  const { stream, read } = opened()
  const waiting = read()
  stream.end()
  t.equal(await waiting, 'the end')
  const failing = opened()
  const cut = t.rejects(failing.read(), { message: 'no disk' })
  failing.stream.fail('no disk')
  await cut
})

t.test('a failed stream drops what was not read', async t => {
  const { stream, ends, read } = opened()
  stream.write('never read')
  stream.fail('no disk')
  t.strictSame([stream.bufferedBytes, stream.isOpen, ends], [0, false, ['failed']])
  await t.rejects(read(), { message: 'no disk' })
  stream.fail('again')
  t.notOk(stream.write('x'))
  await t.rejects(read(), { message: 'no disk' }, 'the first reason stays')
  t.strictSame(ends, ['failed'])
})

t.test('a reader that leaves too much unread is cut off', async t => {
  const { stream, ends, read } = opened(1_000)
  t.ok(stream.write('x'.repeat(899)))
  t.ok(stream.write('y'), 'that is 999 bytes')
  await read()
  t.equal(stream.bufferedBytes, 100)
  t.ok(stream.write('x'.repeat(900)), 'exactly the limit')
  t.notOk(stream.write(''), 'even an empty piece takes memory')
  t.strictSame([ends, stream.bufferedBytes, stream.isOpen], [['slow'], 0, false])
  await t.rejects(read(), { message: 'more than 1000 bytes are unread' })
})

t.test('the buffer is dropped when the reader disconnects', async t => {
  const { stream, ends, reader } = opened()
  stream.write('unread')
  t.strictSame(await reader.return!(), { done: true, value: undefined })
  t.strictSame([ends, stream.bufferedBytes, stream.write('x')], [['gone'], 0, false])
  await reader.return!()
  t.strictSame(ends, ['gone'])
  const ended = opened()
  ended.stream.end()
  await ended.reader.return!()
  t.strictSame(ended.ends, ['ended'], 'it got all')
})
