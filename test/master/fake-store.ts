// The checkpointed state of a fake agent: its resources, and unacknowledged operation results.

import type { ApplyOperation } from '../../src/messages/agent-registration.ts'
import type { Operation, OperationStatus } from '../../src/messages/operation.ts'
import { applied } from '../../src/resources/conversions.ts'
import type { Resources } from '../../src/resources/resources.ts'

export class FakeStore {
  resources: Resources
  readonly operations = new Map<string, Operation>()
  /** Why the next operations fail. */
  trouble: string | undefined
  /** Operations arrive and wait. */
  waits = false
  readonly waiting: ApplyOperation[] = []
  #uuids = 0

  constructor(resources: Resources) {
    this.resources = resources
  }

  /** The result. That of an operation that came before is the same again. */
  perform({ framework_id, operation: info, uuid }: ApplyOperation): Operation {
    const known = this.operations.get(uuid)
    if (known) return known
    const next =
      this.trouble === undefined ? applied(this.resources, info) : { error: this.trouble }
    const bytes = Buffer.alloc(16, ++this.#uuids)
    bytes[6] = 0x40
    const status: OperationStatus = {
      ...(info.id && { operation_id: info.id }),
      uuid: { value: bytes.toString('base64') },
      ...('error' in next
        ? { state: 'OPERATION_FAILED', message: next.error }
        : { state: 'OPERATION_FINISHED' }),
    }
    if (!('error' in next)) this.resources = next
    const operation: Operation = {
      ...(framework_id && { framework_id }),
      info,
      latest_status: status,
      statuses: [status],
      uuid: { value: uuid },
    }
    this.operations.set(uuid, operation)
    return operation
  }
}
