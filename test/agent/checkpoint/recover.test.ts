// Reading checkpoints during agent recovery.

import t from 'tap'
import { Checkpoints } from '../../../src/agent/checkpoint/checkpoints.ts'
import { toLine } from '../../../src/agent/checkpoint/lines.ts'
import { recover } from '../../../src/agent/checkpoint/recover.ts'
import { collectingLogger } from '../../../src/base/log.ts'
import type { TaskState } from '../../../src/messages/status.ts'
import { MemoryCheckpoints } from '../../../src/sim/memory-checkpoints.ts'
import { World } from '../../../src/sim/world.ts'
import { command, framework, podExecutor } from '../world.ts'

const INFO = { id: { value: 'S0' }, hostname: 'here', port: 5051, resources: [], attributes: [] }
const KEEPS = { ...framework('F1'), checkpoint: true }
const TOP = '/w/meta/slaves/S0'
const F1 = `${TOP}/frameworks/F1`
const KILL = { why: 'request' as const, time_ms: 5, grace_ms: 7 }
const DRAIN = { config: { mark_gone: true }, time_ms: 9 }
const STANDALONE = {
  container_id: 'C9',
  launch: { container_id: { value: 'own' }, command: { value: 'x' } },
}

const runOf = (executorId: string, containerId: string) => ({
  agentId: 'S0',
  frameworkId: 'F1',
  executorId,
  containerId,
})
const update = (id: string, state: TaskState, uuid: string) => ({
  framework_id: { value: 'F1' },
  agent_id: { value: 'S0' },
  status: { task_id: { value: id }, state },
  timestamp: 1,
  uuid,
})

/** A disk with the checkpoints of a command, a group of two tasks, and a standalone container. */
async function written() {
  const disk = new MemoryCheckpoints()
  const log = collectingLogger()
  const { clock } = new World({ log })
  const checkpoints = new Checkpoints({ disk, workDir: '/w', bootId: 'boot', clock, log })
  await checkpoints.agent(INFO)
  await checkpoints.drain('S0', DRAIN)
  await checkpoints.standalone('S0', STANDALONE)
  const alone = runOf('alone', 'C1')
  await checkpoints.task(alone, KEEPS, undefined, command('alone', 'x'))
  await checkpoints.update(update('alone', 'TASK_STARTING', 'AAAA'))
  await checkpoints.acknowledgement('F1', 'alone', 'AAAA')
  await checkpoints.update(update('alone', 'TASK_RUNNING', 'BBBB'))
  await checkpoints.kill(alone, KILL)
  const pod = runOf('pod', 'C2')
  const executor = { kind: 'default' as const, info: podExecutor(), launched_for: 'one' }
  for (const id of ['one', 'two']) {
    const task = { ...command(id, 'x'), executor: podExecutor() }
    await checkpoints.task(pod, KEEPS, executor, task, ['one', 'two'])
  }
  await checkpoints.kill(pod, KILL, { taskId: 'two' })
  return disk
}

const read = (disk: MemoryCheckpoints, strict = true) => recover({ disk, workDir: '/w', strict })

t.test('checkpoints are read as they were written', async t => {
  const disk = await written()
  const path = (run: string, task: string) => `${F1}/executors/${run}/tasks/${task}/task.updates`
  const updates = (run: string, task: string) => {
    const file = path(run, task)
    return { path: file, bytes: Buffer.byteLength(disk.files.get(file) ?? ''), isTorn: false }
  }
  const found = (await read(disk))!
  const { frameworks, ...agent } = found
  t.strictSame(agent, {
    info: INFO,
    bootId: 'boot',
    standalone: [STANDALONE],
    drain: DRAIN,
    errors: [],
    abandoned: [],
  })
  t.equal(frameworks.length, 1)
  t.strictSame(frameworks[0]!.info, KEEPS)
  const [alone, pod, ...others] = frameworks[0]!.executors
  t.strictSame(others, [])
  const grouped = {
    info: { ...command('one', 'x'), executor: podExecutor() },
    group: ['one', 'two'],
  }
  t.strictSame(pod, {
    kind: 'default',
    info: podExecutor(),
    launched_for: 'one',
    containerId: 'C2',
    kill: undefined,
    tasks: [
      { ...grouped, kill: undefined, records: [], updates: updates('pod/runs/C2', 'one') },
      {
        ...grouped,
        info: { ...command('two', 'x'), executor: podExecutor() },
        kill: KILL,
        records: [],
        updates: updates('pod/runs/C2', 'two'),
      },
    ],
  })
  t.match(alone, { kind: 'command', launched_for: 'alone', containerId: 'C1', kill: KILL })
  t.match(alone!.info, { executor_id: { value: 'alone' }, command: { value: 'x' } })
  t.strictSame(alone!.tasks, [
    {
      info: command('alone', 'x'),
      group: undefined,
      kill: undefined,
      records: [
        { type: 'UPDATE', update: update('alone', 'TASK_STARTING', 'AAAA') },
        { type: 'ACK', uuid: 'AAAA' },
        { type: 'UPDATE', update: update('alone', 'TASK_RUNNING', 'BBBB') },
      ],
      updates: updates('alone/runs/C1', 'alone'),
    },
  ])
})

t.test('a disk without an agent, or with one that has run nothing', async t => {
  t.equal(await read(new MemoryCheckpoints()), undefined)
  const disk = new MemoryCheckpoints()
  disk.links.set('/w/meta/slaves/latest', 'S0')
  disk.files.set(`${TOP}/slave.info`, toLine(INFO))
  t.strictSame(await read(disk), {
    info: INFO,
    bootId: undefined,
    frameworks: [],
    standalone: [],
    drain: undefined,
    errors: [],
    abandoned: [],
  })
})

t.test('a corrupt file is reported, and without --strict its dependents are skipped', async t => {
  const run = `${F1}/executors/pod/runs/C2`
  const all = { alone: ['alone'], pod: ['one', 'two'] }
  const cases: [file: string, left: Record<string, string[]>][] = [
    [`${TOP}/drain.config`, all],
    [`${TOP}/containers/C9/container.info`, all],
    [`${F1}/framework.info`, {}],
    [`${F1}/executors/alone/runs/C1/kill`, all],
    [`${F1}/executors/alone/runs/C1/tasks/alone/task.info`, { pod: all.pod }],
    [`${F1}/executors/alone/runs/C1/tasks/alone/task.updates`, { pod: all.pod }],
    [`${run}/executor.info`, { alone: all.alone }],
    [`${run}/tasks/one/task.info`, { ...all, pod: ['two'] }],
    [`${run}/tasks/one/group`, all],
    [`${run}/tasks/two/kill`, all],
  ]
  for (const [file, left] of cases) {
    const disk = await written()
    t.ok(disk.files.has(file), file)
    disk.files.set(file, 'nonsense\n')
    const why = `${file}: line 1 is not a checksum followed by JSON`
    await t.rejects(read(disk), {
      code: 'data_damaged',
      message: new RegExp(`^Cannot read a checkpoint: ${why}\\.$`),
    })
    const found = (await read(disk, false))!
    t.strictSame([found.errors, found.abandoned], [[why], []], 'people may look at it')
    const executors = found.frameworks.flatMap(each => each.executors)
    const tasks = executors.map(({ info, tasks: its }) => [
      info.executor_id.value,
      its.map(task => task.info.task_id.value),
    ])
    t.strictSame(Object.fromEntries(tasks), left, file)
    t.equal(found.drain === undefined, file.endsWith('drain.config'))
    t.equal(found.standalone.length, file.endsWith('container.info') ? 0 : 1)
  }
})

t.test('directories of which an agent wrote only a part are abandoned', async t => {
  const cases: [missing: string, abandoned: string[]][] = [
    [`${TOP}/containers/C9/container.info`, [`${TOP}/containers/C9`]],
    [`${F1}/framework.info`, [F1]],
    [
      `${F1}/executors/alone/runs/C1/tasks/alone/task.info`,
      [`${F1}/executors/alone/runs/C1`, `${F1}/executors/alone`],
    ],
    [
      `${F1}/executors/pod/runs/C2/executor.info`,
      [`${F1}/executors/pod/runs/C2`, `${F1}/executors/pod`],
    ],
  ]
  for (const [missing, abandoned] of cases) {
    const disk = await written()
    disk.files.delete(missing)
    disk.files.set(`${missing}.1.new`, '')
    const found = (await read(disk))!
    t.strictSame([found.errors, found.abandoned], [[], abandoned])
  }
})
