// A group of processes in ZooKeeper. Each member has an ephemeral node under a path, with a few bytes about itself. An actor can join the
// group, and follows its members.
//
// The group repeats one round: join, list the nodes, read new ones. A round runs when ZooKeeper reports a change, and at least a few times
// within the session's timeout. These rounds replace pings: a lost notification costs only a moment, and a silent ZooKeeper is noticed.
//
// *This process' own clock decides whether the session lives.* ZooKeeper expires a session when its leading server has heard nothing of it for
// the timeout. For three reasons that can happen earlier than it seems to this process:
// - An answer may come late, or be read late by a process that was paused. So time counts from when the request was sent.
// - A server that is cut off from the others keeps answering from its own data. So only `confirm` counts, which needs a majority of the servers.
// - A server tells the leading server every half tick which sessions it heard of, and may be cut off just before. A timeout is two ticks at
//   least, so this takes up to a quarter of the timeout.

import type { Context } from '../actors/actor.ts'
import type { Timer } from '../actors/clock.ts'
import { seconds } from '../base/duration.ts'
import { UserError } from '../base/errors.ts'
import { rateLimited } from '../base/log.ts'
import { type MemberName, memberNames } from './members.ts'
import { type OpenSession, type Session, ZooKeeperError } from './session.ts'
import type { ZooKeeperUrl } from './url.ts'

/** Minimum number of rounds within a session's timeout. A member polls more often, so that it can rely on its session for longer. */
const ROUNDS_PER_TIMEOUT = { member: 8, follower: 4 }
/** The fraction of the timeout for which a confirmed session certainly lives: three quarters, minus a margin for slow answers. */
const RELIABLE_PART = 0.7
const REOPEN_MS = 100
const WARNING_INTERVAL_MS = seconds(30)
/** Maximum size of a member's data. Larger data is ignored. */
const MAX_BYTES = 64 * 1024

export interface Member extends MemberName {
  /** Undefined if the data was not read, or is too large. */
  readonly data: Uint8Array | undefined
  readonly isOwn: boolean
}

/** The node of a member. Its name begins with the label. */
export interface Entry {
  readonly label: string
  readonly data: Uint8Array
}

/** How a process reaches ZooKeeper, and the node under which it looks there. */
export interface ZooKeeperAccess {
  readonly url: ZooKeeperUrl
  readonly sessionTimeoutMs: number
  readonly open: OpenSession
}

export interface GroupOptions extends ZooKeeperAccess {
  readonly context: Context
  /** Path of the nodes' parent. */
  readonly path: string
  /** The node of this process. Absent: it only follows the group. */
  readonly entry?: Entry
  /** Number of members whose data is read, from the oldest on. */
  readonly read: number
  /** Called with the first list of members, and after each change. The oldest member comes first. */
  readonly members: (members: readonly Member[]) => unknown
  /** Called when this process' node is gone, or may be. The process then joins again, unless the callback ends the group. */
  readonly lost?: (why: string) => unknown
}

export class Group {
  readonly #o: GroupOptions
  readonly #warn: ReturnType<typeof rateLimited>
  #session: Session | undefined
  /** When the last answered request was sent. */
  #respondedAtMs: number | undefined
  /** When the last successful `confirm` of this process' node was sent. */
  #confirmedAtMs: number | undefined
  /** The name of this process' node. */
  #own: string | undefined
  readonly #read = new Map<string, Uint8Array | undefined>()
  #known: string | undefined
  #busy = false
  #again = false
  #isEnded = false
  #next: Timer | undefined
  #silence: Timer | undefined

  constructor(options: GroupOptions) {
    this.#o = options
    this.#warn = rateLimited(() => options.context.clock.now(), WARNING_INTERVAL_MS)
  }

  /** The time, by this process' clock, until which its node certainly exists. 0 if it has none. */
  get heldUntilMs(): number {
    if (this.#own === undefined || this.#confirmedAtMs === undefined || !this.#session) return 0
    return this.#confirmedAtMs + this.#session.timeoutMs * RELIABLE_PART
  }

  begin(): void {
    this.#open()
  }

  /** Leaves the group, and ZooKeeper. */
  end(): void {
    this.#isEnded = true
    this.#next?.cancel()
    this.#silence?.cancel()
    this.#session?.close()
    this.#session = undefined
  }

  // The session

  #open(): void {
    if (this.#isEnded) return
    const { context, open, url, sessionTimeoutMs } = this.#o
    this.#respondedAtMs = undefined
    this.#confirmedAtMs = undefined
    const current = (run: () => unknown) => () => (session === this.#session ? run() : undefined)
    const session: Session = open(
      { servers: url.servers, credentials: url.credentials, timeoutMs: sessionTimeoutMs },
      {
        connected: context.defer(current(() => this.#poll())),
        changed: context.defer(current(() => this.#poll())),
        ended: context.defer((why: string) =>
          session === this.#session ? this.#lose(why) : undefined,
        ),
      },
    )
    this.#session = session
    context.dispatch(() => this.#poll())
  }

  /** Called when the session is lost for good. */
  #lose(why: string): unknown {
    this.#session?.abandon()
    this.#session = undefined
    const { context } = this.#o
    context.log.warn({ why }, 'lost the ZooKeeper session; opening a new one')
    const left = this.#leave(why)
    context.delay(REOPEN_MS, () => this.#open())
    return left
  }

  #leave(why: string): unknown {
    if (this.#own === undefined) return undefined
    this.#own = undefined
    return this.#o.lost?.(why)
  }

  /** Sends a request. It rejects if its session ends before the answer. */
  async #request<T>(request: (session: Session) => Promise<T>): Promise<T> {
    const session = this.#session
    if (!session) throw new ZooKeeperError('SESSION_ENDED', 'there is no session')
    const { context } = this.#o
    const askedAtMs = context.clock.now()
    this.#watch(session)
    try {
      const answer = await context.resume(request(session))
      this.#answered(session, askedAtMs)
      return answer
    } catch (error) {
      if (error instanceof ZooKeeperError && error.isAnswer) this.#answered(session, askedAtMs)
      throw error
    } finally {
      this.#silence?.cancel()
    }
  }

  #answered(session: Session, askedAtMs: number): void {
    if (session !== this.#session) {
      throw new ZooKeeperError('SESSION_ENDED', 'the answer came after the session')
    }
    this.#respondedAtMs = askedAtMs
  }

  get #pauseMs(): number {
    const rounds = this.#o.entry ? ROUNDS_PER_TIMEOUT.member : ROUNDS_PER_TIMEOUT.follower
    return (this.#session?.timeoutMs ?? this.#o.sessionTimeoutMs) / rounds
  }

  /** While a request waits for its answer, reconnects if ZooKeeper is silent, and gives up the session after its timeout. */
  #watch(session: Session): void {
    const { heard } = session
    const { context } = this.#o
    this.#silence?.cancel()
    this.#silence = context.delay(this.#pauseMs, () => {
      if (session !== this.#session) return undefined
      const silentMs = context.clock.now() - (this.#respondedAtMs ?? context.clock.now())
      if (silentMs > session.timeoutMs)
        return this.#lose('ZooKeeper has not responded within the session timeout')
      if (session.heard === heard) {
        this.#warnOnce('no response from ZooKeeper; retrying')
        session.reconnect()
      }
      this.#watch(session)
      return undefined
    })
  }

  #warnOnce(what: string, fields: Readonly<Record<string, unknown>> = {}): void {
    const { servers } = this.#o.url
    const { path, context } = this.#o
    this.#warn(repeats => context.log.warn({ servers, path, ...fields, ...repeats }, what))
  }

  // The group

  async #poll(): Promise<void> {
    this.#again = this.#busy
    if (this.#busy || this.#isEnded) return
    this.#busy = true
    this.#next?.cancel()
    try {
      await this.#round()
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error
      this.#refused(error)
    } finally {
      this.#busy = false
    }
    if (this.#isEnded) return
    if (this.#again) return this.#poll()
    this.#next = this.#o.context.delay(this.#pauseMs, () => this.#poll())
  }

  async #round(): Promise<void> {
    const { entry, path } = this.#o
    if (entry && this.#own === undefined) this.#own = await this.#join(entry)
    const exists = this.#own === undefined || (await this.#confirm(`${path}/${this.#own}`))
    const names = await this.#list(path)
    if (this.#own !== undefined && !(exists && names.includes(this.#own))) {
      this.#again = true
      await this.#leave('its node was removed')
      return
    }
    await this.#notify(memberNames(names))
  }

  /** Whether the node exists. */
  async #confirm(path: string): Promise<boolean> {
    const askedAtMs = this.#o.context.clock.now()
    try {
      await this.#request(session => session.confirm(path))
    } catch (error) {
      if (!(error instanceof ZooKeeperError) || error.code !== 'NO_NODE') throw error
      return false
    }
    this.#confirmedAtMs = askedAtMs
    return true
  }

  async #list(path: string): Promise<readonly string[]> {
    try {
      return await this.#request(session => session.children(path))
    } catch (error) {
      if (!(error instanceof ZooKeeperError) || error.code !== 'NO_NODE') throw error
      if (!this.#o.entry)
        this.#warnOnce(`${path} does not exist in ZooKeeper: no process has joined yet`)
      // The request leaves a watch, so ZooKeeper reports when the node is created.
      if (await this.#request(session => session.exists(path))) this.#again = true
      return []
    }
  }

  async #notify(names: readonly MemberName[]): Promise<void> {
    const there = new Set(names.map(({ name }) => name))
    for (const name of this.#read.keys()) if (!there.has(name)) this.#read.delete(name)
    for (const { name } of names.slice(0, this.#o.read)) {
      if (!this.#read.has(name)) await this.#readMember(name)
    }
    const members = names.map(member => ({
      ...member,
      data: this.#read.get(member.name),
      isOwn: member.name === this.#own,
    }))
    const known = JSON.stringify(members.map(({ name, data, isOwn }) => [name, !!data, isOwn]))
    if (known === this.#known || this.#isEnded) return
    this.#known = known
    await this.#o.members(members)
  }

  async #readMember(name: string): Promise<void> {
    try {
      const { data } = await this.#request(session => session.read(`${this.#o.path}/${name}`))
      this.#read.set(name, data.length <= MAX_BYTES ? data : undefined)
    } catch (error) {
      // The node was removed in the meantime, so the list is out of date.
      if (!(error instanceof ZooKeeperError) || error.code !== 'NO_NODE') throw error
      this.#again = true
    }
  }

  /** Resolves to the name of this process' node. */
  async #join(entry: Entry): Promise<string> {
    const { path } = this.#o
    const parts = path.split('/').slice(1)
    for (let depth = 1; depth <= parts.length; depth++) {
      await this.#makeNode(`/${parts.slice(0, depth).join('/')}`)
    }
    // An earlier try may have succeeded, and only its answer was lost. Then the node exists.
    const found = await this.#findOwn(entry)
    if (found !== undefined) return found
    const created = await this.#request(session =>
      session.create(`${path}/${entry.label}_`, entry.data, 'ephemeral sequential'),
    )
    return created.slice(path.length + 1)
  }

  async #makeNode(path: string): Promise<void> {
    // Checked first, since a process without the right to create the path can use an existing one.
    if (await this.#request(session => session.exists(path))) return
    try {
      await this.#request(session => session.create(path, new Uint8Array(), 'persistent'))
    } catch (error) {
      if (!(error instanceof ZooKeeperError) || error.code !== 'NODE_EXISTS') throw error
    }
  }

  async #findOwn(entry: Entry): Promise<string | undefined> {
    const names = await this.#request(session => session.children(this.#o.path))
    for (const { name, label } of memberNames(names)) {
      if (label !== entry.label) continue
      const owner = await this.#request(session => session.read(`${this.#o.path}/${name}`)).then(
        node => node.owner,
        (error: unknown) => {
          if (error instanceof ZooKeeperError && error.code === 'NO_NODE') return undefined
          throw error
        },
      )
      if (owner === this.#session?.id) return name
    }
    return undefined
  }

  /** Handles a refused request. The next round retries it, unless this process has to join and lacks the permission: then this throws. */
  #refused(error: ZooKeeperError): void {
    const { entry, path } = this.#o
    const servers = this.#o.url.servers.join()
    switch (error.code) {
      case 'NO_AUTH':
      case 'INVALID_ACL': {
        const what = `ZooKeeper at ${servers} rejects these credentials for ${path}`
        if (!entry) return this.#warnOnce('ZooKeeper denies this process read access')
        throw new UserError('forbidden', `${what}.`, {
          hint: 'The node, or one above it, belongs to another user: check user and password in zk://user:password@…, or use another path.',
        })
      }
      case 'OTHER':
        return this.#warnOnce('ZooKeeper rejected a request', { error: error.message })
      default:
        // Nothing to do: a broken connection is re-established, and the `connected` event starts a new round.
        return
    }
  }
}
