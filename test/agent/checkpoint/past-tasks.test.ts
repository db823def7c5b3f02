// Records of tasks that have ended, on a disk that is slow, full or broken.

import t from 'tap'
import {
  PastTasks,
  readPastTasks,
  type PastTask,
} from '../../../src/agent/checkpoint/past-tasks.ts'
import { toLine } from '../../../src/agent/checkpoint/lines.ts'
import { collectingLogger } from '../../../src/base/log.ts'
import { MemoryCheckpoints } from '../../../src/sim/memory-checkpoints.ts'
import { World } from '../../../src/sim/world.ts'

const record = (id: string): PastTask => ({
  framework: { user: '', name: 'f', id: { value: 'F' } },
  executor: { executor_id: { value: id } },
  kind: 'command',
  container_id: `C-${id}`,
  task: {
    name: 'x'.repeat(300_000),
    task_id: { value: id },
    framework_id: { value: 'F' },
    agent_id: { value: 'S0' },
    state: 'TASK_FINISHED',
    resources: [],
  },
})

t.test('checkpointing resumes after the queue overflowed on a broken disk', async t => {
  const disk = new MemoryCheckpoints()
  const log = collectingLogger()
  const { clock } = new World({ log })
  const past = new PastTasks({ disk, workDir: '/w', clock, log })
  let release = (): void => {}
  disk.held = new Promise(resolve => (release = resolve))
  for (let i = 0; i < 9; i++) past.add('S0', record(`${i}`))
  disk.failure = new Error('no space left')
  release()
  await new Promise(resolve => setImmediate(resolve))
  disk.held = undefined
  disk.failure = undefined
  past.add('S0', record('left out'))
  await new Promise(resolve => setImmediate(resolve))
  past.add('S0', record('last'))
  await new Promise(resolve => setImmediate(resolve))
  const ids = (await readPastTasks(disk, '/w', 'S0')).map(({ task }) => task.task_id.value)
  t.strictSame(ids, ['1', '2', '3', '4', 'last'])
})

t.test('record files rotate, and the oldest are deleted', async t => {
  const disk = new MemoryCheckpoints()
  const log = collectingLogger()
  const { clock } = new World({ log })
  const turn = () => new Promise(resolve => setImmediate(resolve))
  const small = (id: string): PastTask => {
    const { task, ...rest } = record(id)
    return { ...rest, task: { ...task, name: 'x'.repeat(40_000) } }
  }
  const past = new PastTasks({ disk, workDir: '/w', clock, log })
  const add = async (id: string, to = past) => {
    to.add('S0', small(id))
    await turn()
  }
  const files = async () =>
    (await disk.list('/w/meta/slaves/S0/past')).map(Number).toSorted((a, b) => a - b)
  for (const id of ['0', '1', '2']) await add(id)
  t.strictSame(await files(), [1, 2], 'a file takes more until it has 64 KB')
  // The next agent begins a file of its own: the last one may end with half a line.
  const next = new PastTasks({ disk, workDir: '/w', clock, log })
  await add('3', next)
  t.strictSame(await files(), [1, 2, 3])
  disk.files.set('/w/meta/slaves/S0/past/2', 'nonsense\n')
  disk.files.set('/w/meta/slaves/S0/past/x', toLine(small('no number')))
  const ids = async () =>
    (await readPastTasks(disk, '/w', 'S0')).map(({ task }) => task.task_id.value)
  t.strictSame(await ids(), ['0', '1', '3'])
  disk.files.delete('/w/meta/slaves/S0/past/x')
  for (let i = 4; i < 64; i++) await add(`${i}`, next)
  t.strictSame(
    await files(),
    Array.from({ length: 32 }, (_, i) => i + 2),
  )
  t.strictSame((await ids()).slice(-2), ['62', '63'])
  t.strictSame(await readPastTasks(disk, '/w', 'S1'), [])
  disk.failure = new Error('no space left')
  await add('lost', next)
  disk.failure = undefined
  await add('again', next)
  t.strictSame((await ids()).slice(-2), ['63', 'again'])
  t.equal((await files()).at(-1), 34, 'in another file')
  t.strictSame(log.messages('warn'), ['failed to store completed tasks'])
})
