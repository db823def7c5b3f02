// gpu/nvidia: each GPU belongs to one container at a time. The container may open the device files of its GPUs, but not those of other
// GPUs. The device list of its cgroup (cgroups/devices) enforces that.

import { UserError } from '../../../base/errors.ts'
import type { DeviceLists } from '../spec/cgroups.ts'
import type { Isolator } from './isolator.ts'

export interface GpuIsolatorOptions {
  readonly lists: DeviceLists
  /** The GPUs, as the devices controller names them: `c 195:0`. */
  readonly gpus: readonly string[]
  /** Control devices, which every container with a GPU needs as well. */
  readonly control: readonly string[]
}

const entryOf = (device: string): string => `${device} rw`

export function gpuIsolator({ lists, gpus, control }: GpuIsolatorOptions): Isolator {
  /** The GPUs that each container has, by container id. */
  const allocated = new Map<string, readonly string[]>()

  const allocate = async (containerId: string, requested: number): Promise<void> => {
    const has = allocated.get(containerId) ?? []
    if (requested === has.length) return
    const others = new Set([...allocated.values()].flat())
    const free = gpus.filter(gpu => !others.has(gpu))
    const more = free.slice(0, Math.max(0, requested - has.length))
    if (has.length + more.length < requested) {
      throw new UserError(
        'unavailable',
        `the container requests ${requested} GPUs, but only ${has.length + free.length} are free`,
      )
    }
    const opened = has.length === 0 ? [...control, ...more] : more
    // Concurrent launches must get neither the new GPUs, nor the old ones before they are denied.
    allocated.set(containerId, [...has, ...more])
    await lists.change(containerId, opened.map(entryOf), has.slice(requested).map(entryOf))
    if (allocated.has(containerId))
      allocated.set(containerId, [...has.slice(0, requested), ...more])
  }

  return {
    name: 'gpu/nvidia',
    controllers: lists.controllers,
    prepare: ({ containerId, resources }) => allocate(containerId, resources.gpus ?? 0),
    // The kernel remembers which GPUs the container was given.
    replan: async ({ containerId, resources }) => {
      if (!resources.gpus) return
      const allowed = await lists.allowed(containerId)
      allocated.set(
        containerId,
        gpus.filter(gpu => allowed.includes(entryOf(gpu))),
      )
    },
    update: (containerId, { gpus: requested = 0 }) => allocate(containerId, requested),
    cleanup: containerId => void allocated.delete(containerId),
  }
}
