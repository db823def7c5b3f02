// The flags that name the replicas of a log, for commands that run a replica: either a list, like a master's --masters, or ZooKeeper, as in Mesos'
// own mesos-log.

import { processTrustFlags } from '../../../actors/trust/trust-flags.ts'
import { httpFlags } from '../../../actors/routes/http-flags.ts'
import { flag, type FlagValues } from '../../../base/flags.ts'
import { addressFlags, logFlags } from '../../../base/server-flags.ts'
import type { Runtime } from '../../../actors/runtime/runtime.ts'
import { messageOf } from '../../../base/errors.ts'
import { DEFAULT_ZK_SESSION_TIMEOUT_MS } from '../../../detector/location.ts'
import { FileStorage, Log, Members } from '../../../log/log.ts'
import { followLogMembers } from '../../../failover/zookeeper-log-members.ts'
import { parseZooKeeperUrl, type ZooKeeperUrl } from '../../../zookeeper/url.ts'
import { majorityOf } from '../../../log/members/quorum.ts'
import { masterAddresses } from '../../../messages/master-address.ts'

/** Flag definitions to spread into those of a command. */
export function memberFlags(port: number) {
  return {
    path: flag.path({
      group: 'Log',
      help: "The directory of this process' replica. It is created if it is missing.",
      required: true,
      example: '/var/lib/mesos/replicated_log',
    }),
    replicas: flag.string({
      group: 'Log',
      help: 'Advertised addresses of all replicas, including this process. Default: this is the only replica.',
      example: '10.0.0.1:5050,10.0.0.2:5050,10.0.0.3:5050',
      validate: text =>
        masterAddresses(text)
          ? undefined
          : 'expected a comma-separated list of distinct replica addresses',
    }),
    servers: flag.string({
      group: 'Log',
      help: 'ZooKeeper servers in which the replicas register, instead of --replicas. Requires --znode and --quorum.',
      example: '10.0.0.1:2181,10.0.0.2:2181',
    }),
    znode: flag.string({
      group: 'Log',
      help: 'ZooKeeper node under which the replicas register.',
      example: '/log',
    }),
    quorum: flag.integer({
      group: 'Log',
      min: 1,
      help: 'Number of replicas that must store an entry: a majority, which is the default with --replicas.',
    }),
    initialize: flag.boolean({
      group: 'Log',
      default: true,
      help: "Start a new log automatically if all replicas are empty. Otherwise each needs 'mesos-log initialize' first.",
    }),
    ...addressFlags({
      server: 'replica',
      port,
      portHelp: 'Port to listen on. 0: any free one.',
      hostnameHelp: 'Hostname under which tools reach this process.',
    }),
    ...processTrustFlags,
    ...httpFlags,
    ...logFlags,
  }
}

type Values = FlagValues<ReturnType<typeof memberFlags>>

export function checkMembers(values: Values): readonly string[] {
  const { replicas, quorum, servers, znode } = values
  if (servers !== undefined || znode !== undefined) return problemsWithServers(values)
  const size = sizeOf(replicas)
  const majority = majorityOf(size)
  if (quorum === undefined || (quorum >= majority && quorum <= size)) return []
  return [
    `Flag '--quorum': ${quorum} is invalid for ${size} replicas; it must be from ${majority} to ${size} (default ${majority}).`,
  ]
}

const sizeOf = (replicas: string | undefined): number =>
  masterAddresses(replicas ?? '')?.length ?? 1

function problemsWithServers({ replicas, quorum, servers, znode }: Values): string[] {
  const problems: string[] = []
  if (replicas !== undefined)
    problems.push("Flags '--servers' and '--replicas' are mutually exclusive.")
  if (servers === undefined) problems.push("Flag '--servers' is required with '--znode'.")
  if (znode === undefined) problems.push("Flag '--znode' is required with '--servers'.")
  if (quorum === undefined) problems.push("Flag '--quorum' is required with '--servers'.")
  try {
    if (problems.length === 0) urlOf(servers!, znode!)
  } catch (error) {
    problems.push(`Flags '--servers' and '--znode': ${messageOf(error)}`)
  }
  return problems
}

const urlOf = (servers: string, znode: string): ZooKeeperUrl =>
  parseZooKeeperUrl(`zk://${servers}${znode}`)

/** Opens the log for the process of `runtime`. With `--servers` the process also registers in ZooKeeper. */
export async function openMember(values: Values, runtime: Runtime): Promise<Log> {
  const { servers, znode, quorum = majorityOf(sizeOf(values.replicas)) } = values
  const live = servers === undefined ? undefined : Members.live(quorum)
  const log = await Log.open({
    storage: new FileStorage({ directory: values.path }),
    autoInitialize: values.initialize,
    replicas: live ?? Members.fixed(masterAddresses(values.replicas ?? '') ?? [], quorum),
    self: runtime.address,
  })
  if (live) {
    const url = urlOf(servers!, znode!)
    const { openSession } = await import('../../../zookeeper/library.ts')
    const zookeeper = { url, sessionTimeoutMs: DEFAULT_ZK_SESSION_TIMEOUT_MS, open: openSession }
    followLogMembers(runtime, zookeeper, { members: live, quorum, kind: 'replica', path: url.path })
  }
  return log
}
