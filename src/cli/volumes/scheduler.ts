// Requests to `/v2/volumes` of mesos-marathon.

import * as v from 'valibot'
import { seconds } from '../../base/duration.ts'
import type { Server } from '../client/caller.ts'
import { sendRequest, type RequestOptions, parseResponse } from '../client/request.ts'
import { EXPECTED_MARATHON, schedulerError } from '../services/api.ts'

const ServiceVolume = v.object({
  id: v.string(),
  name: v.string(),
  /** Null for a volume that is kept, but that no service uses. */
  replica: v.nullable(v.number()),
  /** In MiB. */
  size: v.number(),
  role: v.string(),
  agentId: v.string(),
  host: v.string(),
  state: v.string(),
  appId: v.nullable(v.string()),
  /** A task on an unreachable agent, which may still write to the volume. */
  unreachableTaskId: v.nullish(v.string()),
})
export type ServiceVolume = v.InferOutput<typeof ServiceVolume>

const One = v.object({ volume: ServiceVolume })
const All = v.object({ volumes: v.array(ServiceVolume) })

const POLL_INTERVAL_MS = 250
/** The scheduler gives up creating a volume after 60 s. */
const WAIT_TIMEOUT_MS = seconds(90)

const pathOf = (id: string): string => `/v2/volumes/${encodeURIComponent(id)}`

/** Undefined if the response is 404. */
async function get<T>(
  server: Server,
  path: string,
  schema: v.GenericSchema<unknown, T>,
): Promise<T | undefined> {
  const response = await sendRequest(server, path)
  return response.status === 404
    ? undefined
    : parseResponse(server, response, schema, EXPECTED_MARATHON)
}

async function send(server: Server, path: string, options: RequestOptions): Promise<string> {
  const response = await sendRequest(server, path, options)
  if (response.status >= 300) throw schedulerError(server, response)
  return response.text
}

/** Undefined if the scheduler is too old to have the route. */
export const listVolumes = async (server: Server): Promise<readonly ServiceVolume[] | undefined> =>
  (await get(server, '/v2/volumes', All))?.volumes

export const getVolume = async (server: Server, id: string): Promise<ServiceVolume | undefined> =>
  (await get(server, pathOf(id), One))?.volume

export async function createVolume(
  server: Server,
  call: Pick<ServiceVolume, 'name' | 'agentId' | 'size'>,
): Promise<ServiceVolume> {
  const text = await send(server, '/v2/volumes', { call })
  return parseResponse(server, { status: 200, text }, One, EXPECTED_MARATHON).volume
}

export async function attachVolume(
  server: Server,
  id: string,
  call: { readonly name: string; readonly replica: number },
): Promise<void> {
  await send(server, pathOf(id), { method: 'PUT', call })
}

export async function deleteVolume(server: Server, id: string, force = false): Promise<void> {
  await send(server, `${pathOf(id)}${force ? '?force=true' : ''}`, { method: 'DELETE' })
}

/** Polls until `isDone`. False after a timeout. */
export async function waitUntil(
  isDone: () => Promise<boolean>,
  timeoutMs: number = WAIT_TIMEOUT_MS,
): Promise<boolean> {
  const deadline = Date.now() + timeoutMs
  while (!(await isDone())) {
    if (Date.now() > deadline) return false
    await new Promise(resolve => setTimeout(resolve, POLL_INTERVAL_MS))
  }
  return true
}
