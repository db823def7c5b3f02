// Views of the page get their facts by path, as fresh as the master has them.

import t from 'tap'
import { type Answer, Answers } from '../../../src/web/page/answers.ts'
import { reply, unreachable, VirtualWorld } from './virtual-world.ts'

function start() {
  const world = new VirtualWorld()
  const answers = new Answers(world)
  answers.rest(false)
  const seen: Answer[] = []
  return { world, answers, seen, use: (answer: Answer) => void seen.push(answer) }
}

t.test('asks once a second, and draws nothing anew while nothing changes', async t => {
  const { world, answers, seen, use } = start()
  let etag = '"1"'
  world.answer = async (_path, headers) =>
    headers['If-None-Match'] === etag ? reply(304, '', { etag }) : reply(200, { etag }, { etag })
  const leave = answers.watch('list/tasks', 1000, use)
  await world.advance(2000)
  t.equal(world.asked.length, 3)
  t.match(seen, [{ value: { etag: '"1"' }, problem: undefined }])
  etag = '"2"'
  await world.advance(1000)
  t.strictSame(answers.get('list/tasks').value, { etag: '"2"' })
  t.equal(seen.length, 2)
  leave()
  await world.advance(10_000)
  t.equal(world.asked.length, 4, 'nobody looks, nobody asks')
  t.strictSame(
    answers.get('list/tasks').value,
    { etag: '"2"' },
    'but who comes back sees the last answer',
  )
})

t.test('two views of one path ask once', async t => {
  const { world, answers, seen, use } = start()
  world.answer = async () => reply(200, 1)
  const leave = answers.watch('why', 1000, use)
  answers.watch('why', 1000, () => {})
  await world.advance(0)
  t.equal(world.asked.length, 1)
  leave()
  await world.advance(1000)
  t.equal(world.asked.length, 2, 'the other still looks')
  t.equal(seen.length, 1)
})

t.test('an answer stays when the next one fails, with the reason', async t => {
  const { world, answers, seen, use } = start()
  world.answer = async () => reply(200, ['well'])
  answers.watch('why', 1000, use)
  await world.advance(0)
  world.answer = async () => reply(404, 'There is no agent.\n')
  await world.advance(1000)
  t.strictSame(seen.at(-1), {
    value: ['well'],
    problem: { status: 404, text: 'There is no agent.' },
  })
  world.answer = async () => reply(500, '')
  await world.advance(1000)
  t.match(seen.at(-1), { problem: { status: 500, text: 'The master responded with HTTP 500.' } })
  world.answer = unreachable
  await world.advance(2000)
  t.match(seen.at(-1), { value: ['well'], problem: { status: 0 } })
  world.answer = async () => reply(200, ['again'])
  await world.advance(4000)
  t.strictSame(seen.at(-1), { value: ['again'], problem: undefined })
})

t.test('asks nothing while resting, and all at once afterwards, without old tags', async t => {
  const { world, answers, use } = start()
  const tags: unknown[] = []
  world.answer = async (_path, headers) => {
    tags.push(headers['If-None-Match'])
    return reply(200, 1, { etag: '"1"' })
  }
  answers.watch('a', 1000, use)
  answers.watch('b', 1000, use)
  await world.advance(0)
  answers.rest(true)
  await world.advance(60_000)
  t.equal(world.asked.length, 2)
  answers.rest(false)
  await world.advance(0)
  t.strictSame(world.asked, ['a', 'b', 'a', 'b'])
  t.strictSame(tags, [undefined, undefined, undefined, undefined])
  answers.renew('b')
  await world.advance(0)
  t.strictSame(world.asked.slice(4), ['b'])
})

t.test('a slow answer is asked for less often, and a failed one later each time', async t => {
  const { world, answers, use } = start()
  const at: number[] = []
  const startMs = world.now()
  let isWell = true
  world.answer = () => {
    at.push(world.now() - startMs)
    return new Promise(done => world.delay(500, () => done(reply(isWell ? 200 : 500, 1))))
  }
  answers.watch('a', 1000, use)
  await world.advance(6000)
  t.strictSame(at, [0, 2500, 5000], 'it rests four times as long as the answer took')
  isWell = false
  await world.advance(15_000)
  t.strictSame(at.slice(3), [7500, 9000, 11_500, 16_000], 'after 1, 2 and 4 s')
})

t.test('the view that wants the freshest answer decides how often it is asked for', async t => {
  const { world, answers, use } = start()
  world.answer = async () => reply(200, 1)
  answers.watch('a', 5000, use)
  const leave = answers.watch('a', 1000, () => {})
  await world.advance(3000)
  t.equal(world.asked.length, 4)
  leave()
  await world.advance(1000)
  t.equal(world.asked.length, 5, 'as it was planned')
  await world.advance(4999)
  t.equal(world.asked.length, 5)
  await world.advance(1)
  t.equal(world.asked.length, 6)
})

t.test('an answer to an earlier request is not looked at', async t => {
  const { world, answers, seen, use } = start()
  const replies: ((body: number) => void)[] = []
  world.answer = () => new Promise(done => replies.push(body => done(reply(200, body))))
  answers.watch('a', 1000, use)
  answers.renew('a')
  replies[1]!(2)
  await world.advance(0)
  replies[0]!(1)
  await world.advance(0)
  t.strictSame(seen, [{ value: 2, problem: undefined }])
  t.equal(world.pendingTimers, 1)
})

t.test('answers to thirty paths are kept, and those that are shown longest', async t => {
  const { world, answers, use } = start()
  world.answer = async path => reply(200, { path })
  answers.watch('shown', 1000, use)
  for (let i = 0; i < 30; i++) {
    const leave = answers.watch(`p${i}`, 1000, use)
    await world.advance(0)
    leave()
  }
  const kept = ['shown', 'p0', 'p1', 'p29'].map(path => answers.get(path).value)
  t.strictSame(kept, [{ path: 'shown' }, undefined, { path: 'p1' }, { path: 'p29' }])
})

t.test('nothing is asked before the page is live, nor for a path that nobody shows', async t => {
  const world = new VirtualWorld()
  world.answer = async () => reply(200, 1)
  const answers = new Answers(world)
  answers.watch('left', 1000, () => {})()
  answers.watch('list/tasks', 1000, () => {})
  answers.watch('why', 1000, () => {})
  t.strictSame(world.asked, [])
  answers.rest(false)
  answers.rest(false)
  t.strictSame(world.asked.splice(0), ['list/tasks', 'why'])
  answers.renew('list/')
  t.strictSame(world.asked, ['list/tasks'])
})

t.test('a tag outlasts a lost answer, and not a refusal', async t => {
  const { world, answers, seen, use } = start()
  const script = [
    reply(200, 1, { etag: '"1"' }),
    undefined,
    reply(304, ''),
    reply(500, ''),
    reply(200, 2),
  ]
  const tags: object[] = []
  world.answer = (path, headers) => {
    const next = script[tags.push(headers) - 1]
    return next ? Promise.resolve(next) : unreachable(path, headers)
  }
  answers.watch('a', 1000, use)
  await world.advance(4000)
  const tag = { 'If-None-Match': '"1"' }
  t.strictSame(tags, [{}, tag, tag, tag, {}])
  t.strictSame(
    seen.map(({ value, problem }) => [value, problem?.status]),
    [
      [1, undefined],
      [1, 0],
      [1, undefined],
      [1, 500],
      [2, undefined],
    ],
  )
})

t.test('a difference of clocks is told once', async t => {
  const world = new VirtualWorld()
  const told: number[] = []
  const answers = new Answers(world, skewMs => told.push(skewMs))
  world.answer = async () => reply(200, 1, { serverTimeMs: world.now() + 60_000 })
  answers.rest(false)
  answers.watch('a', 1000, () => {})
  await world.advance(3000)
  t.strictSame(told, [60_000])
})
