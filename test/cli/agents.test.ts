// mesos agent list, drain, deactivate and reactivate, against a server that answers as a master does.

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import t, { type Test } from 'tap'
import { type Flags, parseFlags } from '../../src/base/flags.ts'
import { resolveAgent } from '../../src/cli/client/resolve.ts'
import { listCommand } from '../../src/cli/operator/agents.ts'
import {
  deactivateCommand,
  drainCommand,
  reactivateCommand,
} from '../../src/cli/operator/drain-commands.ts'
import type { Command } from '../../src/cli/shell/main.ts'

const agent = (n: number, hostname: string, more = {}) => ({
  id: `M-S${n}`,
  hostname,
  pid: `slave(1)@10.0.0.${n}:5051`,
  active: true,
  ...more,
})

interface Answers {
  agents: object[]
  /** What the master says to a call; undefined takes it. */
  refusal?: readonly [number, string]
  gone?: string[]
}

async function master(t: Test, answers: Answers) {
  const calls: unknown[] = []
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<unknown> => {
    const { pathname, searchParams } = new URL(request.url!, 'http://master')
    const say = (body: object): unknown => response.end(JSON.stringify(body))
    if (pathname === '/leader') return say({ leading: true })
    if (pathname === '/registrar(1)/registry') {
      return say({ gone: (answers.gone ?? []).map(value => ({ id: { value } })) })
    }
    if (pathname === '/slaves') {
      const id = searchParams.get('slave_id')
      if (id === null) return say({ slaves: answers.agents })
      const slaves = answers.agents.filter(each => (each as { id: string }).id === id)
      // The next question gets another answer.
      const [first] = slaves as { drain_info?: { state: string } }[]
      response.once('close', () => {
        if (first?.drain_info) first.drain_info = { state: 'DRAINED' }
      })
      return say({ slaves })
    }
    if (request.method === 'GET') return response.writeHead(404).end()
    let body = ''
    for await (const chunk of request) body += String(chunk)
    calls.push(JSON.parse(body))
    const [status, text] = answers.refusal ?? [200, '']
    return response.writeHead(status).end(text)
  }
  const server = createServer((request, response) => void answer(request, response))
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => server.close())
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  /** Runs a command as with these arguments. */
  const run = <F extends Flags>({ flags, positionals, run }: Command<F>, ...argv: string[]) => {
    const readFile = () => ''
    const given = { argv: [`--master=${address}`, ...argv], env: {}, readFile }
    const parsed = parseFlags(flags, { ...given, ...(positionals && { positionals }) })
    if (!parsed.ok) throw new Error(parsed.errors.join())
    return run(parsed.values, parsed)
  }
  return { address, calls, run }
}

/** What is written from now on. Standard output is written all the same, because it has the test's results, too. */
const said = (t: Test, stream: NodeJS.WriteStream) => {
  const write = stream.write.bind(stream)
  const written = t.capture(stream, 'write', stream === process.stdout ? write : () => true)
  return () =>
    written()
      .map(({ args }) => args[0])
      .join('')
}

t.test('an agent may be called by its id, its host, or its address', async t => {
  const agents = [agent(1, 'One.example'), agent(2, 'two'), agent(3, 'two')]
  const { address } = await master(t, { agents })
  const meant = async (name: string) => (await resolveAgent({ address }, name)).id
  for (const name of ['m-s1', 'one.EXAMPLE', '10.0.0.1', '10.0.0.1:5051']) {
    t.equal(await meant(name), 'M-S1', name)
  }
  t.equal(await meant('M-S9'), 'M-S9', 'the master may know it')
  await t.rejects(meant('nobody'), { message: "There is no agent 'nobody' in the cluster." })
  await t.rejects(meant('two'), {
    message: "'two' is ambiguous; it matches 2 agents:\n  M-S2  two\n  M-S3  two",
  })
})

t.test('agents are listed', async t => {
  const out = said(t, process.stdout)
  const none = await master(t, { agents: [] })
  t.equal(await none.run(listCommand), 0)
  t.match(out(), 'The cluster does not have any agents.\n')
  const agents = [agent(1, 'one'), agent(12, 'two', { active: false })]
  const two = await master(t, { agents })
  t.equal(await two.run(listCommand), 0)
  t.match(
    out(),
    `Agent ID  Hostname  Active
M-S1      one       True
M-S12     two       False
`,
  )
})

t.test('a drain is asked for as the flags say, and waited for', async t => {
  const state = { drain_info: { state: 'DRAINING' } }
  const { calls, run } = await master(t, {
    agents: [agent(1, 'one', state), agent(3, 'three')],
    gone: ['M-S2'],
  })
  const err = said(t, process.stderr)
  t.equal(await run(drainCommand, 'one'), 0)
  t.equal(err(), 'DRAINING\nDRAINED\n')
  const gone = ['--max_grace_period=1500ms', '--mark_gone', 'M-S2']
  t.equal(await run(drainCommand, ...gone), 0)
  t.equal(err(), 'GONE\n')
  t.equal(await run(drainCommand, '--no-wait', 'M-S3'), 0)
  t.equal(err(), '')
  await t.rejects(run(drainCommand, 'M-S3'), { message: /was reactivated/ })
  const of = (value: string, more = {}) => ({
    type: 'DRAIN_AGENT',
    drain_agent: { agent_id: { value }, mark_gone: false, ...more },
  })
  t.strictSame(calls, [
    of('M-S1'),
    of('M-S2', { max_grace_period: { nanoseconds: 1.5e9 }, mark_gone: true }),
    of('M-S3'),
    of('M-S3'),
  ])
})

t.test('other calls name the agent, and a refusal is told with what to do', async t => {
  const answers: Answers = { agents: [agent(1, 'one')] }
  const { address, calls, run } = await master(t, answers)
  t.equal(await run(deactivateCommand, 'one'), 0)
  t.equal(await run(reactivateCommand, 'one'), 0)
  const agent_id = { value: 'M-S1' }
  t.strictSame(calls, [
    { type: 'DEACTIVATE_AGENT', deactivate_agent: { agent_id } },
    { type: 'REACTIVATE_AGENT', reactivate_agent: { agent_id } },
  ])
  answers.refusal = [400, 'Unknown agent\n']
  await t.rejects(run(deactivateCommand, 'one'), {
    message: `The master at ${address} rejected the request: Unknown agent`,
    hint: /'mesos agent list' shows the ids/,
  })
  answers.refusal = [409, '']
  await t.rejects(run(reactivateCommand, 'one'), { message: /409/, hint: undefined })
})
