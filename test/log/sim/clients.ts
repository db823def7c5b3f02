// Clients of a simulated log. They append, truncate and read through any member that may do so, and note the answers.

import type { Random } from '../../../src/base/random.ts'
import type { Writer } from '../../../src/log/log.ts'
import type { Position } from '../../../src/messages/log.ts'
import type { Ensemble, Member } from './ensemble.ts'
import { History, type Operation } from './history.ts'

export interface ClientsOptions {
  readonly ensemble: Ensemble
  readonly random: Random
  /** Whether a member that holds the lease may read without being elected again. */
  readonly leases: boolean
  readonly problem: (text: string) => void
  readonly note: (text: string) => void
}

/** The longest wait before a member tries again to be elected. */
const RETRY_MS = 300

export class Clients {
  readonly history = new History()
  readonly #o: ClientsOptions
  #names = 0
  /** The last position that was confirmed to any client. */
  #last = 0
  /** The highest truncation that was asked for. Each `to` is asked for only once, so that it identifies its record. */
  #truncated = 0
  /**
   * The last position that each elected writer knows to be written: the log's end at its election, or its own last
   * write.
   */
  readonly #known = new WeakMap<Writer, Position>()
  /** The writer that asked for each write. */
  readonly #writers = new Map<string, Writer>()
  /** Leases no longer count. */
  #leasesOver = false

  constructor(options: ClientsOptions) {
    this.#o = options
  }

  /** From now on any member may write, and a member gets elected before it reads. */
  endLeases(): void {
    this.#leasesOver = true
  }

  /** Whether members may get elected as writers at any time. */
  get rivals(): boolean {
    return !this.#o.leases || this.#leasesOver
  }

  /** Has a member that holds the lease elected as the writer, and again if it is deposed, as long as it holds the lease. */
  async lead(member: Member): Promise<void> {
    const { runtime } = member
    const { world } = this.#o.ensemble
    while (member.runtime === runtime && member.election?.leading && !this.rivals) {
      if ((await this.elect(member)) !== undefined) return
      await new Promise<void>(resolve =>
        world.clock.delay(this.#o.random.next() * RETRY_MS, resolve),
      )
    }
  }

  /** Resolves with the log's last position; with undefined if the member was not elected. May never resolve. */
  async elect(member: Member): Promise<Position | undefined> {
    const writer = this.#o.ensemble.writer(member)
    if (!writer) return undefined
    const { runtime } = member
    try {
      const position = await writer.start()
      if (member.runtime !== runtime) return undefined
      if (position === undefined) return undefined
      member.writer = writer
      this.#known.set(writer, position)
      this.#o.note(`${member.address} is elected, its log ends at ${position}`)
      return position
    } catch {
      return undefined
    }
  }

  append(member: Member): Operation | undefined {
    const { writer } = member
    if (!writer) return undefined
    const name = `v${++this.#names}`
    const operation = this.history.asks(member.address, { type: 'append', name })
    this.#written(member, operation, name, writer, writer.append(new TextEncoder().encode(name)))
    return operation
  }

  truncate(member: Member): Operation | undefined {
    const { writer } = member
    const room = this.#last - this.#truncated
    if (!writer || room < 1) return undefined
    const to = this.#truncated + 1 + this.#o.random.integer(room)
    this.#truncated = to
    const operation = this.history.asks(member.address, { type: 'truncate', to })
    this.#written(member, operation, `TRUNCATE ${to}`, writer, writer.truncate(to))
    return operation
  }

  #written(
    member: Member,
    operation: Operation,
    name: string,
    writer: Writer,
    done: Promise<Position | undefined>,
  ): void {
    const { runtime } = member
    this.#writers.set(name, writer)
    done.then(
      at => {
        // The process has died since, so its client got no answer.
        if (member.runtime !== runtime) return
        if (at === undefined) return this.#deposed(member, writer)
        this.history.answered(operation, { at })
        this.#last = Math.max(this.#last, at)
        this.#known.set(writer, Math.max(this.#known.get(writer) ?? 0, at))
        if (this.#o.ensemble.truth.chosen(at) !== name) {
          this.#o.problem(`${name} was confirmed at ${at}, where it is not chosen`)
        }
      },
      () => {},
    )
  }

  #deposed(member: Member, writer: Writer): void {
    if (member.writer !== writer) return
    if (!this.rivals && member.election?.leading && !this.#isOvertaken(writer))
      this.#o.problem(`${member.address} leads, and may not write any more`)
    // Some writers go on trying after they were deposed.
    if (this.rivals && this.#o.random.next() < 0.3) return
    member.writer = undefined
    if (!this.rivals) void this.lead(member)
  }

  /** Whether something of another writer was chosen behind all that this one knows. */
  #isOvertaken(writer: Writer): boolean {
    const { truth } = this.#o.ensemble
    for (const [name, by] of this.#writers) {
      const at = truth.placeOf(name)
      if (by !== writer && at !== undefined && at > (this.#known.get(writer) ?? 0)) return true
    }
    return false
  }

  /** A read that must find everything that was confirmed before it. The member holds the lease, or gets elected for it. */
  async read(member: Member): Promise<void> {
    const operation = this.history.asks(member.address, { type: 'read' })
    const { runtime } = member
    try {
      if (this.rivals) {
        const end = await this.elect(member)
        if (end === undefined) return
        return await this.#readTo(operation, member, end)
      }
      if (!member.election?.leading || !member.writer) return
      const { writer } = member
      const end = this.#known.get(writer) ?? 0
      await this.#readTo(operation, member, end, () =>
        Boolean(member.runtime === runtime && member.writer === writer && member.election?.leading),
      )
    } catch {
      // The read had no result.
    }
  }

  async #readTo(
    operation: Operation,
    member: Member,
    end: Position,
    holds: () => boolean = () => true,
  ): Promise<void> {
    const { runtime } = member
    const reader = this.#o.ensemble.reader(member)
    if (!reader) return
    const begin = await reader.beginning()
    const entries = begin > end ? [] : await reader.read(begin, end)
    if (member.runtime !== runtime || !holds()) return
    const found = entries.map(
      ({ position, bytes }) => [position, new TextDecoder().decode(bytes)] as const,
    )
    this.#check(member, begin, found)
    this.history.answered(operation, { begin, found })
  }

  /** Reads a member that may be behind. Everything that it returns must be chosen. */
  async peek(member: Member): Promise<void> {
    const reader = this.#o.ensemble.reader(member)
    if (!reader) return
    try {
      const [begin, end] = [await reader.beginning(), await reader.ending()]
      const entries = await reader.read(begin, Math.max(begin, end))
      this.#check(
        member,
        begin,
        entries.map(({ position, bytes }) => [position, new TextDecoder().decode(bytes)]),
      )
    } catch {
      // The member is behind, or has died.
    }
  }

  #check(member: Member, begin: Position, found: readonly (readonly [Position, string])[]): void {
    const { truth } = this.#o.ensemble
    if (begin > truth.begin) {
      this.#o.problem(
        `${member.address} begins at ${begin}, though nothing is truncated beyond ${truth.begin}`,
      )
    }
    for (const [at, name] of found) truth.learned(member.address, at, name)
  }
}
