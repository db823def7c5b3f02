// An agent tells the master what it can run.

import t from 'tap'
import { listNetworks } from '../../../src/agent/containers/networks/configs.ts'
import { scene } from '../world.ts'

t.test('an agent that restarts with other flags keeps its id, and reports them', async t => {
  const s = await scene({ options: { containerizers: new Set(['mesos']) } })
  t.strictSame(s.master.registrations[0]?.request.container_support, ['mesos'])
  await s.world.advance(1_000)
  s.crashAgent()
  await s.restartAgent({
    containerizers: new Set(['mesos', 'docker']),
    isolation: new Set(['cgroups/cpu', 'docker/runtime']),
  })
  await s.world.advance(1_000)
  t.strictSame(s.master.reregistrations.at(-1)?.container_support, [
    'docker',
    'mesos',
    'docker/runtime',
  ])
})

t.test('CNI networks are reported again when they change', async t => {
  let list = async (): Promise<string[]> => ['a']
  const s = await scene({
    options: {
      containerizers: new Set(['mesos']),
      isolation: new Set(['network/cni']),
      listNetworks: () => list(),
    },
  })
  t.equal(s.master.registrations[0]?.request.container_support?.at(-1), 'cni:a')
  await s.world.advance(20_000)
  list = async () => ['a', 'b']
  await s.world.advance(20_000)
  list = () => Promise.reject(new Error('no directory'))
  await s.world.advance(20_000)
  t.strictSame(
    s.master.reregistrations.map(({ container_support }) => container_support?.slice(2)),
    [['cni:a', 'cni:b'], ['cni:*']],
  )
})

t.test('networks are listed by the names in their files, without broken files', async t => {
  const config = (name: string) => JSON.stringify({ cniVersion: '0.4.0', name, type: 'bridge' })
  const directory = t.testdir({ '1.conf': config('b'), '2.conf': config('a'), '3.conf': '{' })
  t.strictSame(await listNetworks(directory), ['a', 'b'])
})
