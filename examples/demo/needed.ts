// How many machines a day needs, as one pool and as three partitions, so that nobody waits longer. Pure.

import { type Amounts, type Load, type Scale, type Team, TEAMS } from './load.ts'
import type { Waits } from './measures.ts'
import {
  ofTeam,
  type Piece,
  piecesOf,
  placesOn,
  sumOf,
  waitsAlone,
  waitsApart,
  waitsTogether,
} from './replay.ts'

/** How many machines each team has for itself. */
export type Partitions = Readonly<Record<Team, number>>

export interface Needed {
  readonly pool: number
  readonly partitions: Partitions
}

/**
 * Sizes the three partitions for the least total waiting time, with full knowledge of the day.
 * Services get their peak demand. No operator could do better, so the comparison is fair.
 */
export function cut(load: Load, { machines, machine }: Scale): Partitions {
  const pieces = piecesOf(load)
  const places = (team: Team) => placesOn(machine, load.needs[team])
  const services = Math.min(machines - 2, Math.ceil(peakOf(load) / places('services')))
  const rest = machines - services
  const waiting = (team: Team) => {
    const own = ofTeam(pieces, team)
    return (count: number) => waitsAlone(own, count * places(team)).reduce((a, b) => a + b, 0)
  }
  const [ofBuilds, ofBatch] = [waiting('builds'), waiting('batch')]
  const builds = lowest(1, rest - 1, count => ofBuilds(count) + ofBatch(rest - count))
  return { builds, services, batch: rest - builds }
}

/** The peak of the total number of desired instances. */
export function peakOf({ services }: Load): number {
  const times = services.flatMap(({ wanted }) => wanted.map(({ atMs }) => atMs))
  const at = (timeMs: number) =>
    services.reduce(
      (sum, { wanted }) => sum + (wanted.findLast(({ atMs }) => atMs <= timeMs)?.instances ?? 0),
      0,
    )
  return Math.max(0, ...[...new Set(times)].map(at))
}

/** Finds the lowest point of a function that first falls and then rises. */
function lowest(from: number, to: number, valueOf: (at: number) => number): number {
  let [low, high] = [from, to]
  while (low < high) {
    const middle = Math.floor((low + high) / 2)
    if (valueOf(middle) <= valueOf(middle + 1)) high = middle
    else low = middle + 1
  }
  return low
}

export function machinesNeeded(load: Load, machine: Amounts, partitions: Partitions): Needed {
  const { needs } = load
  const pieces = piecesOf(load)
  const today = waitsApart(pieces, needs, machine, partitions)
  const own = (team: Team): number => {
    const mine: Piece[] = ofTeam(pieces, team)
    const isEnough = (count: number) =>
      isNoLonger(
        waitsApart(mine, needs, machine, { ...partitions, [team]: count })[team],
        today[team],
      )
    return smallest(partitions[team], isEnough)
  }
  const isEnough = (count: number) => {
    const shared = waitsTogether(pieces, needs, machine, count, partitions)
    return TEAMS.every(team => isNoLonger(shared[team], today[team]))
  }
  return {
    pool: smallest(sumOf(partitions), isEnough),
    partitions: { builds: own('builds'), services: own('services'), batch: own('batch') },
  }
}

const isNoLonger = (waits: Waits, than: Waits): boolean =>
  waits.medianMs <= than.medianMs && waits.p95Ms <= than.p95Ms

/** The smallest number that is enough. If `known` is not, a larger one is. */
function smallest(known: number, isEnough: (count: number) => boolean): number {
  let high = known
  while (!isEnough(high)) high = Math.ceil(high * 1.1)
  let low = 0
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2)
    if (isEnough(middle)) high = middle
    else low = middle
  }
  return high
}
