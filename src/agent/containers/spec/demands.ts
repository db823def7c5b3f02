// Checks the isolation that a task requests against this agent's isolators.

import type { ContainerInfo } from '../../../messages/container.ts'
import type { TaskInfo } from '../../../messages/task.ts'
import { Resources } from '../../../resources/resources.ts'
import { unionRanges } from '../../../resources/ranges.ts'
import type { Amounts } from './container.ts'
import type { Isolation, IsolatorName } from './isolation.ts'
import { whyNoVolumes } from './volumes.ts'

/** The first feature that a container asks for and no isolator provides; undefined if there is none. Completes "this agent does not support …". */
function whyNotContained(container: ContainerInfo, isolation: Isolation): string | undefined {
  const { linux_info: linux, rlimit_info: rlimits } = container
  const requested: [boolean, string, IsolatorName | undefined][] = [
    [
      (linux?.capability_info ?? linux?.bounding_capabilities ?? linux?.effective_capabilities) !==
        undefined,
      'capabilities (linux_info)',
      'linux/capabilities',
    ],
    [linux?.share_pid_namespace === false, 'pid namespaces (linux_info)', 'namespaces/pid'],
    [linux?.ipc_mode === 'PRIVATE', 'IPC namespaces (linux_info)', 'namespaces/ipc'],
    [linux?.shm_size !== undefined, 'shm_size (linux_info)', 'namespaces/ipc'],
    [linux?.seccomp !== undefined, 'seccomp profiles (linux_info)', undefined],
    [(rlimits?.rlimits ?? []).length > 0, 'resource limits (rlimit_info)', 'posix/rlimits'],
  ]
  const [, what, isolator] =
    requested.find(([is, , name]) => is && !(name !== undefined && isolation.has(name))) ?? []
  if (what === undefined) return whyNoVolumes(container, name => isolation.has(name))
  return isolator === undefined ? what : `${what} without the isolator '${isolator}'`
}

/**
 * As `whyNotContained`, for the container of a default executor. That executor has no process, so it can only have a network; its tasks
 * have containers.
 */
export function whyNotInDefaultExecutor(container: ContainerInfo): string | undefined {
  const { volumes = [], mesos, linux_info: linux, rlimit_info: rlimits, tty_info: tty } = container
  // `share_cgroups` is ignored: a default executor has no cgroups to share.
  const { share_cgroups: _, ...requested } = linux ?? {}
  const fields: [string, boolean][] = [
    ['volumes', volumes.length > 0],
    ['mesos.image', mesos?.image !== undefined],
    ['linux_info', Object.values(requested).some(value => value !== undefined)],
    ['rlimit_info', (rlimits?.rlimits ?? []).length > 0],
    ['tty_info', tty !== undefined],
  ]
  const field = fields.find(([, is]) => is)?.[0]
  return (
    field &&
    `'${field}' in the container of a default executor, which has no process of its own: set it in the containers of its tasks`
  )
}

/** Why the agent cannot enforce a task's limits; undefined if it can. */
export function whyNoLimits(limits: TaskInfo['limits'], isolation: Isolation): string | undefined {
  const needs: [string, IsolatorName][] = [
    ['cpus', 'cgroups/cpu'],
    ['mem', 'cgroups/mem'],
  ]
  for (const [name, isolator] of needs) {
    if (limits?.[name] !== undefined && !isolation.has(isolator)) {
      return `A limit of ${name} needs the isolator '${isolator}', which this agent does not use`
    }
  }
  return undefined
}

/** The disk space that a sandbox may use. Persistent volumes do not count: they have their own limits. */
const sandboxMb = (resources: Resources): number =>
  resources.filter(({ disk }) => disk?.persistence === undefined).get('disk')

/** The resources and limits of a container with these tasks in it. */
export function amountsOf(
  tasks: Iterable<Pick<TaskInfo, 'resources' | 'limits'>>,
  executor: TaskInfo['resources'] = [],
): { readonly resources: Amounts; readonly limits: Partial<Amounts> } {
  const own = Resources.of(executor)
  const resources = {
    cpus: own.get('cpus'),
    memMb: own.get('mem'),
    diskMb: sandboxMb(own),
    ports: own.ports(),
  }
  const limits = { cpus: resources.cpus, memMb: resources.memMb }
  let gpus = own.get('gpus')
  let [hasCpus, hasMem] = [false, false]
  for (const task of tasks) {
    const requested = Resources.of(task.resources)
    resources.cpus += requested.get('cpus')
    gpus += requested.get('gpus')
    resources.memMb += requested.get('mem')
    resources.diskMb += sandboxMb(requested)
    resources.ports = unionRanges(resources.ports, requested.ports())
    // If any task has a limit above its request, the container is limited to the sum of all limits. For a task without a limit, its request
    // is added.
    limits.cpus += task.limits?.['cpus']?.value ?? requested.get('cpus')
    limits.memMb += task.limits?.['mem']?.value ?? requested.get('mem')
    hasCpus ||= task.limits?.['cpus'] !== undefined
    hasMem ||= task.limits?.['mem'] !== undefined
  }
  return {
    resources: gpus > 0 ? { ...resources, gpus } : resources,
    limits: {
      ...(hasCpus && { cpus: limits.cpus }),
      ...(hasMem && { memMb: limits.memMb }),
    },
  }
}

/** As `whyNotContained`, but also checks the image. Networks are checked in network-demands.ts. */
export function whyUnsupported(container: ContainerInfo, isolation: Isolation): string | undefined {
  const { image } = container.mesos ?? {}
  if (image && !isolation.has('docker/runtime')) {
    return "container images without the isolator 'docker/runtime'"
  }
  return image?.type === 'APPC' ? 'images of type APPC' : whyNotContained(container, isolation)
}
