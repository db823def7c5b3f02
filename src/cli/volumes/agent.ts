// Requests to the `/volumes` routes of agents. Archives are streamed, with back pressure.

import { type IncomingMessage, request } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { addressOf, parsePid } from '../../actors/pid.ts'
import { seconds } from '../../base/duration.ts'
import { messageOf, UserError } from '../../base/errors.ts'
import { VolumeUsage } from '../../messages/holding.ts'
import { listAgents, type ListedAgent } from '../client/agents.ts'
import { agentAuthorization } from '../client/authorization.ts'
import type { Server } from '../client/caller.ts'
import type { Caller } from '../client/authorization.ts'
import { connectionError, fetchJson, statusError } from '../client/request.ts'
import type { Volume } from './inventory.ts'

/** A transfer may take any time; TCP keep-alive detects an agent that has vanished. */
const KEEP_ALIVE_MS = seconds(30)

type Named = Pick<Volume, 'id' | 'role'>

export function serverOf({ pid }: ListedAgent, caller: Caller): Server | undefined {
  const parsed = parsePid(pid)
  return parsed && { address: addressOf(parsed), authorization: agentAuthorization(caller) }
}

/** Undefined if the agent is not registered. */
export async function agentServer(
  leader: Server,
  agentId: string,
  caller: Caller,
): Promise<Server | undefined> {
  const [agent] = await listAgents(leader, agentId)
  return agent && serverOf(agent, caller)
}

/** Resolves with a function that gives the bytes that a volume of this agent uses. */
export async function usageAt(agent: Server): Promise<(volume: Named) => number | undefined> {
  const { volumes } = await fetchJson(agent, '/volumes', VolumeUsage, {
    expected: 'a list of volumes',
  })
  return ({ id, role }) => volumes.find(each => each.id === id && each.role === role)?.used_bytes
}

/** The volume as tar. Iterating throws if the archive is incomplete. */
export async function* download(
  agent: Server,
  { id, role }: Named,
  isLive: boolean,
): AsyncGenerator<Uint8Array> {
  const response = await stream(agent, 'backup', { id, role, live: String(isLive) })
  try {
    yield* response
  } catch (error) {
    throw new UserError('connection_lost', `The backup is incomplete: ${messageOf(error)}.`, {
      hint: `A task may have started using the volume, which aborts the backup. Check the log of the agent at ${agent.address}.`,
      cause: error,
    })
  }
}

/** Resolves when the agent has stored the whole archive. */
export async function upload(
  agent: Server,
  { id, role }: Named,
  archive: AsyncIterable<Uint8Array>,
): Promise<void> {
  const response = await stream(agent, 'restore', { id, role }, archive)
  response.resume()
}

/** Resolves with a response of status 200. */
async function stream(
  { address, authorization }: Server,
  route: string,
  query: Readonly<Record<string, string>>,
  body?: AsyncIterable<Uint8Array>,
): Promise<IncomingMessage> {
  const url = `http://${address}/volumes/${route}?${new URLSearchParams(query).toString()}`
  const headers = {
    ...(authorization !== undefined && { authorization }),
    ...(body && { 'content-type': 'application/x-tar' }),
  }
  const sent = request(url, { method: 'POST', headers, agent: false })
  sent.setSocketKeepAlive(true, KEEP_ALIVE_MS)
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const fail = (error: unknown): void =>
      reject(error instanceof UserError ? error : connectionError(address, error))
    sent.on('response', resolve).on('error', fail)
    if (body) pipeline(body, sent).catch(fail)
    else sent.end()
  })
  const { statusCode: status = 0 } = response
  if (status === 200) return response
  const text = (
    await response
      .setEncoding('utf8')
      .toArray()
      .catch(() => [])
  ).join('')
  sent.destroy()
  if (status === 404 && !text.includes('volume')) {
    throw new UserError('not_implemented', `The agent at ${address} cannot ${route} volumes.`, {
      hint: 'Upgrade the agent.',
    })
  }
  throw statusError(`The agent at ${address}`, { status, text })
}
