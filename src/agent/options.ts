// Builds the agent's configuration from its flags and from its process and host.

import { type Address, parseAddress } from '../actors/pid.ts'
import { printableFlags } from '../base/flags.ts'
import type { Masters } from '../detector/location.ts'
import { parseAgentResources, parseAttributes } from '../resources/parse.ts'
import type { Ranges } from '../resources/ranges.ts'
import { Resources } from '../resources/resources.ts'
import {
  clusterTokens,
  type EarlierTokens,
  type ExecutorTokens,
  jwtTokens,
} from './executors/tokens.ts'
import { type Isolation, parseIsolation } from './containers/spec/isolation.ts'
import { containerizersOf } from './containers/spec/containerizer-names.ts'
import type { Environment } from './containers/spec/environment.ts'
import { type AgentFlags, agentFlags } from './flags.ts'
import { agentResources, type Machine } from './machine/default-resources.ts'
import type { AgentSetup, AgentWorld } from './context.ts'

/** The options that come from the host and the process, not from flags. */
export interface AgentProcess extends AgentWorld {
  readonly masters: Masters
  /** The address by which others reach the agent's process. */
  readonly address: Address
  readonly hostname: string
  readonly workDir: string
  readonly runtimeDir: string
  readonly machine: Machine
  /** Measures the host again: its resources may grow or shrink while the agent runs. */
  readonly look?: () => Promise<Machine>
  readonly version: string
  /** The content of the file of `--jwt_secret_key`. */
  readonly jwtKey?: Uint8Array | undefined
  /** The tokens of executors that outlived a previous agent process. */
  readonly earlierTokens?: EarlierTokens | undefined
  readonly domainSocket?: string
  readonly onShutdown?: (reason: string) => void
}

/** PATH if an agent has none, as login(1) sets it for root. */
export const FALLBACK_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

/** The flags must have been validated. */
export function agentOptions(flags: AgentFlags, own: AgentProcess): AgentSetup {
  const { machine, address } = own
  const { host, port } = parseAddress(address)!
  const executorTokens = executorTokensFor(flags, own)
  const given = parseAgentResources(flags.resources ?? '', { defaultRole: flags.default_role })
  const resources = agentResources(given, machine, flags.default_role)
  const names = new Set(given.map(({ name }) => name))
  return {
    masters: own.masters,
    hostname: own.hostname,
    ip: host,
    port,
    resources,
    detected: resources.map(({ name }) => name).filter(name => !names.has(name)),
    ...(own.look && {
      machineHas: async () => agentResources([], await own.look!(), flags.default_role),
    }),
    attributes: parseAttributes(flags.attributes ?? ''),
    ...(flags.domain && { domain: flags.domain }),
    workDir: own.workDir,
    runtimeDir: own.runtimeDir,
    settings: {
      registrationBackoffMs: flags.registration_backoff_factor,
      executorRegistrationTimeoutMs: flags.executor_registration_timeout,
      executorReregistrationTimeoutMs: flags.executor_reregistration_timeout,
      executorShutdownGraceMs: flags.executor_shutdown_grace_period,
      recoveryTimeoutMs: flags.recovery_timeout,
      dockerStopTimeoutMs: flags.docker_stop_timeout,
      maxCompletedExecutors: flags.max_completed_executors_per_framework,
    },
    printableFlags: {
      ...printableFlags(agentFlags, flags),
      work_dir: own.workDir,
      runtime_dir: own.runtimeDir,
    },
    version: own.version,
    environment: {
      PATH: machine.path ?? FALLBACK_PATH,
      ...withoutReserved(flags.executor_environment_variables ?? {}),
    },
    ...(executorTokens && { executorTokens }),
    ...(own.domainSocket !== undefined && { domainSocket: own.domainSocket }),
    user: machine.user,
    switchUser: flags.switch_user,
    processes: own.processes,
    probes: own.probes,
    isolation: isolationOf(flags.isolation),
    containerizers: containerizersOf(flags.containerizers),
    ...(flags.default_container_info && { defaultContainer: flags.default_container_info }),
    files: own.files,
    ...(own.volumeData && { volumeData: own.volumeData }),
    ...(own.gc && { gc: own.gc }),
    ...(own.pruneImages && { pruneImages: own.pruneImages }),
    ...(own.listNetworks && { listNetworks: own.listNetworks }),
    ...(own.renew && { renew: own.renew }),
    ...(own.triesLaunches && { triesLaunches: true }),
    ...(own.isExiting && { isExiting: own.isExiting }),
    ...(own.measures && { measures: own.measures }),
    ...(own.onShutdown && { onShutdown: own.onShutdown }),
  }
}

function executorTokensFor(
  { cluster_secret: secret, old_cluster_secret: old, authenticate_http_executors }: AgentFlags,
  { jwtKey, earlierTokens = () => [] }: AgentProcess,
): ExecutorTokens | undefined {
  if (secret !== undefined) {
    return clusterTokens(old === undefined ? [secret] : [secret, old], earlierTokens)
  }
  return jwtKey === undefined
    ? undefined
    : jwtTokens(jwtKey, authenticate_http_executors, earlierTokens)
}

/** The ports that an agent with these flags offers. */
export function portsOf(flags: AgentFlags, machine: Machine): Ranges {
  const given = parseAgentResources(flags.resources ?? '')
  return Resources.of(agentResources(given, machine)).ports()
}

/** `text`: the flag `--isolation`, which must have been checked. */
export function isolationOf(text: string): Isolation {
  const isolation = parseIsolation(text)
  return typeof isolation === 'string' ? new Set() : isolation
}

/** Drops the variables whose names are reserved for the agent. */
function withoutReserved(variables: Environment): Environment {
  return Object.fromEntries(
    Object.entries(variables).filter(([name]) => !/^(LIBPROCESS|MESOS)_/.test(name)),
  )
}
