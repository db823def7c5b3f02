// The master's flags, spelled as in Mesos.

import {
  authenticationFlags,
  httpFlags,
  masterAuthenticationFlags,
} from '../actors/routes/http-flags.ts'
import { processTrustFlags } from '../actors/trust/trust-flags.ts'
import { addressFlags, logFlags } from '../base/server-flags.ts'
import { defineFlags, type FlagValues, flag, printableFlags, problemWith } from '../base/flags.ts'
import { days, minutes, parseDuration, seconds } from '../base/duration.ts'
import { zkFlags } from '../detector/flags.ts'
import { readDomain } from '../messages/agent.ts'
import { masterAddresses } from '../messages/master-address.ts'
import { parseAlternatives } from '../resources/quantities.ts'
import { validateRole, validateRoles } from '../resources/roles.ts'
import type { RemovalRate } from './agents/removal-rate.ts'
import type { MasterConfig } from './books/config.ts'
import {
  DEFAULT_AGENT_PING_TIMEOUT_MS,
  DEFAULT_AGENT_REREGISTER_TIMEOUT_MS,
  DEFAULT_MAX_AGENT_PING_TIMEOUTS,
} from './constants.ts'

const count = (fallback: number, help: string) => flag.integer({ default: fallback, min: 0, help })

export const masterFlags = defineFlags({
  work_dir: flag.path({
    group: 'Where',
    help: 'Directory of the replicated log. Required, unless --registry=in_memory.',
    example: '/var/lib/mesos',
  }),
  ...addressFlags({
    server: 'master',
    port: 5050,
    portHelp:
      'Port to listen on, for everything: agents, frameworks, HTTP, dashboard. 0: any free one.',
    hostnameHelp: 'Name by which browsers and tools reach this master.',
  }),
  cluster: flag.string({
    group: 'Where',
    help: 'Name of the cluster, shown in the dashboard.',
    example: 'production',
  }),
  masters: flag.string({
    group: 'Registry',
    help: 'Addresses of all masters of the cluster, including this one, as they advertise them. The masters replicate the registry and elect a leader. Without this flag the master is the only one.',
    example: '10.0.0.1:5050,10.0.0.2:5050,10.0.0.3:5050',
    validate: text =>
      masterAddresses(text)
        ? undefined
        : 'expected addresses of masters, each once, with commas between',
  }),
  quorum: flag.integer({
    group: 'Registry',
    min: 1,
    help: 'How many masters must have stored a change of the registry before it counts. With --masters the default is a majority. Required with --zk, where it must be a majority of the masters that will ever run: N of at most 2N-1.',
  }),
  ...zkFlags({
    help: 'The servers of ZooKeeper, and the node under which the masters find each other and elect a leader. Replaces --masters. With a user and password, only that user may change the node.',
    group: 'Registry',
  }),
  log_retention: flag.bytes({
    group: 'Registry',
    default: 0,
    min: 0,
    help: 'How much old history of the replicated log stays on disk, for mesos-log replay. The newest part is kept.',
  }),
  log_auto_initialize: flag.boolean({
    group: 'Registry',
    default: true,
    help: 'Whether masters whose disks are all empty begin a new registry by themselves. If not, they wait for mesos-log initialize.',
  }),
  registry: flag.choice(['replicated_log', 'in_memory'], {
    group: 'Registry',
    default: 'replicated_log',
    help: 'Where the registry is stored. in_memory is for tests: the registry is lost when the master ends.',
  }),
  registry_fetch_timeout: flag.duration({
    group: 'Registry',
    default: minutes(1),
    min: 1,
    help: 'How long a new leader may take to read the registry. After this time the master exits.',
  }),
  registry_store_timeout: flag.duration({
    group: 'Registry',
    default: seconds(20),
    min: 1,
    help: 'How long a write to the registry may take. After this time the master exits.',
  }),
  registry_gc_interval: flag.duration({
    group: 'Registry',
    default: minutes(15),
    min: seconds(1),
    help: 'How often the master removes old entries of unreachable and gone agents from the registry.',
  }),
  registry_max_agent_age: flag.duration({
    group: 'Registry',
    default: days(14),
    help: 'How long the registry keeps the entry of an unreachable or gone agent.',
  }),
  registry_max_agent_count: flag.integer({
    group: 'Registry',
    default: 100 * 1024,
    min: 0,
    help: 'How many entries of unreachable and of gone agents the registry keeps.',
  }),
  agent_ping_timeout: flag.duration({
    group: 'Agents',
    default: DEFAULT_AGENT_PING_TIMEOUT_MS,
    min: seconds(1),
    max: minutes(15),
    aliases: ['slave_ping_timeout'],
    help: 'How long an agent has to answer a ping.',
  }),
  max_agent_ping_timeouts: flag.integer({
    group: 'Agents',
    default: DEFAULT_MAX_AGENT_PING_TIMEOUTS,
    min: 1,
    aliases: ['max_slave_ping_timeouts'],
    help: 'After this many unanswered pings in a row an agent is unreachable.',
  }),
  agent_reregister_timeout: flag.duration({
    group: 'Agents',
    default: DEFAULT_AGENT_REREGISTER_TIMEOUT_MS,
    min: minutes(10),
    aliases: ['slave_reregister_timeout'],
    help: 'How long agents have to register again after a failover of the master. After this time they are unreachable.',
  }),
  agent_removal_rate_limit: flag.string({
    group: 'Agents',
    aliases: ['slave_removal_rate_limit'],
    help: 'How many agents that do not answer may be marked unreachable in which time. If many fail at once, that leaves time to mend the network.',
    defaultText: 'as many as fail',
    example: '1/10mins',
    validate: problemWith(parseRate),
  }),
  recovery_agent_removal_limit: flag.string({
    group: 'Agents',
    default: '100%',
    aliases: ['recovery_slave_removal_limit'],
    help: 'The most agents, as a part of all, that may be marked unreachable because they did not come back after a failover. With more the master ends instead.',
    example: '20%',
    validate: problemWith(parsePercentage),
  }),
  require_agent_domain: flag.boolean({
    group: 'Agents',
    help: 'Register only agents that have a --domain.',
  }),
  whitelist: flag.file({
    group: 'Offers',
    help: 'File with the host names of the agents that are offered, one a line. It is read again every few seconds.',
    defaultText: 'all agents are offered',
    example: '/etc/mesos/whitelist',
  }),
  roles: flag.list({
    group: 'Frameworks',
    help: 'The only roles that frameworks may have.',
    defaultText: 'any',
    example: 'ads,batch',
    validate: validateRoles,
  }),
  allocation_interval: flag.duration({
    group: 'Offers',
    default: seconds(1),
    min: 10,
    help: 'Minimum time before resources that a framework did not use are offered to it again. Free resources are offered at once, and not in cycles.',
  }),
  offer_timeout: flag.duration({
    group: 'Offers',
    min: 1,
    help: 'An offer without an answer is rescinded after this time.',
    defaultText: 'never',
  }),
  min_allocatable_resources: flag.string({
    group: 'Offers',
    default: 'cpus:0.01|mem:32',
    help: 'Minimum resources of an offer. It has to contain at least one of the alternatives, which are separated by bars. Empty: no minimum.',
    validate: problemWith(parseAlternatives),
  }),
  domain: flag.json(readDomain, {
    group: 'Offers',
    help: 'Region and zone of this master. Agents of other regions are offered only to frameworks with the capability REGION_AWARE.',
    example: '{"fault_domain":{"region":{"name":"west"},"zone":{"name":"rack-1"}}}',
  }),
  filter_gpu_resources: flag.boolean({
    group: 'Offers',
    default: true,
    help: 'Offer agents with GPUs only to frameworks that have the capability GPU_RESOURCES.',
  }),
  offer_constraints_re2_max_mem: flag.bytes({
    group: 'Offers',
    default: 4096,
    min: 1,
    help: 'How much memory the program of a regular expression in offer constraints may take. A framework with a larger one is refused.',
  }),
  offer_constraints_re2_max_program_size: flag.integer({
    group: 'Offers',
    default: 100,
    min: 1,
    help: 'How many steps such a program may have: about one for each character of the expression, times its repetitions.',
  }),
  weights: flag.string({
    group: 'Offers',
    help: 'Weights of roles in fair sharing: role=weight,role=weight. Other roles have the weight 1.',
    example: 'ads=2,batch=0.5',
    validate: problemWith(parseWeights),
  }),
  lend_unused_shares: flag.boolean({
    group: 'Offers',
    default: true,
    help: 'Offer what lies above the share of a role as revocable to frameworks with the capability REVOCABLE_RESOURCES, and end their tasks on it when a role below its share wants more. Otherwise such frameworks keep what they get.',
  }),
  root_submissions: flag.boolean({
    group: 'Frameworks',
    default: true,
    help: 'Whether frameworks of the user root are accepted.',
  }),
  publish_per_framework_metrics: flag.boolean({
    group: 'Frameworks',
    default: true,
    help: 'Whether each framework has metrics of its own.',
  }),
  max_completed_frameworks: count(50, 'How many ended frameworks to remember.'),
  max_completed_tasks_per_framework: count(
    1000,
    'How many ended tasks of a framework to remember.',
  ),
  max_unreachable_tasks_per_framework: count(
    1000,
    'How many unreachable tasks of a framework to remember.',
  ),
  kept_tails: flag.bytes({
    group: 'Frameworks',
    default: 32 * 1024 * 1024,
    min: 0,
    help: 'Space for the last output of tasks that failed, up to 16 KB of stdout and of stderr each. It is kept beyond sandboxes and agents, in memory and below --work_dir. 0 keeps none.',
  }),
  max_operator_event_stream_subscribers: flag.integer({
    group: 'HTTP',
    default: 1000,
    min: 1,
    help: 'How many programs may subscribe to events of the operator API. One more takes the place of the oldest.',
  }),
  ...processTrustFlags,
  ...masterAuthenticationFlags,
  ...authenticationFlags,
  ...httpFlags,
  ...logFlags,
})

export type MasterFlags = FlagValues<typeof masterFlags>

/** Converts the flags into the master's configuration. */
export function masterConfig(values: MasterFlags): MasterConfig {
  return {
    cluster: values.cluster,
    agentPingTimeoutMs: values.agent_ping_timeout,
    maxAgentPingTimeouts: values.max_agent_ping_timeouts,
    agentReregisterTimeoutMs: values.agent_reregister_timeout,
    registryFetchTimeoutMs: values.registry_fetch_timeout,
    registryStoreTimeoutMs: values.registry_store_timeout,
    registryGcIntervalMs: values.registry_gc_interval,
    registryMaxAgentAgeMs: values.registry_max_agent_age,
    registryMaxAgentCount: values.registry_max_agent_count,
    allocationIntervalMs: values.allocation_interval,
    offerTimeoutMs: values.offer_timeout,
    minAllocatable: parseAlternatives(values.min_allocatable_resources),
    filterGpuResources: values.filter_gpu_resources,
    domain: values.domain,
    patternLimits: {
      maxMemory: values.offer_constraints_re2_max_mem,
      maxSize: values.offer_constraints_re2_max_program_size,
    },
    weights: parseWeights(values.weights ?? ''),
    lendUnusedShares: values.lend_unused_shares,
    rootSubmissions: values.root_submissions,
    publishPerFrameworkMetrics: values.publish_per_framework_metrics,
    maxCompletedFrameworks: values.max_completed_frameworks,
    maxCompletedTasksPerFramework: values.max_completed_tasks_per_framework,
    maxUnreachableTasksPerFramework: values.max_unreachable_tasks_per_framework,
    keptTailsBytes: values.kept_tails,
    maxOperatorStreams: values.max_operator_event_stream_subscribers,
    agentRemovalRate:
      values.agent_removal_rate_limit === undefined
        ? undefined
        : parseRate(values.agent_removal_rate_limit),
    recoveryRemovalLimit: parsePercentage(values.recovery_agent_removal_limit),
    requiresDomain: values.require_agent_domain,
    roles: values.roles && new Set(['*', ...values.roles]),
    printable: printableFlags(masterFlags, values),
  }
}

/** Parses a rate such as `1/10mins`: a count per duration. */
function parseRate(text: string): RemovalRate {
  const [, count = '', time = ''] = /^(\d+)\/(.+)$/.exec(text) ?? []
  const rate = { count: Number(count), perMs: time === '' ? 0 : parseDuration(time) }
  if (rate.count > 0 && rate.perMs > 0) return rate
  throw new Error(`'${text}' is not a number and a time, such as 1/10mins`)
}

/** `20%` as 0.2. */
function parsePercentage(text: string): number {
  const part = /^\d+(\.\d+)?%?$/.test(text) ? Number.parseFloat(text) / 100 : Number.NaN
  if (part <= 1) return part
  throw new Error(`'${text}' is not a percentage`)
}

/** `role=weight,role=weight`; throws an `Error` that says which part is wrong. */
export function parseWeights(text: string): ReadonlyMap<string, number> {
  const weights = new Map<string, number>()
  for (const part of text.split(',').filter(p => p.trim() !== '')) {
    const [role = '', value = '', ...rest] = part.split('=').map(s => s.trim())
    const weight = Number(value)
    if (rest.length > 0) throw new Error(`in '${part}': write role=weight`)
    const invalid = validateRole(role)
    if (invalid !== undefined) throw new Error(`in '${part}': ${invalid}`)
    if (value === '' || !Number.isFinite(weight) || weight <= 0) {
      throw new Error(`in '${part}': the weight must be a number above 0`)
    }
    if (weights.has(role)) throw new Error(`role '${role}' has two weights`)
    weights.set(role, weight)
  }
  return weights
}
