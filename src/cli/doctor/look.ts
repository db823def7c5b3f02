// Probes one process for its version, clock, metrics and flags.

import * as v from 'valibot'
import { codeOf } from '../../base/errors.ts'
import { type Got, httpRequest, parseJson } from '../client/http.ts'
import { noAnswer } from '../client/http-answer.ts'
import type { Server } from '../client/caller.ts'

export interface Seen {
  readonly address: string
  /** Set if the process did not respond. The fields below are then absent. */
  readonly silent?: { readonly why: string; readonly isRefused: boolean }
  /** Version of this program; absent if another program answers. */
  readonly version?: string | undefined
  /** Time by which its clock is ahead of this machine's. */
  readonly aheadMs?: number | undefined
  readonly metrics?: Readonly<Record<string, number | null>> | undefined
  readonly flags?: Readonly<Record<string, string>> | undefined
}

const LIMIT_MS = 3_000

const Version = v.object({ git_tag: v.string() })
/** A metric that cannot be measured is null. */
const Metrics = v.record(v.string(), v.nullable(v.number()))
const Flags = v.object({ flags: v.record(v.string(), v.string()) })

/** Never follows a redirect: the response must come from this process. */
export function get({ address, authorization }: Server, path: string): Promise<Got> {
  return httpRequest(`http://${address}${path}`, {
    ...(authorization !== undefined && { headers: { authorization } }),
    follows: false,
    signal: AbortSignal.timeout(LIMIT_MS),
  })
}

/** The value in an answer; undefined if the answer is missing, or does not fit `schema`. */
export function valueOf<T>(
  got: Got | undefined,
  schema: v.GenericSchema<unknown, T>,
): T | undefined {
  const parsed = v.safeParse(schema, got?.status === 200 ? parseJson(got.text) : undefined)
  return parsed.success ? parsed.output : undefined
}

export async function look(server: Server): Promise<Seen> {
  const { address } = server
  const askedAt = Date.now()
  let first: Got
  try {
    first = await get({ address }, '/version')
  } catch (error) {
    const isRefused = codeOf(error) === 'ECONNREFUSED'
    const why = noAnswer(address, error).message.replace(/^No response from [^ ]*: |\.$/g, '')
    return { address, silent: { why, isRefused } }
  }
  const answeredAt = Date.now()
  const [metrics, flags] = await Promise.all(
    ['/metrics/snapshot', '/flags'].map(path => get(server, path).catch(() => undefined)),
  )
  return {
    address,
    version: valueOf(first, Version)?.git_tag,
    aheadMs: ahead(first.headers.date, askedAt, answeredAt),
    metrics: valueOf(metrics, Metrics),
    flags: valueOf(flags, Flags)?.flags,
  }
}

/**
 * How far the server's clock is ahead, by its `Date` header. Differences that the header's whole seconds or the request's duration can explain
 * count as 0.
 */
export function ahead(
  date: string | undefined,
  askedAt: number,
  answeredAt: number,
): number | undefined {
  const theirs = Date.parse(date ?? '')
  if (Number.isNaN(theirs)) return undefined
  if (theirs > answeredAt) return theirs - answeredAt
  return Math.min(0, theirs + 1_000 - askedAt)
}
