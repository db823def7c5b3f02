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
import type { MasterContext } from '../books/context.ts'
import type { AgentRecord } from '../books/state.ts'
import { launch, launchGroup } from '../tasks/launch.ts'
import { prefixed } from '../validation/framework.ts'
import { validateOperation } from '../validation/operation.ts'
import { allocatedTo, isFor } from '../validation/resources.ts'
import { type Holder, perform, whyNotPerformed } from './perform.ts'
import { dropOperation } from './reconcile.ts'
import { inUse, takeBackShared } from './use.ts'

export class Hand {
  readonly #m: MasterContext
  readonly #agent: AgentRecord
  readonly #holder: Holder
  readonly #offered: Resources
  #left: Resources
  /** Shared volumes that were offered. Any number of tasks may use them. */
  #shared: Resources
  /** Volumes that were grown or shrunk. */
  #resized = Resources.empty
  #isUsed = false

  constructor(
    m: MasterContext,
    { agent, ...holder }: Holder & { readonly agent: AgentRecord },
    offered: Resources,
  ) {
    this.#m = m
    this.#agent = agent
    this.#holder = holder
    this.#offered = offered
    this.#left = offered
    this.#shared = offered.shared()
  }

  play(operation: OfferOperation): void {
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
  rest(): { readonly converted: Resources; readonly unused: Resources; readonly isUsed: boolean } {
    const converted = this.#left.subtract(this.#offered)
    return {
      converted: converted.add(this.#resized),
      unused: this.#left.subtract(converted),
      isUsed: this.#isUsed,
    }
  }

  /** Runs a launch. `run` returns the resources that it did not use. */
  #use(run: (available: Resources) => Resources): void {
    const missing = this.#shared.subtract(this.#left)
    const available = this.#left.add(missing)
    const taken = available.subtract(run(available))
    if (taken.isEmpty) return
    const { framework, role } = this.#holder
    const again = taken.subtract(this.#left)
    const own = taken.subtract(again)
    this.#left = this.#left.subtract(own)
    this.#isUsed = true
    this.#m.allocator.used(framework.id, this.#agent.id, role, own)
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
    if (!agent.performs) {
      return whyNotPerformed(agent, given.type)
    }
    const operation = mapResources(given, resource => allocatedTo(role, [resource])[0]!)
    const where = `; on agent ${agent.id} at ${agent.pid} (${agent.info.hostname})`
    const setting = { total: agent.total, used: inUse(m, agent), framework: framework.info }
    const why = validateOperation(operation, setting)
    if (why !== undefined) return why + where
    const conversion = convert(operation)
    if ('error' in conversion) return conversion.error
    const { from, to } = conversion
    const next = applied(this.#left, operation)
    const isResized = operation.type === 'GROW_VOLUME' || operation.type === 'SHRINK_VOLUME'
    const isOwn = isFor(role, resourcesIn(operation))
    if ('error' in next || !isOwn) {
      const wanted = isOwn ? from.allocate(role) : Resources.of(resourcesIn(operation))
      const text = `${describe(this.#left.allocate(role))} does not contain ${describe(wanted)}`
      return isResized ? `Invalid ${operation.type} operation: ${text}` : text
    }
    takeBackShared(m, agent, from)
    perform(m, agent, operation, conversion, this.#holder)
    this.#shared = this.#shared.subtract(from).add(to.shared())
    if (isResized) {
      this.#left = this.#left.subtract(from)
      this.#resized = this.#resized.add(to)
    } else this.#left = next
    this.#isUsed = true
    return undefined
  }
}
