// cgroups/pids, cgroups/cpuset and cgroups/blkio: isolators that do little more than put a container into a cgroup.

import type { Cgroups } from '../spec/cgroups.ts'
import type { Isolator } from './isolator.ts'

/** Limits the number of a container's processes and threads. Nothing else confines a fork bomb to its container. */
export function pidsIsolator(cgroups: Cgroups, max: number): Isolator {
  return {
    name: 'cgroups/pids',
    controllers: ['pids'],
    prepare: ({ containerId }) => cgroups.of(containerId, 'pids').write('pids.max', String(max)),
    usage: async (containerId, _pid, statistics) => {
      statistics.threads = Number(await cgroups.of(containerId, 'pids').read('pids.current'))
    },
  }
}

/** A container gets all CPUs and memory nodes of the cgroup above its own. */
export const cpusetIsolator: Isolator = {
  name: 'cgroups/cpuset',
  controllers: ['cpuset'],
  prepare: () => {},
}

/** Counts the bytes that a container reads from disks and writes to them. */
export function blkioIsolator(cgroups: Cgroups): Isolator {
  const controller = cgroups.version === 1 ? 'blkio' : 'io'
  return {
    name: 'cgroups/blkio',
    controllers: [controller],
    prepare: () => {},
    usage: async (containerId, _pid, statistics) => {
      const cgroup = cgroups.of(containerId, controller)
      statistics.blkio_statistics =
        cgroups.version === 1
          ? serviceBytes(await cgroup.read('blkio.throttle.io_service_bytes'))
          : ioStat(await cgroup.read('io.stat'))
    },
  }
}

/** Reads lines of the form `8:0 Read 4096`. The last line, a total, names no device. */
export function serviceBytes(text: string): { read_bytes: number; write_bytes: number } {
  const sums = { read_bytes: 0, write_bytes: 0 }
  for (const line of text.split('\n')) {
    const [, kind, bytes] = line.split(' ')
    if (kind === 'Read') sums.read_bytes += Number(bytes)
    else if (kind === 'Write') sums.write_bytes += Number(bytes)
  }
  return sums
}

/** Reads lines of the form `8:0 rbytes=4096 wbytes=0 …`. */
export function ioStat(text: string): { read_bytes: number; write_bytes: number } {
  const sums = { read_bytes: 0, write_bytes: 0 }
  for (const [, kind, bytes] of text.matchAll(/\b([rw])bytes=(\d+)/g)) {
    sums[kind === 'r' ? 'read_bytes' : 'write_bytes'] += Number(bytes)
  }
  return sums
}
