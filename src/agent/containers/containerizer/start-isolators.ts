// Creates the isolators of `--isolation`.

import { UserError } from '../../../base/errors.ts'
import type { Ranges } from '../../../resources/ranges.ts'
import { ownCapabilities } from '../../machine/capabilities.ts'
import { deviceName } from '../../machine/devices.ts'
import { machinePaths, machinePathsWith } from '../../machine/disk/machine-paths.ts'
import { devicesPath, secretsDir } from '../../machine/disk/paths.ts'
import { measureDisk } from '../../machine/disk/sandbox-sizes.ts'
import { SessionUsage } from '../../machine/processes/session-usage.ts'
import { systemSockets } from '../../machine/processes/sockets.ts'
import { findProgram } from '../../machine/programs.ts'
import { largestOf } from '../../machine/processes/largest.ts'
import { dockerRuntimeIsolator } from '../images/isolator.ts'
import { cpuIsolator } from '../isolators/cgroups-cpu.ts'
import { devicesIsolator } from '../isolators/cgroups-devices.ts'
import { memoryIsolator } from '../isolators/cgroups-mem.ts'
import {
  blkioIsolator,
  cpusetIsolator,
  pidsIsolator,
} from '../isolators/cgroups-pids-cpuset-blkio.ts'
import { diskIsolator } from '../isolators/disk-du.ts'
import { filesystemIsolator, volumeIsolator } from '../isolators/filesystem-and-volumes.ts'
import { gpuIsolator } from '../isolators/gpu-nvidia.ts'
import type { Isolator } from '../isolators/isolator.ts'
import { ipcIsolator, mountIsolator, pidIsolator } from '../isolators/namespaces.ts'
import { portsIsolator } from '../isolators/network-ports.ts'
import { posixCpuIsolator, posixMemoryIsolator } from '../isolators/posix-usage.ts'
import { capabilitiesIsolator, nnpIsolator, rlimitsIsolator } from '../isolators/privileges.ts'
import { secretIsolator } from '../isolators/volume-secret.ts'
import type { CgroupTree } from '../launchers/linux/cgroup-tree.ts'
import { DeviceFiles, DevicePrograms } from '../launchers/linux/device-lists.ts'
import { cacheToolbox } from '../launchers/linux/toolbox.ts'
import { startCni } from '../networks/start.ts'
import type { DeviceLists } from '../spec/cgroups.ts'
import { ISOLATORS, type IsolatorName } from '../spec/isolation.ts'
import { directoriesIn, type IsolationFlags, readPorts } from '../spec/isolation-flags.ts'
import type { ContainerizerStart } from './start-options.ts'

type IsolatorFactory = () => Isolator | Promise<Isolator>

/** Isolators that work only under the linux launcher. */
type OnLinux = Extract<
  IsolatorName,
  `${'cgroups' | 'docker' | 'filesystem' | 'gpu' | 'namespaces' | 'network' | 'volume'}/${string}`
>

/**
 * Resolves with the isolators in their order, after each has inspected the machine. `cgroups`: the cgroups of the linux launcher, if
 * that is used. Rejects with a `UserError` if the machine lacks what an isolator needs.
 */
export async function startIsolators(
  start: ContainerizerStart & { readonly token: string },
  cgroups: CgroupTree | undefined,
): Promise<Isolator[]> {
  const factories: Partial<Record<IsolatorName, IsolatorFactory>> = {
    ...underAnyLauncher(start),
    ...(cgroups && underLinuxLauncher(start, cgroups)),
  }
  const isolators: Isolator[] = []
  for (const name of ISOLATORS) {
    if (!start.isolation.has(name)) continue
    const make = factories[name]
    if (!make) {
      throw new UserError('invalid_flags', `The isolator '${name}' needs '--launcher=linux'.`)
    }
    const isolator = await make()
    const missing = isolator.controllers?.find(controller => !cgroups?.has(controller))
    if (missing !== undefined) throw noController(name, missing, start.flags.cgroups_hierarchy)
    await isolator.recover?.()
    isolators.push(isolator)
  }
  return isolators
}

function underAnyLauncher({
  flags,
  clock,
  log,
}: ContainerizerStart): Record<Exclude<IsolatorName, OnLinux>, IsolatorFactory> {
  const sessions = new SessionUsage()
  return {
    'posix/cpu': () => posixCpuIsolator(sessions),
    'posix/mem': () => posixMemoryIsolator(sessions),
    'disk/du': () =>
      diskIsolator({
        measure: measureDisk(findProgram('du', 'disk/du'), findProgram('nice', 'disk/du')),
        enforces: flags.enforce_container_disk_quota,
        intervalMs: flags.container_disk_watch_interval,
        clock,
        log,
      }),
    'posix/rlimits': () => rlimitsIsolator(findProgram('prlimit', 'posix/rlimits')),
    'linux/capabilities': () =>
      capabilitiesIsolator({
        setpriv: findProgram('setpriv', 'linux/capabilities'),
        effective: flags.effective_capabilities,
        bounding: flags.bounding_capabilities,
        own: ownCapabilities,
      }),
    'linux/nnp': () => nnpIsolator(findProgram('setpriv', 'linux/nnp')),
  }
}

function underLinuxLauncher(
  start: ContainerizerStart & { readonly token: string },
  cgroups: CgroupTree,
): Record<OnLinux, IsolatorFactory> {
  const { flags, runtimeDir, machineBytes, ports, gpus, clock, log } = start
  const lists = (): DeviceLists =>
    cgroups.version === 1
      ? new DeviceFiles(cgroups)
      : new DevicePrograms({
          bpftool: findProgram('bpftool', 'cgroups/devices'),
          groupOf: containerId => cgroups.directories(containerId, [])[0]!,
          recordOf: containerId => devicesPath(runtimeDir, containerId),
        })
  return {
    'filesystem/linux': async () =>
      filesystemIsolator({
        toolbox: await cacheToolbox(runtimeDir, gpus ? [...gpus.devices, ...gpus.control] : []),
        sandboxDirectory: flags.sandbox_directory,
      }),
    'docker/runtime': () => dockerRuntimeIsolator(flags.docker_ignore_runtime),
    'volume/sandbox_path': () => volumeIsolator('sandbox_path', machinePaths),
    'volume/host_path': () =>
      volumeIsolator(
        'host_path',
        machinePathsWith(directoriesIn(flags.host_path_volume_force_creation ?? '')),
      ),
    'volume/secret': () => secretIsolator(secretsDir(runtimeDir), machinePaths),
    'network/cni': () => startCni({ ...start, workDir: start.workDir }),
    'network/ports': () =>
      portsIsolator({
        sockets: systemSockets,
        members: containerId => cgroups.members(containerId),
        checked: checkedPorts(flags, ports),
        enforces: flags.enforce_container_ports,
        intervalMs: flags.container_ports_watch_interval,
        clock,
        log,
      }),
    'namespaces/mnt': () => mountIsolator,
    'namespaces/pid': () => pidIsolator(flags.disallow_sharing_agent_pid_namespace),
    'namespaces/ipc': () =>
      ipcIsolator({
        forbidsSharing: flags.disallow_sharing_agent_ipc_namespace,
        shmBytes: flags.default_container_shm_size,
      }),
    'cgroups/blkio': () => blkioIsolator(cgroups),
    'cgroups/cpu': () =>
      cpuIsolator(cgroups, flags.cgroups_enable_cfs, flags.cgroups_cpu_enable_pids_and_tids_count),
    'cgroups/cpuset': () => cpusetIsolator,
    'cgroups/devices': () =>
      devicesIsolator(
        lists(),
        (flags.allowed_devices ?? []).map(
          ({ path, access }) => `${deviceName(path, '--allowed_devices')} ${access}`,
        ),
      ),
    'gpu/nvidia': () =>
      gpuIsolator({
        lists: lists(),
        gpus: gpus?.devices.map(path => deviceName(path)) ?? [],
        control: gpus?.control.map(path => deviceName(path)) ?? [],
      }),
    'cgroups/mem': () =>
      memoryIsolator({ cgroups, limitsSwap: flags.cgroups_limit_swap, machineBytes, largestOf }),
    'cgroups/pids': () => pidsIsolator(cgroups, flags.cgroups_pids_max),
  }
}

/** Ports that network/ports checks; undefined: all. */
function checkedPorts(flags: IsolationFlags, offered: Ranges): Ranges | undefined {
  const { check_agent_port_range_only, container_ports_isolated_range: text } = flags
  if (check_agent_port_range_only) return offered
  return text === undefined ? undefined : readPorts(text)
}

function noController(isolator: string, controller: string, hierarchy: string): UserError {
  return new UserError(
    'not_found',
    `The isolator '${isolator}' needs the cgroup controller '${controller}', which is not available at '${hierarchy}'.`,
    { hint: "Remove it from '--isolation', or set another '--cgroups_hierarchy'." },
  )
}
