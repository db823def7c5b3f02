// Registers its process in a ZooKeeper group, and reports the group's members. Id: `zookeeper-attendant(1)`.

import { Actor } from '../actors/actor.ts'
import { Group, type GroupOptions, type Member } from './group.ts'

export interface GroupMemberOptions
  extends Pick<GroupOptions, 'open' | 'url' | 'path' | 'sessionTimeoutMs' | 'read'> {
  readonly label: string
  /** Text about this process for the other members. */
  readonly about: string
  readonly members: (members: readonly Member[]) => void
  readonly graceMs: number
  /** Called once, `graceMs` after the start. If it throws, the process ends. */
  readonly afterGrace: () => void
}

export class GroupMember extends Actor {
  override readonly idPrefix = 'zookeeper-attendant'
  override readonly failureEnds = 'process'
  readonly serves = []
  readonly #o: GroupMemberOptions
  #group: Group | undefined

  constructor(options: GroupMemberOptions) {
    super()
    this.#o = options
  }

  protected override initialize(): void {
    const { label, about, graceMs, afterGrace, ...rest } = this.#o
    this.delay(graceMs, afterGrace)
    const entry = { label, data: new TextEncoder().encode(about) }
    this.#group = new Group({ ...rest, context: this.context, entry })
    this.#group.begin()
  }

  protected override finalize(): void {
    this.#group?.end()
  }
}
