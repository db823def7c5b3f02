// Unused resources of a role's quota guarantee or fair share are lent to other roles. When the role
// needs them, they are reclaimed: first by rescinding offers, then by preempting the tasks that
// lose the least work. The task's kill policy applies, and its status names the role.

import {
  formatQuantities,
  type Quantities,
  subtractQuantities,
} from '../../resources/quantities.ts'
import { minAmounts } from '../allocator/amounts.ts'
import type { Borrower as BorrowingTask, Reclaim } from '../allocator/types.ts'
import type { MasterContext } from '../state/context.ts'
import type { AgentRecord, FrameworkRecord, TaskRecord } from '../state/records.ts'
import type { MasterState } from '../state/state.ts'
import { rescindOffer } from '../offers/offers.ts'
import { sendKill } from '../tasks/tasks.ts'
import { type Borrower, chooseVictims } from './victims.ts'

/** Carries out the allocator's reclaims. They repeat until the resources are back; a task that is being killed is not killed again. */
export function reclaimResources(m: MasterContext): void {
  for (const reclaim of m.allocator.reclaims()) {
    const framework = m.state.frameworks.get(reclaim.frameworkId)
    const agent = m.state.agents.get(reclaim.agentId)
    if (!framework || !agent) continue
    const { forShare, role, forRole } = reclaim
    if (forShare?.taskId !== undefined) {
      const record = agent.tasks.get(framework.id)?.get(forShare.taskId)
      const message = `Role '${forRole}' is below its share of the cluster: this task was preempted because it used resources lent to role '${role}' above its own share`
      if (record && !record.kill) preempt(m, agent, record, message)
      continue
    }
    const left = reclaimFromOffers(m, agent, reclaim)
    if (!forShare && left.size > 0) reclaimFromTasks(m, framework, agent, reclaim, left)
  }
}

/** The tasks that use lent resources of an agent, for the allocator's choice. */
export function borrowersOn(
  { agents }: MasterState,
  agentId: string,
  nowSeconds: number,
): BorrowingTask[] {
  const found: BorrowingTask[] = []
  const agent = agents.get(agentId)
  for (const [frameworkId, tasks] of agent?.tasks ?? []) {
    for (const [taskId, record] of tasks) {
      const { role, resources, holdsResources, kill } = record
      if (!holdsResources || resources.isCommon || resources.revocable().isEmpty) continue
      const loss = lostWork(agent!, record, nowSeconds)
      found.push({ agentId, frameworkId, role, taskId, resources, loss, isEnding: !!kill })
    }
  }
  return found
}

/** Rescinds offers for a reclaim. Returns the amounts that are still missing. */
function reclaimFromOffers(m: MasterContext, agent: AgentRecord, reclaim: Reclaim): Quantities {
  const { frameworkId, role, resources, forRole } = reclaim
  let left = resources.scalars()
  for (const offer of [...agent.offers.values()]) {
    if (left.size === 0) break
    if (offer.frameworkId !== frameworkId || offer.role !== role) continue
    // If a loan has to come back, only the revocable part of an offer counts.
    const isLoan = !resources.revocable().isEmpty
    const given = (isLoan ? offer.resources.revocable() : offer.resources).scalars()
    // An offer with none of the required resources would be offered and rescinded again in an
    // endless loop.
    if (minAmounts(left, given).size === 0) continue
    left = subtractQuantities(left, given)
    m.log.info(
      { offer_id: offer.id, for_role: forRole },
      'rescinded offer to reclaim resources for another role',
    )
    rescindOffer(m, offer)
  }
  return left
}

function reclaimFromTasks(
  m: MasterContext,
  framework: FrameworkRecord,
  agent: AgentRecord,
  { role, forRole }: Reclaim,
  required: Quantities,
): void {
  const borrowers: (Borrower & { readonly record: TaskRecord })[] = []
  let left = required
  for (const record of agent.tasks.get(framework.id)?.values() ?? []) {
    if (!record.holdsResources || record.role !== role) continue
    const lent = record.resources.revocable().scalars()
    if (lent.size === 0) continue
    // The task is ending already, for whatever reason.
    if (record.kill) left = subtractQuantities(left, lent)
    else borrowers.push({ record, lent, loss: lostWork(agent, record, m.nowSeconds()) })
  }
  const message = `Role '${forRole}' reclaimed its quota guarantee: ${formatQuantities(required)} were lent to this task's framework`
  for (const { record } of chooseVictims(borrowers, left)) preempt(m, agent, record, message)
}

function preempt(m: MasterContext, agent: AgentRecord, record: TaskRecord, message: string): void {
  record.kill = { policy: undefined, why: { reason: 'REASON_CONTAINER_PREEMPTED', message } }
  m.journal.note('preempted to reclaim lent resources', record.task, record.kill.why)
  if (agent.connected) sendKill(m, agent, record)
}

/** How long a task has run, times the largest share of its agent that it has. */
function lostWork(agent: AgentRecord, { task, resources }: TaskRecord, nowSeconds: number): number {
  const startedSeconds = task.statuses?.[0]?.timestamp ?? nowSeconds
  const total = agent.total.scalars()
  const shares = [...resources.scalars()].map(([name, milli]) => milli / (total.get(name) ?? milli))
  return Math.max(0, nowSeconds - startedSeconds) * 1000 * Math.max(...shares)
}
