// Whether this process leads, among several that could do the same work. A single process always leads. Several elect a leader among the
// replicas of their log (src/log/election/election.ts) or through ZooKeeper (src/zookeeper/contender.ts). The others stand by, tell
// clients who leads, and take over when the leader fails.
//
// The election does not protect what is stored; the log does. A process that was paused, or whose clock is wrong, may consider itself the
// leader for a moment while another one leads. It then tries to append as the log's old coordinator. But the new leader has become
// coordinator since, and a quorum of replicas has promised to accept nothing from older coordinators. So no quorum accepts the old
// leader's entry, and the old leader ends.

import type { Runtime } from '../actors/runtime/runtime.ts'
import type { Address } from '../actors/pid.ts'
import { deferred } from '../base/deferred.ts'
import { Election, ELECTION_ID, type Members } from '../log/log.ts'
import { Contender, type ContenderOptions } from '../zookeeper/contender.ts'
import type { Member } from '../zookeeper/group.ts'

/** `L` describes a leader to its clients. */
export interface Leadership<L> {
  /** The name of these processes in messages, such as `master`. */
  readonly kind: string
  /** Resolves when this process leads. */
  readonly elected: Promise<void>
  /** Whether this process leads at this moment. False before it is elected. */
  readonly holds: () => boolean
  /** The leading process, if it is known. */
  readonly leader: () => L | undefined
}

/** Another process leads, or may lead by now, so this process must end. */
export class LostLeadershipError extends Error {
  override readonly name = 'LostLeadershipError'
}

export function leadsAlone<L>(kind: string, self: L): Leadership<L> {
  return { kind, elected: Promise.resolve(), holds: () => true, leader: () => self }
}

/** Throws, which ends the process, if this process was paused for so long that another one may lead. */
export function assertHeld(leadership: Leadership<unknown>): void {
  if (!leadership.holds())
    throw new LostLeadershipError(`another ${leadership.kind} may have become the leader`)
}

export interface ElectionOptions<L> {
  readonly kind: string
  readonly members: readonly Address[] | Members
  /** This process' description of itself, which the other processes parse with `read`. */
  readonly about: string
  readonly read: (about: string) => L | undefined
  readonly changed: (leader: L | undefined) => void
  /** Whether this process could lead now. */
  readonly able: () => boolean
}

/** Takes part in the election among the members of a log. When leadership is lost the process ends, as in Mesos. */
export function leadsByElection<L>(
  runtime: Runtime,
  { kind, members, about, read, changed, able }: ElectionOptions<L>,
): Leadership<L> {
  const elected = deferred()
  let leader: L | undefined
  const election = new Election({
    members,
    about,
    able,
    leads: other => {
      leader = other === undefined ? undefined : read(other)
      changed(leader)
    },
    elected: () => elected.resolve(),
    lost: () => {
      throw new LostLeadershipError(`no quorum of ${kind}s has renewed this one's lease`)
    },
  })
  runtime.spawn(election, ELECTION_ID)
  return { kind, elected: elected.promise, holds: () => election.leading, leader: () => leader }
}

export interface ZooKeeperElectionOptions<L>
  extends Pick<ContenderOptions, 'url' | 'open' | 'sessionTimeoutMs' | 'label' | 'about'> {
  readonly kind: string
  /** Path of the nodes' parent. Default: the path of the URL. */
  readonly path?: string
  readonly read: (oldest: Member) => L | undefined
  readonly changed: (leader: L | undefined) => void
}

/** Takes part in an election through ZooKeeper. As in Mesos, the process with the oldest node leads; the node describes it. */
export function leadsThroughZooKeeper<L>(
  runtime: Runtime,
  { kind, read, changed, ...electionOptions }: ZooKeeperElectionOptions<L>,
): Leadership<L> {
  const elected = deferred()
  let leader: L | undefined
  const contender = new Contender({
    path: electionOptions.url.path,
    ...electionOptions,
    leads: oldest => {
      leader = oldest && read(oldest)
      changed(leader)
    },
    elected: () => elected.resolve(),
    lost: why => {
      throw new LostLeadershipError(`ZooKeeper may have elected another ${kind}: ${why}`)
    },
  })
  runtime.spawn(contender)
  return { kind, elected: elected.promise, holds: () => contender.leading, leader: () => leader }
}
