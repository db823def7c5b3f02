// Decides between two processes that claim the same address. Either the first one has died unnoticed, and the second is its successor; or two
// machines advertise one address, as happens when their host names resolve to 127.0.1.1. Only a ping can tell. If the first process
// answers, it keeps the address; otherwise the two would keep displacing each other.

import type { Peer } from './peer.ts'

/**
 * `rival` waits until `existing` has answered a ping, and is refused then. If `existing` ends first, `rival` takes its place. The reason
 * has to be short: a WebSocket has room for 123 bytes of it.
 */
export function contest(
  existing: Peer,
  rival: Peer,
  refuse: (rival: Peer, reason: string) => void,
): void {
  const reason = `another process lives at ${rival.hello!.address}: set --advertise_ip or --advertise_port`
  if (existing.rival) refuse(existing.rival, reason)
  existing.rival = rival
  existing.lives = () => refuse(rival, reason)
}
