// Finds the registry as it was after a position of a log. Pure.

import type { LogView } from '../../../log/log.ts'
import { Replay } from '../../../master/registry/entry.ts'
import { registryEntries, stepsOf } from './steps.ts'

export interface RegistryAt {
  /** The requested position, or the last one. */
  readonly position: number
  /** The last position up to `position` that holds an entry of the registry. */
  readonly written_at: number
  /** The time of that entry, by its master's clock. */
  readonly time_ms: number
  /** Whether that entry is known to be chosen. */
  readonly learned: boolean
  /** Number of operations since the beginning of the registry. */
  readonly sequence: number
  readonly replay: Replay
}

/** Why the registry at a position is unknown. */
export interface Unknown {
  /** Whether there is no registry in the log at all. */
  readonly none: boolean
  /** The reason, as a sentence. */
  readonly why: string
}

/** The registry right after a position. Default: after the last one. */
export async function registryAt(
  view: LogView,
  position: number = view.end ?? 0,
): Promise<RegistryAt | Unknown> {
  if (view.end === undefined) return { none: true, why: 'the log is empty.' }
  if (position > view.end) {
    const why = `position ${position} is not written yet: the log ends at ${view.end}.`
    return { none: false, why }
  }
  const replay = new Replay()
  let last: Omit<RegistryAt, 'replay' | 'position' | 'sequence'> | undefined
  // The replay begins with the first entry on disk, even if it is truncated, since later entries may build on it.
  for await (const placed of registryEntries(view.entries({ to: position }))) {
    for (const _ of stepsOf(replay, placed)) void _
    last = {
      written_at: placed.position,
      time_ms: placed.entry.time_ms,
      learned: placed.learned,
    }
  }
  if (last) return { position, ...last, sequence: replay.sequence, replay }
  for await (const first of registryEntries(view.entries())) {
    const what = first.entry.snapshot ? 'the oldest remaining snapshot' : 'its first entry'
    const why = `the registry is unknown before position ${first.position}, which holds ${what}.`
    return { none: false, why }
  }
  return { none: true, why: 'the log contains no registry operations.' }
}
