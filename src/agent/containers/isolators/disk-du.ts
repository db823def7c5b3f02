// disk/du: measures how much of the disk a container's sandbox takes, and compares that with the disk that the container requested.
//
// One du(1) measures many sandboxes, periodically. A size is up to one interval old, as in Mesos. What a container writes outside its
// sandbox is not counted. The sandboxes of nested containers also count towards their parents. Persistent volumes have
// their own quotas, unless they are whole disks.

import { messageOf } from '../../../base/errors.ts'
import type { Clock } from '../../../actors/clock.ts'
import type { Logger } from '../../../base/log.ts'
import type { MeasureDisk } from '../../machine/disk/sandbox-sizes.ts'
import type { Limitation } from '../spec/usage.ts'
import type { Isolator } from './isolator.ts'
import { JOINED } from '../spec/processes.ts'
import { PeriodicCheck } from './periodic-check.ts'

export interface DiskIsolatorOptions {
  readonly measure: MeasureDisk
  /** `--enforce_container_disk_quota`. */
  readonly enforces: boolean
  readonly intervalMs: number
  readonly clock: Pick<Clock, 'delay'>
  readonly log: Logger
}

interface Watched {
  readonly sandbox: string
  quotaBytes: number
  /** Size of the sandbox; undefined until it has been measured. */
  ownBytes: number | undefined
  /** Size of the sandbox plus the sandboxes of the containers inside. */
  usedBytes: number | undefined
  readonly volumes: readonly Measured[]
}

interface Measured {
  readonly path: string
  readonly quotaBytes: number
  usedBytes: number
}

/** How many sandboxes one du measures. */
const BATCH_SIZE = 500
const MB = 2 ** 20

export function diskIsolator(options: DiskIsolatorOptions): Isolator {
  const { measure, enforces, intervalMs, clock, log } = options
  const watched = new Map<string, Watched>()

  const check = async (): Promise<void> => {
    const volumes = [...watched.values()].flatMap(one => one.volumes)
    const sandboxes = [...watched.values()].map(({ sandbox }) => sandbox)
    const directories = [...new Set([...sandboxes, ...volumes.map(({ path }) => path)])]
    for (let at = 0; at < directories.length; at += BATCH_SIZE) {
      try {
        const sizes = await measure(directories.slice(at, at + BATCH_SIZE))
        for (const one of watched.values()) one.ownBytes = sizes.get(one.sandbox) ?? one.ownBytes
        for (const volume of volumes) volume.usedBytes = sizes.get(volume.path) ?? volume.usedBytes
      } catch (error) {
        log.warn({ error: messageOf(error) }, 'failed to measure the disk usage of sandboxes')
      }
    }
    for (const one of watched.values()) one.usedBytes = one.ownBytes
    for (const [id, { ownBytes = 0 }] of watched) {
      for (const host of ancestorsOf(id)) {
        const one = watched.get(host)
        if (one) one.usedBytes = (one.usedBytes ?? 0) + ownBytes
      }
    }
  }

  const periodic = new PeriodicCheck(clock, intervalMs, check, () => watched.size > 0)
  const quotaOf = ({ diskMb = 0 }: { readonly diskMb?: number }): number => diskMb * MB
  return {
    name: 'disk/du',
    prepare: ({ containerId, resources, sandbox, volumes = [] }) => {
      const quotaBytes = quotaOf(resources)
      const unmeasured = { ownBytes: undefined, usedBytes: undefined }
      const bounded = volumes.filter(({ isWholeDisk }) => !isWholeDisk)
      watched.set(containerId, {
        sandbox,
        quotaBytes,
        ...unmeasured,
        volumes: bounded.map(({ path, sizeMb }) => ({
          path,
          quotaBytes: sizeMb * MB,
          usedBytes: 0,
        })),
      })
      periodic.begin()
    },
    update: (containerId, resources) => {
      const one = watched.get(containerId)
      if (one) one.quotaBytes = quotaOf(resources)
    },
    usage: (containerId, _pid, statistics) => {
      const { quotaBytes = 0, usedBytes } = watched.get(containerId) ?? {}
      if (usedBytes !== undefined) statistics.disk_used_bytes = usedBytes
      if (quotaBytes > 0) statistics.disk_limit_bytes = quotaBytes
    },
    limitation: containerId => {
      const { quotaBytes = 0, usedBytes = 0, volumes = [] } = watched.get(containerId) ?? {}
      if (!enforces) return undefined
      const full = volumes.find(volume => volume.usedBytes > volume.quotaBytes)
      if (full) return exceeded(full.usedBytes, full.quotaBytes)
      // A container that requested no disk has no limit.
      return quotaBytes === 0 || usedBytes <= quotaBytes
        ? undefined
        : exceeded(usedBytes, quotaBytes)
    },
    cleanup: containerId => void watched.delete(containerId),
  }
}

/** The ids of a nested container's ancestors, which are prefixes of its own id. */
function* ancestorsOf(containerId: string): IterableIterator<string> {
  for (
    let at = containerId.lastIndexOf(JOINED);
    at > 0;
    at = containerId.lastIndexOf(JOINED, at - 1)
  )
    yield containerId.slice(0, at)
}

function exceeded(usedBytes: number, quotaBytes: number): Limitation {
  const inMb = (bytes: number): number => Math.round(bytes / MB)
  return {
    reason: 'REASON_CONTAINER_LIMITATION_DISK',
    message: `Disk usage (${inMb(usedBytes)}MB) exceeds quota (${inMb(quotaBytes)}MB)`,
    resources: [{ name: 'disk', type: 'SCALAR', scalar: { value: inMb(usedBytes) } }],
  }
}
