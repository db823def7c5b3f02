// Follows the leading master, across failovers, and passes on its events.

import { paced } from '../../actors/paced.ts'
import type { Address } from '../../actors/pid.ts'
import { systemClock } from '../../actors/system/system-clock.ts'
import { seconds } from '../../base/duration.ts'
import { messageOf } from '../../base/errors.ts'
import type { Logger } from '../../base/log.ts'
import { onceAWhile } from '../../base/log.ts'
import type { DnsInputs } from '../../discovery/dns-service.ts'
import { prune, readEvent } from '../../discovery/records/master-events.ts'
import { askMaster } from '../client/ask-master.ts'
import { type Caller, serverAt } from '../client/caller.ts'
import { followEvents } from '../client/event-stream.ts'
import { leaderAddress } from '../client/leader.ts'

const SEARCH_MS = seconds(5)
const ASK_MS = seconds(2)
const PAUSE_MS = 100
const COMPLAINT_MS = seconds(30)

export interface FeedOptions {
  readonly master: string
  readonly caller: Caller
  readonly log: Logger
  readonly inlets: Pick<DnsInputs, 'leaderChanged' | 'masterEvent'>
}

export async function followMasters({ master, caller, log, inlets }: FeedOptions): Promise<never> {
  const learned = new Set<Address>()
  const complain = onceAWhile(() => Date.now(), COMPLAINT_MS)
  const strange = onceAWhile(() => Date.now(), COMPLAINT_MS)
  const report = (reason: string): void =>
    complain(repeats =>
      log.warn({ reason, ...repeats }, 'no connection to a master; serving the last known records'),
    )
  const refuse = (reason: string): void =>
    strange(repeats => log.warn({ reason, ...repeats }, 'failed to parse an event from the master'))
  const take = async (said: unknown): Promise<void> => {
    try {
      inlets.masterEvent(await paced(systemClock, readEvent(said, refuse)))
    } catch (error) {
      refuse(messageOf(error))
    }
  }
  for (;;) {
    try {
      const leader = await leaderAddress(master, SEARCH_MS, learned)
      const said = await askMaster(leader, AbortSignal.timeout(ASK_MS), true)
      const connected = (): void => {
        log.info({ master: leader }, 'subscribed to the leading master')
        const { leader: places = [leader], masters = [] } = said ?? {}
        // A master of Apache Mesos has no `/leader`, so it reports no address of its own.
        inlets.leaderChanged({
          leader: places.at(-1) ?? leader,
          masters,
          reportsHealth: places.length > 0,
        })
      }
      await followEvents(await serverAt(leader, caller), take, connected, { health: true, prune })
      report('the leading master closed the connection')
    } catch (error) {
      report(messageOf(error))
    }
    await new Promise(resolve => setTimeout(resolve, PAUSE_MS))
  }
}
