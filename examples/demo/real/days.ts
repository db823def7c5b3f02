// The same day on two pools at the same time: one is shared, the other has a machine for each team.

import { setTimeout as delay } from 'node:timers/promises'
import { UserError } from '../../../src/base/errors.ts'
import { type Amounts, loadOf, type Scale, TEAMS } from '../load.ts'
import { type Comparison, sideOf } from '../comparison.ts'
import type { Partitions } from '../needed.ts'
import { Observer } from './observe.ts'
import { play } from './play.ts'
import { type Pool, startPool } from './pool.ts'

/** The resources that the agents declare. Their tasks mostly sleep. */
const MACHINE = { cpus: 8, mem: 8_192 }
/** Real tasks take time to start, so they must be few and long. */
const LONGER = 4
const TITLE = 'Real tasks on three agents'
const PARTITIONS: Partitions = { builds: 1, services: 1, batch: 1 }
const POLL_MS = 500
/** Ports that a cluster may need for its master and agents. */
const PORTS = 10

export interface DaysOptions {
  readonly seed: number
  readonly dayMs: number
  /** The first port that a master may take. 0: any. */
  readonly port: number
  /** Called repeatedly with the results so far. */
  readonly show: (comparison: Comparison) => void
  readonly log: (text: string) => void
}

/** Resolves at the end of the day, when all processes have ended. Rejects if `signal` is aborted. */
export async function runDays(
  { seed, dayMs, port, show, log }: DaysOptions,
  signal: AbortSignal,
): Promise<Comparison> {
  const scale: Scale = { machines: TEAMS.length, machine: MACHINE, dayMs, longer: LONGER }
  const load = loadOf(seed, scale)
  const pools: Pool[] = []
  const stopPlaying: (() => void)[] = []
  const start = async (name: string, isPartitioned: boolean): Promise<Pool> => {
    const next = port === 0 ? 0 : port + pools.length * PORTS
    const pool = await startPool(
      { isPartitioned, scale, needs: load.needs, port: next },
      log,
      signal,
    )
    log(`${name}: http://${pool.master}`)
    pools.push(pool)
    return pool
  }
  try {
    const shared = await start('Three machines that all teams share', false)
    const partitioned = await start('One machine for each team', true)
    const startedMs = Date.now()
    const observe = (pool: Pool) => new Observer(pool, load, capacityOf(scale), startedMs)
    const [ofShared, ofPartitioned] = [observe(shared), observe(partitioned)]
    for (const pool of pools) stopPlaying.push(play(load, pool.urls, log))
    const lost = Promise.race(pools.map(pool => pool.lost))
    for (;;) {
      const samples = Promise.all([ofShared.sample(), ofPartitioned.sample()])
      const end = await Promise.race([samples, lost])
      if (typeof end === 'string') throw new UserError('internal', end)
      const sides = { shared: sideOf(ofShared.day), partitioned: sideOf(ofPartitioned.day) }
      const comparison = { title: TITLE, dayMs, partitions: PARTITIONS, ...sides }
      show(comparison)
      if (Date.now() - startedMs >= dayMs) return comparison
      await delay(POLL_MS, undefined, { signal })
    }
  } finally {
    for (const stop of stopPlaying) stop()
    await Promise.all(pools.map(pool => pool.stop()))
  }
}

const capacityOf = ({ machines, machine }: Scale): Amounts => ({
  cpus: machines * machine.cpus,
  mem: machines * machine.mem,
})
