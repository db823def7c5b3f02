// The agent's flags for container networks (network/cni), named as in Mesos.

import { defineFlags, flag, type FlagValues } from '../../../base/flags.ts'
import { parseIsolation } from '../spec/isolation.ts'

const group = 'Container networks'

export const cniFlags = defineFlags({
  network_cni_plugins_dir: flag.string({
    group,
    help: 'Colon-separated directories to search for CNI plugins, in order. The loopback plugin is required (network/cni).',
    example: '/usr/lib/cni:/opt/cni/bin',
    validate: text =>
      pluginDirectories(text).every(each => each.startsWith('/'))
        ? undefined
        : 'each directory must be an absolute path',
  }),
  network_cni_config_dir: flag.path({
    group,
    help: 'Directory of CNI network configurations or configuration lists, one file for each network (network/cni).',
    example: '/etc/mesos/cni',
  }),
  network_cni_root_dir_persist: flag.boolean({
    group,
    default: false,
    help: 'Store network state in --work_dir instead of --runtime_dir, so that plugins can release addresses after a reboot (network/cni).',
  }),
  network_cni_metrics: flag.boolean({
    group,
    default: true,
    help: "Include the traffic of a container's interfaces in its statistics (network/cni).",
  }),
})

export type CniFlags = FlagValues<typeof cniFlags>

export const pluginDirectories = (text: string): string[] =>
  text.split(':').filter(each => each !== '')

/** Errors in the combination of these flags with `--isolation`. */
export function cniErrors(flags: CniFlags & { readonly isolation: string }): string[] {
  const isolation = parseIsolation(flags.isolation)
  if (typeof isolation === 'string') return []
  const errors: string[] = []
  for (const name of Object.keys(cniFlags) as (keyof CniFlags)[]) {
    if (isolation.has('network/cni')) {
      if (flags[name] === undefined) {
        errors.push(`Flag '--isolation': the isolator 'network/cni' needs '--${name}'.`)
      }
    } else if (flags[name] !== cniFlags[name].default) {
      errors.push(`Flag '--${name}' requires the isolator 'network/cni' in '--isolation'.`)
    }
  }
  return errors
}
