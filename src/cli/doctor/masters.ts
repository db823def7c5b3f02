// Problems of masters: leader election, the advertised address, and votes on the registry. Pure.

import { plural } from '../../base/plural.ts'
import type { InferOutput } from 'valibot'
import { addressOf, parsePid } from '../../actors/pid.ts'
import type { LeaderResponse } from '../client/ask-master.ts'
import { type Finding, problem } from './finding.ts'
import type { Probe } from './probe.ts'
import { diskFindings, isLoopback, noResponseFinding, versionFindings } from './servers.ts'

export interface MasterProbe extends Probe {
  readonly leadership?: InferOutput<typeof LeaderResponse> | undefined
  /** Why the registry has no majority, in the master's words. */
  readonly unhealthy?: string | undefined
}

/** The address that a leading master advertises to agents and frameworks. */
export function advertisedAddress({ leadership }: MasterProbe): string | undefined {
  const parsed = leadership?.leading ? parsePid(leadership.leader?.pid ?? '') : undefined
  return parsed && addressOf(parsed)
}

export function masterFindings(
  masters: readonly MasterProbe[],
  { own, hasAgents }: { readonly own: string; readonly hasAgents: boolean },
): readonly Finding[] {
  return [
    ...masters.flatMap(master => {
      const { address } = master
      const noResponse = noResponseFinding(address, master, 'master')
      if (noResponse) return [noResponse]
      const versions = versionFindings(address, master.version, own)
      if (versions.length > 0) return versions
      return [
        ...notMasterFindings(master),
        ...loopbackFindings(master, hasAgents),
        ...diskFindings(address, master, 'master'),
      ]
    }),
    ...leaderFindings(masters),
    ...voterFindings(masters),
  ]
}

function notMasterFindings({ address, leadership }: MasterProbe): readonly Finding[] {
  if (leadership) return []
  const what = 'this process is not a master'
  return [problem(address, what, "Correct '--master', MESOS_MASTER or the configuration file.")]
}

function loopbackFindings(master: MasterProbe, hasAgents: boolean): readonly Finding[] {
  const given = advertisedAddress(master)
  if (given === undefined || !isLoopback(given)) return []
  // A cluster on one machine may use loopback addresses.
  if (isLoopback(master.address) && (hasAgents || given === master.address)) return []
  const what = `the master advertises the loopback address ${given}, which other machines cannot reach`
  return [
    problem(
      master.address,
      what,
      "Start it with a reachable address in '--ip' or '--advertise_ip'.",
    ),
  ]
}

function leaderFindings(masters: readonly MasterProbe[]): readonly Finding[] {
  const leading = masters.filter(({ leadership }) => leadership?.leading)
  const names = leading.map(({ address }) => address).join(', ')
  const ids = new Set(leading.map(({ leadership }) => leadership?.leader?.id))
  if (ids.size > 1) {
    const what = 'each of these masters leads a separate cluster'
    return [
      problem(
        names,
        what,
        "Restart all masters with the same '--masters' list, giving those without agents a new, empty work_dir. They lose their registry (quotas, weights, maintenance schedule), so keep the old directories.",
      ),
    ]
  }
  const alive = masters.filter(({ leadership }) => leadership)
  if (leading.length > 0 || alive.length === 0 || masters.some(({ unhealthy }) => unhealthy))
    return []
  const what = 'no leader is elected'
  const todo =
    'Start the missing masters. If all are running, check again in a few seconds, after the election.'
  return [problem(alive.map(({ address }) => address).join(', '), what, todo)]
}

function voterFindings(masters: readonly MasterProbe[]): readonly Finding[] {
  const unhealthyMaster = masters.find(({ unhealthy }) => unhealthy)
  if (unhealthyMaster) {
    const [what = '', ...todo] = unhealthyMaster.unhealthy!.trim().split('\n')
    return [problem(unhealthyMaster.address, what.replace(/\.$/, ''), todo.join(' '))]
  }
  const leaderMetrics = masters.find(({ leadership }) => leadership?.leading)?.metrics
  const [voting, all] = ['voting', 'ensemble_size'].map(
    name => leaderMetrics?.[`registrar/log/${name}`],
  )
  const given = masters.filter(({ failure }) => !failure)
  const notVoting = given.filter(({ metrics }) => metrics?.['registrar/log/recovered'] === 0)
  if (typeof voting !== 'number' || typeof all !== 'number' || voting >= all) return []
  // Masters that do not respond have their own findings. This finding would only repeat them.
  if (notVoting.length === 0 && masters.length - given.length >= all - voting) return []
  const where = notVoting.map(({ address }) => address).join(', ') || 'the registry'
  const what = `${plural(all - voting, 'master')} of ${all} ${all - voting === 1 ? 'does' : 'do'} not vote on the registry`
  const todo =
    "A master that started with an empty log votes after about 15 seconds. 'mesos-log members' lists the voters, and its '--remove' removes a permanently lost one."
  return [problem(where, what, todo)]
}
