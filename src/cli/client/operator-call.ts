// Calls of the operator API that change something.

import { UserError } from '../../base/errors.ts'
import type { OperatorCall } from '../../messages/operator-api.ts'
import { findLeader, type Masters } from './caller.ts'
import { sendRequest, statusError, notAMasterError } from './request.ts'

/** Rejects with a `UserError` if the master refuses. For an invalid call (400), `hintFor` turns the master's message into advice for the user. */
export async function callMaster(
  masters: Masters,
  call: OperatorCall,
  hintFor?: (refusal: string) => string | undefined,
): Promise<void> {
  const leader = await findLeader(masters)
  let response = await sendRequest(leader, '/api/v1', { call })
  // The built master of release 9aa2847f knows this call only as AGENT_GONE.
  if (call.type === 'MARK_AGENT_GONE' && response.status === 400)
    response = await sendRequest(leader, '/api/v1', { call: { ...call, type: 'AGENT_GONE' } })
  const { status, text } = response
  const { address } = leader
  if (status === 200 || status === 202) return
  if (status === 401) throw statusError(`The master at ${address}`, response)
  const notAMaster = status === 404 ? await notAMasterError(leader, response) : undefined
  if (notAMaster) throw notAMaster
  const hint = status === 400 ? hintFor?.(text) : undefined
  throw new UserError(
    'conflict',
    `The master at ${address} rejected the request: ${text.trim() || status}`,
    {
      ...(hint !== undefined && { hint }),
    },
  )
}
