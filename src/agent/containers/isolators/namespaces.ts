// namespaces/mnt, namespaces/pid and namespaces/ipc: which mounts, processes and shared memory a container sees.

import { UserError } from '../../../base/errors.ts'
import type { Isolator } from './isolator.ts'
import { inRoot } from '../spec/mount.ts'

/** The host does not see what a container mounts. The container sees what the host mounts later. */
export const mountIsolator: Isolator = {
  name: 'namespaces/mnt',
  prepare: (_container, plan) => {
    plan.namespaces.add('mount')
  },
}

/** A container sees only its own processes. When its first process ends, the kernel kills the others. */
export function pidIsolator(forbidsSharing: boolean): Isolator {
  return {
    name: 'namespaces/pid',
    prepare: ({ info }, plan) => {
      if (info?.linux_info?.share_pid_namespace !== true) {
        // The container also gets a /proc of its own, for which it needs a mount namespace.
        plan.namespaces.add('mount').add('pid')
      } else if (forbidsSharing) {
        throw new UserError(
          'not_permitted',
          "this agent does not allow containers to share the agent's pid namespace (--disallow_sharing_agent_pid_namespace)",
        )
      }
    },
  }
}

export interface IpcIsolatorOptions {
  /** `--disallow_sharing_agent_ipc_namespace`. */
  readonly forbidsSharing: boolean
  /** `--default_container_shm_size`; undefined: the kernel's default, which is half of the memory. */
  readonly shmBytes: number | undefined
}

/**
 * Gives a container its own System V IPC and POSIX message queues and, with `ipc_mode: PRIVATE`, its own /dev/shm. Without an `ipc_mode`
 * it uses the host's /dev/shm, as in Mesos.
 */
export function ipcIsolator({ forbidsSharing, shmBytes }: IpcIsolatorOptions): Isolator {
  return {
    name: 'namespaces/ipc',
    prepare: ({ info }, plan) => {
      const { ipc_mode: mode, shm_size: shmMb } = info?.linux_info ?? {}
      if (mode === 'SHARE_PARENT') {
        if (shmMb !== undefined) {
          throw new UserError('invalid_value', "'shm_size' requires the ipc_mode PRIVATE")
        }
        if (!forbidsSharing) return
        throw new UserError(
          'not_permitted',
          "this agent does not allow containers to share the agent's IPC namespace (--disallow_sharing_agent_ipc_namespace)",
        )
      }
      plan.namespaces.add('ipc')
      if (mode !== 'PRIVATE') return
      plan.namespaces.add('mount')
      const size = shmMb !== undefined ? shmMb * 2 ** 20 : shmBytes
      const options = `nosuid,nodev,mode=1777${size === undefined ? '' : `,size=${size}`}`
      plan.mounts.push({ kind: 'fs', type: 'tmpfs', options, at: inRoot('/dev/shm') })
    },
  }
}
