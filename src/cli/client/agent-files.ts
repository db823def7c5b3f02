// Files of agents, read through the leading master: the caller needs no network access to the agents.

import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import { FileInfo } from '../../messages/files.ts'
import type { Server } from './caller.ts'
import type { ReadFile } from './follower.ts'
import { sendRequest, type CommandResponse, statusError } from './request.ts'

/** Reads an agent's files by the master's `GET /files/read`. A master that does not lead redirects to the leader. */
export function agentFileReader(master: () => Server, agentId: string): ReadFile {
  return async (path, offset, lengthBytes) => {
    const query = new URLSearchParams({ agent_id: agentId, path, offset: String(offset) })
    query.set('encoding', 'base64')
    if (offset >= 0) query.set('length', String(lengthBytes))
    const server = master()
    const response = await sendRequest(server, `/files/read?${query.toString()}`)
    return exists(server, response) ? JSON.parse(response.text) : undefined
  }
}

/** The entries of a directory: empty if `path` is a file, undefined if it does not exist. */
export async function browseAgentFiles(
  master: Server,
  agentId: string,
  path: string,
): Promise<readonly FileInfo[] | undefined> {
  const query = new URLSearchParams({ agent_id: agentId, path })
  const response = await sendRequest(master, `/files/browse?${query.toString()}`)
  if (!exists(master, response)) return undefined
  return v.parse(v.array(FileInfo), JSON.parse(response.text))
}

/** Whether the file exists. Throws a `UserError` if the response does not tell. */
function exists({ address }: Server, response: CommandResponse): boolean {
  const { status } = response
  const text = response.text.trim()
  if (status === 200) return true
  // A 404 for a missing file has no body. The master's 404 for an unknown agent has a text that begins with "Agent".
  if (status === 404 && !text.startsWith('Agent ')) return false
  if (status === 404 || status === 502) throw new UserError('unreachable', text)
  if (status === 403)
    throw new UserError('forbidden', 'The agent has no permission to read this file.')
  if (status === 400) throw new UserError('invalid_value', text)
  throw statusError(address, response)
}
