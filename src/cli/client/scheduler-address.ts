// Parses scheduler addresses from flags and from the URLs that frameworks advertise. Pure.

import { parseAddress } from '../../actors/pid.ts'

/** `host:port` of `http://host:port/` or of the same without its scheme. Undefined for another text. */
export function schedulerAddress(text: string): string | undefined {
  const plain = /^(?:http:\/\/)?([^/?#@\s]+)\/?$/.exec(text.trim())?.[1] ?? ''
  const address = /:\d+$/.test(plain) ? plain : `${plain}:80`
  return parseAddress(address) ? address : undefined
}

export const validateSchedulerAddress = (text: string): string | undefined =>
  schedulerAddress(text) === undefined ? `'${text}' is not host:port` : undefined
