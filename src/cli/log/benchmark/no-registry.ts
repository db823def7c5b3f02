// Keeps the benchmark from writing to a log that holds a master's registry.

import { UserError } from '../../../base/errors.ts'
import { type LogEntry, viewLog } from '../../../log/log.ts'
import { registryEntry } from '../registry/text.ts'

/** Rejects with a `UserError` if the directory has a log with a master's registry. */
export async function refuseRegistry(directory: string): Promise<void> {
  let entries: AsyncIterable<LogEntry>
  try {
    entries = (await viewLog(directory)).entries()
  } catch (error) {
    // There is no log yet.
    if (error instanceof UserError && (error.code === 'path_missing' || error.code === 'not_found'))
      return
    throw error
  }
  for await (const { type, ...entry } of entries) {
    if (type === 'APPEND' && 'bytes' in entry) refuseRegistryIn([entry as { bytes: Uint8Array }])
  }
}

export function refuseRegistryIn(entries: readonly { readonly bytes: Uint8Array }[]): void {
  if (!entries.some(({ bytes }) => registryEntry(bytes))) return
  throw new UserError('conflict', 'The log holds the registry of a master: nothing is appended.', {
    hint: 'Use a separate log: another --path, and --replicas that no master uses.',
  })
}
