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

/** More than usual programs need, and too few to slow a machine down. */
const DEFAULT_PIDS_MAX = 4096

const group = 'Isolation'

export const isolationFlags = defineFlags({
  launcher: flag.choice(LAUNCHERS, {
    group,
    defaultText: 'linux for root where control groups can be used, else posix',
    help: 'How tasks are started and killed. linux: each in control groups, and in namespaces if isolators want it; no process escapes a kill. Needs root. posix: each in a session of its own, killed with all its descendants; only a process that leaves the session and clears its environment escapes.',
  }),
  isolation: flag.string({
    group,
    default: DEFAULT_ISOLATION,
    help: `Isolators, joined by commas. 'cgroups' stands for cgroups/cpu,cgroups/mem; 'cgroups/all' for all of cgroups/.`,
    example: 'cgroups/cpu,cgroups/mem,cgroups/pids,namespaces/pid',
    validate: text => {
      const parsed = parseIsolation(text)
      return typeof parsed === 'string' ? parsed : undefined
    },
  }),
  cgroups_hierarchy: flag.path({
    group,
    default: '/sys/fs/cgroup',
    help: 'Where control groups are mounted: the directory with one directory for each controller (v1), or the hierarchy itself (v2).',
  }),
  cgroups_root: flag.string({
    group,
    default: 'mesos',
    help: 'Name of the group that contains the groups of all containers.',
    validate: whyNoRoot,
  }),
  systemd_enable_support: flag.boolean({
    group,
    default: true,
    help: 'If the agent is a service of systemd, tasks run outside of the control group of that service, which is killed when the agent stops. Needs root.',
  }),
  cgroups_enable_cfs: flag.boolean({
    group,
    default: false,
    help: 'A task gets no more processor time than it requested, even if processors are idle (cgroups/cpu).',
  }),
  cgroups_cpu_enable_pids_and_tids_count: flag.boolean({
    group,
    default: false,
    help: 'Statistics have the number of processes and threads of a container (cgroups/cpu).',
  }),
  cgroups_limit_swap: flag.boolean({
    group,
    default: false,
    help: 'The limit of memory is for memory and swap together (cgroups/mem).',
  }),
  cgroups_pids_max: flag.integer({
    group,
    default: DEFAULT_PIDS_MAX,
    min: 4,
    help: 'How many processes and threads a container may have (cgroups/pids).',
  }),
  cgroups_destroy_timeout: flag.duration({
    group,
    default: 60_000,
    min: 1,
    help: "How long a container's control groups may take to be removed, until the agent gives up and logs an error.",
  }),
  allowed_devices: flag.json(readDevices, {
    group,
    help: 'Devices that containers may use in addition to the usual ones (cgroups/devices).',
    example:
      '{"allowed_devices":[{"device":{"path":"/dev/fuse"},"access":{"read":true,"write":true}}]}',
  }),
  nvidia_gpu_devices: flag.string({
    group,
    help: 'Numbers of the GPUs that the agent offers, joined by commas, as nvidia-smi lists them (gpu/nvidia).',
    defaultText: 'all that the driver shows',
    example: '0,1',
    validate: text =>
      readGpus(text) ? undefined : 'it is no list of different numbers, joined by commas',
  }),
  sandbox_directory: flag.path({
    group,
    default: '/mnt/mesos/sandbox',
    help: 'Path at which a container with its own root file system sees its sandbox (filesystem/linux).',
  }),
  host_path_volume_force_creation: flag.string({
    group,
    help: 'Directories, joined by colons. If the host path of a volume lies below one of them and does not exist, it is made, as a directory of root (volume/host_path).',
    example: '/var/lib/data:/srv',
    validate: text =>
      directoriesIn(text).every(each => each.startsWith('/'))
        ? undefined
        : 'each of them must be an absolute path',
  }),
  enforce_container_disk_quota: flag.boolean({
    group,
    default: false,
    help: 'A container whose sandbox is larger than the disk it requested is ended (disk/du).',
  }),
  container_disk_watch_interval: flag.duration({
    group,
    default: 15_000,
    min: 1,
    help: 'How often sandboxes are measured (disk/du).',
  }),
  check_task_ports: flag.boolean({
    group,
    default: true,
    help: 'Refuse to launch a task whose port is in use, and fail its HTTP and TCP checks if another process answers them.',
  }),
  enforce_container_ports: flag.boolean({
    group,
    default: false,
    help: 'A container that listens on a TCP port that it was not given is ended. Without this flag the agent only logs a warning (network/ports).',
  }),
  container_ports_watch_interval: flag.duration({
    group,
    default: 30_000,
    min: 1,
    help: 'How often the ports that containers listen on are checked (network/ports).',
  }),
  check_agent_port_range_only: flag.boolean({
    group,
    default: false,
    help: 'Check only the ports that the agent offers (network/ports).',
  }),
  container_ports_isolated_range: flag.string({
    group,
    help: 'Ports to check. Default: all, or those of --check_agent_port_range_only (network/ports).',
    example: '[31000-32000]',
    validate: whyNoPorts,
  }),
  disallow_sharing_agent_pid_namespace: flag.boolean({
    group,
    default: false,
    help: "No container may ask for the agent's pid namespace (namespaces/pid).",
  }),
  disallow_sharing_agent_ipc_namespace: flag.boolean({
    group,
    default: false,
    help: "No container may ask for the agent's IPC namespace (namespaces/ipc).",
  }),
  default_container_shm_size: flag.bytes({
    group,
    help: "Size of a container's private /dev/shm if the container names none (namespaces/ipc). Default: the kernel's.",
  }),
  effective_capabilities: flag.json(readCapabilities, {
    group,
    help: 'Capabilities of containers that name none (linux/capabilities).',
    example: '{"capabilities":["NET_RAW"]}',
  }),
  bounding_capabilities: flag.json(readCapabilities, {
    group,
    aliases: ['allowed_capabilities'],
    help: 'The most capabilities that a container may have (linux/capabilities).',
    example: '{"capabilities":["NET_RAW","SYS_ADMIN"]}',
  }),
})

export type IsolationFlags = FlagValues<typeof isolationFlags>

/** Flags that belong to one isolator. */
const OF_ISOLATOR: { readonly [F in keyof IsolationFlags]?: IsolatorName } = {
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
const OF_DOCKER: ReadonlySet<string> = new Set(['cgroups_enable_cfs', 'sandbox_directory'])

/** Errors in the combination of these flags. */
export function isolationErrors(flags: IsolationFlags, hasDocker = false): string[] {
  const isolation = parseIsolation(flags.isolation)
  if (typeof isolation === 'string') return []
  const errors: string[] = []
  const why = flags.launcher && whyNotUnder(flags.launcher, isolation)
  if (why !== undefined) errors.push(`Flag '--isolation': ${why}.`)
  for (const [name, isolator] of Object.entries(OF_ISOLATOR)) {
    const key = name as keyof IsolationFlags
    if (flags[key] === isolationFlags[key].default || isolation.has(isolator)) continue
    if (hasDocker && OF_DOCKER.has(name)) continue
    errors.push(`Flag '--${name}' is for the isolator '${isolator}', which --isolation has not.`)
  }
  if (flags.check_agent_port_range_only && flags.container_ports_isolated_range !== undefined) {
    errors.push(
      "Flags '--check_agent_port_range_only' and '--container_ports_isolated_range' both say which ports are looked at: give one.",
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

function whyNoPorts(text: string): string | undefined {
  try {
    return readPorts(text).length > 0 ? undefined : 'there is no port in it'
  } catch (error) {
    return messageOf(error)
  }
}

function whyNoRoot(root: string): string | undefined {
  const parts = root.split('/')
  if (parts.every(part => /^[\w.-]+$/.test(part) && !/^\.+$/.test(part))) return undefined
  return `'${root}' is not the name of a group; letters, digits, '.', '_', '-' and '/' between names make one`
}

function readCapabilities(json: unknown): readonly string[] {
  const list = (json as { capabilities?: unknown } | null)?.capabilities
  if (!Array.isArray(list)) throw new UserError('invalid_value', 'it has no list `capabilities`')
  for (const name of list) {
    if (!CAPABILITIES.includes(name)) {
      throw new UserError('invalid_value', `'${name}' is no capability that is known`)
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
  if (!Array.isArray(list)) throw new UserError('invalid_value', 'it has no list `allowed_devices`')
  return list.map((entry: { device?: { path?: unknown }; access?: Record<string, unknown> }) => {
    const path = entry?.device?.path
    if (typeof path !== 'string') throw new UserError('invalid_value', 'a device has no path')
    const { read, write, mknod } = entry.access ?? {}
    const access = `${read === true ? 'r' : ''}${write === true ? 'w' : ''}${mknod === true ? 'm' : ''}`
    if (access === '') throw new UserError('invalid_value', `'${path}' is allowed no access`)
    return { path, access }
  })
}
