// The isolator network/cni. A container that names networks gets a network namespace with these networks, and sees no interface of the
// machine. The namespace exists before the container's first process; nsenter(1) starts the programs in it.

import type { Isolator } from '../isolators/isolator.ts'
import type { ContainerConfig } from '../spec/container.ts'
import type { LaunchPlan } from '../spec/launch-plan.ts'
import { inRoot } from '../spec/mount.ts'
import { namedNetworks } from '../spec/network-demands.ts'
import { addNetworkUsage } from './net-dev.ts'
import type { NetworkStore } from './network-store.ts'
import type { JoinedNetwork, Networks } from './networks.ts'

export interface CniIsolatorOptions {
  readonly networks: Networks
  readonly store: Pick<NetworkStore, 'path'>
  /** Path of nsenter(1). */
  readonly nsenter: string
  /** Resolves the links in a path of the host. Undefined if there is no such file. */
  readonly realPath: (path: string) => string | undefined
  /** Reads /proc/<pid>/net/dev. Undefined without `--network_cni_metrics`. */
  readonly interfacesOf: ((pid: number) => string) | undefined
  /** Reads the configurations. Rejects with a `UserError` if no container could be attached. */
  readonly check: () => Promise<void>
  /** Whether an agent with this token runs, or its guard does. */
  readonly isAgentRunning: (token: string) => boolean
  /** Whether a container outlives this agent. */
  readonly survives: (containerId: string) => boolean
}

const ANY_ADDRESS = '0.0.0.0'

export function cniIsolator(options: CniIsolatorOptions): Isolator {
  const { networks, store, nsenter, realPath, interfacesOf, check, isAgentRunning, survives } =
    options
  const interfaces = new Map<string, ReadonlySet<string>>()

  const plan = (config: ContainerConfig, joined: JoinedNetwork, into: LaunchPlan): void => {
    const { id } = joined
    interfaces.set(config.containerId, joined.interfaces)
    into.network = {
      infos: joined.infos,
      entrance: [nsenter, `--net=${store.path(id, 'ns')}`, `--uts=${store.path(id, 'uts')}`, '--'],
    }
    into.namespaces.add('mount')
    // An executor listens in the container's network, so it cannot use the host's address.
    into.env['LIBPROCESS_IP'] = ANY_ADDRESS
    for (const name of ['hosts', 'hostname', 'resolv.conf'] as const) {
      if (name === 'resolv.conf' && !joined.hasResolvConf) continue
      const path = `/etc/${name}`
      // Without an image the container sees the host's file system: mount over the real file, and create none.
      const at = config.rootfs === undefined ? realPath(path) : path
      if (at === undefined) continue
      // These mounts come first, so that a volume of the container can replace them.
      into.mounts.unshift({
        kind: 'bind',
        isFile: true,
        source: store.path(id, name),
        at: inRoot(at),
        isReadOnly: true,
      })
    }
  }

  return {
    name: 'network/cni',
    recover: check,
    prepare: async (config, into, stop) => {
      const { id, info } = config.parent ?? { id: config.containerId, info: config.info }
      const requested = namedNetworks(info)
      if (requested.length === 0) return
      const hostname = info?.hostname ?? id
      plan(config, await networks.join(id, config.containerId, requested, hostname, stop), into)
    },
    replan: (config, into) => {
      const joined = networks.rejoin(config.containerId)
      if (joined) plan(config, joined, into)
    },
    recovered: () => networks.collect(isAgentRunning),
    hold: containerId => networks.hold(containerId),
    usage: (containerId, pid, statistics) => {
      const names = interfaces.get(containerId)
      if (names && interfacesOf) addNetworkUsage(interfacesOf(pid), names, statistics)
    },
    cleanup: containerId => {
      interfaces.delete(containerId)
      return networks.leave(containerId)
    },
    close: () => networks.abandon(survives),
  }
}
