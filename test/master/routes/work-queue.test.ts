// Long work for HTTP requests runs in time slices, so that it does not delay frameworks and agents.

import t from 'tap'
import { slicedResponse, rowsJson } from '../../../src/master/routes/sliced-response.ts'
import { WorkQueue } from '../../../src/master/routes/work-queue.ts'
import { inSlices } from '../../../src/master/routes/slices.ts'
import { clock } from '../fake-clock.ts'

/** A clock that stands still but for the work, and the timers that are set. */
function world() {
  const timers: { readonly ms: number; readonly run: () => unknown }[] = []
  const at = { ms: 1_000 }
  const m = {
    monotonicMs: () => at.ms,
    delay: (ms: number, run: () => unknown) => {
      timers.push({ ms, run })
      return { cancel: () => {} }
    },
  }
  const made: string[] = []
  const work = (name: string, steps: number, stepMs = 1) =>
    function* () {
      for (let i = 1; i <= steps; i++) {
        at.ms += stepMs
        made.push(`${name}${i}`)
        yield
      }
      return name
    }
  /** Lets promises settle. */
  const settle = () => new Promise(resolve => setImmediate(resolve))
  return { m: m as never, at, timers, made, work, settle }
}

t.test('jobs run one at a time, in short slices', async t => {
  const { m, timers, made, work, settle } = world()
  const portions = new WorkQueue(m)
  const done: string[] = []
  for (const [name, steps] of [
    ['a', 8],
    ['b', 1],
    ['c', 1],
  ] as const) {
    void portions.run(work(name, steps)).then(value => done.push(value))
  }
  const next = async () => {
    await settle()
    const [timer, ...others] = timers.splice(0)
    t.strictSame([timer?.ms, others], [0, []])
    timer!.run()
    await settle()
  }
  t.strictSame(made, ['a1', 'a2', 'a3', 'a4', 'a5'])
  await next()
  t.strictSame([made.slice(5), done], [['a6', 'a7', 'a8'], ['a']])
  await next()
  t.strictSame([made.slice(8), done], [['b1'], ['a', 'b']], 'short works take turns, too')
  await next()
  t.strictSame([made.slice(9), done, timers], [['c1'], ['a', 'b', 'c'], []])
})

t.test('after much work in a short time the master counts as busy', async t => {
  const { m, at, timers, work, settle } = world()
  const portions = new WorkQueue(m)
  const run = async (ms: number) => {
    const result = portions.run(work('x', 1, ms))
    await settle()
    for (const { run } of timers.splice(0)) run()
    return result
  }
  t.notOk(portions.isBusy)
  await run(50)
  t.notOk(portions.isBusy, '200 ms to rest')
  await run(1)
  t.ok(portions.isBusy)
  at.ms += 4
  t.notOk(portions.isBusy)
  await run(100)
  at.ms += 10_000
  await run(50)
  t.notOk(portions.isBusy, 'what was long ago is paid')
})

t.test('a failing job is rejected, and the next one starts', async t => {
  const { m, timers, work, settle } = world()
  const portions = new WorkQueue(m)
  const failing = portions.run(function* () {
    yield
    throw new Error('broken')
  })
  const next = portions.run(work('b', 1))
  await t.rejects(failing, /broken/)
  await settle()
  for (const { run } of timers.splice(0)) run()
  t.equal(await next, 'b')
})

t.test('a busy master shares one response among all requests', async t => {
  const { m, at, timers, settle } = world()
  let made = 0
  const ask = slicedResponse(m, function* () {
    made++
    at.ms += 17
    const rows = yield* rowsJson([1, 2, 3], each => (each === 2 ? [] : [{ each }, {}]))
    return `{"rows":${rows}}`
  })
  const answer = async () => {
    const asked = ask()
    for (await settle(); timers.length > 0; await settle()) timers.shift()!.run()
    return asked
  }
  const first = await answer()
  t.match(first, { status: 200, body: '{"rows":[{"each":1},{},{"each":3},{}]}' })
  await answer()
  await answer()
  t.equal(made, 3, 'it is not busy yet')
  const last = await answer()
  t.equal(await answer(), last)
  t.equal(made, 4)
  at.ms += 1_000
  t.not(await answer(), last)
})

t.test('a slice ends after four milliseconds, and short steps share one clock reading', t => {
  const sliced = (steps: number, stepMs: number) => {
    const { at, timers, m } = clock()
    const seen: unknown[] = []
    const work = function* () {
      for (let i = 0; i < steps; i++) yield void (at.ms += stepMs)
    }
    inSlices(m as never, work(), {
      spent: ms => seen.push(ms),
      ended: (_, hasPaused) => seen.push(hasPaused),
    })
    while (timers.length > 0) timers.shift()![1]()
    return { seen, looks: at.looks }
  }
  t.strictSame(sliced(1, 3).seen, [3, false])
  t.strictSame(sliced(5, 2).seen, [4, 4, 2, true])
  t.strictSame(sliced(2, 9).seen, [9, 9, 0, true])
  t.strictSame(sliced(20, 0.5).seen, [5.5, 4, 0.5, true])
  t.equal(sliced(1 + 2 + 4 + 8 + 16 * 3, 0).looks, 9)
  t.end()
})
