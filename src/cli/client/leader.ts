// The address of the leading master, for commands that send it single requests over HTTP.

import { type Address, addressOf } from '../../actors/pid.ts'
import { formatDuration, seconds } from '../../base/duration.ts'
import { messageOf, UserError } from '../../base/errors.ts'
import { isList, type ZooKeeperMasters } from '../../detector/location.ts'
import { leaderPid, masterInfoIn } from '../../detector/master-node.ts'
import { search, whyNoLeader } from '../../detector/search.ts'
import { memberNames } from '../../zookeeper/members.ts'
import { type Session, ZooKeeperError } from '../../zookeeper/session.ts'
import { hidePassword } from '../../zookeeper/url.ts'
import { askMaster } from './ask-master.ts'
import { locate } from './locate.ts'

export const DEFAULT_TIMEOUT_MS = seconds(5)
const RETRY_MS = 100

/**
 * Finds the leader through any running master, or through ZooKeeper. Searches until there is a leader, and rejects with a
 * `UserError` after `timeoutMs`. A command that asks repeatedly passes the same `learned` each time. That set collects the
 * addresses that masters report, so the leader is still found when all masters in `text` are gone.
 */
export async function leaderAddress(
  text: string,
  searchTimeoutMs = DEFAULT_TIMEOUT_MS,
  learned = new Set<Address>(),
): Promise<Address> {
  const masters = await locate(text)
  const signal = AbortSignal.timeout(searchTimeoutMs)
  if (isList(masters))
    return retryUntilFound(text, searchTimeoutMs, signal, () =>
      askMasters(masters, learned, signal),
    )
  const events = { connected: () => {}, ended: () => {}, changed: () => {} }
  const { url, sessionTimeoutMs: timeoutMs } = masters
  const session = masters.open({ ...url, timeoutMs }, events)
  // At the limit, requests that still wait for ZooKeeper are rejected.
  signal.addEventListener('abort', () => session.abandon())
  try {
    return await retryUntilFound(text, searchTimeoutMs, signal, () =>
      leaderInZooKeeper(session, masters),
    )
  } finally {
    session.close()
  }
}

async function retryUntilFound(
  text: string,
  timeoutMs: number,
  signal: AbortSignal,
  find: () => Promise<string | undefined>,
): Promise<string> {
  let reason: string | undefined
  while (!signal.aborted) {
    try {
      const found = await find()
      if (found !== undefined) return found
      reason = 'no leader is elected'
    } catch (error) {
      // An error that the time limit caused is reported only if there was no earlier one.
      reason = signal.aborted ? (reason ?? messageOf(error)) : messageOf(error)
    }
    await new Promise(resolve => setTimeout(resolve, RETRY_MS))
  }
  throw new UserError(
    'timeout',
    `Failed to detect master from '${hidePassword(text)}' within ${formatDuration(timeoutMs)}: ${reason ?? 'timed out'}.`,
  )
}

async function askMasters(
  masters: readonly Address[],
  learned: Set<Address>,
  signal: AbortSignal,
): Promise<Address> {
  const all = [...new Set([...masters, ...learned])]
  const isOnly = all.length === 1
  const { leader, responses } = await search(all, master => askMaster(master, signal, isOnly))
  for (const answer of responses.values()) {
    for (const each of [...(answer?.leader ?? []), ...(answer?.masters ?? [])]) learned.add(each)
  }
  if (leader !== undefined) return leader
  // If nothing listens at the only address, the caller's own request fails immediately with the
  // reason.
  if (isOnly && !signal.aborted && responses.get(all[0]!) === undefined) return all[0]!
  throw new Error(whyNoLeader(responses))
}

async function leaderInZooKeeper(
  session: Session,
  { url: { path, servers } }: ZooKeeperMasters,
): Promise<string | undefined> {
  try {
    const [oldest] = memberNames(await session.children(path))
    if (!oldest) return undefined
    const { data } = await session.read(`${path}/${oldest.name}`)
    const info = masterInfoIn({ ...oldest, data, isOwn: false })
    const leader = info && leaderPid(info)
    if (!leader) throw new Error(`cannot parse the leader information in ${oldest.name}`)
    return addressOf(leader)
  } catch (error) {
    if (!(error instanceof ZooKeeperError)) throw error
    const where = `ZooKeeper at ${servers.join()}`
    throw new Error(zooKeeperReason(error, path, where), { cause: error })
  }
}

function zooKeeperReason(error: ZooKeeperError, path: string, where: string): string {
  if (error.code === 'NO_NODE') return `there is no ${path} in ${where}`
  return error.isAnswer
    ? `${where} rejected the request: ${error.message}`
    : `${where} does not respond`
}
