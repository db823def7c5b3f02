// Clock skew between server and browser. Timestamps come from the server, so "4 min ago" must
// follow its clock.

/** Smaller differences are ignored: the Date header has whole seconds, and the network adds a delay. */
const TOLERANCE_MS = 3000

/**
 * The server's clock minus the browser's; 0 while they agree. The previous value is kept while it
 * is within the tolerance, so that times do not flicker.
 */
export function skewOf(serverTimeMs: number | undefined, nowMs: number, knownMs: number): number {
  if (serverTimeMs === undefined) return knownMs
  const skewMs = serverTimeMs - nowMs
  if (Math.abs(skewMs) < TOLERANCE_MS) return 0
  return Math.abs(skewMs - knownMs) < TOLERANCE_MS ? knownMs : skewMs
}
