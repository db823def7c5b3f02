// A local cluster ends with all its processes, whether it is killed or its master dies.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { realCluster, until } from './real-cluster.ts'

t.test('npm start killed in the middle of it takes all processes with it', async t => {
  const real = realCluster(t)
  const start = real.command('start', ['--port=0', '--total_tasks=6', '--task_duration=10mins'])
  await start.says(/6 running/)
  start.kill('SIGKILL')
  await start.exited
  await until(() => real.leftovers().length === 0, 'nothing is left')
  t.pass('nothing is left')
})

t.test('mesos-local ends with its master, and says so', async t => {
  const real = realCluster(t)
  const local = real.command('mesos-local', ['--port=0', '--num_agents=2'])
  const [, address] = await local.says(/Dashboard: http:\/\/(\S+)/)
  await local.says(/Press Ctrl-C to stop it/)
  const task = ['--name=t', '--command=sleep 1000', '--resources=cpus:0.1;mem:32', '--checkpoint']
  const execute = real.command('mesos-execute', [`--master=${address}`, ...task])
  await execute.says(/TASK_RUNNING/)
  // A master tells the framework first, and writes its log a moment later.
  const [directory = ''] = readdirSync(real.dir).filter(name => name.startsWith('mesos-local-'))
  const log = join(real.dir, directory, 'master.log')
  await until(() => readFileSync(log, 'utf8').includes('TASK_RUNNING'), 'it is in the log')
  const pid = real
    .leftovers()
    .find(
      line => line.includes('mesos-master.js') && line.includes(`--port=${address?.split(':')[1]}`),
    )
  process.kill(Number(pid?.split(':')[0]), 'SIGKILL')
  await local.exited
  t.equal(local.exit?.code, 1)
  t.match(local.stdout, /The master exited \(SIGKILL\).*\n.*TASK_RUNNING/s)
  execute.kill('SIGKILL')
  await execute.exited
  t.same(real.leftovers(), [])
})

t.test('mesos-local goes on in its directory, also with other shares of the machine', async t => {
  const real = realCluster(t)
  for (const agents of [1, 2]) {
    const args = ['--port=0', `--num_agents=${agents}`, `--work_dir=${real.dir}`]
    const local = real.command('mesos-local', args)
    await local.says(/Press Ctrl-C to stop it/)
    local.kill('SIGINT')
    await local.exited
    t.equal(local.exit?.code, 0)
  }
  t.same(real.leftovers(), [])
})
