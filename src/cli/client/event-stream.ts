// The events of the leading master, as it sends them (SUBSCRIBE of its operator API).

import { type IncomingMessage, request } from 'node:http'
import { paced } from '../../actors/paced.ts'
import { systemClock } from '../../actors/system/system-clock.ts'
import { seconds } from '../../base/duration.ts'
import { messageOf, UserError } from '../../base/errors.ts'
import { parseInSteps, type Prune } from '../../base/json-steps.ts'
import { RecordDecoder } from '../../base/record-io.ts'
import type { Server } from './caller.ts'
import { connectionError, statusError, notAMasterError } from './request.ts'

/** The first event has the whole state of the cluster. */
const MAX_RECORD_BYTES = 2 ** 30
/** Nesting depth of the tasks in the first event: they are in `subscribed.get_state.get_tasks.tasks`. */
const TASKS_DEPTH = 5
/** Idle timeout of the connection: three heartbeat intervals. */
const IDLE_TIMEOUT_MS = seconds(45)

export interface EventOptions {
  /** Whether the master also reports when a task becomes healthy or unhealthy, and when a framework loses its scheduler. */
  readonly health?: boolean
  /** Drops unneeded parts of an event during parsing. The first event is large. */
  readonly prune?: Prune
}

/**
 * The next event waits until `onEvent` is done.
 *
 * Resolves when the master ends the connection. Rejects with a `UserError` if the master refuses, or the connection breaks.
 */
export async function followEvents(
  leader: Server,
  onEvent: (event: unknown) => Promise<void> | void,
  onConnect: () => void,
  { health = false, prune }: EventOptions = {},
): Promise<void> {
  const { address, authorization } = leader
  const headers = {
    'content-type': 'application/json',
    accept: 'application/json',
    ...(authorization !== undefined && { authorization }),
  }
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const sent = request(
      `http://${address}/api/v1${health ? '?health=true' : ''}`,
      { method: 'POST', headers },
      resolve,
    )
    sent.once('error', error => reject(connectionError(address, error)))
    sent.setTimeout(IDLE_TIMEOUT_MS, () => sent.destroy(new Error('no heartbeat from the master')))
    sent.end(JSON.stringify({ type: 'SUBSCRIBE' }))
  })
  if (response.statusCode !== 200) {
    const text = (await response.setEncoding('utf8').toArray()).join('')
    const answer = { status: response.statusCode ?? 0, text }
    throw (await notAMasterError(leader, answer)) ?? statusError(`The master at ${address}`, answer)
  }
  onConnect()
  const decoder = new RecordDecoder(MAX_RECORD_BYTES)
  try {
    for await (const chunk of response) {
      for (const record of decoder.take(chunk as Uint8Array)) {
        await onEvent(await paced(systemClock, parseInSteps(record, TASKS_DEPTH, prune)))
      }
    }
  } catch (error) {
    const why = `Lost the connection to the master at ${address}: ${messageOf(error)}.`
    throw new UserError('connection_lost', why, { cause: error })
  }
}
