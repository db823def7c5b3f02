// The secret of a running cluster is changed, by real processes: no task of a custom executor ends.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { freePorts } from '../../bench/ports.ts'
import { type Command, realCluster, until } from './real-cluster.ts'

async function scene(t: Test) {
  const real = realCluster(t)
  const secret = (name: string): string => {
    const path = join(real.dir, name)
    writeFileSync(path, `${name.padEnd(40, '.')}\n`, { mode: 0o600 })
    return `file://${path}`
  }
  const [old, next] = [secret('old'), secret('new')]
  const [port = 0] = await freePorts(1)
  const startAgent = async (...flags: readonly string[]): Promise<Command> => {
    const agent = await real.restartAgent('agent', port, ...flags)
    await agent.says(/registered with the master/)
    return agent
  }
  const metric = async (name: string, of = real.address): Promise<number | undefined> => {
    const answer = await fetch(`http://${of}/metrics/snapshot`)
    return ((await answer.json()) as Record<string, number>)[name]
  }
  const executorIsBack = (): Promise<void> =>
    until(
      async () => (await metric('slave/executors_running', `127.0.0.1:${port}`)) === 1,
      'the executor has subscribed again',
    )
  const running = async (): Promise<number> => {
    const tasks = (await real.state()).frameworks.flatMap(framework => framework.tasks)
    return tasks.filter(({ state }) => state === 'TASK_RUNNING').length
  }
  await real.startMaster([`--cluster_secret=${old}`])
  const agent = await startAgent(`--cluster_secret=${old}`)
  const framework = real.command(
    'examples/test-framework/main',
    [
      real.address,
      '--total_tasks=2',
      '--task_duration=600secs',
      '--checkpoint',
      '--failover_timeout=600secs',
    ],
    { MESOS_CLUSTER_SECRET: old },
  )
  await until(async () => (await running()) === 2, 'both tasks run')
  const restartMaster = async (...flags: readonly string[]): Promise<void> => {
    real.master.kill('SIGTERM')
    await real.master.exited
    await real.startMaster(flags)
  }
  const end = async (command: Command): Promise<void> => {
    command.kill('SIGTERM')
    await command.exited
  }
  /** Ends the tasks: they would outlive the test. */
  const cleanUp = async (lastAgent: Command): Promise<void> => {
    framework.kill('SIGKILL')
    await end(lastAgent)
    await (await real.restartAgent('agent', port, '--recover=cleanup')).exited
  }
  const say = { metric, running, executorIsBack }
  return { real, old, next, agent, startAgent, restartMaster, end, cleanUp, ...say }
}

t.test('gradual rotation: all processes stay connected', async t => {
  const s = await scene(t)
  const both = [`--cluster_secret=${s.next}`, `--old_cluster_secret=${s.old}`]
  await s.restartMaster(...both)
  await until(async () => (await s.running()) === 2, 'the agent is back, by the old secret')
  const byOldSecret = (count: number, who: string): Promise<void> =>
    until(async () => (await s.metric('actors/peers/by_old_secret')) === count, who)
  await byOldSecret(2, 'the agent and the framework')
  await s.end(s.agent)
  const agent = await s.startAgent(...both)
  await byOldSecret(1, 'the framework alone')
  await s.executorIsBack()
  t.equal(await s.running(), 2)
  const list = s.real.command('mesos-execute', [
    `--master=${s.real.address}`,
    '--name=new',
    '--command=true',
    `--cluster_secret=${s.next}`,
  ])
  await list.exited
  t.equal(list.exit?.code, 0, 'a framework with the new secret runs tasks')
  t.notMatch([s.real.master.output, agent.output].join(), /connection given up|TASK_FAILED/)
  await s.cleanUp(agent)
})

t.test('immediate rotation: the framework disconnects, and its tasks keep running', async t => {
  const s = await scene(t)
  await s.end(s.agent)
  await s.restartMaster(`--cluster_secret=${s.next}`)
  const agent = await s.startAgent(`--cluster_secret=${s.next}`)
  await s.executorIsBack()
  await until(async () => (await s.running()) === 2, 'the tasks are listed')
  t.notMatch(agent.output, /TASK_FAILED/)
  await s.cleanUp(agent)
})
