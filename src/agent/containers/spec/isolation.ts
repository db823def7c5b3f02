// The names of launchers and isolators, as in Mesos, and the parser of `--isolation`.

/**
 * All isolators, in the order in which they prepare a container. They clean up in reverse order. The order in which `--isolation` names
 * them does not matter.
 */
export const ISOLATORS = [
  'filesystem/linux',
  'docker/runtime',
  'volume/sandbox_path',
  'volume/host_path',
  'volume/secret',
  'network/cni',
  'namespaces/mnt',
  'namespaces/pid',
  'namespaces/ipc',
  'posix/cpu',
  'posix/mem',
  'cgroups/blkio',
  'cgroups/cpu',
  'cgroups/cpuset',
  'cgroups/devices',
  'gpu/nvidia',
  'cgroups/mem',
  'cgroups/pids',
  'disk/du',
  'network/ports',
  'posix/rlimits',
  'linux/capabilities',
  'linux/nnp',
] as const

export type IsolatorName = (typeof ISOLATORS)[number]

export type Isolation = ReadonlySet<IsolatorName>

export const DEFAULT_ISOLATION = 'posix/cpu,posix/mem'

export const LAUNCHERS = ['posix', 'linux'] as const
export type LauncherName = (typeof LAUNCHERS)[number]

/** Other names for isolators, or for groups of them. */
const ALIASES: Readonly<Record<string, readonly IsolatorName[]>> = {
  process: ['posix/cpu', 'posix/mem'],
  cgroups: ['cgroups/cpu', 'cgroups/mem'],
  'cgroups/all': ISOLATORS.filter(name => name.startsWith('cgroups/')),
  // This isolator only shares the host's files, which containers do anyway unless another isolator changes that.
  'filesystem/posix': [],
  'posix/disk': ['disk/du'],
}

/** Isolators that include others, as in Mesos. */
const IMPLIED: Readonly<Partial<Record<IsolatorName, readonly IsolatorName[]>>> = {
  'filesystem/linux': ['volume/sandbox_path', 'volume/host_path'],
}

/** Parses a comma-separated list of isolators; returns an error message if the list is invalid. */
export function parseIsolation(text: string): Isolation | string {
  const requested = new Set<IsolatorName>()
  for (const part of text.split(',')) {
    const name = part.trim()
    const alias = Object.hasOwn(ALIASES, name) ? ALIASES[name] : undefined
    const matched = alias ?? ISOLATORS.filter(known => known === name)
    if (matched.length === 0 && !alias) {
      const known = [...Object.keys(ALIASES), ...ISOLATORS].join(', ')
      return `unknown isolator '${name}'; use one of ${known}`
    }
    for (const each of matched) {
      requested.add(each)
      for (const other of IMPLIED[each] ?? []) requested.add(other)
    }
  }
  if (requested.has('volume/secret') && !requested.has('filesystem/linux')) {
    return "the isolator 'volume/secret' needs 'filesystem/linux'"
  }
  if (requested.has('gpu/nvidia') && !requested.has('cgroups/devices')) {
    return "the isolator 'gpu/nvidia' needs 'cgroups/devices'"
  }
  return new Set(ISOLATORS.filter(name => requested.has(name)))
}

/** Why these isolators do not work under a launcher; undefined if they do. */
export function whyNotUnder(launcher: LauncherName, isolation: Isolation): string | undefined {
  if (launcher === 'linux') return undefined
  const name = [...isolation].find(each =>
    /^(cgroups|gpu|namespaces|filesystem|volume|docker|network)\//.test(each),
  )
  return name && `the isolator '${name}' needs '--launcher=linux'`
}
