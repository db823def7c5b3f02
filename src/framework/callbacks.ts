// Scheduler callbacks other than `offers`. Framework authors override the ones they need.

import type { MasterInfo } from '../messages/agent.ts'
import type { AgentID, ExecutorID, FrameworkID, OfferID } from '../messages/ids.ts'
import type { InverseOffer } from '../messages/offer.ts'
import type { OperationStatus } from '../messages/operation.ts'
import type { Event } from '../messages/scheduler-api.ts'
import type { TaskStatus } from '../messages/status.ts'
import { Subscriber } from './subscriber.ts'

/** An agent is gone (`agent_id` alone), or an executor has ended (`status` is its wait(2) status). */
export type FailureEvent = Extract<Event, { type: 'FAILURE' }>['failure']

export abstract class SchedulerCallbacks extends Subscriber {
  /** The master has accepted this framework. Called again after every lost connection. */
  protected subscribed(
    _frameworkId: FrameworkID,
    _master: MasterInfo | undefined,
  ): void | Promise<void> {}

  /** The connection to the master is lost. Open offers are void; tasks run on. */
  protected disconnected(): void | Promise<void> {}

  /** An offer that was not answered yet is void. */
  protected rescinded(_offerId: OfferID): void | Promise<void> {}

  /** Agents will be taken down for maintenance. An answer by `answerInverseOffers` is optional. */
  protected inverseOffers(_offers: readonly InverseOffer[]): void | Promise<void> {}

  /** The state of a task. The same status may come twice: it is repeated until its acknowledgement has arrived. */
  protected update(_status: TaskStatus): void | Promise<void> {}

  /**
   * Result of an operation that was given an id, such as RESERVE or CREATE. The same status may come twice, as in `update`. A status without `uuid`
   * comes only once.
   */
  protected operationUpdate(_status: OperationStatus): void | Promise<void> {}

  /** An executor sent bytes by `sendMessage`. Messages may be lost. */
  protected message(
    _agentId: AgentID,
    _executorId: ExecutorID,
    _data: Uint8Array,
  ): void | Promise<void> {}

  /** An agent or an executor is gone. Each of its tasks also gets a status. */
  protected failure(_event: FailureEvent): void | Promise<void> {}
}
