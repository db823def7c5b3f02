// Waits for something that a cluster does in its own time.

import { setTimeout as sleep } from 'node:timers/promises'

const POLL_MS = 250

/** Resolves when `why` resolves to undefined. Otherwise throws an error with its last result. */
export async function reach(
  limitMs: number,
  why: () => Promise<string | undefined>,
  lookMs = POLL_MS,
): Promise<void> {
  const endMs = performance.now() + limitMs
  for (;;) {
    const reason = await why()
    if (reason === undefined) return
    if (performance.now() > endMs) throw new Error(`after ${limitMs / 1_000} s: ${reason}`)
    await sleep(lookMs)
  }
}
