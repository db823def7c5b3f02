// The master's configuration: the values of its flags, typed and in base units, independent of the command line.

import type { DomainInfo } from '../../messages/agent.ts'
import type { PatternLimits } from '../../base/pattern/pattern.ts'
import type { Alternatives } from '../allocator/types.ts'

export interface MasterConfig {
  readonly cluster: string | undefined
  readonly agentPingTimeoutMs: number
  readonly maxAgentPingTimeouts: number
  readonly agentReregisterTimeoutMs: number
  /** How long reading the registry, and one write to it, may take. After that the process ends. */
  readonly registryFetchTimeoutMs: number
  readonly registryStoreTimeoutMs: number
  readonly registryGcIntervalMs: number
  readonly registryMaxAgentAgeMs: number
  readonly registryMaxAgentCount: number
  /** Shortest time before refused resources are offered to the same framework again. */
  readonly allocationIntervalMs: number
  /** Unanswered offers are rescinded after this time; undefined: never. */
  readonly offerTimeoutMs: number | undefined
  readonly minAllocatable: Alternatives
  readonly filterGpuResources: boolean
  /** The master's region and zone; undefined: no agent counts as remote. */
  readonly domain?: DomainInfo | undefined
  /** Limits of regular expressions in offer constraints. */
  readonly patternLimits: PatternLimits
  readonly weights: ReadonlyMap<string, number>
  /**
   * Whether resources above a role's fair share are offered as revocable to frameworks that accept
   * revocable resources.
   */
  readonly lendUnusedShares: boolean
  /** Whether frameworks may run as root. */
  readonly rootSubmissions: boolean
  readonly publishPerFrameworkMetrics: boolean
  readonly maxCompletedFrameworks: number
  readonly maxCompletedTasksPerFramework: number
  readonly maxUnreachableTasksPerFramework: number
  /** Space for the last output of failed tasks; 0: none is retained. */
  readonly keptTailsBytes: number
  /** Maximum number of subscribers to events of the operator API. */
  readonly maxOperatorStreams: number
  /** Rate limit for marking agents unreachable. Absent: no limit. */
  readonly agentRemovalRate?: { readonly count: number; readonly perMs: number } | undefined
  /** The fraction of all agents that may be lost in a failover. If more are lost, the master exits. Default: 1. */
  readonly recoveryRemovalLimit?: number
  /** Whether agents without a domain are refused. */
  readonly requiresDomain?: boolean
  /** The only roles that frameworks may have. Absent: any. */
  readonly roles?: ReadonlySet<string> | undefined
  /** Flags as `/flags` and `/state` print them. */
  readonly printable: Readonly<Record<string, string>>
}
