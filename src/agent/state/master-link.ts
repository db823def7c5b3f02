// The agent's knowledge of its master, and of its own attempts to be registered. Only registration/ changes it.

import type { Timer } from '../../actors/clock.ts'
import type { Pid } from '../../actors/pid.ts'
import { seconds } from '../../base/duration.ts'

export class MasterLink {
  /** The master to which requests go; undefined while the leader is unknown. */
  pid: Pid | undefined
  /** Whether `pid` came from leader detection, rather than from the operator. */
  isFound = false
  /** The master's own name for itself, where that differs from how the agent was told to find it (`localhost`). */
  alias: Pid | undefined
  /** Unique id of this agent process. A restarted agent has a new one. */
  readonly process: string
  /** Whether the agent is registered with the master. */
  isRegistered = false
  /**
   * Id of the master's last answer to a registration. The agent's next request includes the id, so that the master knows which of its
   * answers came before that request.
   */
  lastAnswer: string | undefined
  /** Attempts since the agent was last registered. */
  attempts = 0
  /** Counts all attempts. An attempt that is still running sees by this number that a later one has superseded it. */
  attemptNumber = 0
  firstAttemptAtMs = 0
  lastWarningAtMs = Number.NEGATIVE_INFINITY
  lastError: 'no answer' | 'no connection' = 'no answer'
  /** Why no leading master is found, for display; undefined if one is known. */
  trouble: () => string | undefined = () => undefined
  /** The pause before the next attempt; random jitter is added. */
  retryMs = 0
  retry: Timer | undefined
  /** Ping timeout: a master that sends no ping for this long is considered lost. */
  pingTimeoutMs = seconds(75)
  pingTimer: Timer | undefined

  constructor(first: Pid | undefined, process: string) {
    this.pid = first
    this.process = process
  }
}
