// Writing checkpoints, including the agent record through which recovery finds the others.

import t from 'tap'
import { Checkpoints } from '../../../src/agent/checkpoint/checkpoints.ts'
import { incompatibleChanges } from '../../../src/agent/checkpoint/compatible.ts'
import { fromLines, fromOneLine, toLine } from '../../../src/agent/checkpoint/lines.ts'
import { deferred } from '../../../src/base/deferred.ts'
import { collectingLogger } from '../../../src/base/log.ts'
import type { AgentInfo } from '../../../src/messages/agent.ts'
import type { TaskState } from '../../../src/messages/status.ts'
import { parseAttributes, parseResources } from '../../../src/resources/parse.ts'
import { MemoryCheckpoints } from '../../../src/sim/memory-checkpoints.ts'
import { World } from '../../../src/sim/world.ts'

const INFO = { id: { value: 'S0' }, hostname: 'here', port: 5051, resources: [], attributes: [] }
const RUN = { agentId: 'S0', frameworkId: 'F', executorId: 'e', containerId: 'C1' }
const RECORD = '/w/meta/slaves/S0/slave.info'

function scene() {
  const disk = new MemoryCheckpoints()
  const log = collectingLogger()
  const world = new World({ log })
  const { clock } = world
  return { disk, log, world, checkpoints: new Checkpoints({ disk, workDir: '/w', clock, log }) }
}

t.test('a record that did not fit on the disk is written before the next launch', async t => {
  const { disk, checkpoints } = scene()
  disk.failure = new Error('no space left')
  await t.rejects(checkpoints.agent(INFO), /no space left/)
  await t.rejects(checkpoints.token(RUN, 'token'), /no space left/)
  disk.failure = undefined
  await checkpoints.token(RUN, 'token')
  t.ok(disk.files.has(RECORD))
})

t.test('an unregistered agent is never recovered, even after later writes', async t => {
  const { disk, checkpoints } = scene()
  await checkpoints.agent(INFO)
  t.equal(disk.links.size, 1)
  await Promise.all([checkpoints.forgetAgent(), checkpoints.agent(INFO)])
  await checkpoints.token(RUN, 'token')
  t.equal(disk.links.size, 0)
})

t.test('the agent record is checked periodically and recreated if deleted', async t => {
  const { disk, checkpoints, world, log } = scene()
  await checkpoints.agent(INFO)
  const looks = t.capture(disk, 'readLink', disk.readLink.bind(disk))
  for (let i = 0; i < 3; i++) await checkpoints.token(RUN, 'token')
  t.equal(looks().length, 1)
  disk.links.clear()
  await checkpoints.token(RUN, 'token')
  t.equal(disk.links.size, 0)
  await world.advance(1_000)
  await checkpoints.token(RUN, 'token')
  t.equal(disk.links.size, 1)
  t.match(log.messages('warn'), [/the agent's checkpoint was removed/])
})

t.test('lines round-trip, and a corrupt line is reported', t => {
  const values = [{ a: 'ü' }, [Number.POSITIVE_INFINITY], 7]
  const text = values.map(toLine).join('')
  const bytes = Buffer.byteLength(text)
  t.same(fromLines(text), { values: [{ a: 'ü' }, ['Infinity'], 7], bytes, isTorn: false })
  t.match(fromLines(`${text}0123`), { values: { length: 3 }, bytes, isTorn: true })
  t.same(fromLines(''), { values: [], bytes: 0, isTorn: false })
  t.throws(() => fromLines(`${text}x${text}`), {
    message: /^line 4 is not a checksum followed by JSON$/,
  })
  t.throws(() => fromLines(text.replace(' 7', ' 8')), {
    message: /^line 3 has a checksum mismatch$/,
  })
  t.same(fromOneLine(toLine('x')), 'x')
  t.throws(() => fromOneLine(text), { message: /^expected one complete line, found 3$/ })
  t.throws(() => fromOneLine(`${toLine('x')}0`), {
    message: /^expected one complete line, found 1/,
  })
  // The checksum of this one begins with a zero.
  const short = Array.from({ length: 99 }, (_, i) => toLine(i)).find(line => line.startsWith('0'))!
  t.type(fromOneLine(short), 'number')
  t.end()
})

t.test('each reconfiguration policy allows the right changes', t => {
  const info = (more: Partial<AgentInfo> = {}): AgentInfo => ({
    hostname: 'here',
    resources: [...parseResources('cpus:4').list()],
    attributes: [...parseAttributes('rack:r1')],
    ...more,
  })
  const region = (name: string) => ({
    domain: { fault_domain: { region: { name }, zone: { name: 'z' } } },
  })
  const cpus = (n: number) => ({ resources: [...parseResources(`cpus:${n}`).list()] })
  const rack = (text: string) => ({ attributes: [...parseAttributes(text)] })
  const cases: [string, Partial<AgentInfo>, Partial<AgentInfo>, RegExp?, RegExp?][] = [
    ['nothing', {}, {}],
    ['its name', {}, { hostname: 'there' }, /hostname was here/, /hostname was here/],
    ['an address for a name', { hostname: '10.0.0.1' }, { hostname: 'here' }],
    ['more', {}, cpus(8), /^the resources were cpus:4 and are cpus:8$/],
    ['less', {}, cpus(2), /^the resources were/, /^the resources were/],
    ['a new attribute', {}, rack('rack:r1;a:1'), /^the attribute a is new$/],
    ['an attribute less', {}, rack(''), /rack was .* and is gone$/, /rack was/],
    ['another attribute', {}, rack('rack:r2'), /rack was .*r1.*r2/, /rack was/],
    ['a domain', {}, region('r'), /^the domain was none and is {/],
    ['another domain', region('q'), region('r'), /^the domain was {/, /^the domain was {/],
    ['no domain', region('q'), {}, /and is none$/, /and is none$/],
  ]
  const none = { hostname: 'here', resources: info().resources }
  t.strictSame(incompatibleChanges(none, none, 'equal'), [])
  for (const [name, before, now, equal, additive] of cases) {
    const why = (policy: 'equal' | 'additive') =>
      incompatibleChanges(info(before), info(now), policy)
    t.match(why('equal'), equal ? [equal] : [], name)
    t.equal(why('equal').length, equal ? 1 : 0, name)
    t.match(why('additive'), additive ? [additive] : [], name)
    t.equal(why('additive').length, additive ? 1 : 0, name)
  }
  t.end()
})

t.test('an update waits for a disk that is full, and its order is kept', async t => {
  const { disk, checkpoints, world, log } = scene()
  await checkpoints.agent(INFO)
  const task = { name: 't', task_id: { value: 't' }, agent_id: { value: 'S0' } }
  const framework = { id: { value: 'F' }, name: 'f', user: 'u' }
  await checkpoints.task(RUN, framework, undefined, task)
  const update = (state: TaskState, uuid: string) => ({
    framework_id: framework.id,
    agent_id: { value: 'S0' },
    status: { task_id: task.task_id, state },
    timestamp: 1,
    uuid,
  })
  disk.failure = Object.assign(new Error('no space left'), { code: 'ENOSPC' })
  const written: string[] = []
  const note = (promise: Promise<void> | undefined, name: string) =>
    void promise?.then(() => written.push(name))
  note(checkpoints.update(update('TASK_RUNNING', 'AAAA')), 'running')
  note(checkpoints.acknowledgement('F', 't', 'AAAA'), 'acknowledged')
  note(checkpoints.update(update('TASK_FINISHED', 'BBBB')), 'finished')
  await world.advance(60_000)
  t.same(written, [])
  const complaints = log.messages('error').length
  t.ok(complaints > 0 && complaints < 5, `${complaints} complaints in a minute`)
  disk.failure = undefined
  await world.advance(1_000)
  t.same(written, ['running', 'acknowledged', 'finished'])
  const [, text] = [...disk.files].find(([file]) => file.endsWith('task.updates'))!
  t.match(fromLines(text).values, [
    { type: 'UPDATE', update: { status: { state: 'TASK_RUNNING' } } },
    { type: 'ACK', uuid: 'AAAA' },
    { type: 'UPDATE', update: { status: { state: 'TASK_FINISHED' } } },
  ])
  t.equal(checkpoints.acknowledgement('F', 't', 'BBBB'), undefined, 'its directory goes instead')
  t.equal(checkpoints.update(update('TASK_FAILED', 'CCCC')), undefined)
})

const TASK = { name: 't', task_id: { value: 't' }, agent_id: { value: 'S0' } }
const FRAMEWORK = { id: { value: 'F' }, name: 'f', user: 'u' }
const RUN_DIR = '/w/meta/slaves/S0/frameworks/F/executors/e/runs/C1'
const finished = (uuid: string) => ({
  framework_id: FRAMEWORK.id,
  agent_id: { value: 'S0' },
  timestamp: 1,
  uuid,
  status: { task_id: TASK.task_id, state: 'TASK_FINISHED' as const },
})
const missing = () => Object.assign(new Error('no such file'), { code: 'ENOENT' })
const turn = () => new Promise(resolve => setImmediate(resolve))

t.test('writes to a directory wait for its pending removal', async t => {
  const { disk, checkpoints } = scene()
  await checkpoints.agent(INFO)
  const remove = disk.remove.bind(disk)
  const cases: [string, () => Promise<void>][] = [
    [`${RUN_DIR}/tasks/t`, () => checkpoints.taskEnded(RUN, 't')],
    ['/w/meta/slaves/S0/frameworks/F/executors/e', () => checkpoints.executorEnded(RUN)],
    ['/w/meta/slaves/S0/frameworks/F', () => checkpoints.frameworkEnded('S0', 'F')],
  ]
  for (const [directory, end] of cases) {
    await checkpoints.task(RUN, FRAMEWORK, undefined, TASK)
    const release = deferred()
    const removed: string[] = []
    disk.remove = async path => {
      removed.push(path)
      await release.promise
      await remove(path)
    }
    const ended = end()
    let isWritten = false
    const again = checkpoints.task(RUN, FRAMEWORK, undefined, TASK)
    void again.then(() => (isWritten = true))
    await turn()
    t.strictSame([removed, isWritten], [[directory], false])
    release.resolve()
    await Promise.all([ended, again])
    t.ok(disk.files.has(`${RUN_DIR}/tasks/t/task.info`), 'it is there after its removal')
    disk.remove = remove
  }
})

t.test('a framework is checkpointed when it changes or after a failed write', async t => {
  const { disk, checkpoints } = scene()
  const written: string[] = []
  disk.watch = path => written.push(path)
  const write = (name: string) => checkpoints.framework('S0', { ...FRAMEWORK, name })
  await Promise.all([write('f'), write('f')])
  t.strictSame(written.splice(0), ['/w/meta/slaves/S0/frameworks/F/framework.info'])
  await write('g')
  t.equal(written.splice(0).length, 1)
  disk.failure = new Error('no space left')
  await t.rejects(write('h'), /no space left/)
  disk.failure = undefined
  await write('h')
  await write('h')
  t.equal(written.splice(0).length, 1)
  await checkpoints.frameworkEnded('S0', 'F')
  await write('h')
  t.equal(written.length, 1, 'its directory was removed')
})

t.test('updates are not checkpointed for a task whose checkpoint failed', async t => {
  const { disk, checkpoints } = scene()
  await checkpoints.agent(INFO)
  t.equal(checkpoints.update(finished('A')), undefined)
  t.equal(checkpoints.acknowledgement('F', 't', 'A'), undefined)
  disk.failure = new Error('no space left')
  await t.rejects(checkpoints.task(RUN, FRAMEWORK, undefined, TASK), /no space left/)
  t.equal(checkpoints.update(finished('A')), undefined)
})

t.test('updates of a removed framework are not awaited', async t => {
  const { disk, checkpoints, log, world } = scene()
  await checkpoints.agent(INFO)
  await checkpoints.task(RUN, FRAMEWORK, undefined, TASK)
  disk.writeAt = () => Promise.reject(missing())
  const update = checkpoints.update(finished('A'))
  const ended = checkpoints.frameworkEnded('S0', 'F')
  t.equal(checkpoints.update(finished('B')), undefined)
  await update
  await ended
  await world.advance(5_000)
  t.strictSame(log.messages('error'), [])
  t.notOk([...disk.files.keys()].some(path => path.includes('/frameworks/')))
})

t.test(
  'a kill is written to the directory of its executor or task, if that is still there',
  async t => {
    const { disk, checkpoints, log } = scene()
    const record = { why: 'request' as const, time_ms: 1, grace_ms: 2 }
    await checkpoints.kill(RUN, record)
    await checkpoints.kill(RUN, record, { taskId: 't' })
    t.strictSame([...disk.files.keys()], [`${RUN_DIR}/kill`, `${RUN_DIR}/tasks/t/kill`])
    disk.failure = missing()
    await checkpoints.kill(RUN, record)
    t.strictSame(log.messages('warn'), [])
    disk.failure = new Error('no space left')
    await checkpoints.kill(RUN, record)
    t.strictSame(log.messages('warn'), ['failed to checkpoint kill'])
  },
)

t.test('the latest drain record and resources record win', async t => {
  const { disk, checkpoints } = scene()
  await checkpoints.agent(INFO)
  const path = '/w/meta/slaves/S0/drain.config'
  const drain = (time_ms: number) => ({ config: {}, time_ms })
  const stored = (agent_id: string) => ({ agent_id, resources: [], operations: [], removing: [] })
  const release = deferred()
  disk.held = release.promise
  const all = [
    checkpoints.drain('S0', drain(1)),
    checkpoints.drain('S0', undefined),
    checkpoints.stored(stored('S0')),
    checkpoints.stored(stored('S1')),
  ]
  await turn()
  disk.held = undefined
  release.resolve()
  await Promise.all(all)
  t.notOk(disk.files.has(path))
  t.match(fromOneLine(disk.files.get('/w/meta/resources/resources.info')!), { agent_id: 'S1' })
  disk.failure = new Error('no space left')
  await t.rejects(checkpoints.drain('S0', drain(2)), /no space left/)
  await t.rejects(checkpoints.stored(stored('S2')), /no space left/)
  disk.failure = undefined
  await checkpoints.drain('S0', drain(3))
  await checkpoints.stored(stored('S3'))
  t.strictSame(fromOneLine(disk.files.get(path)!), drain(3), 'also after one that failed')
})
