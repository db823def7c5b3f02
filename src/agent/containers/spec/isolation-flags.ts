// The agent's flags for launchers and isolators. They are spelled as in Mesos, which lacks `--cgroups_pids_max`.

import { messageOf, UserError } from '../../../base/errors.ts'
import { defineFlags, type FlagValues, flag } from '../../../base/flags.ts'
import { parseResources } from '../../../resources/parse.ts'
import type { Ranges } from '../../../resources/ranges.ts'
import { CAPABILITIES } from '../../machine/capabilities.ts'
import {
  DEFAULT_ISOLATION,
  type IsolatorName,
  LAUNCHERS,
  parseIsolation,
  whyNotUnder,
} from './isolation.ts'

/** Enough for usual workloads, and too few to slow down a host. */
const DEFAULT_PIDS_MAX = 4096

const group = 'Isolation'

export const isolationFlags = defineFlags({
  launcher: flag.choice(LAUNCHERS, {
    group,
    defaultText: 'linux if the agent runs as root and cgroups are available, else posix',
    help: 'How tasks are started and killed. linux: in cgroups, and in namespaces if isolators require them; no process escapes a kill. Requires root. posix: in a new session, killed with all descendants; only a process that leaves the session and clears its environment escapes.',
  }),
  isolation: flag.string({
    group,
    default: DEFAULT_ISOLATION,
    help: "Comma-separated isolators. 'cgroups' is short for cgroups/cpu,cgroups/mem, and 'cgroups/all' for all cgroups isolators.",
    example: 'cgroups/cpu,cgroups/mem,cgroups/pids,namespaces/pid',
    validate: text => {
      const parsed = parseIsolation(text)
      return typeof parsed === 'string' ? parsed : undefined
    },
  }),
  cgroups_hierarchy: flag.path({
    group,
    default: '/sys/fs/cgroup',
    help: 'Mount point of cgroups: the directory with a subdirectory for each controller (v1), or the unified hierarchy (v2).',
  }),
  cgroups_root: flag.string({
    group,
    default: 'mesos',
    help: 'Name of the parent cgroup of all containers.',
    validate: validateCgroupRoot,
  }),
  systemd_enable_support: flag.boolean({
    group,
    default: true,
    help: "If the agent runs as a systemd service, move tasks out of the service's cgroup, which systemd kills when the agent stops. Requires root.",
  }),
  cgroups_enable_cfs: flag.boolean({
    group,
    default: false,
    help: 'Limit a task to the CPU time that it requested, even if CPUs are idle (cgroups/cpu).',
  }),
  cgroups_cpu_enable_pids_and_tids_count: flag.boolean({
    group,
    default: false,
    help: 'Include the number of processes and threads in container statistics (cgroups/cpu).',
  }),
  cgroups_limit_swap: flag.boolean({
    group,
    default: false,
    help: 'Apply the memory limit to memory and swap together (cgroups/mem).',
  }),
  cgroups_pids_max: flag.integer({
    group,
    default: DEFAULT_PIDS_MAX,
    min: 4,
    help: 'Maximum number of processes and threads in a container (cgroups/pids).',
  }),
  cgroups_destroy_timeout: flag.duration({
    group,
    default: 60_000,
    min: 1,
    help: "Timeout for removing a container's cgroups, after which the agent logs an error.",
  }),
  allowed_devices: flag.json(readDevices, {
    group,
    help: 'Devices that containers may use in addition to the default ones (cgroups/devices).',
    example:
      '{"allowed_devices":[{"device":{"path":"/dev/fuse"},"access":{"read":true,"write":true}}]}',
  }),
  nvidia_gpu_devices: flag.string({
    group,
    help: 'Comma-separated indexes of the GPUs to offer, as listed by nvidia-smi (gpu/nvidia).',
    defaultText: 'all GPUs',
    example: '0,1',
    validate: text =>
      readGpus(text) ? undefined : 'not a comma-separated list of distinct numbers',
  }),
  sandbox_directory: flag.path({
    group,
    default: '/mnt/mesos/sandbox',
    help: 'Path at which a container with its own root file system sees its sandbox (filesystem/linux).',
  }),
  host_path_volume_force_creation: flag.string({
    group,
    help: 'Colon-separated directories below which a missing host path of a volume is created, owned by root (volume/host_path).',
    example: '/var/lib/data:/srv',
    validate: text =>
      directoriesIn(text).every(each => each.startsWith('/'))
        ? undefined
        : 'each directory must be an absolute path',
  }),
  enforce_container_disk_quota: flag.boolean({
    group,
    default: false,
    help: 'Kill a container whose sandbox exceeds the disk space that it requested (disk/du).',
  }),
  container_disk_watch_interval: flag.duration({
    group,
    default: 15_000,
    min: 1,
    help: 'Interval between measurements of sandbox disk usage (disk/du).',
  }),
  check_task_ports: flag.boolean({
    group,
    default: true,
    help: 'Refuse to launch a task whose port is in use, and fail its HTTP and TCP checks if another process answers them.',
  }),
  enforce_container_ports: flag.boolean({
    group,
    default: false,
    help: 'Kill a container that listens on a TCP port that was not allocated to it. By default the agent only logs a warning (network/ports).',
  }),
  container_ports_watch_interval: flag.duration({
    group,
    default: 30_000,
    min: 1,
    help: 'Interval between checks of the ports that containers listen on (network/ports).',
  }),
  check_agent_port_range_only: flag.boolean({
    group,
    default: false,
    help: 'Check only the ports that the agent offers (network/ports).',
  }),
  container_ports_isolated_range: flag.string({
    group,
    help: 'Range in which containers may listen only on ports allocated to them. Default: all ports. Excludes --check_agent_port_range_only (network/ports).',
    example: '[31000-32000]',
    validate: validatePorts,
  }),
  disallow_sharing_agent_pid_namespace: flag.boolean({
    group,
    default: false,
    help: "Reject containers that request the agent's pid namespace (namespaces/pid).",
  }),
  disallow_sharing_agent_ipc_namespace: flag.boolean({
    group,
    default: false,
    help: "Reject containers that request the agent's IPC namespace (namespaces/ipc).",
  }),
  default_container_shm_size: flag.bytes({
    group,
    help: "Default size of a container's private /dev/shm (namespaces/ipc). If unset, the kernel's default applies.",
  }),
  effective_capabilities: flag.json(readCapabilities, {
    group,
    help: 'Default capabilities of containers (linux/capabilities).',
    example: '{"capabilities":["NET_RAW"]}',
  }),
  bounding_capabilities: flag.json(readCapabilities, {
    group,
    aliases: ['allowed_capabilities'],
    help: 'Upper bound for the capabilities of containers (linux/capabilities).',
    example: '{"capabilities":["NET_RAW","SYS_ADMIN"]}',
  }),
})

export type IsolationFlags = FlagValues<typeof isolationFlags>

/** Flags that belong to one isolator. */
const FLAG_ISOLATORS: { readonly [F in keyof IsolationFlags]?: IsolatorName } = {
  cgroups_enable_cfs: 'cgroups/cpu',
  cgroups_cpu_enable_pids_and_tids_count: 'cgroups/cpu',
  cgroups_limit_swap: 'cgroups/mem',
  cgroups_pids_max: 'cgroups/pids',
  allowed_devices: 'cgroups/devices',
  nvidia_gpu_devices: 'gpu/nvidia',
  sandbox_directory: 'filesystem/linux',
  host_path_volume_force_creation: 'volume/host_path',
  enforce_container_disk_quota: 'disk/du',
  container_disk_watch_interval: 'disk/du',
  enforce_container_ports: 'network/ports',
  container_ports_watch_interval: 'network/ports',
  check_agent_port_range_only: 'network/ports',
  container_ports_isolated_range: 'network/ports',
  disallow_sharing_agent_pid_namespace: 'namespaces/pid',
  disallow_sharing_agent_ipc_namespace: 'namespaces/ipc',
  default_container_shm_size: 'namespaces/ipc',
  effective_capabilities: 'linux/capabilities',
  bounding_capabilities: 'linux/capabilities',
}

/** Flags that also apply to Docker containers. */
const DOCKER_FLAGS: ReadonlySet<string> = new Set(['cgroups_enable_cfs', 'sandbox_directory'])

/** Errors in the combination of these flags. */
export function isolationErrors(flags: IsolationFlags, hasDocker = false): string[] {
  const isolation = parseIsolation(flags.isolation)
  if (typeof isolation === 'string') return []
  const errors: string[] = []
  const why = flags.launcher && whyNotUnder(flags.launcher, isolation)
  if (why !== undefined) errors.push(`Flag '--isolation': ${why}.`)
  for (const [name, isolator] of Object.entries(FLAG_ISOLATORS)) {
    const key = name as keyof IsolationFlags
    if (flags[key] === isolationFlags[key].default || isolation.has(isolator)) continue
    if (hasDocker && DOCKER_FLAGS.has(name)) continue
    errors.push(`Flag '--${name}' requires the isolator '${isolator}' in '--isolation'.`)
  }
  if (flags.check_agent_port_range_only && flags.container_ports_isolated_range !== undefined) {
    errors.push(
      "Flags '--check_agent_port_range_only' and '--container_ports_isolated_range' are mutually exclusive.",
    )
  }
  return errors
}

/** The paths in a text that separates them by colons. */
export const directoriesIn = (text: string): string[] => text.split(':').filter(each => each !== '')

/** The numbers in a value of `--nvidia_gpu_devices`; undefined if it has another form. */
export function readGpus(text: string): readonly number[] | undefined {
  const numbers = text.split(',').map(each => (/^\s*\d{1,4}\s*$/.test(each) ? Number(each) : NaN))
  const isList = !numbers.some(Number.isNaN) && new Set(numbers).size === numbers.length
  return isList ? numbers : undefined
}

/** Reads ranges of ports such as `[31000-32000]`. Throws a `UserError` if the text has another form. */
export function readPorts(text: string): Ranges {
  return parseResources(`ports:${text}`).ports()
}

function validatePorts(text: string): string | undefined {
  try {
    return readPorts(text).length > 0 ? undefined : 'the range is empty'
  } catch (error) {
    return messageOf(error)
  }
}

function validateCgroupRoot(root: string): string | undefined {
  const parts = root.split('/')
  if (parts.every(part => /^[\w.-]+$/.test(part) && !/^\.+$/.test(part))) return undefined
  return `'${root}' is not a valid cgroup name; use letters, digits, '.', '_' and '-', with '/' between levels`
}

function readCapabilities(json: unknown): readonly string[] {
  const list = (json as { capabilities?: unknown } | null)?.capabilities
  if (!Array.isArray(list))
    throw new UserError('invalid_value', 'the list `capabilities` is missing')
  for (const name of list) {
    if (!CAPABILITIES.includes(name)) {
      throw new UserError('invalid_value', `unknown capability '${name}'`)
    }
  }
  return list
}

/** A device file, and the allowed access as letters of `rwm`: read, write, mknod. */
interface AllowedDevice {
  readonly path: string
  readonly access: string
}

function readDevices(json: unknown): readonly AllowedDevice[] {
  const list = (json as { allowed_devices?: unknown } | null)?.allowed_devices
  if (!Array.isArray(list))
    throw new UserError('invalid_value', 'the list `allowed_devices` is missing')
  return list.map((entry: { device?: { path?: unknown }; access?: Record<string, unknown> }) => {
    const path = entry?.device?.path
    if (typeof path !== 'string') throw new UserError('invalid_value', 'a device has no path')
    const { read, write, mknod } = entry.access ?? {}
    const access = `${read === true ? 'r' : ''}${write === true ? 'w' : ''}${mknod === true ? 'm' : ''}`
    if (access === '')
      throw new UserError(
        'invalid_value',
        `the device '${path}' needs at least one of read, write and mknod access`,
      )
    return { path, access }
  })
}
