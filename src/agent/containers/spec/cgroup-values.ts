// The values that are written to cgroups for an amount of resources. The constants are Mesos' own (cgroups/constants.hpp,
// cgroups2/constants.hpp), so that containers of Mesos and of this agent share a host fairly.

const MB = 2 ** 20

const SHARES_PER_CPU = 1024
const MIN_SHARES = 2
const WEIGHT_PER_CPU = 100
const MIN_WEIGHT = 1
const MAX_WEIGHT = 10_000

export const CFS_PERIOD_US = 100_000
const MIN_CFS_QUOTA_US = 1_000
const MIN_MEMORY_BYTES = 32 * MB

/** Value of `cpu.shares` (v1). */
export function cpuShares(cpus: number): number {
  return Math.max(MIN_SHARES, Math.floor(cpus * SHARES_PER_CPU))
}

/** Value of `cpu.weight` (v2). */
export function cpuWeight(cpus: number): number {
  return Math.min(MAX_WEIGHT, Math.max(MIN_WEIGHT, Math.floor(cpus * WEIGHT_PER_CPU)))
}

/** Microseconds of CPU time in each period; undefined: no limit. */
export function cfsQuotaUs(cpus: number): number | undefined {
  if (cpus === Number.POSITIVE_INFINITY) return undefined
  return Math.max(MIN_CFS_QUOTA_US, Math.round(cpus * CFS_PERIOD_US))
}

/** Bytes for a request or limit in megabytes; at least 32 MB, without which no container could start. */
export function memoryBytes(megabytes: number): number {
  if (megabytes === Number.POSITIVE_INFINITY) return Number.POSITIVE_INFINITY
  return Math.max(MIN_MEMORY_BYTES, Math.round(megabytes * MB))
}

/**
 * Value of `oom_score_adj` for a container that may use more memory than it requested. When the host runs out of memory, the kernel
 * kills processes with a high value first. The smaller the request, the higher the value, as in Kubernetes and Mesos.
 */
export function oomScoreAdj(requestBytes: number, machineBytes: number): number {
  const adj = 1000 - Math.floor((1000 * requestBytes) / machineBytes)
  return Math.min(999, Math.max(3, adj))
}
