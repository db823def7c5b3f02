// cgroups/mem: how much memory a container may have. When memory is scarce, the kernel reclaims it first from containers above their
// request. Above its limit, the kernel kills processes of the container. The agent then kills the rest of the container.

import { largestPart } from '../../../messages/largest-processes.ts'
import { type Cgroup, type Cgroups, keyed } from '../spec/cgroups.ts'
import { memoryBytes, oomScoreAdj } from '../spec/cgroup-values.ts'
import type { Amounts } from '../spec/container.ts'
import type { Limitation } from '../spec/usage.ts'
import type { Isolator } from './isolator.ts'

const MB = 2 ** 20

/**
 * Files of v2 that count the processes killed in a container itself, without those of containers inside of it. The count is in the
 * leaf's file as soon as there is a container inside.
 */
const OWN_EVENTS = ['memory.events.local', 'leaf/memory.events.local']

/** A container that uses this share of its memory limit may soon run out of memory. */
const NEARLY = 0.8

/** Names of the files by version of control groups, and the word for "no limit". */
const FILES = {
  1: {
    soft: 'memory.soft_limit_in_bytes',
    hard: 'memory.limit_in_bytes',
    usage: 'memory.usage_in_bytes',
    peak: 'memory.max_usage_in_bytes',
    events: 'memory.oom_control',
    processes: 'cgroup.procs',
    own: 'total_rss',
    none: '-1',
  },
  2: {
    soft: 'memory.low',
    hard: 'memory.max',
    usage: 'memory.current',
    peak: 'memory.peak',
    events: 'memory.events',
    processes: 'leaf/cgroup.procs',
    own: 'anon',
    none: 'max',
  },
} as const

export interface MemoryIsolatorOptions {
  readonly cgroups: Cgroups
  /** `--cgroups_limit_swap`: the limit is for memory and swap together. Absent: it is for memory only. */
  readonly limitsSwap?: boolean
  readonly machineBytes: number
  /** Names the largest of these processes, with their sizes. Absent: messages about exceeded limits list no processes. */
  readonly largestOf?: (pids: readonly string[]) => string
}

export function memoryIsolator({
  cgroups,
  limitsSwap,
  machineBytes,
  largestOf,
}: MemoryIsolatorOptions): Isolator {
  const files = FILES[cgroups.version]
  /** The largest processes of each container when it last had nearly all of its memory. A killed process cannot be measured any more. */
  const largest = new Map<string, string>()
  const look = (id: string, cgroup: Cgroup): void => {
    const nearly = bytesIn(cgroup.measure(files.hard)) * NEARLY
    // The usage includes the page cache, which the kernel reclaims when processes need memory. So the processes' own memory is checked as well.
    if (Number(cgroup.measure(files.usage)) < nearly) return
    if ((keyed(cgroup.measure('memory.stat'), files.own) ?? 0) < nearly) return
    const pids = textOf(cgroup, files.processes).split('\n').filter(Boolean)
    const found = largestOf?.(pids) ?? ''
    if (found !== '') largest.set(id, found)
  }
  const text = (bytes: number): string => (Number.isFinite(bytes) ? String(bytes) : files.none)
  const limitSwap = (cgroup: Cgroup, hard: number): void => {
    if (!limitsSwap) return
    if (cgroups.version === 1) cgroup.write('memory.memsw.limit_in_bytes', text(hard))
    else cgroup.write('memory.swap.max', '0')
  }
  /** A limit is only raised. If it were set below what the container uses, the kernel would kill processes at once. */
  const set = (id: string, { memMb }: Amounts, limits: Partial<Amounts>): void => {
    const cgroup = cgroups.of(id, 'memory')
    cgroup.write(files.soft, text(memoryBytes(memMb)))
    const hard = memoryBytes(limits.memMb ?? memMb)
    const before = bytesIn(cgroup.read(files.hard))
    if (hard <= before) return
    // The limit of memory and swap is raised first: the kernel does not allow it to be below the limit of memory alone.
    limitSwap(cgroup, hard)
    cgroup.write(files.hard, text(hard))
  }
  return {
    name: 'cgroups/mem',
    controllers: ['memory'],
    prepare: ({ containerId, resources, limits }, plan) => {
      const cgroup = cgroups.of(containerId, 'memory')
      const request = memoryBytes(resources.memMb)
      const hard = memoryBytes(limits.memMb ?? resources.memMb)
      cgroup.write(files.soft, text(request))
      cgroup.write(files.hard, text(hard))
      limitSwap(cgroup, hard)
      if (hard > request) plan.oomScoreAdj = oomScoreAdj(request, machineBytes)
    },
    update: set,
    usage: (id, _pid, statistics) => {
      const cgroup = cgroups.of(id, 'memory')
      const stat = cgroup.measure('memory.stat')
      const isV1 = cgroups.version === 1
      statistics.mem_total_bytes = Number(cgroup.measure(files.usage))
      statistics.mem_rss_bytes = keyed(stat, files.own) ?? 0
      statistics.mem_cache_bytes = keyed(stat, isV1 ? 'total_cache' : 'file') ?? 0
      statistics.mem_mapped_file_bytes =
        keyed(stat, isV1 ? 'total_mapped_file' : 'file_mapped') ?? 0
      const [hard, soft] = [files.hard, files.soft].map(file => bytesIn(cgroup.measure(file)))
      if (Number.isFinite(hard)) statistics.mem_limit_bytes = hard!
      if (Number.isFinite(soft)) statistics.mem_soft_limit_bytes = soft!
    },
    limitation: id => {
      const cgroup = cgroups.of(id, 'memory')
      if (!hasKills(cgroup.measure(files.events))) {
        look(id, cgroup)
        return undefined
      }
      const isOwn = cgroups.version === 1 || OWN_EVENTS.some(file => hasKills(textOf(cgroup, file)))
      return isOwn ? exceeded(cgroup, files, largest.get(id)) : undefined
    },
    cleanup: id => void largest.delete(id),
  }
}

const hasKills = (events: string): boolean => (keyed(events, 'oom_kill') ?? 0) > 0

/** The text of a file; empty if the group does not have it. Without a container inside, the leaf has no `memory.events.local`. */
function textOf(cgroup: Cgroup, file: string): string {
  try {
    return cgroup.read(file)
  } catch {
    return ''
  }
}

function exceeded(
  cgroup: Cgroup,
  files: (typeof FILES)[1 | 2],
  largest: string | undefined,
): Limitation {
  const limit = bytesIn(cgroup.read(files.hard))
  const used = peakOf(cgroup, files)
  const statistics = cgroup.read('memory.stat')
  const processes = largest === undefined ? '' : largestPart(largest)
  const requested = Number.isFinite(limit) ? inMb(limit) : 'unlimited'
  return {
    reason: 'REASON_CONTAINER_LIMITATION_MEMORY',
    message: `Memory limit exceeded: Requested: ${requested} Maximum Used: ${inMb(used)}\n\nMEMORY STATISTICS: \n${statistics}${processes}`,
    resources: [{ name: 'mem', type: 'SCALAR', scalar: { value: Math.round(used / MB) } }],
  }
}

/** The most memory that the container had; older kernels with control groups v2 have no file for it, and tell only the current use. */
function peakOf(cgroup: Cgroup, files: (typeof FILES)[1 | 2]): number {
  try {
    return Number(cgroup.read(files.peak))
  } catch {
    return Number(cgroup.read(files.usage))
  }
}

function bytesIn(text: string): number {
  const bytes = text.trim() === 'max' ? Number.POSITIVE_INFINITY : Number(text)
  // v1 has no word for "no limit": it shows the largest multiple of a page.
  return bytes >= 2 ** 62 ? Number.POSITIVE_INFINITY : bytes
}

const inMb = (bytes: number): string => `${Math.round(bytes / MB)}MB`
