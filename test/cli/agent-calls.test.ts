// mesos task exec and attach: the input of a container, as an agent answers.

import { createServer } from 'node:http'
import t from 'tap'
import { AgentCalls } from '../../src/cli/task/session/agent-calls.ts'
import { listen } from '../agent/web-servers.ts'

t.test('a command that ended before its input was there is no trouble; a refusal is', async t => {
  const answers: [number, string][] = [
    [404, 'Container a.b cannot be found\n'],
    [400, 'Container a.b has no terminal\n'],
  ]
  const agent = createServer((_, response) => {
    const [status, body] = answers.shift()!
    response.writeHead(status).end(body)
  })
  const port = await listen(t, agent)
  const calls = new AgentCalls({ address: `127.0.0.1:${port}` })
  const end = () =>
    new Promise<string | undefined>(resolve => {
      const input = calls.input({ value: 'b', parent: { value: 'a' } }, why => {
        resolve(why)
        input.close()
      })
    })
  t.equal(await end(), undefined)
  t.equal(await end(), 'The agent returned HTTP 400: Container a.b has no terminal')
})

t.test('who waits for a silent agent is told so', async t => {
  let answer = (): void => {}
  const agent = createServer((_, response) => {
    answer = () => response.writeHead(200).end()
  })
  const port = await listen(t, agent)
  const address = `127.0.0.1:${port}`
  let output: Promise<unknown> | undefined
  const said = await new Promise<string>(resolve => {
    const calls = new AgentCalls({ address, noticeAfterMs: 200, notice: resolve })
    output = calls.output({})
  })
  t.match(said, `The agent at ${address} has not responded yet`)
  answer()
  await output
})

t.test('who was answered in time is told nothing', async t => {
  const port = await listen(
    t,
    createServer((_, response) => response.end()),
  )
  const noticeAfterMs = 1_000
  const waits: unknown[] = []
  const { setTimeout: wait } = globalThis
  t.capture(globalThis, 'setTimeout', ((work: () => void, ms?: number) => {
    const timer = wait(work, ms)
    if (ms === noticeAfterMs) waits.push(timer)
    return timer
  }) as typeof wait)
  const cleared = t.capture(globalThis, 'clearTimeout', globalThis.clearTimeout)
  await new AgentCalls({ address: `127.0.0.1:${port}`, noticeAfterMs }).output({})
  t.equal(waits.length, 1)
  t.ok(cleared().some(({ args }) => args[0] === waits[0]))
})
