// Action requests, and the messages for their outcomes.

import t from 'tap'
import {
  sendAction,
  deactivate,
  releaseReservations,
  killTask,
  tearDown,
  errorMessage,
} from '../../../../src/web/page/data/actions.ts'
import type { Reply } from '../../../../src/web/page/data/browser-env.ts'
import { reply, unreachable, FakeEnv } from '../fake-env.ts'

t.test('each response maps to an outcome message', async t => {
  const env = new FakeEnv()
  const after = (status: number, body: string, more: Partial<Reply> = {}) => {
    env.answer = async () => reply(status, body, more)
    return sendAction(env, killTask('F', 't', ''))
  }
  t.strictSame(await after(202, ''), { succeeded: true, text: '' })
  t.strictSame(await after(202, 'It is away.\n'), { succeeded: true, text: 'It is away.' })
  t.strictSame(await after(409, 'It has ended.\n'), { succeeded: false, text: 'It has ended.' })
  t.match(await after(401, '', { challenge: 'Basic realm="x"' }), { text: /name and password/ })
  t.match(await after(401, '', { challenge: 'Bearer realm="x"' }), { text: /--credentials/ })
  t.match(await after(0, ''), { succeeded: false, text: /is no longer the leader/ })
  t.match(await after(500, ''), { succeeded: false, text: /responded with HTTP 500/ })
  env.answer = unreachable
  t.match(await sendAction(env, killTask('F', 't', '')), { text: /may or may not have been made/ })
  t.strictSame(env.posted[0], {
    path: 'kill',
    type: 'application/x-www-form-urlencoded',
    body: 'framework=F&task=t',
  })
})

t.test('each action builds one request', async t => {
  const form = (path: string, body: string) => ({
    path,
    body,
    type: 'application/x-www-form-urlencoded',
  })
  t.strictSame(killTask('F', 't/1', '2.5'), form('kill', 'framework=F&task=t%2F1&grace=2.5'))
  t.strictSame(tearDown('F'), form('teardown', 'frameworkId=F'))
  t.strictSame(
    releaseReservations('db', 'S', true),
    form('give-back', 'role=db&agent=S&keep_data=true'),
  )
  t.strictSame(releaseReservations('db', 'S', false), form('give-back', 'role=db&agent=S'))
  const call = (value: object) => ({
    path: 'api/v1',
    type: 'application/json',
    body: JSON.stringify(value),
  })
  const agent_id = { value: 'S' }
  t.strictSame(deactivate('S'), call({ type: 'DEACTIVATE_AGENT', deactivate_agent: { agent_id } }))
})

t.test('an error uses the server’s message if there is one', async t => {
  const why = (status: number, message: string) => errorMessage({ status }, message)
  t.strictSame(
    [why(503, 'It recovers.'), why(0, 'Ask m2.'), why(404, 'No such task.'), why(404, '')],
    [
      'It recovers.',
      'Ask m2.',
      'No such task.',
      'The master responded with HTTP 404. Nothing was changed.',
    ],
  )
  t.match(why(503, ''), /is no longer the leader/)
  t.match(why(401, 'x'), /--credentials/, 'without a scheme the browser can prove nothing')
})

t.test('only 2xx counts as success, and a scheduler’s message is read from its JSON', async t => {
  const env = Object.assign(new FakeEnv(), { peer: 'scheduler' })
  const after = async (status: number, body: string) => {
    env.answer = async () => reply(status, body)
    const { succeeded, text } = await sendAction(env, tearDown('F'))
    return [succeeded, text]
  }
  t.strictSame(await after(200, '{"id":"D"}'), [true, ''])
  t.strictSame(await after(300, ''), [
    false,
    'The scheduler responded with HTTP 300. Nothing was changed.',
  ])
  t.strictSame(await after(409, '{"message":"It is locked."}\n'), [false, 'It is locked.'])
  t.strictSame(await after(409, '{ is missing\n'), [false, '{ is missing'])
  t.strictSame(await after(409, '42'), [false, '42'])
  t.match(errorMessage({ status: 401, challenge: 'Bearer realm="basic"' }, ''), /--credentials/)
})
