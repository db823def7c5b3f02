// Passes each call of a subscribed scheduler to the function that handles it.

import type { Call } from '../../messages/scheduler-api.ts'
import type { MasterContext } from '../state/context.ts'
import { frameworkMessage, shutdownExecutor } from '../tasks/executors.ts'
import { ownRoles, removeFramework } from './frameworks.ts'
import { updateFrameworkCall } from './subscriptions.ts'
import { answerInverseOffers } from '../offers/inverse-offers.ts'
import { decline } from '../offers/offers.ts'
import { accept } from '../operations/accept.ts'
import { reconcileOperations } from '../operations/reconcile.ts'
import { acknowledgeOperation } from '../operations/statuses.ts'
import type { FrameworkRecord } from '../state/records.ts'
import { acknowledge, kill, reconcile } from '../tasks/tasks.ts'

export function countCall(m: MasterContext, framework: FrameworkRecord, call: Call): void {
  m.metrics.call(call)
  framework.counts.calls.add(call.type)
}

export function subscribedCall(
  m: MasterContext,
  framework: FrameworkRecord,
  call: Exclude<Call, { type: 'SUBSCRIBE' }>,
): void {
  countCall(m, framework, call)
  switch (call.type) {
    case 'ACCEPT':
      return accept(m, framework, call.accept)
    case 'DECLINE':
      return decline(
        m,
        framework,
        call.decline.offer_ids ?? [],
        call.decline.filters?.refuse_seconds,
      )
    case 'ACKNOWLEDGE':
      return acknowledge(m, framework, call.acknowledge)
    case 'KILL':
      return kill(m, framework, call.kill)
    case 'RECONCILE':
      return reconcile(m, framework, call.reconcile.tasks)
    case 'REVIVE': {
      const roles = ownRoles(m, framework, call.revive?.roles)
      if (roles) m.allocator.revive(framework.id, roles)
      return m.allocateSoon()
    }
    case 'SUPPRESS': {
      const roles = ownRoles(m, framework, call.suppress?.roles)
      if (roles) m.allocator.suppress(framework.id, roles)
      return
    }
    case 'MESSAGE':
      return frameworkMessage(m, framework, call.message)
    case 'SHUTDOWN':
      return shutdownExecutor(m, framework, call.shutdown)
    case 'TEARDOWN':
      return removeFramework(m, framework)
    case 'UPDATE_FRAMEWORK':
      updateFrameworkCall(m, framework, call.update_framework)
      return
    case 'ACCEPT_INVERSE_OFFERS':
      return answerInverseOffers(m, framework, 'ACCEPT', call.accept_inverse_offers)
    case 'DECLINE_INVERSE_OFFERS':
      return answerInverseOffers(m, framework, 'DECLINE', call.decline_inverse_offers)
    case 'REQUEST':
      // As in Mesos, the allocator ignores requests for resources.
      return
    case 'ACKNOWLEDGE_OPERATION_STATUS':
      return acknowledgeOperation(m, framework, call.acknowledge_operation_status)
    case 'RECONCILE_OPERATIONS':
      return reconcileOperations(m, framework, call.reconcile_operations)
  }
}
