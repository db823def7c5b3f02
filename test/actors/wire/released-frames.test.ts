// Old and new processes work together: the encoding of frames is the same as in the last release.

import { deepEqual } from 'node:assert/strict'
import t from 'tap'
import { Outbox } from '../../../src/actors/peers/outbox.ts'
import { decodeFrames, encodeHead, FRAME, type Frame } from '../../../src/actors/wire/frames.ts'
import { FRAMES, MESSAGE } from './released-frames.ts'

t.test('a message of the released code decodes to the same values', async () => {
  deepEqual(decodeFrames(MESSAGE), FRAMES)
})

t.test('frames encode to the bytes that the released code wrote', async t => {
  const limits = { maxMessageBytes: 100_000, maxQueuedBytes: 100_000 }
  const tell = encodeHead(5, [FRAME.tell, 'master', 'agent', 'p/m'])
  const ask = encodeHead(6, [FRAME.ask, 'master', 'agent', 'p/m'])
  const outbox = new Outbox()
  for (const frame of FRAMES as readonly Frame[]) {
    if (frame[0] === FRAME.tell) outbox.addParts(tell, frame[4], undefined, limits)
    else if (frame[0] === FRAME.ask) outbox.addParts(ask, frame[4], frame[5], limits)
    else outbox.add(frame, limits)
  }
  t.equal(Buffer.concat(outbox.take()).toString('hex'), MESSAGE.toString('hex'))
})
