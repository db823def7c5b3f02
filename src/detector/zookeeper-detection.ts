// Finds the leading master in ZooKeeper: the oldest node under the path belongs to the leader, and contains its address.

import type { Context } from '../actors/actor.ts'
import { addressOf, type Pid } from '../actors/pid.ts'
import { seconds } from '../base/duration.ts'
import { rateLimited } from '../base/log.ts'
import { Group, type Member } from '../zookeeper/group.ts'
import type { ZooKeeperMasters } from './location.ts'
import { leaderPid, masterInfoIn } from './master-node.ts'

const WARNING_INTERVAL_MS = seconds(30)

export interface ZooKeeperDetectionOptions {
  readonly context: Context
  readonly masters: ZooKeeperMasters
  readonly changed: (leader: Pid) => Promise<void> | void
}

export class ZooKeeperDetection {
  readonly #o: ZooKeeperDetectionOptions
  readonly #group: Group
  readonly #warn: ReturnType<typeof rateLimited>
  /** The id of the last known leader. */
  #known: string | undefined

  constructor(options: ZooKeeperDetectionOptions) {
    const { context, masters } = options
    this.#o = options
    this.#warn = rateLimited(() => context.clock.now(), WARNING_INTERVAL_MS)
    const { url, sessionTimeoutMs, open } = masters
    this.#group = new Group({
      context,
      open,
      url,
      path: url.path,
      sessionTimeoutMs,
      read: 1,
      members: members => this.#onMembers(members),
    })
  }

  begin(): void {
    this.#group.begin()
  }

  end(): void {
    this.#group.end()
  }

  #onMembers([oldest]: readonly Member[]): Promise<void> | void {
    const { context, changed } = this.#o
    // Nobody leads during an election. Agents and schedulers notice by themselves that the old leader is gone.
    if (!oldest) return this.#warnOnce('no leading master; waiting for an election')
    const info = masterInfoIn(oldest)
    const leader = info && leaderPid(info)
    if (!leader) {
      return this.#warnOnce(`failed to parse the leading master's node ${oldest.name}`)
    }
    if (info.id === this.#known) return
    this.#known = info.id
    context.log.info({ master: addressOf(leader) }, 'a master leads')
    return changed(leader)
  }

  #warnOnce(what: string): void {
    const { context, masters } = this.#o
    const { path } = masters.url
    this.#warn(repeats => context.log.warn({ path, ...repeats }, what))
  }
}
