// Resolves a conflict between two processes that claim the same address. Either the first died
// unnoticed and the second is its successor, or two hosts advertise one address, as when their
// names resolve to 127.0.1.1. A ping decides: if the first process responds, it keeps the address,
// so that the two do not keep displacing each other.

import type { Peer } from './peer.ts'

/**
 * `claimant` is refused when `existing` answers a ping, and replaces it if `existing` disconnects
 * first. A WebSocket close reason has at most 123 bytes.
 */
export function resolveConflict(
  existing: Peer,
  claimant: Peer,
  refuse: (claimant: Peer, reason: string) => void,
): void {
  const reason = `another process already uses ${claimant.hello!.address}: set --advertise_ip or --advertise_port`
  if (existing.claimant) refuse(existing.claimant, reason)
  existing.claimant = claimant
  existing.onAlive = () => refuse(claimant, reason)
}
