// The agent's flags, named as in Mesos.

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
  master: masterFlag({ group: 'Network and directories' }),
  zk_session_timeout: zkSessionTimeoutFlag('Network and directories'),
  work_dir: flag.path({
    group: 'Network and directories',
    help: 'Directory for task sandboxes and checkpoints.',
    defaultText: `${FALLBACK_WORK_DIR}, which the system may clean up at any time`,
    example: '/var/lib/mesos',
  }),
  runtime_dir: flag.path({
    group: 'Network and directories',
    help: 'Directory for state that must not survive a reboot, such as the process ids of containers.',
    defaultText: '/var/run/mesos for root, else mesos/runtime in the temporary directory',
    example: '/var/run/mesos',
  }),
  ...addressFlags({
    server: 'agent',
    port: DEFAULT_AGENT_PORT,
    portHelp: 'Port to listen on; 0 picks a free port.',
    hostnameHelp: 'Hostname that the agent advertises to frameworks, browsers and tools.',
  }),
  resources: flag.string({
    group: 'Resources',
    help: 'Resources to offer: name(role):value;… or a JSON array, inline or as a file. cpus, mem, disk and ports are detected if they are not given.',
    example: 'cpus:4;mem:4096;ports:[31000-32000]',
    validate: validateResources,
  }),
  default_role: flag.string({
    group: 'Resources',
    default: DEFAULT_ROLE,
    help: 'Role for which resources without a role are reserved; * leaves them unreserved.',
    validate: validateRole,
  }),
  attributes: flag.string({
    group: 'Resources',
    help: 'Attributes of the agent, for placement constraints: name:value;…',
    example: 'rack:r1;level:10',
    validate: problemWith(parseAttributes),
  }),
  domain: flag.json(readDomain, {
    group: 'Resources',
    help: "Region and zone of the agent. An agent outside of the master's region is offered only to frameworks with the capability REGION_AWARE.",
    example: '{"fault_domain":{"region":{"name":"west"},"zone":{"name":"rack-1"}}}',
  }),
  registration_backoff_factor: flag.duration({
    group: 'Master',
    default: DEFAULT_SETTINGS.registrationBackoffMs,
    min: 1,
    help: 'Backoff between attempts to register with the master. It starts at a tenth of this value and doubles up to 15secs, with jitter.',
  }),
  executor_registration_timeout: flag.duration({
    group: 'Executors',
    default: DEFAULT_SETTINGS.executorRegistrationTimeoutMs,
    min: 1,
    help: 'Timeout for an executor to subscribe after its launch.',
  }),
  executor_shutdown_grace_period: flag.duration({
    group: 'Executors',
    default: DEFAULT_SETTINGS.executorShutdownGraceMs,
    min: 0,
    help: 'Default time that an executor has to exit after a shutdown request.',
  }),
  max_completed_executors_per_framework: flag.integer({
    group: 'Executors',
    default: DEFAULT_SETTINGS.maxCompletedExecutors,
    min: 0,
    help: 'Maximum number of completed executors per framework that /state shows, with their sandboxes.',
  }),
  executor_reregistration_timeout: flag.duration({
    group: 'Recovery',
    default: DEFAULT_SETTINGS.executorReregistrationTimeoutMs,
    min: 1,
    max: seconds(15),
    help: 'Timeout for an executor to resubscribe after an agent restart.',
  }),
  recover: flag.choice(['reconnect', 'cleanup'], {
    group: 'Recovery',
    default: 'reconnect',
    help: 'What to do at startup with running tasks of frameworks that checkpoint. reconnect: recover them. cleanup: kill them and exit; the next agent gets a new id and keeps the persistent volumes.',
  }),
  recovery_timeout: flag.duration({
    group: 'Recovery',
    default: DEFAULT_SETTINGS.recoveryTimeoutMs,
    min: 1,
    help: 'Time for which tasks of frameworks that checkpoint keep running without an agent before they are killed.',
  }),
  strict: flag.boolean({
    group: 'Recovery',
    default: true,
    help: 'Refuse to start if a checkpoint is damaged. If disabled, the agent kills the affected tasks and recovers all others.',
  }),
  reconfiguration_policy: flag.choice(POLICIES, {
    group: 'Recovery',
    default: 'equal',
    help: 'Configuration changes that are allowed across a restart. equal: none. additive: more resources and attributes.',
  }),
  switch_user: flag.boolean({
    group: 'Executors',
    default: true,
    help: "Run tasks as the user set by their command or framework; requires root. If disabled, all tasks run as the agent's user.",
  }),
  gc_delay: flag.duration({
    group: 'Garbage collection',
    default: DEFAULT_GC.delayMs,
    min: 0,
    help: 'Maximum time for which the sandbox of a completed executor is retained. This time gets shorter as the disk fills up.',
  }),
  gc_disk_headroom: flag.number({
    group: 'Garbage collection',
    default: DEFAULT_GC.headroom,
    min: 0,
    max: 1,
    help: 'Fraction of the disk to keep free: sandboxes are retained for gc_delay * max(0, 1 - gc_disk_headroom - disk usage).',
  }),
  disk_watch_interval: flag.duration({
    group: 'Garbage collection',
    default: DEFAULT_GC.intervalMs,
    min: 1,
    help: 'Interval at which the agent checks disk usage and removes expired sandboxes.',
  }),
  executor_environment_variables: flag.json(readVariables, {
    group: 'Executors',
    help: "JSON object of environment variables for executors and tasks. PATH defaults to the agent's. Names that begin with LIBPROCESS_ or MESOS_ are reserved and ignored.",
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

/** Error messages for invalid combinations of flags. */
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

const MAX_PORT = 65_535

/** Validates a value of `--resources`. Returns an error message, or undefined. */
export function validateResources(text: string): string | undefined {
  const problem = problemWith(parseAgentResources)(text)
  if (problem !== undefined) return problem
  const list = parseAgentResources(text)
  for (const { name, ranges } of list) {
    if (name !== 'ports') continue
    for (const { begin, end } of ranges?.range ?? []) {
      if (begin >= 1 && end <= MAX_PORT) continue
      return `ports [${begin}-${end}]: ports must be between 1 and ${MAX_PORT}`
    }
  }
  // An omitted resource is detected. A resource with the amount zero is not offered.
  const isZero = (resourceName: string): boolean => {
    const named = list.filter(({ name }) => name === resourceName)
    return named.length > 0 && named.every(({ scalar }) => scalar?.value === 0)
  }
  if (isZero('cpus') && isZero('mem'))
    return 'cpus and mem are both 0, so no task could run on the agent'
  return undefined
}

function readVariables(json: unknown): Readonly<Record<string, string>> {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) {
    throw new UserError('invalid_value', 'not a JSON object')
  }
  for (const [name, value] of Object.entries(json)) {
    if (typeof value !== 'string') {
      throw new UserError('invalid_value', `the value of '${name}' is not a string`)
    }
    if (name === '' || name.includes('=') || `${name}${value}`.includes('\0')) {
      throw new UserError('invalid_value', `'${name}' is not a valid environment variable`)
    }
  }
  return json as Record<string, string>
}
