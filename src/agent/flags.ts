// The agent's flags, in Mesos' spelling. Each one that is listed here works.

import {
  agentAuthenticationFlags,
  authenticationFlags,
  httpFlags,
} from '../actors/routes/http-flags.ts'
import { seconds } from '../base/duration.ts'
import { UserError } from '../base/errors.ts'
import { defineFlags, type FlagValues, flag, problemWith } from '../base/flags.ts'
import { processTrustFlags } from '../actors/trust/trust-flags.ts'
import { addressFlags, logFlags } from '../base/server-flags.ts'
import { readDomain } from '../messages/agent.ts'
import { masterFlag, zkSessionTimeoutFlag } from '../detector/flags.ts'
import { executorApiErrors, executorApiFlags } from './executors/flags.ts'
import { cniErrors, cniFlags } from './containers/networks/flags.ts'
import { containerizersOf } from './containers/spec/containerizer-names.ts'
import { POLICIES } from './checkpoint/compatible.ts'
import { isolationErrors, isolationFlags } from './containers/spec/isolation-flags.ts'
import {
  defaultContainerErrors,
  defaultContainerFlags,
} from './containers/spec/default-container.ts'
import { DEFAULT_GC } from './gc/sandbox-gc.ts'
import { fetcherFlags } from './containers/fetcher/flags.ts'
import { imageErrors, imageFlags } from './containers/images/flags.ts'
import { loggerErrors, loggerFlags } from './containers/logger/flags.ts'
import { dockerErrors, dockerFlags } from './containers/docker/flags.ts'
import { parseAgentResources, parseAttributes } from '../resources/parse.ts'
import { DEFAULT_ROLE, validateRole } from '../resources/roles.ts'
import { DEFAULT_SETTINGS } from './state/settings.ts'

export const DEFAULT_AGENT_PORT = 5051

/** The work directory if none is given: good enough to try an agent, but the system may clean up there. */
export const FALLBACK_WORK_DIR = '/tmp/mesos'

export const agentFlags = defineFlags({
  master: masterFlag({ group: 'Where' }),
  zk_session_timeout: zkSessionTimeoutFlag('Where'),
  work_dir: flag.path({
    group: 'Where',
    help: "Directory for tasks' sandboxes, and for what the agent writes down for the next one.",
    defaultText: `${FALLBACK_WORK_DIR}, which the system may clean up at any time`,
    example: '/var/lib/mesos',
  }),
  runtime_dir: flag.path({
    group: 'Where',
    help: 'Directory for what must not outlive a reboot: the process ids of containers.',
    defaultText: '/var/run/mesos for root, else mesos/runtime in the directory for temporary files',
    example: '/var/run/mesos',
  }),
  ...addressFlags({
    server: 'agent',
    port: DEFAULT_AGENT_PORT,
    portHelp: 'Port to listen on. 0: any free one.',
    hostnameHelp: 'Name by which frameworks, browsers and tools know this machine.',
  }),
  resources: flag.string({
    group: 'What it offers',
    help: "Resources: name(role):value;… or a JSON array, inline or as a file. Of cpus, mem, disk and ports, those that are not named are the machine's.",
    example: 'cpus:4;mem:4096;ports:[31000-32000]',
    validate: whyNoResources,
  }),
  default_role: flag.string({
    group: 'What it offers',
    default: DEFAULT_ROLE,
    help: 'Role that resources are reserved for if they name none; *: they are not reserved.',
    validate: validateRole,
  }),
  attributes: flag.string({
    group: 'What it offers',
    help: 'Facts about this machine for frameworks: name:value;…',
    example: 'rack:r1;level:10',
    validate: problemWith(parseAttributes),
  }),
  domain: flag.json(readDomain, {
    group: 'What it offers',
    help: 'Region and zone of this machine. Agents of other regions than the master are offered only to frameworks with the capability REGION_AWARE.',
    example: '{"fault_domain":{"region":{"name":"west"},"zone":{"name":"rack-1"}}}',
  }),
  registration_backoff_factor: flag.duration({
    group: 'Master',
    default: DEFAULT_SETTINGS.registrationBackoffMs,
    min: 1,
    help: 'How long the agent waits before it asks a master again that does not answer: first a tenth of this, then twice as long each time, up to 15secs; chance varies each pause.',
  }),
  executor_registration_timeout: flag.duration({
    group: 'Executors',
    default: DEFAULT_SETTINGS.executorRegistrationTimeoutMs,
    min: 1,
    help: 'How long an executor may take from its start to its subscription.',
  }),
  executor_shutdown_grace_period: flag.duration({
    group: 'Executors',
    default: DEFAULT_SETTINGS.executorShutdownGraceMs,
    min: 0,
    help: 'How long an executor may take to end when it is told to, unless it says otherwise itself.',
  }),
  max_completed_executors_per_framework: flag.integer({
    group: 'Executors',
    default: DEFAULT_SETTINGS.maxCompletedExecutors,
    min: 0,
    help: 'How many ended executors of each framework /state shows, with their sandboxes.',
  }),
  executor_reregistration_timeout: flag.duration({
    group: 'Recovery',
    default: DEFAULT_SETTINGS.executorReregistrationTimeoutMs,
    min: 1,
    max: seconds(15),
    help: 'How long an executor may take to subscribe again to an agent that was restarted.',
  }),
  recover: flag.choice(['reconnect', 'cleanup'], {
    group: 'Recovery',
    default: 'reconnect',
    help: 'What to do with the tasks that an earlier agent left running, those of frameworks that checkpoint. reconnect: go on with them. cleanup: end them, and exit; the next agent has a new id, and keeps the persistent volumes.',
  }),
  recovery_timeout: flag.duration({
    group: 'Recovery',
    default: DEFAULT_SETTINGS.recoveryTimeoutMs,
    min: 1,
    help: 'How long the tasks of frameworks that checkpoint run on without an agent before they are ended.',
  }),
  strict: flag.boolean({
    group: 'Recovery',
    default: true,
    help: 'Whether a damaged checkpoint keeps the agent from starting. If not, the agent ends what belongs to that checkpoint, and goes on with all else.',
  }),
  reconfiguration_policy: flag.choice(POLICIES, {
    group: 'Recovery',
    default: 'equal',
    help: 'How an agent that is started again may differ from the earlier one. equal: not at all. additive: it may have more resources and attributes.',
  }),
  switch_user: flag.boolean({
    group: 'Executors',
    default: true,
    help: "Whether tasks run under the account that their command names, or else their framework; the agent must be root for that. If not, all tasks run under the agent's account.",
  }),
  gc_delay: flag.duration({
    group: 'Old sandboxes',
    default: DEFAULT_GC.delayMs,
    min: 0,
    help: 'How long the sandbox of an ended executor is kept at most. The fuller the disk, the shorter.',
  }),
  gc_disk_headroom: flag.number({
    group: 'Old sandboxes',
    default: DEFAULT_GC.headroom,
    min: 0,
    max: 1,
    help: 'Part of the disk that is to stay free: sandboxes are kept for gc_delay * max(0, 1 - gc_disk_headroom - used part of the disk).',
  }),
  disk_watch_interval: flag.duration({
    group: 'Old sandboxes',
    default: DEFAULT_GC.intervalMs,
    min: 1,
    help: 'How often the agent looks how full the disk is, and removes sandboxes that are too old.',
  }),
  executor_environment_variables: flag.json(readVariables, {
    group: 'Executors',
    help: "JSON object of environment variables for executors and tasks. Without PATH they get the agent's. Names that begin with LIBPROCESS_ or MESOS_ are ignored: the agent sets these.",
    example: '{"LANG":"C.UTF-8"}',
  }),
  ...executorApiFlags,
  ...isolationFlags,
  ...defaultContainerFlags,
  ...fetcherFlags,
  ...loggerFlags,
  ...cniFlags,
  ...imageFlags,
  ...dockerFlags,
  ...processTrustFlags,
  ...agentAuthenticationFlags,
  ...authenticationFlags,
  ...httpFlags,
  ...logFlags,
})

export type AgentFlags = FlagValues<typeof agentFlags>

/** Contradictions between the values of several flags, in sentences. */
export function agentFlagErrors(flags: AgentFlags): readonly string[] {
  return [
    ...isolationErrors(flags, containerizersOf(flags.containerizers).has('docker')),
    ...dockerErrors(flags, flags.image_providers !== undefined),
    ...imageErrors(flags),
    ...loggerErrors(flags),
    ...cniErrors(flags),
    ...defaultContainerErrors(flags),
    ...executorApiErrors(flags),
  ]
}

const LAST_PORT = 65_535

/** The fault in a value of `--resources`; undefined if there is none. */
export function whyNoResources(text: string): string | undefined {
  const problem = problemWith(parseAgentResources)(text)
  if (problem !== undefined) return problem
  const list = parseAgentResources(text)
  for (const { name, ranges } of list) {
    if (name !== 'ports') continue
    for (const { begin, end } of ranges?.range ?? []) {
      if (begin >= 1 && end <= LAST_PORT) continue
      return `ports [${begin}-${end}]: there are ports from 1 to ${LAST_PORT} only`
    }
  }
  // A resource that is not named has the machine's amount. A resource that is named with zero is not offered.
  const isNone = (wanted: string): boolean => {
    const named = list.filter(({ name }) => name === wanted)
    return named.length > 0 && named.every(({ scalar }) => scalar?.value === 0)
  }
  if (isNone('cpus') && isNone('mem')) return 'without cpus and mem nothing can run on the agent'
  return undefined
}

function readVariables(json: unknown): Readonly<Record<string, string>> {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) {
    throw new UserError('invalid_value', 'it is not a JSON object')
  }
  for (const [name, value] of Object.entries(json)) {
    if (typeof value !== 'string') {
      throw new UserError('invalid_value', `the value of '${name}' is not a string`)
    }
    if (name === '' || name.includes('=') || `${name}${value}`.includes('\0')) {
      throw new UserError('invalid_value', `'${name}' cannot be an environment variable`)
    }
  }
  return json as Record<string, string>
}
