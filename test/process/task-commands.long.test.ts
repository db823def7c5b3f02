// The task commands on a real cluster: listing tasks, reading files, following output, and killing.

import { createHash } from 'node:crypto'
import t from 'tap'
import { freePorts } from '../../bench/ports.ts'
import { realCluster, until } from './real-cluster.ts'

t.test('an operator lists, inspects, follows and kills tasks', async t => {
  const cluster = realCluster(t)
  await cluster.startMaster()
  const [port = 0] = await freePorts(1)
  const agent = await cluster.restartAgent('agent', port)
  await agent.says(/registered with the master/)
  const master = `--master=${cluster.address}`
  const mesos = async (...words: string[]) => {
    const command = cluster.command('mesos', [...words, master])
    await command.exited
    const { stdout, stderr, exit } = command
    return { code: exit?.code, stdout, stderr }
  }
  const script =
    'head -c 200000 /dev/zero | tr "\\0" "\\377" > blob; mkdir logs; echo row > logs/a.log; echo one; echo two; echo loud >&2; until [ -e stop ]; do sleep 0.1; done; echo three; exit 3'
  const talker = cluster.command('mesos-execute', [
    master,
    '--name=talker',
    '--resources=cpus:0.1;mem:32',
    '--exit_status',
    `--command=${script}`,
  ])
  await until(async () => (await mesos('cat', 'talker')).stdout === 'one\ntwo\n', 'it has spoken')

  const blob = cluster.command('mesos', ['cat', master, 'talker', 'blob'])
  const hash = createHash('sha256')
  blob.child.stdout!.on('data', (bytes: Buffer) => hash.update(bytes))
  await blob.exited
  const whole = createHash('sha256').update(Buffer.alloc(200_000, 0xff)).digest('hex')
  t.equal(hash.digest('hex'), whole, 'bytes that are no text pass unchanged')

  t.match((await mesos('ls', 'talker')).stdout, /^-rw.* 200000 .* blob\ndrwx.* logs\/\n/)
  t.same(await mesos('find', 'talker', '*.log'), { code: 0, stdout: 'logs/a.log\n', stderr: '' })
  t.equal((await mesos('find', 'talker', '*.txt')).code, 1)
  t.match(await mesos('cat', 'talker', 'none'), { code: 1, stderr: /no file 'none'/ })
  const tail = await mesos('tail', 'talker', '-n1')
  t.equal(tail.stdout, '==> stdout <==\ntwo\n\n==> stderr <==\nloud\n')
  const scripts = ['--task=talker', '--framework=mesos-execute', '--file=logs/a.log']
  t.equal((await mesos('cat', ...scripts)).stdout, 'row\n')

  await until(async () => /talker.* \d+:\d\d:\d\d/.test((await mesos('ps')).stdout), 'figures')
  const top = JSON.parse((await mesos('top', '--json')).stdout)
  t.match(top, { tasks: [{ name: 'talker', mem_used: Number }] })
  const inspected = JSON.parse((await mesos('task', 'inspect', 'talker')).stdout)
  t.match(inspected, { name: 'talker', command: { value: script }, state: 'TASK_RUNNING' })

  const logs = cluster.command('mesos', ['task', 'logs', '-f', '--exit_status', master, 'talker'])
  await logs.says(/two/)
  agent.kill('SIGSTOP')
  // For a moment the master gives the figures that it has just got.
  let blind = await mesos('ps')
  await until(async () => (blind = await mesos('ps')).stderr !== '', 'the agent is missed')
  t.match(blind, { code: 0, stdout: /talker/, stderr: /No usage data from .* \(no answer/ })
  agent.kill('SIGCONT')
  await cluster.command('mesos', ['task', 'exec', master, 'talker', 'touch', 'stop']).exited
  await logs.exited
  t.equal(logs.exit?.code, 3)
  t.equal(logs.stdout, 'one\ntwo\nthree\n')
  t.match(logs.stderr, /^loud\n[^]*is TASK_FAILED: Command exited with status 3\n$/)
  await talker.exited
  t.equal(talker.exit?.code, 3, 'mesos-execute passes the status on')

  const sleeper = cluster.command('mesos-execute', [
    master,
    '--name=sleeper',
    '--resources=cpus:0.1;mem:32',
    '--command=sleep 1000',
  ])
  await sleeper.says(/TASK_RUNNING/)
  const killed = await mesos('task', 'kill', '--wait', 'sleeper')
  t.match(killed, { code: 0, stdout: /is TASK_KILLED: Killed by an operator\n$/ })
  await sleeper.exited
  t.equal(sleeper.exit?.code, 1)
  t.match(await mesos('task', 'kill', 'sleeper'), { code: 1, stderr: /sleeper/ })
})
