// Reads the standard output of a CNI plugin: a result, in the form of any version of the specification, or an error. Pure.

import * as v from 'valibot'
import type { NetworkInfo } from '../../../messages/container.ts'
import { Dns } from '../spec/dns.ts'

const MAX_ITEMS = 64
const MAX_TEXT = 1_000

/** An address and the length of its network's prefix. */
const Cidr = v.pipe(
  v.string(),
  v.check(text => v.is(v.pipe(v.string(), v.ip()), addressIn(text)), 'is not an IP address'),
  v.check(text => /^[^/]+(?:\/\d{1,3})?$/.test(text), 'has no prefix'),
)

/** A field that plugins may omit or set to `null`, as Go does for an empty list. */
const orNull = <T extends v.GenericSchema>(schema: T) =>
  v.optional(
    v.pipe(
      v.nullable(schema),
      v.transform(given => given ?? undefined),
    ),
  )

/** Unknown fields are kept, since the next plugin of a list gets the whole result. */
export const PluginResult = v.looseObject({
  /** Addresses in versions 0.3.0 and later. */
  ips: orNull(v.pipe(v.array(v.looseObject({ address: Cidr })), v.maxLength(MAX_ITEMS))),
  /** Addresses in versions before 0.3.0. */
  ip4: orNull(v.looseObject({ ip: Cidr })),
  ip6: orNull(v.looseObject({ ip: Cidr })),
  dns: orNull(Dns),
})
export type PluginResult = v.InferOutput<typeof PluginResult>

const PluginError = v.looseObject({
  code: v.number(),
  msg: v.string(),
  details: v.optional(v.string(), ''),
})

const addressIn = (cidr: string): string => cidr.split('/')[0]!

/** Undefined if the text is not a result. */
export function parseResult(text: string): PluginResult | undefined {
  const parsed = v.safeParse(PluginResult, jsonIn(text))
  return parsed.success ? parsed.output : undefined
}

/** Error codes of the specification that the caller has to act on. */
export const UNKNOWN_CONTAINER = 3
export const TRY_AGAIN = 11

/** The plugin's own error message, and its code. Undefined if the text is not an error in the form of the specification. */
export function parseError(text: string): { code: number; message: string } | undefined {
  const parsed = v.safeParse(PluginError, jsonIn(text))
  if (!parsed.success) return undefined
  const { code, msg, details } = parsed.output
  const message = `${msg}${details === '' ? '' : `; ${details}`} (code ${code})`
  return { code, message: message.slice(0, MAX_TEXT) }
}

function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/** Addresses without the lengths of their prefixes, in the plugin's order. */
export function addressesIn({ ips = [], ip4, ip6 }: PluginResult): string[] {
  return [...ips.map(({ address }) => address), ip4?.ip, ip6?.ip].flatMap(each =>
    each === undefined ? [] : [addressIn(each)],
  )
}

/** A joined network for the container's status: the request with the assigned addresses. */
export function joinedInfo(requested: NetworkInfo, result: PluginResult): NetworkInfo {
  return {
    ...requested,
    ip_addresses: addressesIn(result).map(ip_address => ({
      protocol: ip_address.includes(':') ? 'IPv6' : 'IPv4',
      ip_address,
    })),
  }
}
