// Asks one master over HTTP which master is the leader.

import * as v from 'valibot'
import { type Address, addressOf, parseAddress, parsePid } from '../../actors/pid.ts'
import type { MasterResponse } from '../../detector/search.ts'
import { httpRequest, parseJson } from './http.ts'

export const LeaderResponse = v.object({
  leading: v.boolean(),
  leader: v.optional(
    v.object({
      id: v.optional(v.string()),
      pid: v.optional(v.string()),
      hostname: v.optional(v.string()),
      port: v.number(),
    }),
  ),
  masters: v.optional(v.array(v.string()), []),
})

const isAddress = (text: string): boolean => parseAddress(text) !== undefined

/**
 * Resolves with undefined if there is no response before `signal`. `isOnly`: no other master is given. A server that has no `/leader`,
 * such as a master of Mesos, is then assumed to be the leader: it either redirects later requests, or its responses show that it is not a master.
 */
export async function askMaster(
  master: Address,
  signal: AbortSignal,
  isOnly: boolean,
): Promise<MasterResponse | undefined> {
  const get = (path: string) =>
    httpRequest(`http://${master}${path}`, { followsRedirects: false, signal })
  try {
    const answer = v.safeParse(LeaderResponse, parseJson((await get('/leader')).text))
    if (answer.success) return toLeaderReport(answer.output)
    if (isOnly) return { leads: true, leader: [], masters: [] }
    const { headers } = await get('/redirect')
    const leader = /^\/\/([^/]+)$/.exec(headers.location ?? '')?.[1]
    return { leads: leader === master, leader: leader === undefined ? [] : [leader], masters: [] }
  } catch {
    return undefined
  }
}

function toLeaderReport({
  leading,
  leader,
  masters,
}: v.InferOutput<typeof LeaderResponse>): MasterResponse {
  const pid = parsePid(leader?.pid ?? '')
  const addresses = leader
    ? [`${leader.hostname}:${leader.port}`, ...(pid ? [addressOf(pid)] : [])]
    : []
  return { leads: leading, leader: addresses.filter(isAddress), masters: masters.filter(isAddress) }
}
