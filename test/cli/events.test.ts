// The command mesos events: while masters are lost and found, and in a terminal.

import { createServer } from 'node:http'
import t from 'tap'
import { encodeRecord } from '../../src/base/record-io.ts'
import { eventsCommand } from '../../src/cli/operator/events.ts'
import { listen } from '../agent/web-servers.ts'
import { answeringMaster } from './answering-master.ts'
import { commandsHere, replace, terminal, withoutPauses } from './here.ts'

const recordOf = (event: object) => Buffer.from(encodeRecord(JSON.stringify(event))).toString()
const updated = (state: string) => ({
  type: 'TASK_UPDATED',
  task_updated: { framework_id: { value: 'F' }, state, status: { task_id: { value: 't' } } },
})

t.test('the next master is looked for, until somebody has to do something', async t => {
  const master = await answeringMaster(t, {
    '/master/health': 'ok',
    '/api/v1': recordOf(updated('TASK_LOST')),
  })
  const answers = [undefined, [503, 'soon'], undefined, [401, '']] as const
  let asked = 0
  Object.defineProperty(master, 'refusal', { get: () => answers[asked++] })
  withoutPauses(t)
  const written = t.capture(process.stdout, 'write', process.stdout.write.bind(process.stdout))
  const said = t.capture(process.stderr, 'write', () => true)
  const textOf = (calls: typeof said) =>
    calls()
      .map(({ args }) => args[0])
      .join('')
  await t.rejects(master.run(eventsCommand), { code: 'unauthenticated' })
  t.equal(textOf(written).match(/task t {2}TASK_LOST {2}of F\n/g)?.length, 2)
  const lost = 'The master closed the connection. Reconnecting.\n'
  t.equal(textOf(said), lost.repeat(2))
  t.equal(asked, 4)
})

t.test('an error of the first question, or of the only one, is told at once', async t => {
  const answers: Record<string, unknown> = { '/master/health': 'ok' }
  const master = await answeringMaster(t, answers)
  master.refusal = [503, 'soon']
  await t.rejects(master.run(eventsCommand), {
    code: 'unavailable',
    message: `The master at ${master.address} returned HTTP 503: soon`,
  })
  master.refusal = undefined
  answers['/api/v1'] = 'no length'
  await t.rejects(master.run(eventsCommand, '--once'), {
    code: 'connection_lost',
    message: /length/,
  })
  t.strictSame(master.calls, [{ type: 'SUBSCRIBE' }, { type: 'SUBSCRIBE' }])
  delete answers['/master/health']
  master.refusal = [404, '']
  await t.rejects(master.run(eventsCommand), { message: /is not a Mesos master/ })
})

t.test('in a terminal, ends of tasks have colours', async t => {
  const states = ['TASK_FAILED', 'TASK_GONE_BY_OPERATOR', 'TASK_RUNNING', 'TASK_STAGING']
  const master = await answeringMaster(t, {
    '/api/v1': states.map(state => recordOf(updated(state))).join(''),
  })
  terminal(t)
  replace(t, process, 'env', { TERM: 'xterm' })
  const out = String(await master.run(eventsCommand, '--once'))
  t.strictSame(
    out.split('\n').map(line => line.slice('12:00:00  task t  '.length)),
    [
      '\u001B[31mTASK_FAILED\u001B[39m  of F',
      '\u001B[31mTASK_GONE_BY_OPERATOR\u001B[39m  of F',
      '\u001B[32mTASK_RUNNING\u001B[39m  of F',
      'TASK_STAGING  of F',
      '',
    ],
  )
})

t.test('a master that hangs up is one that does not answer', async t => {
  const server = createServer((request, response) => {
    if (request.method === 'GET') response.end('{"leading":true}')
    else request.socket.destroy()
  })
  const master = `--master=127.0.0.1:${await listen(t, server)}`
  await t.rejects(commandsHere(t, master).outcome(eventsCommand), {
    code: 'unreachable',
    message: /^No response from 127\.0\.0\.1:\d+: socket hang up\.$/,
  })
})
