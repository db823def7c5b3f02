// Terminals that the master opens at an agent.

import { spawnSync } from 'node:child_process'
import { userInfo } from 'node:os'
import t from 'tap'
import { pid } from '../../../src/actors/pid.ts'
import { Actor } from '../../../src/actors/actor.ts'
import { deferred } from '../../../src/base/deferred.ts'
import { AgentTerminals } from '../../../src/messages/terminal.ts'
import { apiScene, bytes } from './fixture.ts'
import { AGENT } from '../world.ts'

const size = { rows: 30, columns: 90 }
const base64 = (text: string) => Buffer.from(text).toString('base64')

class Stranger extends Actor {
  readonly serves = []
  readonly terminals = () => this.ref(AgentTerminals, pid('slave(1)', AGENT))
}

async function opened(options: Parameters<typeof apiScene>[0] = {}) {
  const made = await apiScene(options)
  const { s, parent } = made
  const ref = s.master['ref'](AgentTerminals, pid('slave(1)', AGENT))
  const done = async <T>(answer: Promise<T>): Promise<T> => {
    await s.world.advance(100)
    return answer
  }
  const open = (more: object = {}) => done(ref.ask('open', { container_id: parent, size, ...more }))
  return { ...made, ref, done, open }
}

t.test('a shell receives input and sends output', async t => {
  const { joins, ref, done, open } = await opened()
  joins.says = [{ stream: 'STDOUT', data: bytes('$ ') }]
  joins.hangs = true
  const { terminal = '' } = await open()
  const [spec] = joins.specs
  t.match(spec, { argv: ['/bin/sh', '-c', /exec bash/], terminal: size })
  t.match(spec!.env, { TERM: undefined }, 'what the command adds is applied when it starts')
  const variables = [{ name: 'TERM', value: 'xterm-256color' }]
  t.match(spec!.command, { environment: { variables } })
  t.strictSame(await done(ref.ask('read', { terminal })), { data: base64('$ ') })
  await done(ref.ask('write', { terminal, data: base64('Käse'), size: { rows: 9, columns: 8 } }))
  t.strictSame(joins.typed, ['Käse'])
  t.strictSame(joins.sizes, [{ rows: 9, columns: 8 }])
  const last = ref.ask('read', { terminal })
  joins.ended.resolve(0)
  t.strictSame(await done(last), { end: 'exited' })
  t.strictSame(await done(ref.ask('write', { terminal })), { end: 'closed' })
})

t.test("a shell gets its user's HOME unless the task overrides it", async t => {
  const { joins, open } = await opened()
  await open()
  const [program, ...args] = joins.specs[0]!.argv
  const homeIn = (env: NodeJS.ProcessEnv) =>
    spawnSync(program, args, { env, input: 'echo "$HOME"', encoding: 'utf8' }).stdout
  const { PATH } = process.env
  t.equal(homeIn({ PATH }), `${userInfo().homedir}\n`)
  t.equal(homeIn({ PATH, HOME: '/srv' }), '/srv\n')
})

t.test('without a shell, and after a signal', async t => {
  for (const [status, end] of [
    [127 << 8, 'no shell'],
    [9, 'killed'],
  ] as const) {
    const { joins, ref, done, open } = await opened()
    const { terminal = '' } = await open()
    joins.ended.resolve(status)
    t.strictSame(await done(ref.ask('read', { terminal })), { end })
  }
})

t.test('a shell is terminated if nobody reads its output', async t => {
  const { s, joins, ref, done, open } = await opened()
  joins.hangs = true
  const { terminal = '' } = await open()
  const quiet = ref.ask('read', { terminal })
  await s.world.advance(11_000)
  t.strictSame(await quiet, {}, 'an answer comes also without output')
  await s.world.advance(80_000)
  t.strictSame(joins.killed, [])
  await s.world.advance(11_000)
  t.strictSame(joins.killed, ['SIGKILL'])
  const other = (await open()).terminal ?? ''
  ref.tell('close', { terminal: other })
  t.strictSame(await done(ref.ask('read', { terminal: other })), { end: 'closed' })
})

t.test('only authorized callers can open a terminal', async t => {
  const { s, done, open, parent } = await opened({
    printableFlags: { authenticate_http_readwrite: 'true' },
  })
  t.match(await open(), {
    refusal:
      /This agent requires an authenticated user for terminals, but its master does not authenticate/,
  })
  t.match(await open({ by: 'ops' }), { terminal: /./ })
  t.match(await open({ by: 'ops', container_id: { value: 'other' } }), {
    refusal: /does not exist/,
  })
  const stranger = new Stranger()
  s.agent.spawn(stranger)
  const asked = stranger.terminals().ask('open', { container_id: parent, size, by: 'me' })
  t.match(await done(asked), { refusal: /Only the agent's master/ })
})

t.test('exit statuses which mean that a container has no shell', async t => {
  const { joins, ref, done, open } = await opened()
  const ends = [
    [0, ''],
    [124, ''],
    [125, ''],
    [127, ''],
    [127, 'typed'],
    [128, ''],
  ] as const
  const all: unknown[] = []
  for (const [code, typed] of ends) {
    joins.ended = deferred()
    const { terminal = '' } = await open()
    await done(ref.ask('write', { terminal, data: base64(typed) }))
    joins.ended.resolve(code << 8)
    all.push((await done(ref.ask('read', { terminal }))).end)
    t.strictSame(await done(ref.ask('read', { terminal })), { end: 'closed' })
  }
  t.strictSame(all, ['exited', 'exited', 'no shell', 'no shell', 'exited', 'exited'])
})

t.test('output is handed over once, to one reader at a time', async t => {
  const { s, joins, ref, done, open } = await opened()
  joins.says = [
    { stream: 'STDOUT', data: bytes('a') },
    { stream: 'STDOUT', data: bytes('b') },
  ]
  joins.hangs = true
  const { terminal = '' } = await open()
  const read = () => ref.ask('read', { terminal })
  t.strictSame(
    [await done(read()), await done(read())],
    [{ data: base64('a') }, { data: base64('b') }],
  )
  const waiting = read()
  t.strictSame(await done(read()), { end: 'closed' }, 'somebody else waits')
  await s.world.advance(10_000)
  t.strictSame(await waiting, {})
  const last = read()
  await s.world.advance(1_000)
  ref.tell('close', { terminal })
  ref.tell('close', { terminal })
  await s.world.advance(10_000)
  t.strictSame(await last, { end: 'closed' })
  t.strictSame(joins.killed, ['SIGKILL'])
  t.strictSame(await done(ref.ask('write', { terminal, data: base64('x') })), { end: 'closed' })
  await s.world.advance(100_000)
  t.strictSame(joins.killed, ['SIGKILL'], 'nobody waits for its reader any more')
})

t.test('a terminal whose reader comes in time stays open', async t => {
  const { s, joins, ref, open } = await opened()
  joins.hangs = true
  const { terminal = '' } = await open()
  for (let i = 0; i < 3; i++) {
    await s.world.advance(80_000)
    const read = ref.ask('read', { terminal })
    await s.world.advance(10_100)
    t.strictSame(await read, {})
  }
  t.strictSame(joins.killed, [])
  await s.world.advance(91_000)
  t.strictSame(joins.killed, ['SIGKILL'])
})

t.test('invalid terminal sizes are ignored, and a failed resize is not fatal', async t => {
  const { s, joins, ref, done, open } = await opened()
  joins.hangs = true
  const { terminal = '' } = await open()
  const write = (rows: number) => done(ref.ask('write', { terminal, size: { rows, columns: 5 } }))
  t.strictSame([await write(0), await write(7)], [{}, {}])
  t.strictSame(joins.sizes, [{ rows: 7, columns: 5 }])
  t.strictSame(joins.typed, [])
  t.match(await open({ size: { rows: 0, columns: 0 } }), {
    refusal: /^A terminal must have 1 to 65535/,
  })
  Object.assign(s.processes, { join: () => Promise.reject(new Error('a bug')) })
  t.strictSame(await open(), { refusal: "Failed to open the terminal; see the agent's log." })
  t.ok(s.log.messages('error').includes('failed to open terminal'))
})
