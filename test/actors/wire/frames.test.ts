// Validation of frames: valid ones of each kind, and the errors for malformed ones.

import t from 'tap'
import {
  checkMessage,
  FRAME,
  type Frame,
  type Hello,
  isActorFrame,
  MAX_GENERATION,
} from '../../../src/actors/wire/frames.ts'

const ID = 'x'.repeat(1_024)
const HELLO = {
  address: 'a:1',
  incarnation: 'i'.repeat(64),
  generation: MAX_GENERATION,
  version: 2,
  features: Array<string>(64).fill('f'.repeat(64)),
  auth: {
    scheme: 's'.repeat(64),
    principal: 'p'.repeat(1_024),
    nonce: 'n'.repeat(64),
    proof: '0'.repeat(256),
  },
} satisfies Hello

/** One frame of each kind, each with the longest texts that it may have. */
const VALID: readonly Frame[] = [
  [FRAME.hello, HELLO],
  [FRAME.challenge, { ...HELLO, generation: 0, features: [], auth: undefined }],
  [FRAME.proof, 'p'.repeat(256)],
  [FRAME.tell, ID, ID, ID, undefined],
  [FRAME.ask, ID, ID, ID, {}, 7],
  [FRAME.reply, 7, undefined],
  [FRAME.fail, 7, 'FAILED', 'why'],
  [FRAME.link, ID],
  [FRAME.unlink, ID],
  [FRAME.exited, ID, 'ended'],
  [FRAME.exited, ID, 'failed'],
  [FRAME.exited, ID, 'absent'],
  [FRAME.ping],
  [FRAME.pong],
]

t.test('each kind of frame is valid', t => {
  t.strictSame(checkMessage(VALID), { valid: VALID, malformed: 0, first: undefined })
  t.strictSame(checkMessage([]), { valid: [], malformed: 0, first: undefined })
  t.end()
})

t.test('a frame with a member too few, too many or of another type is malformed', t => {
  const isValid = (frame: unknown) => checkMessage([frame]).malformed === 0
  const long = `${ID}x`
  for (const frame of VALID) {
    t.notOk(isValid([...frame, 1]), `${frame[0]} with one more`)
    t.notOk(isValid(frame.slice(0, -1)), `${frame[0]} with one less`)
    for (const [at, member] of frame.entries()) {
      const isBody = member === undefined || (frame[0] === FRAME.ask && at === 4)
      if (isBody) continue
      for (const wrong of [1.5, long, null]) {
        const changed = (frame as readonly unknown[]).with(at, wrong)
        // The text of a failure may have any length.
        const isText = frame[0] === FRAME.fail && at > 1 && wrong === long
        t.equal(
          isValid(changed),
          isText,
          `${frame[0]}: member ${at} is ${String(wrong).slice(0, 4)}`,
        )
      }
    }
  }
  t.end()
})

t.test('each claim of a greeting has its limits', t => {
  const isValid = (change: object) =>
    checkMessage([[FRAME.hello, { ...HELLO, ...change }]]).malformed === 0
  const auth = (change: object) => ({ auth: { ...HELLO.auth, ...change } })
  t.ok(isValid({ address: `${'a'.repeat(298)}:1` }))
  t.ok(isValid(auth({ proof: undefined })))
  for (const change of [
    { address: `${'a'.repeat(299)}:1` },
    { address: 'a:1 ' },
    { address: ' a:1' },
    { address: 'a:123456' },
    { address: ':1' },
    { incarnation: `${HELLO.incarnation}i` },
    { generation: -1 },
    { generation: 0.5 },
    { generation: MAX_GENERATION + 1 },
    { version: '2' },
    { features: [...HELLO.features, ''] },
    { features: ['f'.repeat(65)] },
    auth({ scheme: 's'.repeat(65) }),
    auth({ principal: 'p'.repeat(1_025) }),
    auth({ nonce: 'n'.repeat(65) }),
    auth({ nonce: undefined }),
    auth({ proof: '0'.repeat(257) }),
  ]) {
    t.notOk(isValid(change), JSON.stringify(change).slice(0, 60))
  }
  t.end()
})

t.test('the first malformed frame is described, and the others are counted', t => {
  const good: Frame = [FRAME.ping]
  for (const [bad, first] of [
    ['x', 'a frame must be a list, not string'],
    [null, 'a frame must be a list, not null'],
    [[99, 'from the future'], 'invalid frame of kind 99 with 2 members'],
    [['tell'], 'invalid frame of kind of type string with 1 members'],
  ] as const) {
    t.strictSame(checkMessage([good, bad, good, 7]), { valid: [good, good], malformed: 2, first })
  }
  t.throws(() => checkMessage({}), {
    name: 'MalformedError',
    message: 'a message must be a list of frames',
  })
  t.end()
})

t.test('greetings and pings are not actor frames', t => {
  t.strictSame(
    VALID.filter(isActorFrame).map(([kind]) => kind),
    [1, 2, 3, 4, 5, 6, 7, 7, 7],
  )
  t.end()
})
