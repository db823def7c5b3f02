// Converts a Compose service to an app definition.

import type { AppInput } from '../services/definition/schema.ts'
import type { Draft } from './draft.ts'
import { isHostData } from './mounts.ts'
import type { Notes, Location } from './notes.ts'
import { mappingsOf } from './ports.ts'
import { joinWords, splitWords } from './units.ts'
import { isGlobal, updateLabels, upgradeStrategyOf } from './update.ts'

/** A top-level volume. `driver` names a volume plugin, which reaches the data from every agent. */
export type Volume =
  | { readonly mebibytes: number; readonly name: string }
  | {
      readonly driver: string
      readonly name: string
      readonly options: Readonly<Record<string, string>>
    }

export interface ConvertOptions {
  readonly id: string
  /** Number of instances if the file specifies none. */
  readonly instances: number
  readonly containerizer: 'DOCKER' | 'MESOS'
  readonly volumes: ReadonlyMap<string, Volume>
  /** Ids of the services that this one depends on. */
  readonly dependencies: readonly string[]
  readonly notes: Notes
}

/** Default CPU request. As in Compose, the service may use more. */
const CPUS = 0.1
const MEMORY_MIB = 128
/** Compose's default for `stop_grace_period`. The agent's own default is shorter. */
const STOP_GRACE_SECONDS = 10

type Container = NonNullable<AppInput['container']>

export function appOf(draft: Draft, place: Location, options: ConvertOptions): AppInput {
  const { image, env, constraints, healthCheck, graceSeconds, backoffSeconds } = draft
  // The scheduler reports one instance per agent for a global service, but stores only 1 or 0.
  const instances =
    draft.instances ?? (isGlobal(draft) ? Math.min(1, options.instances) : options.instances)
  const labels = { ...updateLabels(draft), ...draft.labels }
  const type = image === undefined ? 'MESOS' : options.containerizer
  const container = containerOf(draft, type, options)
  const volumes = container?.volumes ?? []
  const needs = {
    hasVolume: volumes.some(({ persistent }) => persistent),
    isExclusive:
      needsHostPorts(draft) ||
      draft.mounts.some(isHostData) ||
      volumes.some(({ external }) => external),
  }
  return {
    id: options.id,
    instances,
    ...commandOf(draft, type),
    ...resourcesOf(draft, type, place, options.notes),
    ...(Object.keys(env).length > 0 && { env }),
    ...(Object.keys(labels).length > 0 && { labels }),
    ...(constraints.length > 0 && { constraints }),
    ...(options.dependencies.length > 0 && { dependencies: [...options.dependencies] }),
    ...(healthCheck && { healthChecks: [healthCheck] }),
    taskKillGracePeriodSeconds: Math.ceil(graceSeconds ?? STOP_GRACE_SECONDS),
    ...(backoffSeconds !== undefined && { backoffSeconds }),
    ...(type === 'MESOS' && draft.user !== undefined && { user: draft.user }),
    upgradeStrategy: upgradeStrategyOf(draft, instances, needs, options.notes),
    ...networkOf(draft),
    ...(container && { container }),
    ...draft.overrides,
  }
}

function commandOf(
  { image, command, entrypoint }: Draft,
  type: Container['type'],
): Pick<AppInput, 'cmd' | 'args'> {
  // Without an image, the command runs in a shell on the agent.
  if (image === undefined && typeof command === 'string' && !entrypoint) return { cmd: command }
  const words = typeof command === 'string' ? (splitWords(command) ?? []) : (command ?? [])
  if (type === 'MESOS' && entrypoint) return { cmd: joinWords([...entrypoint, ...words]) }
  // Docker takes one word as the entry point; the others come before the arguments.
  const args = [...(entrypoint ?? []).slice(1), ...words]
  return args.length > 0 ? { args } : {}
}

function resourcesOf(
  { requests, limits }: Draft,
  type: Container['type'],
  place: Location,
  notes: Notes,
): Pick<AppInput, 'cpus' | 'mem' | 'resourceLimits'> {
  const cpus = requests.cpus ?? limits.cpus ?? CPUS
  const mem = requests.mem ?? limits.mem ?? MEMORY_MIB
  if ((limits.cpus ?? cpus) < cpus) notes.error(place, 'reserves more CPUs than its limit')
  if ((limits.mem ?? mem) < mem) notes.error(place, 'reserves more memory than its limit')
  // Agents need control groups for a limit, unless Docker runs the container.
  const memLimit = limits.mem ?? (type === 'DOCKER' ? ('unlimited' as const) : mem)
  const resourceLimits = {
    ...(limits.cpus !== undefined && limits.cpus !== cpus && { cpus: limits.cpus }),
    ...(memLimit !== mem && { mem: memLimit }),
  }
  return { cpus, mem, ...(Object.keys(resourceLimits).length > 0 && { resourceLimits }) }
}

/** Whether an instance needs fixed host ports, and so cannot run beside an old one. */
const needsHostPorts = ({ image, network, ports }: Draft): boolean =>
  ports.some(({ isHostPort }) => isHostPort) ||
  (image !== undefined && network.mode === 'host' && ports.length > 0)

function networkOf(draft: Draft): Pick<AppInput, 'networks' | 'portDefinitions' | 'requirePorts'> {
  const { image, network, ports } = draft
  if (image !== undefined && network.mode !== 'host') return { networks: [network] }
  // An image listens on a fixed port. A command without an image listens on $PORT.
  const requirePorts = needsHostPorts(draft)
  const portDefinitions = ports.map(({ target, published, protocol, name }) => ({
    port: image === undefined ? (published ?? (requirePorts ? target : 0)) : target,
    protocol,
    ...(name !== undefined && { name }),
  }))
  return {
    networks: [{ mode: 'host' }],
    portDefinitions,
    ...(requirePorts && { requirePorts }),
  }
}

function containerOf(
  draft: Draft,
  type: 'DOCKER' | 'MESOS',
  terms: ConvertOptions,
): Container | undefined {
  const { image, entrypoint, user, options, forcesPull, isPrivileged, network, ports } = draft
  const { notes } = terms
  const volumes = volumesOf(draft, terms)
  if (type === 'MESOS') {
    for (const option of options) {
      notes.error(
        option,
        image === undefined ? "needs an 'image'" : 'needs Docker: --containerizer=docker',
      )
    }
    if (image === undefined) return volumes.length > 0 ? { type, volumes } : undefined
  }
  const parameters = [
    ...options.map(({ key, value }) => ({ key, value })),
    ...(user === undefined ? [] : [{ key: 'user', value: user }]),
    ...(entrypoint ? [{ key: 'entrypoint', value: entrypoint[0] ?? '' }] : []),
  ]
  return {
    type,
    docker: {
      image: image!,
      ...(forcesPull && { forcePullImage: true }),
      ...(isPrivileged && { privileged: true }),
      ...(type === 'DOCKER' && parameters.length > 0 && { parameters }),
    },
    ...(network.mode !== 'host' && { portMappings: mappingsOf(ports) }),
    ...(volumes.length > 0 && { volumes }),
  }
}

function volumesOf(
  { mounts }: Draft,
  { volumes, notes }: ConvertOptions,
): NonNullable<Container['volumes']> {
  const persistent = new Set<string>()
  return mounts.flatMap((mounted): NonNullable<Container['volumes']> => {
    const { place, target, isReadOnly, directory, volume = '' } = mounted
    const mode = isReadOnly ? ('RO' as const) : ('RW' as const)
    const mount = { containerPath: target, mode }
    if (directory !== undefined) return [{ ...mount, hostPath: directory }]
    const found = volumes.get(volume)
    if (!found) {
      notes.error(
        place,
        `refers to volume '${volume}', which is not declared in the top-level 'volumes'`,
      )
      return []
    }
    if ('driver' in found) {
      const options = { 'dvdi/driver': found.driver, ...found.options }
      return [{ ...mount, external: { provider: 'dvdi', name: found.name, options } }]
    }
    // A persistent volume is in the sandbox, and is bind-mounted from there to its target.
    const inSandbox = [{ ...mount, hostPath: volume }]
    if (persistent.has(volume)) return inSandbox
    persistent.add(volume)
    const size = Math.max(1, Math.ceil(found.mebibytes))
    return [
      {
        containerPath: volume,
        mode: 'RW' as const,
        persistent: { type: 'root' as const, size, name: found.name },
      },
      ...inSandbox,
    ]
  })
}
