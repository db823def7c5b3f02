// Tokens by which custom executors prove over HTTP which executor they are. They come from the cluster's secret, or from the key of
// --jwt_secret_key; the latter have Mesos' form: a JSON Web Token (RFC 7519) by HS256.

import { createHmac, timingSafeEqual } from 'node:crypto'
import * as v from 'valibot'
import { deriveToken, executorPrincipal } from '../../actors/trust/shared-secret.ts'

export interface ExecutorIdentity {
  readonly frameworkId: string
  readonly executorId: string
  readonly containerId: string
}

export interface ExecutorTokens {
  /** Whether calls without a token are refused. */
  readonly areNeeded: boolean
  make(executor: ExecutorIdentity): string
  /**
   * Finds out whose token this is. `unknown`: it was not issued here, or is no longer valid. `other`: it is another executor's. `nowMs`:
   * the time since the epoch.
   */
  check(token: string, executor: ExecutorIdentity, nowMs: number): 'valid' | 'unknown' | 'other'
}

/** The tokens that a principal got from previous agent processes and that it still has. */
export type EarlierTokens = (principal: string) => readonly string[]

const principalOf = ({ frameworkId, executorId }: ExecutorIdentity): string =>
  executorPrincipal(frameworkId, executorId)

/** Tokens that are made of the cluster's secret: with the same token an executor can connect as an actor. */
export function clusterTokens(
  secrets: readonly [string, ...string[]],
  earlier: EarlierTokens,
): ExecutorTokens {
  const isTokenOf = (token: string, principal: string): boolean =>
    [...secrets.map(secret => deriveToken(secret, principal)), ...earlier(principal)].some(known =>
      isSame(known, token),
    )
  return {
    areNeeded: true,
    make: executor => deriveToken(secrets[0], principalOf(executor)),
    check: (token, executor) => {
      if (isTokenOf(token, principalOf(executor))) return 'valid'
      return isTokenOf(token, token.slice(0, token.lastIndexOf(':'))) ? 'other' : 'unknown'
    },
  }
}

const Header = v.object({ alg: v.literal('HS256') })
const Claims = v.object({
  fid: v.string(),
  eid: v.string(),
  cid: v.string(),
  exp: v.optional(v.number()),
})

/** Mesos' tokens. `areNeeded`: the flag --authenticate_http_executors. */
export function jwtTokens(
  key: Uint8Array,
  areNeeded: boolean,
  earlier: EarlierTokens,
): ExecutorTokens {
  const sign = (text: string): string => createHmac('sha256', key).update(text).digest('base64url')
  const header = encode({ alg: 'HS256', typ: 'JWT' })
  return {
    areNeeded,
    make: ({ frameworkId, executorId, containerId }) => {
      const signed = `${header}.${encode({ cid: containerId, eid: executorId, fid: frameworkId })}`
      return `${signed}.${sign(signed)}`
    },
    check: (token, executor, nowMs) => {
      if (earlier(principalOf(executor)).some(known => isSame(known, token))) return 'valid'
      const [head = '', payload = '', signature = '', ...rest] = token.split('.')
      if (rest.length > 0 || !isSame(sign(`${head}.${payload}`), signature)) return 'unknown'
      const claims = decode(Claims, payload)
      if (!decode(Header, head) || !claims) return 'unknown'
      const { fid, eid, cid, exp = Number.POSITIVE_INFINITY } = claims
      if (exp * 1000 <= nowMs) return 'unknown'
      const isOwn = fid === executor.frameworkId && eid === executor.executorId
      return isOwn && cid === executor.containerId ? 'valid' : 'other'
    },
  }
}

const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')

function decode<T>(schema: v.GenericSchema<unknown, T>, part: string): T | undefined {
  try {
    const found = v.safeParse(schema, JSON.parse(Buffer.from(part, 'base64url').toString()))
    return found.success ? found.output : undefined
  } catch {
    return undefined
  }
}

/** Compares two texts in constant time, so that timing does not reveal where they differ. */
function isSame(known: string, given: string): boolean {
  const [a, b] = [Buffer.from(known), Buffer.from(given)]
  return a.length === b.length && timingSafeEqual(a, b)
}
