// A model of a day's load: when would each piece of work start on a given number of machines? Pure,
// and fast enough to try many sizes.
//
// Services come first, then builds, then batch tasks, each in order of arrival. A batch task is
// preempted if a service or a build finds no room and its team is below its quota; it later
// restarts from the beginning. The real cluster does the same, with delays.

import { Heap } from '../../src/base/heap.ts'
import { type Amounts, type Load, type Team, TEAMS } from './load.ts'
import { type Waits, waits } from './measures.ts'

export interface Piece {
  readonly team: Team
  readonly atMs: number
  readonly durationMs: number
}

/** All work of a day, in the order in which it comes. */
export function piecesOf({ builds, services, jobs, dayMs }: Load): Piece[] {
  const pieces: Piece[] = builds.map(it => ({ team: 'builds', ...it }))
  for (const { atMs, tasks } of jobs) {
    for (const durationMs of tasks) pieces.push({ team: 'batch', atMs, durationMs })
  }
  for (const { wanted } of services) {
    const running: number[] = []
    const end = (atMs: number, toMs: number) =>
      pieces.push({ team: 'services', atMs, durationMs: toMs - atMs })
    for (const { atMs, instances } of wanted) {
      while (running.length < instances) running.push(atMs)
      for (const began of running.splice(instances)) end(began, atMs)
    }
    for (const began of running) end(began, dayMs)
  }
  return pieces.sort((a, b) => a.atMs - b.atMs)
}

/** Waiting times, in ms, of one team's pieces if so many can run at a time. */
export function waitsAlone(pieces: readonly Piece[], places: number): number[] {
  const busy = new Heap<{ untilMs: number }>((a, b) => a.untilMs - b.untilMs)
  return pieces.map(({ atMs, durationMs }) => {
    const place = (busy.size >= places && busy.pop()) || { untilMs: atMs }
    const startMs = Math.max(atMs, place.untilMs)
    place.untilMs = startMs + durationMs
    busy.push(place)
    return startMs - atMs
  })
}

/** Waiting times if all teams share so many machines, and each has a quota of the size of its partition. */
export function waitsTogether(
  pieces: readonly Piece[],
  needs: Load['needs'],
  machine: Amounts,
  machines: number,
  partitions: Readonly<Record<Team, number>>,
): Record<Team, Waits> {
  const promised = (team: Team) => partitions[team] * placesOn(machine, needs[team])
  const all = { builds: promised('builds'), services: promised('services'), batch: 0 }
  return new Pool(needs, all, machine, machines).play(pieces)
}

interface Run {
  readonly piece: Piece
  readonly machine: Machine
  readonly endMs: number
  isOver: boolean
}

class Machine {
  cpus: number
  mem: number

  constructor({ cpus, mem }: Amounts) {
    this.cpus = cpus
    this.mem = mem
  }
}

class Pool {
  readonly #needs: Load['needs']
  /** Each team's quota, in pieces. Below it, the team may preempt batch tasks. */
  readonly #promised: Readonly<Record<Team, number>>
  readonly #running: Record<Team, number> = { builds: 0, services: 0, batch: 0 }
  readonly #waiting: Record<Team, Piece[]> = { builds: [], services: [], batch: [] }
  /** Index of the first waiting piece. */
  readonly #first: Record<Team, number> = { builds: 0, services: 0, batch: 0 }
  readonly #waits: Record<Team, number[]> = { builds: [], services: [], batch: [] }
  readonly #runs = new Heap<Run>((a, b) => a.endMs - b.endMs)
  /** Batch tasks, the latest last. Some are over. */
  readonly #batch: Run[] = []
  /** Machines with the same amounts free. There are few such groups, so a place is found quickly among thousands of machines. */
  readonly #alike = new Map<string, Set<Machine>>()

  constructor(
    needs: Load['needs'],
    promised: Readonly<Record<Team, number>>,
    machine: Amounts,
    machines: number,
  ) {
    this.#needs = needs
    this.#promised = promised
    for (let i = 0; i < machines; i++) this.#index(new Machine(machine))
  }

  play(pieces: readonly Piece[]): Record<Team, Waits> {
    for (const piece of pieces) {
      this.#advance(piece.atMs)
      this.#waiting[piece.team].push(piece)
      this.#start(piece.atMs)
    }
    this.#advance(Number.POSITIVE_INFINITY)
    const { builds, services, batch } = this.#waits
    return { builds: waits(builds), services: waits(services), batch: waits(batch) }
  }

  /** Advances the time: completes runs, and starts waiting pieces. */
  #advance(toMs: number): void {
    for (let run = this.#runs.peek(); run && run.endMs <= toMs; run = this.#runs.peek()) {
      this.#runs.pop()
      if (run.isOver) continue
      this.#leave(run)
      if (run.piece.team === 'batch')
        this.#waits.batch.push(run.endMs - run.piece.durationMs - run.piece.atMs)
      this.#start(run.endMs)
    }
  }

  #start(nowMs: number): void {
    for (const team of ['services', 'builds', 'batch'] as const) {
      const waiting = this.#waiting[team]
      for (let piece = waiting[this.#first[team]]; piece; piece = waiting[this.#first[team]]) {
        const machine = this.#place(team) ?? this.#preempt(team)
        if (!machine) break
        this.#first[team]++
        this.#run(piece, machine, nowMs)
      }
    }
  }

  #run(piece: Piece, machine: Machine, nowMs: number): void {
    const run = { piece, machine, endMs: nowMs + piece.durationMs, isOver: false }
    this.#running[piece.team]++
    this.#change(machine, this.#needs[piece.team], -1)
    this.#runs.push(run)
    // A batch task may have to start again, so its time is known at its end.
    if (piece.team === 'batch') this.#batch.push(run)
    else this.#waits[piece.team].push(nowMs - piece.atMs)
  }

  #leave(run: Run): void {
    run.isOver = true
    this.#running[run.piece.team]--
    this.#change(run.machine, this.#needs[run.piece.team], 1)
  }

  /** Preempts the most recent batch task, if that makes room. */
  #preempt(team: Team): Machine | undefined {
    if (this.#running[team] >= this.#promised[team]) return undefined
    while (this.#batch.at(-1)?.isOver) this.#batch.pop()
    const run = this.#batch.at(-1)
    if (!run) return undefined
    const { cpus, mem } = this.#needs.batch
    const { machine } = run
    const needs = this.#needs[team]
    if (machine.cpus + cpus < needs.cpus || machine.mem + mem < needs.mem) return undefined
    this.#batch.pop()
    this.#leave(run)
    this.#waiting.batch[--this.#first.batch] = run.piece
    return machine
  }

  /** Best fit. */
  #place(team: Team): Machine | undefined {
    const { cpus, mem } = this.#needs[team]
    let best: Machine | undefined
    let least = Number.POSITIVE_INFINITY
    for (const alike of this.#alike.values()) {
      const [machine] = alike
      if (!machine || machine.cpus < cpus || machine.mem < mem) continue
      const left = machine.cpus / cpus + machine.mem / mem
      if (left >= least) continue
      least = left
      best = machine
    }
    return best
  }

  #change(machine: Machine, { cpus, mem }: Amounts, sign: 1 | -1): void {
    const key = keyOf(machine)
    const before = this.#alike.get(key)
    before?.delete(machine)
    if (before?.size === 0) this.#alike.delete(key)
    machine.cpus += sign * cpus
    machine.mem += sign * mem
    this.#index(machine)
  }

  #index(machine: Machine): void {
    const key = keyOf(machine)
    const alike = this.#alike.get(key)
    if (alike) alike.add(machine)
    else this.#alike.set(key, new Set([machine]))
  }
}

const keyOf = ({ cpus, mem }: Machine): string => `${cpus} ${mem}`

export const ofTeam = (pieces: readonly Piece[], team: Team): Piece[] =>
  pieces.filter(piece => piece.team === team)

/** How many pieces of a team's work fit on a machine of its own. */
export function placesOn(machine: Amounts, { cpus, mem }: Amounts): number {
  return Math.min(Math.floor(machine.cpus / cpus), Math.floor(machine.mem / mem))
}

/** Waiting times if each team has machines of its own. */
export function waitsApart(
  pieces: readonly Piece[],
  needs: Load['needs'],
  machine: Amounts,
  machines: Readonly<Record<Team, number>>,
): Record<Team, Waits> {
  const of = (team: Team): Waits => {
    const places = machines[team] * placesOn(machine, needs[team])
    return waits(waitsAlone(ofTeam(pieces, team), places))
  }
  return { builds: of('builds'), services: of('services'), batch: of('batch') }
}

export const sumOf = (machines: Readonly<Record<Team, number>>): number =>
  TEAMS.reduce((sum, team) => sum + machines[team], 0)
