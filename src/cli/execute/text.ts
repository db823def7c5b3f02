// The lines that mesos-execute prints for a status. They are the same as in Mesos.

import * as v from 'valibot'
import { plural } from '../../base/plural.ts'
import { formatResources } from '../../resources/format.ts'
import { Resources } from '../../resources/resources.ts'
import type { TaskStatus } from '../../messages/status.ts'

/** `name` is the user's name for the task. */
export function statusText(status: TaskStatus, name: string): string[] {
  const { state, message, source, reason, healthy, check_status, limitation } = status
  const lines = [`Received status update ${state} for task '${name}'`]
  if (message !== undefined) lines.push(`  message: '${message}'`)
  if (source !== undefined) lines.push(`  source: ${source}`)
  if (reason !== undefined) lines.push(`  reason: ${reason}`)
  if (healthy !== undefined) lines.push(`  healthy?: ${healthy}`)
  if (check_status !== undefined) lines.push(`  check status: ${JSON.stringify(check_status)}`)
  if (limitation !== undefined) {
    const exceeded = formatResources(Resources.of(limitation.resources))
    lines.push(`  resource limit violation: ${exceeded}`)
  }
  return lines
}

/** The master's response to `/offers/why?framework_id=`. */
export const WhyNoOffer = v.object({
  agents: v.number(),
  reasons: v.array(v.object({ reason: v.string(), agents: v.number() })),
})

/** Most reasons to print. */
const MAX_REASONS = 5

export function whyText({ agents, reasons }: v.InferOutput<typeof WhyNoOffer>): string {
  if (agents === 0) return 'The cluster has no agents.'
  return reasons
    .slice(0, MAX_REASONS)
    .map(({ reason, agents: some }) => `  ${plural(some, 'agent')}: ${reason}`)
    .join('\n')
}
