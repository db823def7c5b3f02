// Bounds the size of the registry by pruning unreachable and gone agents by age and count.

import type { MasterContext } from '../state/context.ts'

const PRUNE_CAUSE = { why: 'exceeded --registry_max_agent_age or --registry_max_agent_count' }

/**
 * Runs every `--registry_gc_interval`. A pruned agent may still reregister, and is then admitted
 * with its old id.
 */
export async function collectGarbage(m: MasterContext): Promise<void> {
  const { unreachable, gone } = m.registryView
  const { registryMaxAgentAgeMs: maxAgeMs, registryMaxAgentCount: maxCount } = m.config
  const limits = { before: m.now() - maxAgeMs, maxCount }
  const prune = { unreachable: tooOld(unreachable, limits), gone: tooOld(gone, limits) }
  const count = prune.unreachable.length + prune.gone.length
  if (count > 0 && (await m.registry({ type: 'prune', ...prune, cause: PRUNE_CAUSE }))) {
    for (const { value: id } of [...prune.unreachable, ...prune.gone]) {
      m.state.registrations.delete(id)
    }
    m.log.info({ agents: count }, 'pruned old unreachable and gone agents from the registry')
    m.changed()
  }
}

/** Ids of agents beyond the limits. `departed` is sorted by time, oldest first. */
function tooOld(
  departed: ReadonlyMap<string, number>,
  { before, maxCount }: { readonly before: number; readonly maxCount: number },
): { value: string }[] {
  const ids: { value: string }[] = []
  let left = departed.size
  for (const [value, timeMs] of departed) {
    if (timeMs >= before && left <= maxCount) break
    ids.push({ value })
    left--
  }
  return ids
}
