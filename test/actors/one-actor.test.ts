// The test example of docs/developing/actors.md, and the guarantees of that test helper.

import t from 'tap'
import * as v from 'valibot'
import { Actor } from '../../src/actors/actor.ts'
import { call, cast, protocol, serve } from '../../src/actors/protocol.ts'
import { ActorTest } from '../../src/sim/actor-test.ts'

const Lamp = protocol('lamp', {
  set: cast(v.object({ on: v.boolean() })),
  look: call(v.object({}), v.object({ on: v.boolean() })),
})

class NightLight extends Actor {
  #on = false
  readonly serves = [
    serve(Lamp, {
      set: ({ on }) => {
        this.#on = on
        this.delay(60_000, () => (this.#on = false))
      },
      look: () => ({ on: this.#on }),
    }),
  ]
}

t.test('a night light goes out after a minute', async t => {
  const test = new ActorTest(new NightLight())
  const light = test.ref(Lamp)
  light.tell('set', { on: true })
  t.same(await light.ask('look', {}), { on: true })
  await test.advance(60_000)
  t.same(await light.ask('look', {}), { on: false })
  await test.stop()
})

/** Answers `ms` milliseconds after it is asked. */
class SlowLamp extends Actor {
  readonly #ms: number

  constructor(ms: number) {
    super()
    this.#ms = ms
  }

  readonly serves = [
    serve(Lamp, {
      set: () => {},
      look: async () => {
        await this.sleep(this.#ms)
        return { on: true }
      },
    }),
  ]
}

t.test('slow requests run concurrently, and the clock advances only as far as needed', async t => {
  const test = new ActorTest(new NightLight())
  test.ref(Lamp).tell('set', { on: true })
  const slow = test.spawn(new SlowLamp(30_000), 'slow')
  const asked = [test.ref(Lamp, slow).ask('look', {}), test.ref(Lamp, slow).ask('look', {})]
  t.same(await Promise.all(asked), [{ on: true }, { on: true }])
  t.same(await test.ref(Lamp).ask('look', {}), { on: true }, 'half a minute has passed, no more')
  await test.stop()
})

t.test('a request without a response is reported as such', async t => {
  const test = new ActorTest(new SlowLamp(100_000))
  await t.rejects(test.ref(Lamp).ask('look', {}), { message: /an answer to look/ })
  const limited = test.ref(Lamp).ask('look', {}, { timeoutMs: 10 })
  await t.rejects(limited, { code: 'TIMEOUT' })
  await test.stop()
})
