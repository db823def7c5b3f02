// Time slices, and the share of HTTP requests in them. The test sets the duration of each turn.

import t from 'tap'
import { paced } from '../../../src/actors/paced.ts'
import type { Cell } from '../../../src/actors/runtime/cell.ts'
import { Requests } from '../../../src/actors/runtime/requests.ts'
import { Slice } from '../../../src/actors/runtime/slice.ts'

function stopwatch() {
  let nowMs = 1_000
  const clock = {
    now: () => nowMs,
    wall: () => nowMs,
    delay: () => ({ cancel: () => {} }),
    soon: () => {},
  }
  return { clock, pass: (ms: number) => void (nowMs += ms) }
}

t.test('a slice is over after five milliseconds of work', t => {
  const { clock, pass } = stopwatch()
  const slice = new Slice(clock)
  pass(100)
  slice.begin()
  pass(4)
  t.notOk(slice.isOver)
  slice.end()
  pass(100)
  t.notOk(slice.isOver, 'rest is no work')
  slice.begin()
  pass(0.5)
  t.notOk(slice.isOver)
  pass(0.5)
  t.ok(slice.isOver)
  slice.end()
  t.ok(slice.isOver)
  slice.renew()
  t.notOk(slice.isOver)
  t.end()
})

/** An actor of which each request takes `ms`. It has promises to wait for if `isAsync`. */
function server(pass: (ms: number) => void, ms: number, isAsync = false) {
  const seen: string[] = []
  const cell = {
    serveRequest: () => {
      pass(ms)
      seen.push('request')
      return isAsync
    },
    served: () => void seen.push('noted'),
  }
  return { cell: cell as unknown as Cell, seen }
}

t.test('requests are served up to their share of a slice', t => {
  const { clock, pass } = stopwatch()
  const requests = new Requests(clock)
  t.strictSame([requests.wait, requests.serve()], [false, false])
  const { cell, seen } = server(pass, 1)
  for (let i = 0; i < 5; i++) requests.add(cell)
  const served = () => seen.splice(0).length / 2
  t.ok(requests.serve())
  t.strictSame([served(), requests.wait], [3, true], 'the third begins before 2.5 ms are over')
  t.notOk(requests.serve(), 'no more in this slice')
  requests.renew()
  t.ok(requests.serve())
  t.strictSame([served(), requests.wait, requests.serve()], [2, false, false])
  requests.add(cell)
  t.ok(requests.serve(), 'half a millisecond is left')
  requests.add(cell)
  t.notOk(requests.serve())
  t.end()
})

t.test('an asynchronous request yields to its continuations before the next request', t => {
  const { clock, pass } = stopwatch()
  const requests = new Requests(clock)
  const { cell, seen } = server(pass, 1, true)
  for (let i = 0; i < 4; i++) requests.add(cell)
  for (const _ of [1, 2, 3]) {
    t.ok(requests.serve())
    t.strictSame(seen.splice(0), ['request', 'noted'])
  }
  t.notOk(requests.serve(), 'their time is added up')
  t.end()
})

t.test('paced work yields to the event loop every four milliseconds', async t => {
  let nowMs = 100
  const pauses: unknown[] = []
  const soon = (run: () => void, letOthers?: boolean): void => {
    pauses.push([nowMs, letOthers])
    nowMs += 50
    run()
  }
  function* work() {
    for (let i = 0; i < 9; i++) yield void nowMs++
    return 'done'
  }
  t.equal(await paced({ now: () => nowMs, soon }, work()), 'done')
  t.strictSame(pauses, [
    [104, true],
    [158, true],
  ])
})
