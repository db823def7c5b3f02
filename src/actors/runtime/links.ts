// Notifies an actor when a linked actor terminates. A remote actor's termination is reported by its
// process, or inferred from a lost connection; in that case it may still run, as with libprocess'
// links.

import type { LinkOptions } from '../actor.ts'
import type { ExitReason } from '../mailbox.ts'
import type { Peer } from '../peers/peer.ts'
import type { Peers } from '../peers/peers.ts'
import { CONNECTION_REFUSED } from '../peers/transport.ts'
import { type Address, addressOf, idOf, type Pid, pid } from '../pid.ts'
import { FRAME } from '../wire/frames.ts'
import type { Cell } from './cell.ts'

export interface LinksOptions {
  readonly address: Address
  readonly peers: Peers
  readonly cell: (id: string) => Cell | undefined
  /** Schedules the sending of messages that were queued outside of a turn. */
  readonly wake: () => void
}

export class Links {
  readonly #o: LinksOptions
  /** Which actors here are linked to which actors of other processes: by the address that was used, then by pid. */
  readonly #remote = new Map<Address, Map<Pid, Set<Cell>>>()

  constructor(options: LinksOptions) {
    this.#o = options
  }

  /** How many actors of other processes have a link from here. */
  get count(): number {
    let count = 0
    for (const pids of this.#remote.values()) count += pids.size
    return count
  }

  link(cell: Cell, to: Pid, { reconnect = false }: LinkOptions = {}): void {
    if (cell.ended) return
    const address = addressOf(to)
    if (reconnect && address !== this.#o.address) {
      this.#o.peers.probe(address)
      this.#o.wake()
    }
    if (cell.links?.has(to)) return
    cell.links ??= new Set()
    if (address === this.#o.address) {
      const target = this.#o.cell(idOf(to))
      cell.links.add(to)
      if (target) (target.watchers ??= new Set()).add(cell)
      else cell.enqueue({ type: 'exited', pid: to, why: 'absent' })
      return
    }
    cell.links.add(to)
    let pids = this.#remote.get(address)
    if (!pids) this.#remote.set(address, (pids = new Map()))
    const cells = pids.get(to)
    if (cells) {
      cells.add(cell)
      return
    }
    pids.set(to, new Set([cell]))
    this.#o.peers.sending.send(this.#o.peers.at(address), [FRAME.link, idOf(to)])
    this.#o.wake()
  }

  unlink(cell: Cell, to: Pid): void {
    if (!cell.links?.delete(to)) return
    const address = addressOf(to)
    if (address === this.#o.address) {
      if (!this.#o.cell(idOf(to))?.watchers?.delete(cell)) cell.mailbox.withdrawExited(to)
      return
    }
    const pids = this.#remote.get(address)
    const cells = pids?.get(to)
    if (!cells?.delete(cell)) cell.mailbox.withdrawExited(to)
    if (!pids || !cells || cells.size > 0) return
    pids.delete(to)
    if (pids.size === 0) this.#remote.delete(address)
    const peer = this.#o.peers.find(address)
    if (!peer || this.#linkedByOtherName(peer, idOf(to))) return
    this.#o.peers.sending.send(peer, [FRAME.unlink, idOf(to)])
    this.#o.wake()
  }

  /**
   * Whether a peer's actor is still linked through another of the peer's addresses. The peer has
   * one link for all of them, which must then stay.
   */
  #linkedByOtherName(peer: Peer, id: string): boolean {
    for (const address of peer.addresses) {
      if (this.#remote.get(address)?.has(pid(id, address))) return true
    }
    return false
  }

  /** A peer has linked to the local actor `id`. */
  watched(peer: Peer, id: string): void {
    const cell = this.#o.cell(id)
    if (!cell) {
      this.#o.peers.sending.send(peer, [FRAME.exited, id, 'absent'])
      this.#o.wake()
      return
    }
    cell.remoteWatchers ??= new Set()
    cell.remoteWatchers.add(peer)
    peer.watches.add(id)
  }

  unwatched(peer: Peer, id: string): void {
    this.#o.cell(id)?.remoteWatchers?.delete(peer)
    peer.watches.delete(id)
  }

  /** A peer reports that its actor `id` has ended. */
  exited(peer: Peer, id: string, why: ExitReason): void {
    for (const address of peer.addresses) this.#break(address, pid(id, address), why)
  }

  /** An actor of this process has ended. */
  ended(cell: Cell, why: 'ended' | 'failed'): void {
    if (cell.links) for (const to of [...cell.links]) this.unlink(cell, to)
    for (const watcher of cell.watchers ?? NONE) {
      watcher.enqueue({ type: 'exited', pid: cell.pid, why })
    }
    for (const peer of cell.remoteWatchers ?? NONE) {
      peer.watches.delete(cell.id)
      this.#o.peers.sending.send(peer, [FRAME.exited, cell.id, why])
      this.#o.wake()
    }
  }

  /** The connection to a peer is gone, or could not be made. This ends all links over it, in both directions. */
  lost(peer: Peer, reason: string): void {
    // A running process always listens, so a refused connection means that its actors no longer
    // exist.
    const why = reason.startsWith(CONNECTION_REFUSED) ? 'absent' : 'unreachable'
    for (const id of peer.watches) this.#o.cell(id)?.remoteWatchers?.delete(peer)
    peer.watches.clear()
    for (const address of peer.addresses) {
      for (const to of [...(this.#remote.get(address)?.keys() ?? [])]) this.#break(address, to, why)
    }
  }

  #break(address: Address, to: Pid, why: ExitReason): void {
    const pids = this.#remote.get(address)
    const cells = pids?.get(to)
    if (!pids || !cells) return
    pids.delete(to)
    if (pids.size === 0) this.#remote.delete(address)
    for (const cell of cells) cell.enqueue({ type: 'exited', pid: to, why })
  }
}

const NONE: readonly never[] = []
