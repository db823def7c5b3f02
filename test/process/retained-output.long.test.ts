// The last output of a failed task, when its sandbox, its agent and the master that knew it are gone.

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { freePorts } from '../../bench/ports.ts'
import { realCluster, until } from './real-cluster.ts'

t.test('the end of the output outlives the machine and a restart of the master', async t => {
  const cluster = realCluster(t)
  await cluster.startMaster()
  const [port = 0] = await freePorts(1)
  const agent = await cluster.restartAgent('agent', port)
  await agent.says(/registered with the master/)
  const master = `--master=${cluster.address}`
  const script = 'seq 1 5000; echo "disk \\377 broken" >&2; exit 3'
  const run = cluster.command('mesos-execute', [
    master,
    '--name=broken',
    '--resources=cpus:0.1;mem:32',
    `--command=${script}`,
  ])
  await run.exited
  const logs = async (...words: string[]) => {
    const command = cluster.command('mesos', ['task', 'logs', master, 'broken', ...words])
    await command.exited
    return { code: command.exit?.code, stdout: command.stdout, stderr: command.stderr }
  }
  const whole = await logs()
  t.equal(whole.stdout.split('\n').length, 5_001, 'all of it, as long as the sandbox is there')
  const { frameworks, completed_frameworks: past } = await cluster.state()
  const [framework] = [...past, ...frameworks]
  const query = new URLSearchParams({
    framework: framework!.id,
    task: framework!.completed_tasks[0]!.id,
  })
  const kept = () => fetch(`http://${cluster.address}/task/output?${query.toString()}`)
  await until(async () => (await kept()).status === 200, 'the master has read the output')
  agent.kill('SIGKILL')
  await agent.exited
  rmSync(join(cluster.dir, 'agent'), { recursive: true })

  const check = async (when: string): Promise<void> => {
    const rest = await logs()
    t.equal(rest.code, 0, `${when}: ${rest.stderr}`)
    t.match(rest.stdout, /\n4999\n5000\n$/, when)
    t.notMatch(rest.stdout, /^1\n/, when)
    t.match(rest.stderr, /Showing the end of the output.*: the last 16 KB of .* of stdout/, when)
    t.match(rest.stderr, /disk .* broken\n.*is TASK_FAILED/, when)
  }
  await check('without the agent')
  t.equal((await logs('-n', '2', '--only=stdout')).stdout, '4999\n5000\n')
  t.match(await logs('-f'), { code: 0, stderr: /is TASK_FAILED: Command exited with status 3\n$/ })
  cluster.master.kill('SIGKILL')
  await cluster.master.exited
  await cluster.startMaster()
  await until(async () => (await kept()).status === 200, 'the new master has the output')
  await check('after a restart of the master')
})
