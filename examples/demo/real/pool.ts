// Three machines and three teams: a real cluster with the schedulers that the teams use.

import { mkdirSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import type { Kinds } from '../../build-farm/kinds.ts'
import { runFarm } from '../../build-farm/run.ts'
import { type Cluster, startCluster } from '../../../src/cli/cluster/cluster.ts'
import { type Load, type Scale, type Team, TEAMS } from '../load.ts'
import { stateOf } from './state.ts'

export interface PoolOptions {
  /** One machine for each team, which nobody else may use. Otherwise all teams share all machines. */
  readonly isPartitioned: boolean
  readonly scale: Scale
  readonly needs: Load['needs']
  /** The master's port; agents take the next free ones. 0: any. */
  readonly port: number
}

export interface Pool {
  /** `host:port` */
  readonly master: string
  /** Addresses of the three schedulers, without a slash at the end. */
  readonly urls: Readonly<Record<Team, string>>
  /** Resolves with a message if the master ends unexpectedly. */
  readonly lost: Promise<string>
  readonly stop: () => Promise<void>
}

/** Names of the frameworks, as the master shows them. */
export const FRAMEWORKS: Readonly<Record<Team, string>> = {
  builds: 'build farm',
  services: 'marathon',
  batch: 'chronos',
}

/** Idle timeout of workers. It is short, because the whole day takes minutes. */
const IDLE_MS = 2_000

export async function startPool(
  { isPartitioned, scale, needs, port }: PoolOptions,
  log: (text: string) => void,
  signal: AbortSignal,
): Promise<Pool> {
  const ip = '127.0.0.1'
  const resources = TEAMS.map(team => {
    const role = isPartitioned ? `(${team})` : ''
    const { cpus, mem } = scale.machine
    return `cpus${role}:${cpus};mem${role}:${mem};disk${role}:100000;ports${role}:[31000-31999]`
  })
  const options = {
    ip,
    port,
    agents: TEAMS.length,
    workDir: undefined,
    resources,
    secret: undefined,
  }
  const cluster = await startCluster(options, log, signal)
  const scheduler = (name: string, role: Team, ...ownFlags: readonly string[]) => {
    const workDir = join(cluster.workDir, name)
    mkdirSync(workDir)
    const args = [`--master=${cluster.master}`, `--ip=${ip}`, '--port=0', `--work_dir=${workDir}`]
    const more = [`--mesos_role=${role}`, ...ownFlags]
    cluster.run(name, `mesos-${name}.js`, [...args, ...more], () => {})
  }
  scheduler('marathon', 'services')
  scheduler('chronos', 'batch', `--user=${userInfo().username}`)
  const farm = await runFarm({
    masters: [cluster.master],
    dir: join(cluster.workDir, 'build-farm'),
    ip,
    port: 0,
    role: 'builds',
    kinds: workers(scale, needs.builds),
    log: () => {},
  })
  const stop = async () => {
    farm.stop()
    await cluster.stop()
  }
  try {
    return {
      master: cluster.master,
      urls: await schedulers(cluster, signal),
      lost: cluster.lost,
      stop,
    }
  } catch (error) {
    await stop()
    throw error
  }
}

/** One kind of worker, of the size of a build. */
function workers({ machines, machine }: Scale, needs: Load['needs']['builds']): Kinds {
  const most = machines * Math.floor(machine.cpus / needs.cpus)
  const rules = { most, idleMs: IDLE_MS, startMs: 60_000 }
  return new Map([['default', { ...needs, once: false, rules }]])
}

const POLL_MS = 100

/** Waits until all three have subscribed. The master knows their addresses. */
async function schedulers({ master, lost }: Cluster, signal: AbortSignal): Promise<Pool['urls']> {
  for (;;) {
    signal.throwIfAborted()
    const state = await Promise.race([stateOf(master), lost])
    if (typeof state === 'string') throw new Error(state)
    const urlOf = (team: Team) =>
      state.frameworks
        .find(({ name }) => name === FRAMEWORKS[team])
        ?.webui_url.replace(/\/$/, '') ?? ''
    const urls = { builds: urlOf('builds'), services: urlOf('services'), batch: urlOf('batch') }
    if (TEAMS.every(team => urls[team] !== '')) return urls
    await new Promise(done => setTimeout(done, POLL_MS))
  }
}
