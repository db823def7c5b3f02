// A replica asks the members that it knows who the members are now. Some may have been added meanwhile.

import type { Pid } from '../../actors/pid.ts'
import type { ChosenMembership } from '../../messages/log.ts'
import { type ReplicaRef, orUndefined } from '../members/network.ts'

/** The least time between two inquiries, and the longest wait for an answer. */
const DISCOVERY_INTERVAL_MS = 1_000

export interface MemberDiscoveryHost {
  /** The id of this replica's disk. */
  readonly id: () => string
  readonly nowMs: () => number
  readonly others: () => readonly ReplicaRef[]
  readonly adopt: (membership: ChosenMembership) => Promise<unknown>
  /** Called when another replica reports the same disk id. */
  readonly isCopy: (other: Pid) => void
}

export class MemberDiscovery {
  readonly #host: MemberDiscoveryHost
  #afterMs = 0

  constructor(inquirer: MemberDiscoveryHost) {
    this.#host = inquirer
  }

  make(): void {
    const { id, nowMs, others, adopt, isCopy } = this.#host
    const asked = others()
    if (asked.length === 0 || nowMs() < this.#afterMs) return
    this.#afterMs = nowMs() + DISCOVERY_INTERVAL_MS
    for (const other of asked) {
      void orUndefined(other.ask('recover', {}, { timeoutMs: DISCOVERY_INTERVAL_MS })).then(
        async answer => {
          if (answer?.status !== 'VOTING') return
          if (answer.replica === id()) isCopy(other.pid)
          else if (answer.membership) await adopt(answer.membership)
        },
      )
    }
  }
}
