// Dominant Resource Fairness: the client that is furthest below its fair share comes first.
// (Ghodsi et al., "Dominant Resource Fairness: Fair Allocation of Multiple Resource Types", NSDI 2011.)

import { assert } from '../../base/assert.ts'
import { dominantShare, type Totals, type Vector } from './totals.ts'

interface Client<T> {
  readonly name: string
  readonly value: T
  weight: number
  active: boolean
  /** Number of offers. Clients with equal claims take turns by this number. */
  count: number
  readonly offered: number[]
  readonly used: number[]
  /** The share of what the client uses. */
  usedShare: number
  /** Use until the last change of `usedShare`: see `#weightOfNow`. */
  past: number
  /** The client's place in the order, least first. */
  priority: number
  /** Whether the client stands in the order, at the position determined by `claim` and `count`. */
  placed: boolean
}

/** After this time, in ms, past use counts e times less. */
const DECAY_MS = 30_000

/** Weights of the current share, relative to the average of the last `DECAY_MS`: up to a fair share, and above it. */
const BELOW_FAIR = 0.1
const ABOVE_FAIR = 10

/** The order is recomputed for elapsed time at most once per this many ms. */
const STEP_MS = 100

/** By how much, as a fraction, a fair share may differ from the one for which the order was made. */
const TOLERANCE = 0.05

/** If more than this fraction of the clients has changed, all are sorted again. */
const RESORT_FRACTION = 1 / 8

/**
 * Orders clients by their current and past use. A dominant share is the largest, over all scalar resources, of held ÷ total, divided by the
 * client's weight.
 *
 * A client above its fair share is behind all others, as in Mesos. Up to a fair share, the average of the last half minute decides. With short tasks
 * the current share says little: a client with one small task would be behind all clients that hold nothing, however little it had before. Offers
 * count for the current share, but not as past use: a client that declines them has used nothing.
 */
export class DrfSorter<T> {
  readonly #clients = new Map<string, Client<T>>()
  readonly #totals: Totals
  readonly #now: () => number
  /** Active clients, the next to be served first, except for those in `#moved`. */
  #order: Client<T>[] = []
  readonly #moved = new Set<Client<T>>()
  /** How many clients are active, and the sum of their weights. */
  active = 0
  #activeWeight = 0
  /** The sum of the weights of all clients. */
  weights = 0
  /** The part of the cluster that all clients together are entitled to. */
  entitlement = 1
  /** Fair share of an active client of weight 1 when the order was made. */
  #fair = 0
  /** The time, in ms, at which use has the weight 1. */
  #epochMs: number
  /** The time, and the version of the totals, for which the claims were computed. */
  #atMs = Number.NEGATIVE_INFINITY
  #version: number

  /** `now`: in ms. */
  constructor(now: () => number, totals: Totals) {
    this.#now = now
    this.#totals = totals
    this.#version = totals.version
    this.#epochMs = now()
  }

  add(name: string, value: T, weight = 1): void {
    if (this.#clients.has(name)) return
    assert(weight > 0, 'a weight must be positive')
    const client: Client<T> = {
      name,
      value,
      weight,
      active: false,
      count: 0,
      offered: [],
      used: [],
      usedShare: 0,
      past: 0,
      priority: 0,
      placed: false,
    }
    this.#clients.set(name, client)
    this.weights += weight
  }

  remove(name: string): void {
    const client = this.#clients.get(name)
    if (!client) return
    this.setActive(name, false)
    this.#moved.delete(client)
    this.#clients.delete(name)
    this.weights -= client.weight
  }

  has(name: string): boolean {
    return this.#clients.has(name)
  }

  get size(): number {
    return this.#clients.size
  }

  /** Whether the client holds no resources. */
  isIdle(name: string): boolean {
    const client = this.#clients.get(name)
    return !client || (client.offered.every(isZero) && client.used.every(isZero))
  }

  /** An inactive client keeps its resources, but is left out of the order. New clients are inactive. Returns whether `active` changed. */
  setActive(name: string, active: boolean): boolean {
    const client = this.#clients.get(name)
    if (!client || client.active === active) return false
    client.active = active
    this.active += active ? 1 : -1
    this.#activeWeight += active ? client.weight : -client.weight
    this.#move(client)
    return true
  }

  setWeight(name: string, weight: number): void {
    const client = this.#clients.get(name)
    if (!client) return
    assert(weight > 0, 'a weight must be positive')
    // The client's past use was counted with the old weight, and is to count as if the new one had always held.
    client.past *= client.weight / weight
    client.usedShare *= client.weight / weight
    if (client.active) this.#activeWeight += weight - client.weight
    this.weights += weight - client.weight
    client.weight = weight
    this.#move(client)
    this.#updateUse(client)
  }

  /** `sign`: 1 if the client got these amounts, -1 if it gave them back. */
  change(name: string, column: 'offered' | 'used', amounts: Vector, sign: 1 | -1): void {
    const client = this.#clients.get(name)
    if (!client) return
    this.#move(client)
    if (sign === 1 && column === 'offered') client.count++
    const sums = column === 'used' ? client.used : client.offered
    for (let i = 0; i < amounts.length; i++) sums[i] = (sums[i] ?? 0) + sign * amounts[i]!
    if (column === 'used') this.#updateUse(client)
  }

  /** The client's dominant share divided by its weight; 0 for an unknown client. */
  share(name: string): number {
    const client = this.#clients.get(name)
    return client ? shareOf(client, this.#totals.exact) : 0
  }

  weightOf(name: string): number {
    return this.#clients.get(name)?.weight ?? 0
  }

  /** The client's unanswered offers, or the resources that it uses. */
  held(name: string, column: 'offered' | 'used'): Vector {
    return this.#clients.get(name)?.[column] ?? []
  }

  /** The part of the cluster that a client is entitled to beside its active siblings. */
  entitledTo(name: string): number {
    const weight = this.#clients.get(name)?.weight ?? 0
    return this.entitlement * Math.min(1, weight / Math.max(this.#activeWeight, weight))
  }

  /** Whether `a` is served before `b`. Both are active clients. */
  isBefore(a: string, b: string): boolean {
    this.#sort()
    return compare(this.#clients.get(a)!, this.#clients.get(b)!) < 0
  }

  /** Calls `visit` with active clients, the next to be served first, until it returns true. It must not change the sorter. */
  some(visit: (value: T, name: string) => boolean): boolean {
    this.#sort()
    for (const client of this.#order) if (visit(client.value, client.name)) return true
    return false
  }

  #updateUse(client: Client<T>): void {
    const usedShare = dominantShare(client.used, this.#totals.rounded) / client.weight
    if (usedShare === client.usedShare) return
    // A new epoch changes `past`, so `past` is read after this.
    const weightOfNow = this.#weightOfNow()
    client.past -= (usedShare - client.usedShare) * weightOfNow
    client.usedShare = usedShare
  }

  /**
   * The weight of use from now on, relative to the epoch. Past use does not decay; instead later use gets more weight (Cormode et
   * al., "Forward Decay", ICDE 2009). A share s held from a to b adds s × (weight(b) - weight(a)). For a share that is still held
   * the first term is added when the order is made.
   */
  #weightOfNow(): number {
    const nowMs = this.#now()
    const weight = Math.exp((nowMs - this.#epochMs) / DECAY_MS)
    if (weight < 1e100) return weight
    this.#epochMs = nowMs
    for (const client of this.#clients.values()) client.past /= weight
    return 1
  }

  /** Takes a client out of the order, until `#sort` gives it a new place. */
  #move(client: Client<T>): void {
    this.#takeOut(client)
    this.#moved.add(client)
  }

  #takeOut(client: Client<T>): void {
    if (!client.placed) return
    client.placed = false
    this.#order.splice(this.#placeOf(client), 1)
  }

  #sort(): void {
    const nowMs = this.#now()
    const isOld = nowMs - this.#atMs >= STEP_MS
    const fair = this.entitlement / this.#activeWeight
    const isOther =
      this.#version !== this.#totals.version || Math.abs(fair - this.#fair) > TOLERANCE * fair
    if (!isOld && !isOther && this.#moved.size === 0) return
    if (isOther) for (const client of this.#clients.values()) this.#updateUse(client)
    if (isOld) this.#atMs = nowMs
    if (isOld || isOther) this.#fair = fair
    this.#version = this.#totals.version
    const weight = Math.exp((this.#atMs - this.#epochMs) / DECAY_MS)
    const claim = (client: Client<T>): void => {
      const { usedShare, past } = client
      const share = shareOf(client, this.#totals.rounded)
      const current = BELOW_FAIR * share + ABOVE_FAIR * Math.max(0, share - this.#fair)
      const exact = current + usedShare + past / weight
      // Rounded, so that floating-point errors do not affect the order.
      client.priority = Math.round(exact * 1e9)
      client.placed = client.active
    }
    if (isOld || isOther || this.#moved.size > this.#order.length * RESORT_FRACTION) {
      for (const client of this.#moved) if (client.active) this.#order.push(client)
      for (const client of this.#order) claim(client)
      this.#order.sort(compare)
    } else {
      for (const client of this.#moved) {
        claim(client)
        if (client.active) this.#order.splice(this.#placeOf(client), 0, client)
      }
    }
    this.#moved.clear()
  }

  /** Finds the client's place in the order, by bisection. */
  #placeOf(client: Client<T>): number {
    let low = 0
    let high = this.#order.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (compare(this.#order[middle]!, client) < 0) low = middle + 1
      else high = middle
    }
    return low
  }
}

/** The share of all that the client has, offers included. */
function shareOf<T>({ offered, used, weight }: Client<T>, totals: Vector): number {
  return dominantShare(offered, totals, used) / weight
}

const isZero = (milli: number): boolean => milli === 0

/** Never 0, because names differ. */
function compare<T>(a: Client<T>, b: Client<T>): number {
  return a.priority - b.priority || a.count - b.count || (a.name < b.name ? -1 : 1)
}
