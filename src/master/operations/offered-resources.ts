// The resources of the offers in one ACCEPT call, while its operations are applied in order.
//
// RESERVE, UNRESERVE, CREATE and DESTROY take effect immediately, so later operations of the call
// may use the result. A grown or shrunk volume is offered again with its new size afterwards, as in
// Mesos.

import type { OfferOperation } from '../../messages/operation.ts'
import { applied, convert, mapResources, resourcesIn } from '../../resources/conversions.ts'
import { describe } from '../../resources/format.ts'
import { Resources } from '../../resources/resources.ts'
import { validateResources } from '../../resources/validate.ts'
import type { MasterContext } from '../state/context.ts'
import type { AgentRecord } from '../state/records.ts'
import { launch, launchGroup } from '../tasks/launch.ts'
import { prefixed } from '../validation/framework.ts'
import { validateOperation } from '../validation/operation.ts'
import { allocatedTo, isFor } from '../validation/resources.ts'
import { type OfferHolder, perform, unsupportedOperation } from './perform.ts'
import { dropOperation } from './reconcile.ts'
import { inUse, rescindSharedOffers } from './use.ts'

export class OfferedResources {
  readonly #m: MasterContext
  readonly #agent: AgentRecord
  readonly #holder: OfferHolder
  readonly #offered: Resources
  #remaining: Resources
  /** Shared volumes that were offered. Any number of tasks may use them. */
  #shared: Resources
  /** Volumes that were grown or shrunk. */
  #resized = Resources.empty
  #isUsed = false

  constructor(
    m: MasterContext,
    { agent, ...holder }: OfferHolder & { readonly agent: AgentRecord },
    offered: Resources,
  ) {
    this.#m = m
    this.#agent = agent
    this.#holder = holder
    this.#offered = offered
    this.#remaining = offered
    this.#shared = offered.shared()
  }

  apply(operation: OfferOperation): void {
    const { framework, role } = this.#holder
    if (operation.type === 'LAUNCH') {
      for (const task of operation.launch.task_infos ?? []) {
        this.#use(available =>
          launch(this.#m, framework, this.#agent, role, available, task, operation.id?.value),
        )
      }
    } else if (operation.type === 'LAUNCH_GROUP') {
      this.#use(available =>
        launchGroup(this.#m, framework, this.#agent, role, available, operation),
      )
    } else {
      const why = this.#convert(operation)
      if (why !== undefined)
        return dropOperation(this.#m, framework, operation, why, this.#agent.id)
    }
    framework.counts.operations.add(operation.type)
  }

  /** Resources to return to the allocator: those that operations converted, and the unchanged ones. Only the latter count as refused. */
  remaining(): {
    readonly converted: Resources
    readonly unused: Resources
    readonly isUsed: boolean
  } {
    const converted = this.#remaining.subtract(this.#offered)
    return {
      converted: converted.add(this.#resized),
      unused: this.#remaining.subtract(converted),
      isUsed: this.#isUsed,
    }
  }

  /** Runs a launch. `run` returns the resources that it did not use. */
  #use(run: (available: Resources) => Resources): void {
    const missing = this.#shared.subtract(this.#remaining)
    const available = this.#remaining.add(missing)
    const taken = available.subtract(run(available))
    if (taken.isEmpty) return
    const { framework, role } = this.#holder
    const again = taken.subtract(this.#remaining)
    const own = taken.subtract(again)
    this.#remaining = this.#remaining.subtract(own)
    this.#isUsed = true
    this.#m.allocator.markUsed(framework.id, this.#agent.id, role, own)
    if (!again.isEmpty) this.#m.allocator.adopt(framework.id, this.#agent.id, role, again)
  }

  /** Returns why the operation is refused, if it is. */
  #convert(given: OfferOperation): string | undefined {
    const m = this.#m
    const agent = this.#agent
    const { framework, role } = this.#holder
    const invalid = prefixed(
      'Operation attempted with invalid resources: ',
      validateResources(resourcesIn(given)) ??
        (given.type === 'RESERVE' && given.reserve.source?.length
          ? 'Reservation updates are not yet implemented for the scheduler API.'
          : undefined),
    )
    if (invalid !== undefined) return invalid
    if (!agent.supportsOperations) {
      return unsupportedOperation(agent, given.type)
    }
    const operation = mapResources(given, resource => allocatedTo(role, [resource])[0]!)
    const where = `; on agent ${agent.id} at ${agent.pid} (${agent.info.hostname})`
    const setting = { total: agent.total, used: inUse(m, agent), framework: framework.info }
    const why = validateOperation(operation, setting)
    if (why !== undefined) return why + where
    const conversion = convert(operation)
    if ('error' in conversion) return conversion.error
    const { from, to } = conversion
    const next = applied(this.#remaining, operation)
    const isResized = operation.type === 'GROW_VOLUME' || operation.type === 'SHRINK_VOLUME'
    const isOwn = isFor(role, resourcesIn(operation))
    if ('error' in next || !isOwn) {
      const required = isOwn ? from.allocate(role) : Resources.of(resourcesIn(operation))
      const text = `${describe(this.#remaining.allocate(role))} does not contain ${describe(required)}`
      return isResized ? `Invalid ${operation.type} operation: ${text}` : text
    }
    rescindSharedOffers(m, agent, from)
    perform(m, agent, operation, conversion, this.#holder)
    this.#shared = this.#shared.subtract(from).add(to.shared())
    if (isResized) {
      this.#remaining = this.#remaining.subtract(from)
      this.#resized = this.#resized.add(to)
    } else this.#remaining = next
    this.#isUsed = true
    return undefined
  }
}
