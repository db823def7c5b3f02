// References to the replicas of all members, this process' own among them.

import { addressOf, type Pid } from '../../actors/pid.ts'
import { AskError, type CastNames, type Ref, type RequestOf } from '../../actors/protocol.ts'
import type { ChosenMembership, LogReplica } from '../../messages/log.ts'

/** The id under which every process has its replica. */
export const REPLICA_ID = 'log-replica(1)'

type Entries = typeof LogReplica.entries
export type ReplicaRef = Ref<Entries>

export class Network {
  readonly #connect: (pid: Pid) => ReplicaRef
  readonly #members = new Map<Pid, ReplicaRef>()
  #membership: ChosenMembership | undefined
  #watchers: { readonly size: number; readonly resolve: () => void }[] = []

  /** `connect` makes references of the actor that owns the network, so that answers come as turns of that actor. */
  constructor(connect: (pid: Pid) => ReplicaRef, members: Iterable<Pid> = []) {
    this.#connect = connect
    for (const pid of members) this.add(pid)
  }

  get size(): number {
    return this.#members.size
  }

  get members(): readonly ReplicaRef[] {
    return [...this.#members.values()]
  }

  add(pid: Pid): void {
    if (!this.#members.has(pid)) this.#members.set(pid, this.#connect(pid))
    this.#wake()
  }

  /** The change that made these processes the members; undefined if there was none. */
  get membership(): ChosenMembership | undefined {
    return this.#membership
  }

  /** How many changes of members there have been. */
  get version(): number {
    return this.#membership?.version ?? 0
  }

  /** Whether this member was added last, and still has the replica that it had then. `replica`: the id that it reports. */
  hasJoined(member: Pid, replica: string | undefined): boolean {
    const joined = this.#membership?.joined
    return joined !== undefined && joined.member === addressOf(member) && joined.replica === replica
  }

  /** Sets the members. A request to a former member can still be answered. */
  replace(pids: readonly Pid[], membership?: ChosenMembership): void {
    this.#membership = membership
    for (const pid of this.#members.keys()) if (!pids.includes(pid)) this.#members.delete(pid)
    for (const pid of pids) this.add(pid)
  }

  #wake(): void {
    const reached = this.#watchers.filter(watcher => watcher.size <= this.size)
    this.#watchers = this.#watchers.filter(watcher => watcher.size > this.size)
    for (const watcher of reached) watcher.resolve()
  }

  /** Resolves when there are at least `size` members. */
  watch(size: number): Promise<void> {
    if (this.size >= size) return Promise.resolve()
    return new Promise(resolve => this.#watchers.push({ size, resolve }))
  }

  /** Tells all members, or all except one. */
  broadcast<K extends CastNames<Entries>>(
    name: K,
    message: RequestOf<Entries[K]>,
    except?: Pid,
  ): void {
    for (const [pid, member] of this.#members) if (pid !== except) member.tell(name, message)
  }
}

/**
 * Resolves with undefined instead of an `AskError`. A missing answer is no error for a phase: it ends without a quorum
 * if too many are missing.
 */
export async function orUndefined<T>(answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer
  } catch (error) {
    if (error instanceof AskError) return undefined
    throw error
  }
}
