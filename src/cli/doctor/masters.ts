// Problems of masters: leader election, the advertised address, and votes on the registry. Pure.

import type { InferOutput } from 'valibot'
import { addressOf, parsePid } from '../../actors/pid.ts'
import type { LeaderAnswer } from '../client/ask-master.ts'
import { type Finding, plural, wrong } from './finding.ts'
import type { Seen } from './look.ts'
import { diskFindings, isLoopback, silentFinding, versionFindings } from './servers.ts'

export interface SeenMaster extends Seen {
  readonly said?: InferOutput<typeof LeaderAnswer> | undefined
  /** Why the registry has no majority, in the master's words. */
  readonly unhealthy?: string | undefined
}

/** The address that a leading master advertises to agents and frameworks. */
export function givenOut({ said }: SeenMaster): string | undefined {
  const parsed = said?.leading ? parsePid(said.leader?.pid ?? '') : undefined
  return parsed && addressOf(parsed)
}

export function masterFindings(
  masters: readonly SeenMaster[],
  { own, hasAgents }: { readonly own: string; readonly hasAgents: boolean },
): readonly Finding[] {
  return [
    ...masters.flatMap(master => {
      const { address } = master
      const silent = silentFinding(address, master, 'master')
      if (silent) return [silent]
      const versions = versionFindings(address, master.version, own)
      if (versions.length > 0) return versions
      return [
        ...strange(master),
        ...loopback(master, hasAgents),
        ...diskFindings(address, master, 'master'),
      ]
    }),
    ...leaders(masters),
    ...voters(masters),
  ]
}

function strange({ address, said }: SeenMaster): readonly Finding[] {
  if (said) return []
  const what = 'the process there is no master'
  return [wrong(address, what, "Correct '--master', MESOS_MASTER or the configuration file.")]
}

function loopback(master: SeenMaster, hasAgents: boolean): readonly Finding[] {
  const given = givenOut(master)
  if (given === undefined || !isLoopback(given)) return []
  // A cluster on one machine may use loopback addresses.
  if (isLoopback(master.address) && (hasAgents || given === master.address)) return []
  const what = `the master gives out the address ${given}, where no other machine finds it`
  return [
    wrong(
      master.address,
      what,
      "Start it with '--ip' or '--advertise_ip', and an address that others reach.",
    ),
  ]
}

function leaders(masters: readonly SeenMaster[]): readonly Finding[] {
  const leading = masters.filter(({ said }) => said?.leading)
  const names = leading.map(({ address }) => address).join(', ')
  const ids = new Set(leading.map(({ said }) => said?.leader?.id))
  if (ids.size > 1) {
    const what = 'each of them leads a cluster of its own'
    return [
      wrong(
        names,
        what,
        "Start all masters with the same list '--masters', those that have no agents with new, empty work_dirs. Those lose their registry, with its quotas, weights and maintenance schedule: keep the old directories.",
      ),
    ]
  }
  const alive = masters.filter(({ said }) => said)
  if (leading.length > 0 || alive.length === 0 || masters.some(({ unhealthy }) => unhealthy))
    return []
  const what = 'no master leads'
  const todo =
    'Start those that are missing. If none is, look again in a few seconds: an election takes no longer.'
  return [wrong(alive.map(({ address }) => address).join(', '), what, todo)]
}

function voters(masters: readonly SeenMaster[]): readonly Finding[] {
  const sick = masters.find(({ unhealthy }) => unhealthy)
  if (sick) {
    const [what = '', ...todo] = sick.unhealthy!.trim().split('\n')
    return [wrong(sick.address, what.replace(/\.$/, ''), todo.join(' '))]
  }
  const figures = masters.find(({ said }) => said?.leading)?.metrics
  const [voting, all] = ['voting', 'ensemble_size'].map(name => figures?.[`registrar/log/${name}`])
  const given = masters.filter(({ silent }) => !silent)
  const mute = given.filter(({ metrics }) => metrics?.['registrar/log/recovered'] === 0)
  if (typeof voting !== 'number' || typeof all !== 'number' || voting >= all) return []
  // Masters that do not answer have their own findings. This finding would only repeat them.
  if (mute.length === 0 && masters.length - given.length >= all - voting) return []
  const where = mute.map(({ address }) => address).join(', ') || 'the registry'
  const what = `${plural(all - voting, 'master')} of ${all} ${all - voting === 1 ? 'does' : 'do'} not vote on the registry`
  const todo =
    "A master that was started empty votes after some 15 seconds. 'mesos-log members' lists those that must vote; '--remove' takes one out that never comes back."
  return [wrong(where, what, todo)]
}
