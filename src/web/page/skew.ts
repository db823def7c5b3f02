// How far the server's clock is from this machine's. Times on the page come from the server, so "4 min ago" has to follow its clock.

/** Smaller differences are ignored: the Date header has whole seconds, and the network adds a delay. */
const TOLERANCE_MS = 3000

/** The server's clock minus this machine's; 0 while they agree. A known difference stays while answers agree with it, so that nothing flickers. */
export function skewOf(serverTimeMs: number | undefined, nowMs: number, knownMs: number): number {
  if (serverTimeMs === undefined) return knownMs
  const skewMs = serverTimeMs - nowMs
  if (Math.abs(skewMs) < TOLERANCE_MS) return 0
  return Math.abs(skewMs - knownMs) < TOLERANCE_MS ? knownMs : skewMs
}
