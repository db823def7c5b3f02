// Scaling of the build farm's workers. The cases come from problems reported with other build
// farms.

import t from 'tap'
import {
  nextWorker,
  type StaffingRules,
  staffing,
  type Worker,
} from '../../../examples/build-farm/staffing.ts'
import fc from '../../properties.ts'

const rules: StaffingRules = { most: 10, idleMs: 60_000, startMs: 30_000 }
const now = 1_000_000
const worker = (state: Worker['state'], secondsAgo = 0): Worker => ({
  state,
  sinceMs: now - secondsAgo * 1_000,
})

t.test('each waiting build gets one worker, however often the decision is repeated', t => {
  t.same(staffing(3, [], rules, now), { start: 3, end: [] })
  const coming = [worker('wanted', 500), worker('starting', 5), worker('idle')]
  t.same(staffing(3, coming, rules, now), { start: 0, end: [] })
  t.same(staffing(4, coming, rules, now), { start: 1, end: [] })
  t.same(staffing(4, [...coming, worker('busy')], rules, now).start, 1, 'a busy one is no help yet')
  t.end()
})

t.test('the limit counts terminating workers too', t => {
  const nine = Array.from({ length: 9 }, () => worker('busy'))
  t.equal(staffing(100, nine, rules, now).start, 1)
  t.equal(staffing(100, [...nine, worker('ending')], rules, now).start, 0)
  t.equal(
    staffing(100, [...nine, ...nine], rules, now).start,
    0,
    'also after the limit was lowered',
  )
  t.end()
})

t.test('pending workers are withdrawn when their builds are gone', t => {
  const wanted = [worker('wanted', 3), worker('wanted', 2), worker('wanted', 1)]
  t.same(staffing(1, wanted, rules, now), { start: 0, end: wanted.slice(1) }, 'the first stay')
  t.same(staffing(1, [worker('idle'), ...wanted], rules, now).end, wanted)
  t.same(staffing(0, [worker('starting', 3)], rules, now).end, [], 'this one may still be of use')
  t.end()
})

t.test(
  'idle workers stop after the timeout, the longest idle first, unless a build is waiting',
  t => {
    const idle = [worker('idle', 70), worker('idle', 5), worker('idle', 90), worker('idle', 80)]
    t.same(staffing(0, idle, rules, now).end, [idle[2], idle[3], idle[0]])
    t.same(staffing(2, idle, rules, now).end, [idle[2], idle[3]])
    t.same(staffing(4, idle, rules, now), { start: 0, end: [] })
    t.end()
  },
)

t.test('a worker that never starts is killed and replaced', t => {
  const stuck = worker('starting', 30)
  t.same(staffing(1, [stuck], rules, now), { start: 1, end: [stuck] })
  t.same(staffing(0, [stuck], rules, now), { start: 0, end: [stuck] })
  t.end()
})

t.test('the next build goes to the worker that became idle last', t => {
  const [long, short] = [worker('idle', 40), worker('idle', 2)]
  t.equal(nextWorker([worker('busy'), long, short, worker('ending')]), short)
  t.equal(nextWorker([worker('busy'), worker('starting')]), undefined)
  t.end()
})

t.test('applying the decision converges to one worker for each build', t => {
  const states = ['wanted', 'starting', 'idle', 'busy', 'ending'] as const
  const anyWorker = fc.tuple(fc.constantFrom(...states), fc.nat(120))
  fc.assert(
    fc.property(fc.nat(20), fc.array(anyWorker, { maxLength: 15 }), (builds, list) => {
      const workers = list.map(([state, secondsAgo]) => worker(state, secondsAgo))
      const { start, end } = staffing(builds, workers, rules, now)
      t.ok(end.every(({ state }) => state !== 'busy' && state !== 'ending'))
      const next = [
        ...workers.map(it => (end.includes(it) ? worker('ending') : it)),
        ...Array.from({ length: start }, () => worker('wanted')),
      ]
      t.same(staffing(builds, next, rules, now), { start: 0, end: [] })
      const useful = next.filter(({ state }) => ['wanted', 'starting', 'idle'].includes(state))
      t.ok(useful.length >= builds || next.length >= rules.most)
      t.ok(start === 0 || next.length <= rules.most)
    }),
  )
  t.end()
})
