// The agent's HTTP routes, with a fake actor.

import t from 'tap'
import { addRoutes } from '../../../src/agent/api/routes.ts'
import { collectingLogger } from '../../../src/base/log.ts'
import { deferred } from '../../../src/base/deferred.ts'
import { bytes, JSON_TYPE } from './fixture.ts'
import { stateOf } from '../fake-host.ts'

/** The routes of an agent that has nothing but stored resources. Whatever else a route asks of it fails. */
function routes(stored: object) {
  const handlers = new Map<string, (request: object) => Promise<object>>()
  const delays: [ms: number, act: () => void][] = []
  const actor = {
    route: (path: string, _: string, handler: never) => handlers.set(path, handler),
    delay: (ms: number, act: () => void) => delays.push([ms, act]),
    resume: (work: unknown) => work,
  }
  const log = collectingLogger()
  addRoutes({ actor, log, options: {}, state: { stored } } as never, {} as never, {} as never)
  return { delays, log, ask: (path: string, request = {}) => handlers.get(path)!(request) }
}

t.test('/state waits up to 500 ms for pending operations', async t => {
  for (const ends of ['the operations', 'the time']) {
    const idle = deferred()
    const { ask, delays } = routes({ arrived: new Set(['one']), idle: idle.promise })
    const asked = ask('/state')
    t.equal(await stateOf(asked), 'pending')
    t.equal(delays[0]?.[0], 500)
    if (ends === 'the time') delays[0]![1]()
    else idle.resolve()
    t.not(await stateOf(asked), 'pending', ends)
  }
})

t.test('an internal error returns 500 and is logged', async t => {
  const { ask, log } = routes({})
  const request = { method: 'POST', headers: JSON_TYPE, body: bytes('{"type":"GET_TASKS"}') }
  t.match(await ask('/api/v1', request), {
    status: 500,
    body: /Internal server error; see the agent's log/,
  })
  t.strictSame(log.messages('error'), ['API call failed'])
})
