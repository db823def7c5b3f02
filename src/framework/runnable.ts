// Whether the agent of an offer can run a container. Pure.

import type { ContainerInfo } from '../messages/container.ts'
import {
  ANY_CNI_NETWORK,
  type ContainerIsolator,
  cniNetwork,
  DEFAULT_CONTAINER,
} from '../messages/container-support.ts'
import type { Offer } from '../messages/offer.ts'
import type { Volume } from '../messages/volume.ts'

/**
 * Why a task with this container is certain to fail on the offer's agent, given the agent's flags:
 * "needs Docker, which this agent does not have (--containerizers)". Undefined if the task may
 * run, or if the agent or the master is too old to tell. The container itself is not validated.
 */
export function whyNotRunnable(
  { container_support: support }: Pick<Offer, 'container_support'>,
  container: ContainerInfo | undefined,
): string | undefined {
  if (!support || (!container && support.includes(DEFAULT_CONTAINER))) return undefined
  if (container?.type === 'DOCKER') {
    return support.includes('docker') ? undefined : missing('Docker', 'containerizers')
  }
  if (!support.includes('mesos')) return missing("the containerizer 'mesos'", 'containerizers')
  if (!container) return undefined
  for (const [isolator, purpose] of requiredIsolators(container)) {
    if (!support.includes(isolator)) {
      return missing(`the isolator '${isolator}' (for ${purpose})`, 'isolation')
    }
  }
  if (support.includes(ANY_CNI_NETWORK)) return undefined
  const network = container.network_infos?.find(
    ({ name }) => name !== undefined && !support.includes(cniNetwork(name)),
  )
  return network && missing(`the CNI network '${network.name}'`, 'network_cni_config_dir')
}

const missing = (what: string, flag: string): string =>
  `needs ${what}, which this agent does not have (--${flag})`

function* requiredIsolators(container: ContainerInfo): Iterable<[ContainerIsolator, string]> {
  const { mesos, volumes = [], network_infos: networks = [], linux_info: linux = {} } = container
  if (mesos?.image) yield ['docker/runtime', 'its image']
  for (const volume of volumes) {
    const isolator = volumeIsolator(volume)
    if (isolator) yield [isolator, 'a volume']
  }
  if (networks.some(({ name }) => name !== undefined)) yield ['network/cni', 'its network']
  if (linux.capability_info ?? linux.bounding_capabilities ?? linux.effective_capabilities) {
    yield ['linux/capabilities', 'its capabilities']
  }
  if (linux.share_pid_namespace === false) yield ['namespaces/pid', 'its PID namespace']
  if (linux.ipc_mode === 'PRIVATE' || linux.shm_size !== undefined) {
    yield ['namespaces/ipc', 'its IPC namespace']
  }
  if (container.rlimit_info?.rlimits?.length) yield ['posix/rlimits', 'its rlimits']
}

function volumeIsolator({ source, host_path: path }: Volume): ContainerIsolator | undefined {
  if (!source && path !== undefined) {
    return path.startsWith('/') ? 'volume/host_path' : 'volume/sandbox_path'
  }
  if (source?.type === 'HOST_PATH') return 'volume/host_path'
  if (source?.type === 'SANDBOX_PATH') return 'volume/sandbox_path'
  return source?.type === 'SECRET' ? 'volume/secret' : undefined
}
