// Parts of the agent's APIs that its other tests pass by: commands of tasks, rare calls, and callers who come too early or too late.

import t from 'tap'
import { completedTasks } from '../../../src/agent/api/completed-tasks.ts'
import { modeOf, modeText } from '../../../src/agent/api/file-mode.ts'
import { addRoutes } from '../../../src/agent/api/routes.ts'
import { StandaloneContainers } from '../../../src/agent/api/standalone.ts'
import { shownCommand, taskCommand } from '../../../src/agent/api/task-command.ts'
import { taskRecord } from '../../../src/agent/state/task-record.ts'
import { collectingLogger } from '../../../src/base/log.ts'
import { encode } from '../../../src/actors/wire/codec.ts'
import { deferred } from '../../../src/base/deferred.ts'
import { encodeRecord } from '../../../src/base/record-io.ts'
import { apiScene, bytes, JSON_TYPE, post, session } from './fixture.ts'
import { HttpExecutor } from '../http-executor.ts'
import { stateOf, turns } from '../fake-host.ts'
import { AWARE, command, custom, scene } from '../world.ts'

t.test('the command of a task is found wherever the agent keeps the task', t => {
  const record = (id: string, value = id) => taskRecord(command(id, value), AWARE)
  const executor = {
    queued: new Map<string, object>([
      ['queued', command('queued', 'queued')],
      ['custom', { executor: { command: { value: 'custom' } } }],
      ['none', {}],
    ]),
    tasks: new Map([['runs', record('runs')]]),
    terminated: new Map([['ended', record('ended')]]),
    completed: [record('done', 'earlier'), record('done'), record('other')],
  }
  const over = [[record('old', 'earlier')], [record('old'), record('last')]]
  const framework = {
    executors: new Map([['e', executor]]),
    completedExecutors: { toArray: () => over.map(completed => ({ completed })) },
  }
  const state = {
    framework: (id: string) => (id === 'here' ? framework : undefined),
    completedFrameworks: new Map([['gone', framework]]),
  }
  const of = (frameworkId: string, id: string) => taskCommand({ state } as never, frameworkId, id)
  for (const id of ['queued', 'custom', 'runs', 'ended', 'done', 'old']) {
    t.strictSame([of('here', id)?.value, of('gone', id)?.value], [id, id])
  }
  for (const id of ['none', 'unknown']) t.equal(of('here', id), undefined)
  t.equal(of('unknown', 'runs'), undefined)
  t.end()
})

t.test('a command is shown without what may be secret', t => {
  t.strictSame(shownCommand({}), { shell: true, arguments: [], environment: [], uris: [] })
  const hidden = ['DB_PASSWORD', 'apikey', 'API_KEY', 'ACCESSKEY', 'AWS_ACCESS_KEY', 'OAUTH']
  const variables = [
    { name: 'A', value: 'a' },
    { name: 'B', type: 'SECRET' as const, value: 'b' },
    { name: 'C' },
    ...hidden.map(name => ({ name, value: 'x' })),
  ]
  const plain = { shell: false, value: 'v', arguments: ['w'], user: 'ann' }
  t.strictSame(shownCommand({ ...plain, environment: { variables }, uris: [{ value: '/u' }] }), {
    ...plain,
    environment: [{ name: 'A', value: 'a' }, ...['B', 'C', ...hidden].map(name => ({ name }))],
    uris: ['/u'],
  })
  t.end()
})

t.test('tasks that have ended come in parts of 64 KB, the latest first', t => {
  const task = (name: string, timestamp?: number) => ({
    name,
    framework_id: { value: 'F' },
    ...(timestamp !== undefined && { statuses: [{ timestamp: 9 }, { timestamp }] }),
  })
  const sized = (length: number) => task('x'.repeat(length), 3)
  const large = sized(60_000 + 2 ** 16 - encode(sized(60_000)).length)
  const [early, late, silent] = [task('early', 1), task('late', 2), task('silent')]
  const framework = {
    id: 'F',
    info: AWARE,
    completedExecutors: [{ completed: [silent, early] }],
    executors: new Map([['e', { completed: [large, late] }]]),
  }
  const state = { frameworks: new Map(), completedFrameworks: new Map([['F', framework]]) }
  const part = (skip: number) => completedTasks(state as never, skip)
  t.match(part(0), { tasks: { length: 1 }, left: 3 })
  t.strictSame(part(1), { frameworks: [AWARE], tasks: [late, early, silent], left: 0 })
  t.strictSame(part(9), { frameworks: [], tasks: [], left: 0 })
  t.end()
})

t.test('modes of files as text, and back', t => {
  const modes: [number, string][] = [
    [0o104_755, '-rwsr-xr-x'],
    [0o042_640, 'drw-r-S---'],
    [0o041_777, 'drwxrwxrwt'],
    [0o145_124, 's--s-w-r-T'],
    [0o000_001, '?--------x'],
  ]
  for (const [mode, text] of modes) t.strictSame([modeText(mode), modeOf(text)], [text, mode])
  t.equal(modeOf(''), 0)
  t.end()
})

t.test('input is only taken as a stream, and nothing else is', async t => {
  const { s, id } = await apiScene()
  const input = { type: 'CONTAINER_ID', container_id: id('a') }
  t.match(await post(s, { type: 'ATTACH_CONTAINER_INPUT', attach_container_input: input }), {
    status: 415,
    text: /to be application\/recordio for ATTACH_CONTAINER_INPUT/,
  })
  const headers = {
    'content-type': 'application/recordio',
    'message-content-type': 'application/json',
  }
  const streamed = (text: string) => {
    const pieces = async function* () {
      yield encodeRecord(bytes(text))
    }
    return post(s, '', headers, pieces())
  }
  t.match(await streamed('{"type":"GET_HEALTH"}'), { status: 415, text: /for GET_HEALTH call/ })
  t.match(await streamed('{'), { status: 400, text: /Failed to parse/ })
})

t.test('the older calls for nested containers kill and remove them', async t => {
  const { s, id, joins } = await apiScene()
  joins.hangs = true
  await post(s, session(id('a')), JSON_TYPE)
  const call = (type: string, more: object = {}) =>
    post(s, { type, [type.toLowerCase()]: { container_id: id('a'), ...more } })
  t.not((await call('REMOVE_NESTED_CONTAINER')).status, 200, 'it still runs')
  t.equal((await call('KILL_NESTED_CONTAINER', { signal: 15 })).status, 200)
  t.strictSame(joins.killed, ['SIGTERM'])
  t.equal((await call('REMOVE_NESTED_CONTAINER')).status, 200)
})

t.test('executors that subscribe before their start is known wait for it', async t => {
  const s = await scene({ program: () => ({}) })
  const known = deferred()
  const launch = s.processes.launch.bind(s.processes)
  s.processes.launch = async spec => {
    const process = await launch(spec)
    await known.promise
    return process
  }
  s.master.run(AWARE, custom('a'))
  await s.world.until(() => s.processes.launched.length === 1, 'the executor is started')
  const answers = [new HttpExecutor(s).subscribe(), new HttpExecutor(s).subscribe()]
  await s.world.settle()
  t.equal(await stateOf(Promise.race(answers)), 'pending')
  known.resolve()
  await s.world.settle()
  t.match(await Promise.all(answers), [{ status: 200 }, { status: 200 }])
})

t.test('an executor of an agent with another id is sent away', async t => {
  const s = await scene({ program: () => ({}) })
  s.master.run(AWARE, custom('a'))
  await s.world.until(() => s.processes.launched.length === 1, 'the executor is started')
  await s.world.advance(100)
  const executor = new HttpExecutor(s)
  await executor.subscribe({ agent_id: { value: 'other' } })
  t.strictSame([executor.seen, executor.isOpen], [['SHUTDOWN'], false])
})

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

t.test('/state waits for operations that have arrived, for half a second', async t => {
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

t.test('a call that fails inside of the agent is answered, and logged', async t => {
  const { ask, log } = routes({})
  const request = { method: 'POST', headers: JSON_TYPE, body: bytes('{"type":"GET_TASKS"}') }
  t.match(await ask('/api/v1', request), { status: 500, body: /its log says why/ })
  t.strictSame(log.messages('error'), ['a call failed'])
})

t.test('removals of one standalone container take turns', async t => {
  const discards: ((isGone: boolean) => void)[] = []
  const files = { status: async () => ({}), list: async () => ['one', 'one2'] }
  const gc = { discard: () => new Promise(resolve => discards.push(resolve)) }
  const agent = { options: { workDir: '/w', files, gc }, attachments: { attach: () => {} } }
  const containers = new StandaloneContainers(agent as never)
  const removals = [containers.remove('one'), containers.remove('one')]
  await turns()
  t.equal(discards.length, 1)
  discards[0]!(false)
  await turns()
  removals.push(containers.remove('one'))
  await turns()
  t.equal(discards.length, 2)
  discards[1]!(true)
  await turns()
  discards[2]!(true)
  t.strictSame(await Promise.all(removals), ['failed', 'removed', 'removed'])
})
