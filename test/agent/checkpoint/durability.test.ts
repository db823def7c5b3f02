// How checkpoints reach the disk: which of them outlive a loss of power, and what follows a write that failed.

import t from 'tap'
import * as v from 'valibot'
import { Checkpoints } from '../../../src/agent/checkpoint/checkpoints.ts'
import {
  type PastTask,
  PastTasks,
  readPastTasks,
} from '../../../src/agent/checkpoint/past-tasks.ts'
import * as forms from '../../../src/agent/checkpoint/records.ts'
import { fromOneLine } from '../../../src/agent/checkpoint/lines.ts'
import { recover } from '../../../src/agent/checkpoint/recover.ts'
import { recoverTokens } from '../../../src/agent/checkpoint/tokens.ts'
import type { CheckpointDisk } from '../../../src/agent/machine/disk/checkpoint-disk.ts'
import { deferred } from '../../../src/base/deferred.ts'
import { collectingLogger } from '../../../src/base/log.ts'
import type { Resource } from '../../../src/messages/resource.ts'
import { MemoryCheckpoints } from '../../../src/sim/memory-checkpoints.ts'
import { World } from '../../../src/sim/world.ts'
import { AWARE, command, createVolumes, custom, scene } from '../world.ts'

const INFO = { id: { value: 'S0' }, hostname: 'here' }
const RUN = { agentId: 'S0', frameworkId: 'F1', executorId: 'ex', containerId: 'C1' }
const TASK = command('t', 'true')

function bench(bootId?: string) {
  const disk = new MemoryCheckpoints()
  const log = collectingLogger()
  const world = new World({ log })
  const options = { disk, workDir: '/w', clock: world.clock, log }
  const checkpoints = new Checkpoints({ ...options, bootId })
  return { disk, log, world, checkpoints, past: new PastTasks(options) }
}

const running = (uuid: string, value = 't') => ({
  framework_id: AWARE.id,
  agent_id: INFO.id,
  timestamp: 1,
  uuid,
  status: { task_id: { value }, state: 'TASK_RUNNING' as const },
})

t.test('only data that matters after a reboot is flushed', async t => {
  const { disk, checkpoints } = bench('boot')
  const written: Record<string, boolean> = {}
  const noting: CheckpointDisk = disk
  noting.write = async (path, _, options) => {
    written[path.split('/').at(-1)!] = options?.durable ?? false
  }
  await checkpoints.agent(INFO)
  await checkpoints.drain('S0', { config: {}, time_ms: 1 })
  await checkpoints.stored({ agent_id: 'S0', resources: [], operations: [], removing: [] })
  await checkpoints.task(RUN, AWARE, undefined, TASK)
  t.strictSame(written, {
    'slave.info': true,
    boot_id: false,
    'drain.config': true,
    'resources.info': true,
    'framework.info': false,
    'task.info': false,
  })
})

t.test('a file of updates is cut only after a write that may have left half a line', async t => {
  const { disk, checkpoints, world } = bench()
  await checkpoints.task(RUN, AWARE, undefined, TASK)
  const cuts: boolean[] = []
  disk.writeAt = async (_path, _at, _text, cut) => {
    if (cuts.push(cut) === 2) throw new Error('no space')
  }
  for (const uuid of ['AAAA', 'BBBB', 'CCCC']) void checkpoints.update(running(uuid))
  await world.advance(1_000)
  t.strictSame(cuts, [false, false, true, false])
})

t.test('the directory of a framework is removed after its last update is written', async t => {
  const { disk, checkpoints, world, log } = bench()
  await checkpoints.task(RUN, AWARE, undefined, TASK)
  const written = deferred()
  disk.writeAt = () => written.promise
  void checkpoints.update(running('AAAA'))
  const ended = checkpoints.frameworkEnded('S0', 'F1')
  await world.settle()
  t.equal(disk.files.size, 2)
  written.resolve()
  await ended
  t.equal(disk.files.size, 0)
  disk.failure = new Error('read-only')
  await checkpoints.executorEnded(RUN)
  t.strictSame(log.messages('warn'), ['failed to remove checkpoint'])
})

t.test('a write waits for the last of two removals', async t => {
  const { disk, checkpoints, world } = bench()
  const removals = [deferred(), deferred()]
  const waiting = [...removals]
  disk.remove = () => waiting.shift()!.promise
  const first = checkpoints.executorEnded(RUN)
  void checkpoints.executorEnded(RUN)
  removals[0]!.resolve()
  await first
  const token = checkpoints.token(RUN, 'token')
  await world.settle()
  t.equal(disk.files.size, 0)
  removals[1]!.resolve()
  await token
  t.equal(disk.files.size, 1)
})

t.test('a failed task checkpoint does not affect other tasks', async t => {
  const { disk, checkpoints } = bench()
  await checkpoints.task(RUN, AWARE, undefined, TASK)
  disk.failure = new Error('no space')
  await t.rejects(checkpoints.task(RUN, AWARE, undefined, command('u', 'true')))
  disk.failure = undefined
  await checkpoints.update(running('AAAA'))
  t.equal([...disk.files.keys()].filter(path => path.endsWith('task.updates')).length, 1)
})

t.test('groups, tokens and standalone containers are read as they were written', async t => {
  const { disk, checkpoints } = bench()
  const read = () => recover({ disk, workDir: '/w', strict: true })
  const task = custom('t')
  const standalone = {
    container_id: 'own',
    launch: { container_id: { value: 'own' }, command: { value: 'work' } },
  }
  await checkpoints.agent(INFO)
  await checkpoints.standalone('S0', standalone)
  const executor = { kind: 'custom' as const, info: task.executor!, launched_for: 't' }
  await checkpoints.task(RUN, AWARE, executor, task, ['t', 'u'])
  await checkpoints.token(RUN, 'token')
  const found = await read()
  t.match(found?.standalone, [standalone])
  t.strictSame(found?.frameworks[0]?.executors[0]?.tasks[0]?.group, ['t', 'u'])
  const tokens = async () => [
    ...(await recoverTokens({ disk, workDir: '/w', secrets: [], warn: () => {} })).values(),
  ]
  t.strictSame(await tokens(), [['token']])
  for (const [path, text] of disk.files) if (text.includes('"tokens"')) disk.files.set(path, 'x\n')
  t.strictSame(await tokens(), [[]], 'a damaged file gives no token')
  await checkpoints.standaloneEnded('S0', 'own')
  t.strictSame((await read())?.standalone, [])
})

const ended = (id: string, bytes = 1): PastTask => ({
  framework: AWARE,
  executor: { executor_id: { value: id } },
  kind: 'command',
  container_id: id,
  task: {
    name: 'x'.repeat(bytes),
    task_id: { value: id },
    framework_id: AWARE.id,
    agent_id: INFO.id,
    state: 'TASK_FINISHED',
    resources: [],
  },
})

t.test('past tasks are appended to a file until it is full, and read in order', async t => {
  const { disk, past, world } = bench()
  const sizes = [1, 1, 1, 66_000, 66_000, 66_000, 1, 1]
  for (const [i, bytes] of sizes.entries()) {
    past.add('S0', ended(`${i}`, bytes))
    await world.settle()
  }
  t.strictSame(
    [...disk.files].map(([path, text]) => [path.split('/').at(-1), text.split('\n').length - 1]),
    [
      ['1', 4],
      ['2', 1],
      ['3', 1],
      ['4', 2],
    ],
  )
  const read = await readPastTasks(disk, '/w', 'S0')
  t.equal(read.map(({ container_id }) => container_id).join(''), '01234567')
})

t.test('failed writes of past tasks are logged twice a minute', async t => {
  const { disk, past, world, log } = bench()
  disk.failure = new Error('no space')
  for (let i = 0; i < 6; i++) {
    past.add('S0', ended('a'))
    await world.settle()
    await world.advance(10_000)
  }
  t.equal(log.messages('warn').length, 2)
})

t.test('a volume whose data is being deleted is not checkpointed', async t => {
  const s = await scene()
  const volume: Resource = {
    name: 'disk',
    type: 'SCALAR',
    scalar: { value: 10 },
    reservations: [{ type: 'DYNAMIC', role: 'conf' }],
    disk: { persistence: { id: 'v' }, volume: { container_path: 'data', mode: 'RW' } },
  }
  await createVolumes(s, volume)
  const removing: number[] = []
  s.checkpoints.watch = (_, text) =>
    removing.push((fromOneLine(text) as { removing: unknown[] }).removing.length)
  const operation = { type: 'DESTROY' as const, destroy: { volumes: [volume] } }
  s.master.say.tell('apply_operation', { uuid: 'AAAA', operation })
  await s.world.advance(100)
  t.strictSame(removing, [1, 0])
})

t.test('a record that lacks its fields is damaged', t => {
  for (const [name, form] of Object.entries(forms)) t.notOk(v.is(form, {}), name)
  for (const type of ['UPDATE', 'ACK']) t.notOk(v.is(forms.UpdateRecord, { type }), type)
  t.end()
})

t.test('after recovery, updates are appended after the last complete line', async t => {
  const { disk, checkpoints } = bench()
  disk.files.set('/w/updates', `whole\n${'half'.repeat(200)}`)
  checkpoints.follow('F1', 't', { path: '/w/updates', bytes: 6, isTorn: true, terminal: undefined })
  await checkpoints.acknowledgement('F1', 't', 'AAAA')
  t.strictSame(fromOneLine(disk.files.get('/w/updates')!.slice(6)), { type: 'ACK', uuid: 'AAAA' })
})
