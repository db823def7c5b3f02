// Requests of commands over HTTP: what is sent, and what an answer means, or that there is none.

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import t, { type Test } from 'tap'
import * as v from 'valibot'
import { browseAgentFiles, agentFileReader } from '../../src/cli/client/agent-files.ts'
import {
  sendRequest,
  connectionError,
  fetchJson,
  statusError,
} from '../../src/cli/client/request.ts'
import { callMaster } from '../../src/cli/client/operator-call.ts'
import { listen } from '../agent/web-servers.ts'
import { type Answers, answeringMaster } from './answering-master.ts'

/** A server that answers with what it was asked. */
async function echo(t: Test): Promise<string> {
  const answer = async (request: IncomingMessage, response: ServerResponse) => {
    const { method, url, headers } = request
    const body = (await request.setEncoding('utf8').toArray()).join('')
    const { authorization, 'content-type': type } = headers
    response.end(JSON.stringify({ method, url, authorization, type, body }))
  }
  const server = createServer((request, response) => void answer(request, response))
  return `127.0.0.1:${await listen(t, server)}`
}

t.test(
  'questions are asked, calls and forms are posted, all in the name of the caller',
  async t => {
    const address = await echo(t)
    const sent = async (...[asked, authorization]: [object?, string?]) => {
      const { status, text } = await sendRequest({ address, authorization }, '/a?b=c', asked)
      return [status, JSON.parse(text)]
    }
    const url = '/a?b=c'
    t.strictSame(await sent(), [200, { method: 'GET', url, body: '' }])
    t.strictSame(await sent({}, 'Basic x'), [
      200,
      { method: 'GET', url, authorization: 'Basic x', body: '' },
    ])
    t.strictSame(await sent({ call: { type: 'X' } }), [
      200,
      { method: 'POST', url, type: 'application/json', body: '{"type":"X"}' },
    ])
    t.strictSame(await sent({ form: { a: 'b c', d: '&' } }, 'Bearer x'), [
      200,
      {
        method: 'POST',
        url,
        authorization: 'Bearer x',
        type: 'application/x-www-form-urlencoded',
        body: 'a=b+c&d=%26',
      },
    ])
  },
)

t.test('no answer, and a refusal, say why', async t => {
  const why = (error: object) => connectionError('h:1', error).message
  t.equal(why({ code: 'ECONNREFUSED' }), 'No response from h:1: connection refused.')
  t.equal(why({ code: 'ENOTFOUND' }), 'No response from h:1: unknown host.')
  t.equal(why(new DOMException('', 'TimeoutError')), 'No response from h:1: request timed out.')
  t.equal(why(new Error('socket hang up')), 'No response from h:1: socket hang up.')
  t.equal(why(new Error('')), 'No response from h:1: no connection.')
  t.match(connectionError('h:1', {}, 'Look there.'), { code: 'unreachable', hint: 'Look there.' })
  t.match(statusError('It', { status: 401, text: 'x' }), {
    code: 'unauthenticated',
    message: 'It requires authentication.',
    hint: /--principal/,
  })
  t.match(statusError('It', { status: 500, text: ' down\n' }), {
    code: 'unavailable',
    message: 'It returned HTTP 500: down',
  })
  t.equal(statusError('It', { status: 503, text: '\n' }).message, 'It returned HTTP 503')
})

t.test('an answer must be understood', async t => {
  const answers: Answers = { '/a': { n: 1 }, '/b': { n: 'x' }, '/c': 'no JSON' }
  const server = await answeringMaster(t, answers)
  const read = (path: string) =>
    fetchJson(server, path, v.object({ n: v.number() }), { expected: 'a number', hint: 'Look.' })
  t.strictSame(await read('/a'), { n: 1 })
  for (const path of ['/b', '/c']) {
    await t.rejects(read(path), {
      code: 'invalid_value',
      message: `Unexpected response from ${server.address}: expected a number.`,
    })
  }
  await t.rejects(read('/d'), { message: `${server.address} returned HTTP 404` })
})

t.test('what an agent says about a file that it does not show', async t => {
  const asked: string[] = []
  const given = { status: 200, text: '' }
  const server = createServer((request, response) => {
    asked.push(request.url!)
    response.writeHead(given.status).end(given.text)
  })
  const master = { address: `127.0.0.1:${await listen(t, server)}` }
  const read = (offset: number) => agentFileReader(() => master, 'S1')('/a b', offset, 7)
  const answer = (status: number, text: string) => Object.assign(given, { status, text })

  answer(200, '{"offset":5,"data":""}')
  t.strictSame(await read(-1), { offset: 5, data: '' })
  await read(0)
  const file = { path: '/a b', mode: '-rw', size: 1, nlink: 1, mtime: 0, uid: 'u', gid: 'g' }
  answer(200, JSON.stringify([file]))
  t.strictSame(await browseAgentFiles(master, 'S1', '/a b'), [file])
  const query = 'agent_id=S1&path=%2Fa+b'
  t.strictSame(asked, [
    `/files/read?${query}&offset=-1&encoding=base64`,
    `/files/read?${query}&offset=0&encoding=base64&length=7`,
    `/files/browse?${query}`,
  ])
  answer(404, '')
  t.equal(await read(0), undefined)
  t.equal(await browseAgentFiles(master, 'S1', '/'), undefined)
  for (const [status, text, error] of [
    [404, "Agent 'S1' is not known.\n", ['unreachable', "Agent 'S1' is not known."]],
    [502, 'It does not answer.', ['unreachable', 'It does not answer.']],
    [403, 'x', ['forbidden', 'The agent has no permission to read this file.']],
    [400, 'Not a number.', ['invalid_value', 'Not a number.']],
    [500, 'x', ['unavailable', `${master.address} returned HTTP 500: x`]],
  ] as const) {
    answer(status, text)
    const [code, message] = error
    await t.rejects(read(0), { code, message }, String(status))
  }
})

t.test('a call is accepted, or refused in the words of the master', async t => {
  const answers: Answers = { '/master/health': 'ok' }
  const master = await answeringMaster(t, answers)
  const hints: string[] = []
  const tell = () =>
    callMaster({ master: master.address }, { type: 'GET_HEALTH' } as never, said => {
      hints.push(said)
      return 'Mend it.'
    })
  for (const status of [200, 202]) {
    master.refusal = [status, '']
    t.equal(await tell(), undefined)
  }
  const at = `The master at ${master.address}`
  for (const [status, text, error] of [
    [
      400,
      'wrong\n',
      { code: 'conflict', message: `${at} rejected the request: wrong`, hint: 'Mend it.' },
    ],
    [403, 'no', { code: 'conflict', message: `${at} rejected the request: no`, hint: undefined }],
    [404, '', { code: 'conflict', message: `${at} rejected the request: 404`, hint: undefined }],
    [401, '', { code: 'unauthenticated', message: `${at} requires authentication.` }],
  ] as const) {
    master.refusal = [status, text]
    await t.rejects(tell(), error, String(status))
  }
  t.strictSame(hints, ['wrong\n'])
  delete answers['/master/health']
  master.refusal = [404, '']
  await t.rejects(tell(), { message: /is not a Mesos master/ })
  t.equal(master.calls.length, 7)
})
