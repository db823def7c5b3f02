// Parses the addresses of masters, as users write them.

import { parseAddress } from '../actors/pid.ts'

const DEFAULT_MASTER_PORT = 5050

/** The text as `host:port`, with the default port if it has none; undefined if the text is not an address. */
export function masterAddress(text: string): string | undefined {
  const address = /:\d+$/.test(text) ? text : `${text}:${DEFAULT_MASTER_PORT}`
  const parsed = parseAddress(address)
  return parsed && parsed.port > 0 ? address : undefined
}

/** Parses comma-separated addresses of masters; undefined if an address is invalid or occurs twice. */
export function masterAddresses(text: string): [string, ...string[]] | undefined {
  const addresses = text.split(',').map(part => masterAddress(part.trim()))
  const [first, ...others] = addresses.filter(address => address !== undefined)
  if (first === undefined || new Set([first, ...others]).size < addresses.length) return undefined
  return [first, ...others]
}

/** The error message for a text that is not a valid address. */
export function masterProblem(text: string): string {
  if (text.includes(',')) return `'${text}' is not a list of distinct master addresses (host:port)`
  return `'${text}' is not a master address (host:port)`
}
