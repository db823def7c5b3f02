// Calls of the operator API that change something.

import { UserError } from '../../base/errors.ts'
import type { OperatorCall } from '../../messages/operator-api.ts'
import { leaderOf, type Masters } from './caller.ts'
import { answerOf, refusal, strangerAt } from './http-answer.ts'

/** Rejects with a `UserError` if the master refuses. For an invalid call (400), `hintFor` turns the master's message into advice for the user. */
export async function tellMaster(
  masters: Masters,
  call: OperatorCall,
  hintFor?: (refusal: string) => string | undefined,
): Promise<void> {
  const leader = await leaderOf(masters)
  let answer = await answerOf(leader, '/api/v1', { call })
  // The built master of release 9aa2847f knows this call only as AGENT_GONE.
  if (call.type === 'MARK_AGENT_GONE' && answer.status === 400)
    answer = await answerOf(leader, '/api/v1', { call: { ...call, type: 'AGENT_GONE' } })
  const { status, text } = answer
  const { address } = leader
  if (status === 200 || status === 202) return
  if (status === 401) throw refusal(`The master at ${address}`, answer)
  const stranger = status === 404 ? await strangerAt(leader, answer) : undefined
  if (stranger) throw stranger
  const hint = status === 400 ? hintFor?.(text) : undefined
  throw new UserError(
    'conflict',
    `The master at ${address} rejected the request: ${text.trim() || status}`,
    {
      ...(hint !== undefined && { hint }),
    },
  )
}
