// `whyNotRunnable` agrees with the agent's own refusals.

import t from 'tap'
import { ISOLATORS } from '../../src/agent/containers/spec/isolation.ts'
import { containerSupport } from '../../src/agent/state/agent-capabilities.ts'
import { whyRefused } from '../../src/agent/tasks/refusals.ts'
import { whyNotRunnable } from '../../src/framework/runnable.ts'
import type { ContainerInfo } from '../../src/messages/container.ts'
import type { Volume } from '../../src/messages/volume.ts'

const DOCKER: ContainerInfo = { type: 'DOCKER', docker: { image: 'x' } }
const mesos = (more: Partial<ContainerInfo>): ContainerInfo => ({ type: 'MESOS', ...more })
const volume = (more: Partial<Volume>): ContainerInfo =>
  mesos({ volumes: [{ container_path: 'v', mode: 'RW', ...more }] })
const NETWORK = mesos({ network_infos: [{ name: 'a' }] })
const CONTAINERS = [
  undefined,
  DOCKER,
  { ...volume({ host_path: '/h' }), ...DOCKER },
  NETWORK,
  mesos({ network_infos: [{}], linux_info: { share_pid_namespace: true }, rlimit_info: {} }),
  mesos({ mesos: { image: { type: 'DOCKER', docker: { name: 'x' } } } }),
  volume({ host_path: '/h' }),
  volume({ host_path: 'h' }),
  volume({ source: { type: 'HOST_PATH', host_path: { path: '/h' } } }),
  volume({ source: { type: 'SANDBOX_PATH', sandbox_path: { path: 'h' } } }),
  volume({ source: { type: 'SECRET', secret: { type: 'VALUE', value: { data: '' } } } }),
  mesos({ linux_info: { capability_info: {} } }),
  mesos({ linux_info: { bounding_capabilities: {} } }),
  mesos({ linux_info: { effective_capabilities: {} } }),
  mesos({ linux_info: { share_pid_namespace: false } }),
  mesos({ linux_info: { ipc_mode: 'PRIVATE' } }),
  mesos({ linux_info: { shm_size: 1 } }),
  mesos({ rlimit_info: { rlimits: [{ type: 'RLMT_CORE' }] } }),
]

t.test('it rules out the containers that the agent refuses, and no others', async t => {
  const framework = { user: 'root', name: 'f', id: { value: 'F' } }
  const task = { name: 't', task_id: { value: 't' }, agent_id: { value: 'S' } }
  const isolations = [[], ISOLATORS, ...ISOLATORS.map(one => ISOLATORS.filter(n => n !== one))]
  const disagreements: unknown[] = []
  for (const names of [['mesos'], ['docker'], ['docker', 'mesos']] as const) {
    for (const isolators of isolations) {
      const flags = { containerizers: new Set(names), isolation: new Set(isolators) }
      const agent = { ...flags, user: 'root', switchUser: true }
      const offer = { container_support: containerSupport(flags, ['a']) }
      for (const container of CONTAINERS) {
        const why = whyNotRunnable(offer, container)
        const info = { ...task, command: { value: 'x' }, container }
        const refusal = whyRefused(info, { framework, agent })
        if (!why !== !refusal) disagreements.push({ offer, container, why, refusal })
      }
    }
  }
  t.strictSame(disagreements, [])
})

t.test('reasons name the flag', async t => {
  t.equal(
    whyNotRunnable({ container_support: ['mesos'] }, DOCKER),
    'needs Docker, which this agent does not have (--containerizers)',
  )
  t.equal(
    whyNotRunnable({ container_support: ['mesos', 'network/cni', 'cni:b'] }, NETWORK),
    "needs the CNI network 'a', which this agent does not have (--network_cni_config_dir)",
  )
})

t.test('unknown means runnable', async t => {
  for (const container of CONTAINERS) t.equal(whyNotRunnable({}, container), undefined)
  const flags = { containerizers: new Set(['mesos']), isolation: new Set(ISOLATORS) }
  t.notOk(whyNotRunnable({ container_support: containerSupport(flags, undefined) }, NETWORK))
})

t.test("a task without a container runs in the agent's default container", async t => {
  const flags = { containerizers: new Set(['docker']), isolation: new Set<never>() }
  const container_support = containerSupport({ ...flags, defaultContainer: DOCKER }, undefined)
  t.equal(whyNotRunnable({ container_support }, undefined), undefined)
})
