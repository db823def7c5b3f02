// Reads the files of `--network_cni_config_dir`: networks in the form of the Container Network Interface (CNI), versions 0.1 to 1.1
// of its specification. A network has one plugin (`type`) or a list of plugins (`plugins`). Pure.

import * as v from 'valibot'
import { describeIssue } from '../../../base/checked.ts'
import { UserError } from '../../../base/errors.ts'
import type { NetworkInfo } from '../../../messages/container.ts'
import type { PluginResult } from './result.ts'

/** Names of plugins and networks become file names and arguments of iptables(8), so only safe characters are allowed. */
const Name = v.pipe(
  v.string(),
  v.regex(/^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,127}$/, 'is not a valid name'),
)

/** The specification's version for a configuration without `cniVersion`. */
const OLDEST = '0.1.0'
const Version = v.pipe(v.string(), v.regex(/^\d+\.\d+\.\d+$/, 'is not a valid version'))
/** The first unknown version: results of 1.2 or later may have a form that this agent cannot read. */
const UNKNOWN = '1.2.0'

/** The versions that a configuration can be used with. `cniVersions` is there since 1.1. */
const Versions = {
  cniVersion: v.optional(Version, OLDEST),
  cniVersions: v.optional(v.array(Version), []),
}

/** Other fields belong to the plugin, and are passed on. */
const PluginConfig = v.looseObject({
  type: Name,
  capabilities: v.optional(v.record(v.string(), v.boolean())),
  args: v.optional(v.record(v.string(), v.unknown())),
})
export type PluginConfig = v.InferOutput<typeof PluginConfig>

export const NetworkConfig = v.object({
  /** The version of the plugins' input and output. */
  cniVersion: v.optional(Version, OLDEST),
  name: Name,
  plugins: v.pipe(v.array(PluginConfig), v.minLength(1, 'has no plugin'), v.maxLength(32)),
})
export type NetworkConfig = v.InferOutput<typeof NetworkConfig>

const Single = v.looseObject({ ...PluginConfig.entries, ...Versions, name: Name })
const List = v.object({ ...NetworkConfig.entries, ...Versions })

/** Name in `args` that is reserved for the agent. */
const RESERVED_ARG = 'org.apache.mesos'

/** Throws a `UserError` if the text does not describe a network. */
export function parseNetworkConfig(text: string): NetworkConfig {
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch {
    throw new UserError('invalid_value', 'the file is not JSON')
  }
  const isList = typeof json === 'object' && json !== null && 'plugins' in json
  const parsed = isList ? v.safeParse(List, json) : v.safeParse(Single, json)
  if (!parsed.success) throw new UserError('invalid_value', describeIssue(parsed.issues, "'"))
  const { name, cniVersion: given, cniVersions, ...rest } = parsed.output
  const cniVersion = newestOf(given, cniVersions)
  const plugins = isList ? (rest as Pick<NetworkConfig, 'plugins'>).plugins : [rest as PluginConfig]
  const config = { cniVersion, name, plugins }
  if (config.plugins.some(({ args }) => args !== undefined && RESERVED_ARG in args)) {
    throw new UserError('invalid_value', `'${RESERVED_ARG}' in 'args' is reserved for the agent`)
  }
  return config
}

/** The newest of the listed versions that this agent supports, as the specification requires; `given` if it supports none. */
function newestOf(given: string, others: readonly string[]): string {
  const known = [given, ...others].filter(version => !isAtLeast(version, UNKNOWN))
  return known.toSorted((a, b) => (isAtLeast(a, b) ? -1 : 1))[0] ?? given
}

export function isAtLeast(version: string, requested: string): boolean {
  const [mine, other] = [version, requested].map(text => text.split('.').map(Number))
  for (const [index, number] of other!.entries()) {
    if (mine![index] !== number) return mine![index]! > number
  }
  return true
}

/** Whether one of the network's plugins maps ports of the host to containers. */
export function mapsPorts({ plugins }: NetworkConfig): boolean {
  return plugins.some(
    // Mesos' own plugin reads the port mappings from `args`, and declares no capability.
    ({ type, capabilities }) => capabilities?.['portMappings'] || type === 'mesos-cni-port-mapper',
  )
}

/** The text that a plugin gets on its standard input. */
export function pluginInput(
  { capabilities, ...plugin }: PluginConfig,
  { name, cniVersion }: NetworkConfig,
  info: NetworkInfo,
  previous: PluginResult | undefined,
): Readonly<Record<string, unknown>> {
  const mappings = capabilities?.['portMappings'] ? (info.port_mappings ?? []) : []
  return {
    ...plugin,
    name,
    cniVersion,
    args: { ...plugin.args, [RESERVED_ARG]: { network_info: info } },
    ...(mappings.length > 0 && {
      runtimeConfig: {
        portMappings: mappings.map(({ host_port, container_port, protocol }) => ({
          hostPort: host_port,
          containerPort: container_port,
          protocol: (protocol ?? 'tcp').toLowerCase(),
        })),
      },
    }),
    ...(previous && { prevResult: previous }),
  }
}
