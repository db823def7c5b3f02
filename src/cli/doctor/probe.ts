// Probes one process for its version, clock, metrics and flags.

import * as v from 'valibot'
import { codeOf } from '../../base/errors.ts'
import { type RawResponse, httpRequest, parseJson } from '../client/http.ts'
import { connectionError } from '../client/request.ts'
import type { Server } from '../client/caller.ts'

export interface Probe {
  readonly address: string
  /** Set if the process did not respond. The fields below are then absent. */
  readonly failure?: { readonly why: string; readonly isRefused: boolean }
  /** Version of this program; absent if another program responds. */
  readonly version?: string | undefined
  /** Time by which its clock is ahead of this machine's. */
  readonly aheadMs?: number | undefined
  readonly metrics?: Readonly<Record<string, number | null>> | undefined
  readonly flags?: Readonly<Record<string, string>> | undefined
}

const TIMEOUT_MS = 3_000

const Version = v.object({ git_tag: v.string() })
/** A metric that cannot be measured is null. */
const Metrics = v.record(v.string(), v.nullable(v.number()))
const Flags = v.object({ flags: v.record(v.string(), v.string()) })

/** Never follows a redirect: the response must come from this process. */
export function get({ address, authorization }: Server, path: string): Promise<RawResponse> {
  return httpRequest(`http://${address}${path}`, {
    ...(authorization !== undefined && { headers: { authorization } }),
    followsRedirects: false,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
}

/** The value in a response; undefined if the response is missing, or does not fit `schema`. */
export function parseOrUndefined<T>(
  response: RawResponse | undefined,
  schema: v.GenericSchema<unknown, T>,
): T | undefined {
  const parsed = v.safeParse(
    schema,
    response?.status === 200 ? parseJson(response.text) : undefined,
  )
  return parsed.success ? parsed.output : undefined
}

export async function probe(server: Server): Promise<Probe> {
  const { address } = server
  const sentAt = Date.now()
  let first: RawResponse
  try {
    first = await get({ address }, '/version')
  } catch (error) {
    const isRefused = codeOf(error) === 'ECONNREFUSED'
    const why = connectionError(address, error).message.replace(
      /^No response from [^ ]*: |\.$/g,
      '',
    )
    return { address, failure: { why, isRefused } }
  }
  const receivedAt = Date.now()
  const [metrics, flags] = await Promise.all(
    ['/metrics/snapshot', '/flags'].map(path => get(server, path).catch(() => undefined)),
  )
  return {
    address,
    version: parseOrUndefined(first, Version)?.git_tag,
    aheadMs: clockSkew(first.headers.date, sentAt, receivedAt),
    metrics: parseOrUndefined(metrics, Metrics),
    flags: parseOrUndefined(flags, Flags)?.flags,
  }
}

/**
 * How far the server's clock is ahead, by its `Date` header. Differences that the header's whole seconds or the request's duration can explain
 * count as 0.
 */
export function clockSkew(
  date: string | undefined,
  sentAt: number,
  receivedAt: number,
): number | undefined {
  const serverTime = Date.parse(date ?? '')
  if (Number.isNaN(serverTime)) return undefined
  if (serverTime > receivedAt) return serverTime - receivedAt
  return Math.min(0, serverTime + 1_000 - sentAt)
}
