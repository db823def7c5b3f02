// Starts a scheduler that survives the death of its process: several processes run, one of them leads and has the scheduler, and the scheduler's
// state is in a log that all of them replicate.

import type { Runtime } from '../actors/runtime/runtime.ts'
import { type Address, idOf, parseAddress, type Pid } from '../actors/pid.ts'
import type { Log, Members } from '../log/log.ts'
import type { Member, ZooKeeperAccess } from '../zookeeper/group.ts'
import {
  type Leadership,
  leadsAlone,
  leadsByElection,
  leadsThroughZooKeeper,
} from './leadership.ts'
import { RELAY_ID, RelayActor } from './relay.ts'
import { openStore, type Store, StoreActor, StoreProtocol } from './store.ts'
import { followLogMembers } from './zookeeper-log-members.ts'

/** The name of these processes in messages. */
const KIND = 'scheduler'
/** Start of the names of nodes in ZooKeeper. */
const LABEL = 'process'

export interface FailoverOptions {
  /** The replicated log, already opened. */
  readonly log: Log
  /** All processes, this one included; absent if there is only one. With `zookeeper` they are found there. */
  readonly members?: Members
  /** Set if the processes find each other, and elect their leader, through ZooKeeper. Needs `members`. */
  readonly zookeeper?: ZooKeeperAccess & {
    /** Name of the scheduler, such as `marathon`. Its folders in ZooKeeper begin with it, so that schedulers and masters may share a path. */
    readonly name: string
  }
  /** Paths that the scheduler serves. A standby passes requests for them on. */
  readonly paths: readonly string[]
  /** Name of the response header in which a standby gives the address of the leader that answered. */
  readonly header: string
  /** Spawns the scheduler. Called when this process has been elected, and has read its records. */
  readonly start: (store: Store) => Pid | Promise<Pid>
  /** Called when the scheduler has ended, whatever the reason. The process has to end as well: while it leads, no other one can. */
  readonly ended: () => void
}

/** Resolves to the scheduler when this process leads. */
export async function startWithFailover(runtime: Runtime, options: FailoverOptions): Promise<Pid> {
  const { log, paths, header, start, ended } = options
  const logPid = runtime.spawn(log, 'log(1)')
  const leadership = leadershipOf(runtime, options)
  log.leadsWhile(leadership.holds)
  const { leader } = leadership
  const answer = runtime.http.bind(runtime)
  runtime.spawn(
    new RelayActor({
      ...{ paths, leader, answer, header },
      isOwnHost: host => runtime.isOwnHost(host),
    }),
    RELAY_ID,
  )
  runtime.delegate = RELAY_ID
  const store = runtime.spawn(new StoreActor(logPid))
  await leadership.elected
  const opened = await openStore(runtime.ref(StoreProtocol, store))
  const scheduler = await start({ ...opened, isLeader: leadership.holds })
  runtime.delegate = idOf(scheduler)
  void runtime.wait(scheduler).then(ended)
  return scheduler
}

function leadershipOf(
  runtime: Runtime,
  { log, members, zookeeper }: FailoverOptions,
): Leadership<Address> {
  if (!members) return leadsAlone(KIND, runtime.address)
  const electionOptions = { kind: KIND, about: runtime.address, changed: () => {} }
  if (!zookeeper) {
    const able = () => log.recovered
    return leadsByElection<Address>(runtime, {
      ...electionOptions,
      members,
      read: address => address,
      able,
    })
  }
  const { name, ...access } = zookeeper
  const folder = `${access.url.path}/${name}`
  const { quorum } = members
  followLogMembers(runtime, access, { members, quorum, kind: KIND, path: `${folder}-log` })
  const path = `${folder}-leader`
  return leadsThroughZooKeeper(runtime, {
    ...electionOptions,
    ...access,
    path,
    label: LABEL,
    read: addressIn,
  })
}

function addressIn({ data }: Member): Address | undefined {
  const text = data && new TextDecoder().decode(data)
  return text !== undefined && parseAddress(text) ? text : undefined
}
