// The address on which a command serves the dashboard: `host:port`, with an IPv4 address.

import { validateIp } from '../../../base/server-flags.ts'

export function parseListen(text: string): { readonly ip: string; readonly port: number } {
  const [, ip = '', port = ''] = /^(.*):(\d{1,5})$/.exec(text) ?? []
  return { ip, port: Number(port) }
}

/** Why a text is not such an address. Undefined if it is one. */
export function listenProblem(text: string): string | undefined {
  if (!/^.*:\d{1,5}$/.test(text)) return `'${text}' is not an address, such as 127.0.0.1:8080`
  const { ip, port } = parseListen(text)
  return validateIp(ip) ?? (port > 65_535 ? `invalid port ${port}` : undefined)
}
