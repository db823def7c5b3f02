// The sockets that processes listen on, as /proc shows them.

import { readdir, readFile, readlink } from 'node:fs/promises'
import { BlockList, isIP } from 'node:net'
import { endianness } from 'node:os'

export interface SocketTable {
  /** Ports that somebody listens on, by the socket's inode; in this process' network namespace. */
  listening(): Promise<ReadonlyMap<string, number>>
  /** Inodes of the sockets that a process has open. */
  of(pid: number): Promise<readonly string[]>
}

const SOCKET = /^socket:\[(\d+)\]$/
const LISTENS = '0A'
/** A UDP socket without a peer. Connected ones are clients. */
const UNCONNECTED = '07'

export interface HostPort {
  readonly number: number
  readonly protocol: 'tcp' | 'udp'
}

export const systemSockets: SocketTable = {
  listening: async () => parseListening(await tablesOf('tcp')),
  of: async pid => ((await socketsOf(pid)) ?? []).map(({ inode }) => inode),
}

async function tablesOf(protocol: HostPort['protocol']): Promise<string> {
  const read = (name: string): Promise<string> =>
    readFile(`/proc/net/${name}`, 'latin1').catch(() => '')
  return (await Promise.all([read(protocol), read(`${protocol}6`)])).join('\n')
}

/** The sockets that listen on these ports, at one of `addresses` or at a wildcard address. */
export async function boundSockets(
  ports: readonly HostPort[],
  addresses: readonly string[],
): Promise<(HostPort & { readonly inode: string })[]> {
  // A BlockList also matches IPv4-mapped addresses, which Java binds.
  const wanted = new BlockList()
  for (const address of ['0.0.0.0', '::', ...addresses].filter(each => isIP(each))) {
    wanted.addAddress(address, familyOf(address))
  }
  const found = []
  for (const protocol of new Set(ports.map(port => port.protocol))) {
    const state = protocol === 'tcp' ? LISTENS : UNCONNECTED
    for (const { inode, number, hex } of rowsOf(await tablesOf(protocol), state)) {
      if (!ports.some(port => port.protocol === protocol && port.number === number)) continue
      const address = addressOf(hex)
      if (wanted.check(address, familyOf(address))) found.push({ number, protocol, inode })
    }
  }
  return found
}

const familyOf = (address: string): 'ipv4' | 'ipv6' => (address.includes(':') ? 'ipv6' : 'ipv4')

/** /proc/net prints an address as 32-bit words in the host's byte order. */
function addressOf(hex: string): string {
  const bytes = Buffer.from(hex, 'hex')
  if (endianness() === 'LE') bytes.swap32()
  return bytes.length === 4 ? bytes.join('.') : bytes.toString('hex').replace(/.{4}(?=.)/g, '$&:')
}

/** The open sockets of a process, with their paths in /proc; undefined if the agent may not see them. */
export async function socketsOf(
  pid: number,
): Promise<{ readonly path: string; readonly inode: string }[] | undefined> {
  let isDenied = false
  const orElse =
    <T>(value: T) =>
    ({ code }: NodeJS.ErrnoException): T => {
      isDenied ||= code === 'EACCES' || code === 'EPERM' || code === 'EMFILE'
      return value
    }
  const fds = await readdir(`/proc/${pid}/fd`).catch(orElse<string[]>([]))
  const paths = fds.map(fd => `/proc/${pid}/fd/${fd}`)
  const links = await Promise.all(paths.map(path => readlink(path).catch(orElse(''))))
  if (isDenied) return undefined
  return paths.flatMap((path, i) => {
    const inode = SOCKET.exec(links[i]!)?.[1]
    return inode === undefined ? [] : [{ path, inode }]
  })
}

/** The listening ports in /proc/net/tcp or tcp6, by the socket's inode. */
export function parseListening(table: string): Map<string, number> {
  return new Map(rowsOf(table, LISTENS).map(({ inode, number }) => [inode, number]))
}

/** Local address, state and inode are the second, fourth and tenth word of a line. */
function rowsOf(table: string, wanted: string): { inode: string; hex: string; number: number }[] {
  return table
    .split('\n')
    .slice(1)
    .flatMap(line => {
      const words = line.trim().split(/\s+/)
      const [, local = '', , state] = words
      const inode = words[9]
      if (state !== wanted || inode === undefined || inode === '0') return []
      const [hex = '', port = ''] = local.split(':')
      return [{ inode, hex, number: Number.parseInt(port, 16) }]
    })
}
