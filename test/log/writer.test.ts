// A writer batches the records appended in one event loop turn, up to the request limit.

import t from 'tap'
import type { LogRef } from '../../src/log/service.ts'
import { Writer } from '../../src/log/log.ts'
import { MAX_POSITIONS } from '../../src/messages/log.ts'

interface Request {
  readonly term: number
  readonly records?: readonly Uint8Array[]
  readonly to?: number
}

/** A log that notes what it is asked, and elects its writer each time under the next term. */
function log() {
  const asked: string[] = []
  let [term, end] = [0, 0]
  const ask = async (name: string, { term: given, records = [], to }: Request) => {
    if (name === 'start') return { term: ++term, position: end }
    asked.push(`${name} ${to ?? records.length} in ${given}`)
    const position = end + 1
    end += Math.max(1, records.length)
    return { position }
  }
  return { asked, ref: { ask } as unknown as LogRef }
}

const record = (size = 1) => new Uint8Array(size)

t.test('as many records as a request may name go into one, and the next into another', async t => {
  const { asked, ref } = log()
  const writer = new Writer(ref)
  await writer.start()
  const written = Array.from({ length: MAX_POSITIONS + 2 }, () => writer.append(record()))
  const positions = await Promise.all(written)
  t.strictSame(asked, [`append ${MAX_POSITIONS} in 1`, 'append 2 in 1'])
  t.strictSame([positions[0], positions.at(-1)], [1, MAX_POSITIONS + 2])
})

t.test('a request with 256 KiB takes no more', async t => {
  const { asked, ref } = log()
  const writer = new Writer(ref)
  await writer.start()
  const sizes = [200 * 1024, 56 * 1024, 1, 256 * 1024 - 2, 1, 1]
  t.strictSame(
    await Promise.all(sizes.map(size => writer.append(record(size)))),
    [1, 2, 3, 4, 5, 6],
  )
  t.strictSame(asked, ['append 2 in 1', 'append 3 in 1', 'append 1 in 1'])
})

t.test('what was appended before a truncation is written before it', async t => {
  const { asked, ref } = log()
  const writer = new Writer(ref)
  await writer.start()
  await Promise.all([writer.append(record()), writer.truncate(1), writer.append(record())])
  t.strictSame(asked, ['append 1 in 1', 'truncate 1 in 1', 'append 1 in 1'])
  await writer.truncate(2)
  t.equal(asked.length, 4, 'and alone if nothing waits')
})

t.test('a record belongs to the election in which it was appended', async t => {
  const { asked, ref } = log()
  const writer = new Writer(ref)
  await t.rejects(writer.append(record()), /is started before it writes/)
  await writer.start()
  const again = writer.start()
  const later = again.then(() => writer.append(record()))
  await Promise.all([writer.append(record()), later])
  t.strictSame(asked, ['append 1 in 1', 'append 1 in 2'])
})
