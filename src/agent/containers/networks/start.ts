// Assembles the isolator network/cni, and checks that the host has the programs that it needs.

import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { UserError } from '../../../base/errors.ts'
import type { Logger } from '../../../base/log.ts'
import { isWatched } from '../guard/agent-guard.ts'
import { survivalToken } from '../guard/container-records.ts'
import type { Isolator } from '../isolators/isolator.ts'
import { findProgram } from '../../machine/programs.ts'
import { type DefaultContainerFlags, dnsFor } from '../spec/default-container.ts'
import { NetworkConfigs } from './configs.ts'
import { type CniFlags, pluginDirectories } from './flags.ts'
import { cniIsolator } from './isolator.ts'
import { Networks } from './networks.ts'
import { NetworkStore } from './network-store.ts'
import { Plugins } from './plugins.ts'

/** Added to the agent's PATH, for plugins that look for programs such as iptables. */
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

export interface CniStart {
  readonly flags: CniFlags & DefaultContainerFlags
  readonly runtimeDir: string
  readonly workDir: string | undefined
  /** Token of this work directory's agents. */
  readonly token: string
  /** The agent's PATH. */
  readonly path?: string | undefined
  readonly log: Logger
}

/** Expects flags in which `cniErrors` found no error. */
export function startCni({ flags, runtimeDir, workDir, token, path, log }: CniStart): Isolator {
  const top = flags.network_cni_root_dir_persist ? (workDir ?? runtimeDir) : runtimeDir
  const plugins = new Plugins(
    pluginDirectories(flags.network_cni_plugins_dir!),
    [path, PATH].filter(each => each !== undefined).join(':'),
  )
  const configs = new NetworkConfigs(flags.network_cni_config_dir!, log)
  const find = (name: string): string => findProgram(name, 'network/cni')
  const store = new NetworkStore({
    root: `${top}/isolators/network/cni`,
    plugins,
    unshare: find('unshare'),
    umount: find('umount'),
  })
  return cniIsolator({
    networks: new Networks({
      store,
      configs,
      plugins,
      dnsOf: name => dnsFor(flags.default_container_dns?.mesos ?? [], 'CNI', name),
      owner: token,
      pause: (ms, signal) => setTimeout(ms, undefined, { signal }),
      log,
    }),
    store,
    nsenter: find('nsenter'),
    realPath: name => (existsSync(name) ? realpathSync(name) : undefined),
    interfacesOf: flags.network_cni_metrics
      ? pid => readFileSync(`/proc/${pid}/net/dev`, 'latin1')
      : undefined,
    check: async () => {
      try {
        plugins.find('loopback')
      } catch (error) {
        throw new UserError('not_found', "'--network_cni_plugins_dir' has no plugin 'loopback'.", {
          hint: "Install the standard CNI plugins, for example Debian's package containernetworking-plugins.",
          cause: error,
        })
      }
      await configs.load()
      log.info({ networks: configs.names.join(',') }, 'loaded CNI networks')
    },
    isAgentRunning: other => isWatched(runtimeDir, other),
    survives: id => survivalToken(runtimeDir, id) !== undefined,
  })
}
