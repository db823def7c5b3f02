// A real agent whose launches hang on a server of the test: what `mesos actors` shows, and what
// other launches, kills and other processes can do meanwhile.

import { existsSync } from 'node:fs'
import t from 'tap'
import * as v from 'valibot'
import { addressOf, type Pid, pid } from '../../src/actors/pid.ts'
import { call, protocol } from '../../src/actors/protocol.ts'
import { systemRuntime } from '../../src/actors/system-runtime.ts'
import { silentLogger } from '../../src/base/log.ts'
import { scriptSpec, skip } from '../agent/containers.ts'
import { serve } from '../agent/web-servers.ts'
import { type RealCluster, realCluster, until } from './real-cluster.ts'

async function startCluster(cluster: RealCluster, ...agentFlags: string[]) {
  await cluster.startMaster()
  await cluster.startAgent(undefined, ...agentFlags)
  const agent = addressOf((await cluster.state()).slaves[0]!.pid as Pid)
  const mesos = async (...args: string[]): Promise<string> => {
    const command = cluster.command('mesos', args, { MESOS_MASTER: cluster.address })
    await command.exited
    return command.output
  }
  const execute = (name: string, more: object) => {
    const resources = [
      { name: 'cpus', type: 'SCALAR', scalar: { value: 0.1 } },
      { name: 'mem', type: 'SCALAR', scalar: { value: 32 } },
    ]
    const task = { name, task_id: { value: name }, agent_id: { value: '' }, resources, ...more }
    const args = [`--master=${cluster.address}`, `--task=${JSON.stringify(task)}`]
    return cluster.command('mesos-execute', args)
  }
  const actors = (...args: string[]) => mesos('actors', `--address=${agent}`, ...args)
  return { agent, mesos, execute, actors }
}

t.test('a hanging fetch is listed without secrets, blocks nothing, and can be killed', async t => {
  let openRequests = 0
  const url = await serve(t, (_, response) => {
    openRequests++
    response.once('close', () => openRequests--)
  })
  const cluster = realCluster(t)
  const { agent, mesos, execute, actors } = await startCluster(cluster, '--launcher=posix')
  const hanging = execute('hanging', {
    command: {
      value: 'true',
      uris: [{ value: `${url.replace('//', '//ann:secret-1@')}/app.tgz?token=secret-2` }],
      environment: { variables: [{ name: 'PASSWORD', value: 'secret-3' }] },
    },
  })
  await until(() => openRequests === 1, 'the download has started')

  const list = await actors()
  const [, id] = /^containerizer +[\d:.]+ +[\d.]+s +container (\S+): launching$/m.exec(list) ?? []
  t.ok(id, list)
  const step = `container ${id}: fetching ${url.replace('//', '//***@')}/app.tgz?token=***`
  t.equal(/^fetcher +[\d:.]+ +[\d.]+s +(.*)$/m.exec(list)?.[1], step)
  const json = await actors('fetcher', '--json')
  const [fetcher] = JSON.parse(json)
  t.equal(fetcher.recent.at(-1).name, step, 'the flight recorder ends at the step')
  t.match(fetcher.pending, [{ name: step, since: String, elapsed_ms: Number }])
  t.notMatch(list + json + (await actors('containerizer')), /secret-|ann:/)

  await execute('other', { command: { value: 'true' } }).says(/TASK_FINISHED/)
  t.equal(openRequests, 1, 'the first launch still hangs')

  const peer = await systemRuntime({ log: silentLogger })
  t.teardown(() => peer.shutdown())
  const spec = scriptSpec(cluster.dir, 'remote', 'touch launched')
  for (const actor of ['containerizer', 'fetcher']) {
    const guessed = protocol(actor, { launch: call(v.unknown(), v.unknown()) })
    await t.rejects(peer.ref(guessed, pid(actor, agent)).ask('launch', spec), { code: 'REFUSED' })
    const post = { method: 'POST', body: JSON.stringify(spec) }
    t.equal((await fetch(`http://${agent}/${actor}/launch`, post)).status, 404)
  }
  t.notOk(existsSync(`${cluster.dir}/launched`))

  await mesos('task', 'kill', 'hanging')
  await hanging.says(/TASK_KILLED/)
  await until(() => openRequests === 0, 'the download is cancelled')
  t.notMatch(await actors(), /launching|fetching/)
})

t.test('a hanging image pull is listed, and can be killed', skip, async t => {
  let requests = 0
  const registry = await serve(t, () => void requests++)
  const { mesos, execute, actors } = await startCluster(
    realCluster(t),
    '--launcher=linux',
    `--cgroups_root=mesos_test_${process.pid}_pull`,
    '--isolation=filesystem/linux,docker/runtime',
    '--image_providers=docker',
    `--docker_registry=${registry}`,
  )
  const image = { type: 'DOCKER', docker: { name: 'team/app:1' } }
  const hanging = execute('hanging', {
    command: { value: 'true' },
    container: { type: 'MESOS', mesos: { image } },
  })
  await until(() => requests > 0, 'the pull has started')
  t.match(
    await actors(),
    /^provisioner +[\d:.]+ +[\d.]+s +container \S+: pulling image team\/app:1$/m,
  )
  await mesos('task', 'kill', 'hanging')
  await hanging.says(/TASK_KILLED/)
  t.notMatch(await actors(), /launching|pulling/)
})
