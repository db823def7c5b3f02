// Parses the location of the masters: an address, a list of addresses, or zk://….

import type { Address } from '../actors/pid.ts'
import { seconds } from '../base/duration.ts'
import { messageOf, UserError } from '../base/errors.ts'
import { masterAddresses, masterProblem } from '../messages/master-address.ts'
import type { ZooKeeperAccess } from '../zookeeper/group.ts'
import type { OpenSession } from '../zookeeper/session.ts'
import { isZooKeeperUrl, parseZooKeeperUrl, type ZooKeeperUrl } from '../zookeeper/url.ts'

export const DEFAULT_ZK_SESSION_TIMEOUT_MS = seconds(10)

/** Masters that elect their leader through ZooKeeper. */
export type ZooKeeperMasters = ZooKeeperAccess

/** The addresses of all masters, or the ZooKeeper that knows the leader. */
export type Masters = readonly [Address, ...Address[]] | ZooKeeperMasters

export const isList = (masters: Masters): masters is readonly [Address, ...Address[]] =>
  Array.isArray(masters)

/** Reads the text without connecting to anything. Throws a `UserError` that says what is wrong. */
export function parseMasters(text: string): readonly [Address, ...Address[]] | ZooKeeperUrl {
  if (isZooKeeperUrl(text)) return parseZooKeeperUrl(text)
  const addresses = masterAddresses(text)
  if (addresses) return addresses
  throw new UserError('invalid_value', masterProblem(text), {
    hint: 'Use host:port, such as 127.0.0.1:5050, a comma-separated list of masters, or zk://host:port/path.',
  })
}

/** Why a text names no master; undefined if it names one. For the `validate` of flags. */
export function whyNoMasters(text: string): string | undefined {
  try {
    parseMasters(text)
    return undefined
  } catch (error) {
    return messageOf(error)
  }
}

/** Adds the ZooKeeper client to a location that needs it. The client's code is loaded only then. */
export async function locateMasters(
  text: string,
  loadOpen: () => Promise<OpenSession>,
  sessionTimeoutMs: number = DEFAULT_ZK_SESSION_TIMEOUT_MS,
): Promise<Masters> {
  const parsed = parseMasters(text)
  return 'path' in parsed ? { url: parsed, sessionTimeoutMs, open: await loadOpen() } : parsed
}
