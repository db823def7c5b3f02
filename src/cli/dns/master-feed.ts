// Follows the leading master, across failovers, and passes on its events.

import { paced } from '../../actors/paced.ts'
import type { Address } from '../../actors/pid.ts'
import { systemClock } from '../../actors/system/system-clock.ts'
import { seconds } from '../../base/duration.ts'
import { messageOf } from '../../base/errors.ts'
import type { Logger } from '../../base/log.ts'
import { rateLimited } from '../../base/log.ts'
import type { DnsInputs } from '../../discovery/dns-service.ts'
import { prune, readEvent } from '../../discovery/records/master-events.ts'
import { askMaster } from '../client/ask-master.ts'
import { serverAt } from '../client/caller.ts'
import type { Caller } from '../client/authorization.ts'
import { followEvents } from '../client/event-stream.ts'
import { leaderAddress } from '../client/leader.ts'

const SEARCH_TIMEOUT_MS = seconds(5)
const REQUEST_TIMEOUT_MS = seconds(2)
const RETRY_MS = 100
const WARN_INTERVAL_MS = seconds(30)

export interface FeedOptions {
  readonly master: string
  readonly caller: Caller
  readonly log: Logger
  readonly inputs: Pick<DnsInputs, 'leaderChanged' | 'masterEvent'>
}

export async function followMasters({ master, caller, log, inputs }: FeedOptions): Promise<never> {
  const learned = new Set<Address>()
  const limitConnectionWarning = rateLimited(() => Date.now(), WARN_INTERVAL_MS)
  const limitParseWarning = rateLimited(() => Date.now(), WARN_INTERVAL_MS)
  const report = (reason: string): void =>
    limitConnectionWarning(repeats =>
      log.warn({ reason, ...repeats }, 'no connection to a master; serving the last known records'),
    )
  const reportInvalid = (reason: string): void =>
    limitParseWarning(repeats =>
      log.warn({ reason, ...repeats }, 'failed to parse an event from the master'),
    )
  const onEvent = async (reported: unknown): Promise<void> => {
    try {
      inputs.masterEvent(await paced(systemClock, readEvent(reported, reportInvalid)))
    } catch (error) {
      reportInvalid(messageOf(error))
    }
  }
  for (;;) {
    try {
      const leader = await leaderAddress(master, SEARCH_TIMEOUT_MS, learned)
      const reported = await askMaster(leader, AbortSignal.timeout(REQUEST_TIMEOUT_MS), true)
      const connected = (): void => {
        log.info({ master: leader }, 'subscribed to the leading master')
        const { leader: places = [leader], masters = [] } = reported ?? {}
        // A master of Apache Mesos has no `/leader`, so it reports no address of its own.
        inputs.leaderChanged({
          leader: places.at(-1) ?? leader,
          masters,
          reportsHealth: places.length > 0,
        })
      }
      await followEvents(await serverAt(leader, caller), onEvent, connected, {
        health: true,
        prune,
      })
      report('the leading master closed the connection')
    } catch (error) {
      report(messageOf(error))
    }
    await new Promise(resolve => setTimeout(resolve, RETRY_MS))
  }
}
