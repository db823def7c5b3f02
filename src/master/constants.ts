// Constants of the master, some of them fixed by Mesos, with checks that they fit together.

import { assert } from '../base/assert.ts'

/** How often the file of --whitelist is read. */
export const WHITELIST_INTERVAL_MS = 5_000
/** Schedulers and subscribers consider the connection broken after several intervals without a heartbeat. */
export const HEARTBEAT_INTERVAL_MS = 15_000
export const DEFAULT_AGENT_PING_TIMEOUT_MS = 15_000
export const DEFAULT_MAX_AGENT_PING_TIMEOUTS = 5
export const DEFAULT_AGENT_REREGISTER_TIMEOUT_MS = 10 * 60_000
/** How long a new master waits for missing agents before it applies quota limits and guarantees without them. */
export const EXPECTED_AGENTS_MS = 10 * 60_000
/** How many ids of removed frameworks are remembered, the latest ones. These frameworks cannot subscribe again. */
export const MAX_REMOVED_FRAMEWORKS = 100_000
/** How long an operation's result waits for a scheduler that this master does not know, counted from the agent's return. */
export const ORPHANED_OPERATION_MS = 10 * 60_000
/** After this many operations a snapshot of the registry is written, and the log before it is truncated. */
export const OPERATIONS_PER_SNAPSHOT = 1_000
/** How often a standby master reads what the leading master has written to the registry. */
export const REGISTRY_FOLLOW_INTERVAL_MS = 1_000
/** How long after a snapshot the log before it is truncated. */
export const TRUNCATE_AFTER_MS = 5_000
/** How often the master checks whether frameworks must give resources back. It also checks after each allocation. */
export const RECLAIM_INTERVAL_MS = 5_000

assert(
  REGISTRY_FOLLOW_INTERVAL_MS < TRUNCATE_AFTER_MS,
  'standby masters must read entries before they are truncated',
)
assert(
  DEFAULT_AGENT_PING_TIMEOUT_MS * DEFAULT_MAX_AGENT_PING_TIMEOUTS <
    DEFAULT_AGENT_REREGISTER_TIMEOUT_MS,
  'the total ping timeout must be shorter than the reregistration timeout',
)
