// An agent that is started again remembers tasks that had ended.

import t from 'tap'
import { TestExecutor } from '../test-executor.ts'
import {
  AWARE,
  command,
  custom,
  EXECUTOR,
  framework,
  podExecutor,
  type Scene,
  scene,
} from '../world.ts'

const KEEPS = { ...framework('F1', 'PARTITION_AWARE'), checkpoint: true }

interface Run {
  readonly id: string
  readonly container: string
  readonly completed_tasks: readonly { readonly id: string; readonly state: string }[]
}
interface Shown {
  readonly id: string
  readonly executors: readonly Run[]
  readonly completed_executors: readonly Run[]
}

/** The frameworks of /state: their executors with the tasks that have ended. */
async function remembered(s: Scene) {
  const { frameworks, completed_frameworks } = JSON.parse((await s.get('/state')).body) as {
    readonly frameworks: readonly Shown[]
    readonly completed_frameworks: readonly Shown[]
  }
  const run = ({ id, completed_tasks }: Run) =>
    [id, ...completed_tasks.map(task => task.id)].join(' ')
  const of = ({ id, executors, completed_executors }: Shown) => ({
    id,
    runs: executors.map(run),
    ended: completed_executors.map(run),
  })
  return { here: frameworks.map(of), over: completed_frameworks.map(of) }
}

async function restarted(s: Scene): Promise<void> {
  s.crashAgent()
  await s.restartAgent()
  await s.world.advance(100)
}

t.test('executors that have ended, in the order of their ends', async t => {
  const s = await scene()
  for (const id of ['a', 'b', 'a']) {
    s.master.run(AWARE, command(id, 'true'))
    await s.reaches(id, 'TASK_FINISHED')
    await s.world.advance(100)
  }
  s.master.runGroup(framework('F2'), podExecutor(), [
    command('one', 'true'),
    command('two', 'true'),
  ])
  await s.reaches('two', 'TASK_FINISHED')
  await s.world.advance(1_000)
  const before = await remembered(s)
  t.strictSame(before, {
    here: [],
    over: [
      { id: 'F1', runs: [], ended: ['a a', 'b b', 'a a'] },
      { id: 'F2', runs: [], ended: ['pod one two'] },
    ],
  })
  const latest = '/frameworks/F1/executors/a/runs/latest'
  await restarted(s)
  t.strictSame(await remembered(s), before)
  const shown = JSON.parse((await s.get('/files/debug')).body)
  t.ok(shown[latest].endsWith(s.processes.launched[2]!.spec.containerId), 'the latest run')
  t.equal((await s.get(`/files/browse?path=${latest}`)).status, 200)
  await restarted(s)
  t.strictSame(await remembered(s), before, 'nothing is remembered twice')
})

t.test('tasks of an executor that goes on, and of one that ended meanwhile', async t => {
  const s = await scene({ program: () => ({}) })
  s.master.run(KEEPS, custom('a'), custom('b'), custom('c'))
  await s.world.advance(100)
  const runtime = s.world.start(EXECUTOR)
  const executor = new TestExecutor('ex')
  runtime.spawn(executor)
  await s.world.advance(100)
  for (const id of ['a', 'b']) {
    executor.update(id, 'TASK_FINISHED')
    await s.reaches(id, 'TASK_FINISHED')
  }
  executor.update('c', 'TASK_RUNNING')
  await s.reaches('c', 'TASK_RUNNING')
  await s.world.advance(100)
  const of = (runs: string[], ended: string[]) => ({ id: 'F1', runs, ended })
  t.strictSame(await remembered(s), { here: [of(['ex a b'], [])], over: [] })
  await restarted(s)
  t.strictSame(await remembered(s), { here: [of(['ex a b'], [])], over: [] })
  s.processes.launched[0]!.end(0)
  s.crashAgent()
  s.processes.rebooted()
  await s.restartAgent()
  await s.reaches('c', 'TASK_GONE')
  await s.world.advance(100)
  t.strictSame(await remembered(s), { here: [], over: [of([], ['ex a b c'])] })
})
