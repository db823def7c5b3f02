// An agent with real containers and a simulated master and network.

import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import t, { type Test } from 'tap'
import { startAgent } from '../../src/agent/start.ts'
import { bodyText } from '../../src/actors/http.ts'
import { collectingLogger } from '../../src/base/log.ts'
import { World } from '../../src/sim/world.ts'
import { FakeMaster } from './fake-master.ts'
import { flagsOf } from './flags.ts'
import { AGENT, AWARE, command, MASTER } from './world.ts'

async function started(t: Test, ...argv: string[]) {
  const top = mkdtempSync(`${tmpdir()}/mesos-start-`)
  for (const name of ['work', 'run']) mkdirSync(`${top}/${name}`)
  // Timers and programs of an agent do not keep its process alive.
  const alive = setInterval(() => {}, 1_000)
  t.teardown(() => {
    clearInterval(alive)
    // Old checkpoints may just be on their way to the trash.
    rmSync(top, { recursive: true, force: true, maxRetries: 9 })
  })
  const log = collectingLogger()
  const world = new World({ log })
  const master = new FakeMaster()
  world.start(MASTER).spawn(master, 'master')
  const start = async (...more: string[]) => {
    const usual = ['--launcher=posix', '--systemd_enable_support=false']
    const ends: string[] = []
    const runtime = world.start(AGENT)
    const agent = await done(
      startAgent({
        runtime,
        log,
        flags: flagsOf(...usual, ...argv, ...more),
        masters: [MASTER],
        hostname: 'here',
        workDir: `${top}/work`,
        runtimeDir: `${top}/run`,
        env: { MESOS_AGENTS_ON_MACHINE: '2' },
        onShutdown: () => void ends.push('told to end'),
      }),
    )
    let isClosed = false
    /** The agent's process ends. */
    const close = async (): Promise<void> => {
      if (isClosed) return
      isClosed = true
      await done(agent.close())
      world.crash(AGENT)
    }
    t.teardown(close)
    return { agent, runtime, ends, close }
  }
  const done = async <T>(work: Promise<T>): Promise<T> => {
    let isDone = false
    const end = (): void => void (isDone = true)
    work.then(end, end)
    await until(() => isDone, 'it is done')
    return work
  }
  /** Real processes have their own time, which the world's does not know. */
  const until = async (reached: () => boolean, what: string): Promise<void> => {
    for (let i = 0; i < 10_000; i++) {
      if (reached()) return
      await world.advance(10)
      await new Promise(resolve => setTimeout(resolve, 1))
    }
    throw new Error(`not reached: ${what}`)
  }
  return { top, master, start, until }
}

t.test('an agent offers its share of the host, runs a task, and unregisters', async t => {
  const { top, master, start, until } = await started(t)
  const { agent, runtime, ends } = await start()
  await until(() => master.registrations.length > 0, 'it registers')
  const { agent: info } = master.registrations[0]!.request
  t.match(info, { hostname: 'here', port: 5051 })
  const amounts = Object.fromEntries(
    (info.resources ?? []).map(({ name, scalar }) => [name, scalar?.value]),
  )
  t.equal(amounts['cpus'], Math.max(1, Math.floor(availableParallelism() / 2)))
  t.strictSame(Object.keys(amounts).sort(), ['cpus', 'disk', 'mem', 'ports'])
  master.run(AWARE, command('t1', 'echo "$MESOS_EXECUTOR_ID" here'))
  await until(() => master.last('t1')?.state === 'TASK_FINISHED', 'the task has run')
  const [{ directory }] = await state()
  t.equal(readFileSync(`${directory}/stdout`, 'utf8'), 't1 here\n')
  t.ok(directory.startsWith(`${top}/work/slaves/S0/`))

  async function get(path: string) {
    const answer = runtime.http({
      method: 'GET',
      path,
      query: new URLSearchParams(),
      headers: {},
      body: new Uint8Array(),
    })
    let isThere = false
    void answer.finally(() => (isThere = true))
    await until(() => isThere, path)
    return JSON.parse(bodyText(await answer))
  }
  async function state() {
    const { completed_frameworks } = await get('/state')
    return completed_frameworks[0].completed_executors as [{ directory: string }]
  }
  const metrics = Object.keys(await get('/metrics/snapshot'))
  for (const name of ['gc/path_removals_pending', 'slave/recovery_time_secs', 'slave/cpus_total']) {
    t.ok(metrics.includes(name), name)
  }
  t.ok(metrics.some(name => name.startsWith('containerizer/fetcher/')))
  let hasLeft = false
  void agent.leave('it is enough').then(() => (hasLeft = true))
  await until(() => hasLeft, 'it has left')
  t.strictSame([master.unregistered, ends], [['S0'], ['told to end']])
  const latest = `${top}/work/meta/slaves/latest`
  await until(() => !existsSync(latest), 'the next one is a new agent')
})

t.test('a restarted agent recovers its tasks, or kills them with --recover=cleanup', async t => {
  const { top, master, start, until } = await started(t, '--recovery_timeout=20secs')
  const first = await start()
  await until(() => master.registrations.length > 0, 'it registers')
  const keeps = { ...AWARE, checkpoint: true }
  const script = 'echo $$ >pid; exec sleep 1000'
  master.run(keeps, command('kills', script), command('ends', script))
  await until(() => master.last('ends')?.state === 'TASK_RUNNING', 'both run')
  await first.close()
  const second = await start()
  await until(() => master.reregistrations.length > 0, 'it is back')
  t.strictSame(
    master.reregistrations[0]!.tasks.map(({ state }) => state),
    ['TASK_RUNNING', 'TASK_RUNNING'],
  )
  master.kill(keeps, 'kills')
  await until(() => master.last('kills')?.state === 'TASK_KILLED', 'it is killed')
  const executors = `${top}/work/slaves/S0/frameworks/F1/executors`
  const pid = readFileSync(`${executors}/ends/runs/latest/pid`, 'utf8').trim()
  t.ok(existsSync(`/proc/${pid}`))
  await second.close()
  await start('--recover=cleanup')
  await until(() => !existsSync(`/proc/${pid}`), 'the other has ended, too')
  t.equal(master.registrations.length, 1, 'that agent only cleans up')
})

t.test('startup fails if --resources has more GPUs than the host', async t => {
  const { start } = await started(t)
  await t.rejects(start('--isolation=cgroups/devices,gpu/nvidia', '--resources=gpus:999'), {
    code: 'invalid_flags',
    message: /^--resources has 999 GPUs, but only \d+ are available\.$/,
  })
})
