// The updates of one task on their way to its scheduler: in order, one in flight, none twice. Retry timers and checkpoints are in
// task-status-update-manager.ts.

import type { StatusUpdate } from '../../messages/agent-registration.ts'
import { isTerminal } from '../../messages/status.ts'

/** The first pause before an update is sent again; as in Mesos. */
export const STATUS_UPDATE_RETRY_MIN_MS = 10_000
/** The pause doubles up to this. */
export const STATUS_UPDATE_RETRY_MAX_MS = 600_000

/** The pause that follows a pause of `ms`. */
export function nextRetryMs(ms: number): number {
  return Math.min(ms * 2, STATUS_UPDATE_RETRY_MAX_MS)
}

/**
 * How many acknowledged updates a stream remembers, to detect duplicates. A task may report for years, but a duplicate comes soon: an
 * executor repeats only updates that the agent has not confirmed.
 */
const REMEMBERED = 1_000

/**
 * How many updates wait at most. A scheduler may be away for days while an executor reports each second. When it is back it needs
 * the latest updates and the task's end, not each step in between.
 */
export const MAX_WAITING = 1_000

/** `first`: the update is to be sent now. `queued`: it waits for its turn. `duplicate`, `late`: it is dropped. */
export type UpdateOutcome = 'first' | 'queued' | 'duplicate' | 'late'

/**
 * `next`: another update is to be sent now. `idle`: no update waits. `closed`: the terminal update is acknowledged, and the stream
 * is over. `duplicate`: the update was acknowledged before. `unexpected`: the update is not the one in flight.
 */
export type AcknowledgementOutcome = 'next' | 'idle' | 'closed' | 'duplicate' | 'unexpected'

/** An update that has the uuid by which it is acknowledged. */
export type AcknowledgeableUpdate = StatusUpdate & { readonly uuid: string }

export class StatusUpdateStream {
  readonly frameworkId: string
  readonly taskId: string
  /** Updates that are not acknowledged, in order. The first one is in flight. */
  readonly #pending: AcknowledgeableUpdate[] = []
  readonly #received = new Set<string>()
  readonly #acknowledged = new Set<string>()
  #sawTerminal = false

  constructor(frameworkId: string, taskId: string) {
    this.frameworkId = frameworkId
    this.taskId = taskId
  }

  /** The update in flight. */
  get head(): AcknowledgeableUpdate | undefined {
    return this.#pending[0]
  }

  /** Takes an update from the executor or the agent. An update after the terminal one is `late`: a task ends once. */
  update(update: AcknowledgeableUpdate): UpdateOutcome {
    if (this.#received.has(update.uuid)) return 'duplicate'
    if (this.#sawTerminal) return 'late'
    this.#received.add(update.uuid)
    this.#sawTerminal = isTerminal(update.status.state)
    if (this.#pending.push(update) === 1) return 'first'
    // The second oldest update is dropped, not the one in flight, whose acknowledgement may be on its way.
    if (this.#pending.length > MAX_WAITING) {
      const [skipped] = this.#pending.splice(1, 1)
      this.#received.delete(skipped!.uuid)
    }
    return 'queued'
  }

  /** Takes the scheduler's acknowledgement. Only the update in flight can be acknowledged. */
  acknowledge(uuid: string): AcknowledgementOutcome {
    if (this.#acknowledged.has(uuid)) return 'duplicate'
    const head = this.#pending[0]
    if (head?.uuid !== uuid) return 'unexpected'
    this.#acknowledged.add(uuid)
    this.#pending.shift()
    if (this.#acknowledged.size > REMEMBERED) this.#forgetOldest()
    if (isTerminal(head.status.state)) return 'closed'
    return this.#pending.length > 0 ? 'next' : 'idle'
  }

  #forgetOldest(): void {
    const [oldest] = this.#acknowledged
    this.#acknowledged.delete(oldest!)
    this.#received.delete(oldest!)
  }
}

/** A record of updates and acknowledgements that survives the agent. */
export interface StatusUpdateStore {
  /** Returns undefined for a task whose updates are not checkpointed. */
  update(update: AcknowledgeableUpdate): Promise<void> | undefined
  acknowledgement(frameworkId: string, taskId: string, uuid: string): Promise<void> | undefined
}
