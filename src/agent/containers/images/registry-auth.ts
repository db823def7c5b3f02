// Parses a registry's authentication challenges (`WWW-Authenticate`) and the credentials in
// Docker's config.json. Pure.

import * as v from 'valibot'
import { UserError } from '../../../base/errors.ts'
import { isHub } from './registry-url.ts'

/** User and password in the form of the header `Authorization: Basic`. */
export type Credentials = string

const text = v.optional(v.nullable(v.string()))
const Auths = v.record(v.string(), v.object({ auth: text, username: text, password: text }))
const DockerConfig = v.looseObject({ auths: v.optional(Auths) })

/**
 * Finds the credentials for a host (and port) in Docker's config.json. They are below `auths`, or at the top of older files. Throws a
 * `UserError` if the file has another form. Programs that keep credentials (`credsStore`, `credHelpers`) are not called.
 */
export function credentialsFor(config: unknown, host: string): Credentials | undefined {
  const found = v.safeParse(DockerConfig, config)
  if (!found.success) {
    throw new UserError(
      'invalid_value',
      "the credentials are not in the format of Docker's config.json",
    )
  }
  const { auths, ...others } = found.output
  const old = auths ? undefined : v.safeParse(Auths, others)
  for (const [key, { auth, username, password }] of Object.entries(
    auths ?? (old?.success ? old.output : {}),
  )) {
    const [of = ''] = key.replace(/^https?:\/\//, '').split('/')
    if (of !== host && !(isHub(of) && isHub(host))) continue
    if (auth) return Buffer.from(auth, 'base64').toString().includes(':') ? auth : undefined
    if (username && password) return Buffer.from(`${username}:${password}`).toString('base64')
  }
  return undefined
}

export interface Challenge {
  /** The authentication scheme, in lower case. */
  readonly scheme: string
  readonly params: Readonly<Record<string, string>>
}

/** Reads one or several challenges such as `Bearer realm="…",service="…"`. Malformed ones are left out. */
export function parseChallenges(header: string): Challenge[] {
  const found: { scheme: string; params: Record<string, string> }[] = []
  const param = /[\s,]*([\w-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s",]*))/y
  const scheme = /[\s,]*([A-Za-z][\w-]*)(?=[\s,]|$)/y
  for (let at = 0; at < header.length; ) {
    param.lastIndex = at
    const [ofParam, key = '', quoted, plain = ''] = param.exec(header) ?? []
    if (ofParam !== undefined) {
      const last = found.at(-1)
      if (last) last.params[key.toLowerCase()] = quoted?.replaceAll(/\\(.)/g, '$1') ?? plain
      at += ofParam.length
      continue
    }
    scheme.lastIndex = at
    const [ofScheme, name = ''] = scheme.exec(header) ?? []
    if (ofScheme === undefined) break
    found.push({ scheme: name.toLowerCase(), params: {} })
    at += ofScheme.length
  }
  return found
}

const Token = v.object({ token: text, access_token: text })

/** The token in the response of an authorization service. Throws a `UserError` if there is none. */
export function tokenIn(json: unknown): string {
  const { token, access_token: other } = v.parse(Token, json)
  const found = token ?? other ?? ''
  // The token becomes part of a header, so only visible characters are allowed.
  if (/^[\x21-\x7e]{1,65536}$/.test(found)) return found
  throw new UserError('unauthenticated', "the registry's authorization service returned no token")
}
