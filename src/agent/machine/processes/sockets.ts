// The sockets that processes listen on, as /proc shows them.

import { readdir, readFile, readlink } from 'node:fs/promises'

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
  listening: () => listening('tcp'),
  of: async pid => ((await socketsOf(pid)) ?? []).map(({ inode }) => inode),
}

async function listening(protocol: HostPort['protocol']): Promise<Map<string, number>> {
  const read = async (name: string): Promise<Map<string, number>> => {
    const table = await readFile(`/proc/net/${name}`, 'latin1').catch(() => '')
    return listeningIn(table, protocol === 'tcp' ? LISTENS : UNCONNECTED)
  }
  const [v4, v6] = await Promise.all([read(protocol), read(`${protocol}6`)])
  return new Map([...v4, ...v6])
}

/** The sockets that listen on these ports, on any address. */
export async function boundSockets(
  ports: readonly HostPort[],
): Promise<(HostPort & { readonly inode: string })[]> {
  const found = []
  for (const protocol of new Set(ports.map(port => port.protocol))) {
    for (const [inode, number] of await listening(protocol)) {
      const isWanted = ports.some(port => port.protocol === protocol && port.number === number)
      if (isWanted) found.push({ number, protocol, inode })
    }
  }
  return found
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

/** Reads /proc/net/tcp, udp or their IPv6 forms, where local address, state and inode are the second, fourth and tenth word of a line. */
export function listeningIn(table: string, wanted = LISTENS): Map<string, number> {
  const found = new Map<string, number>()
  for (const line of table.split('\n').slice(1)) {
    const words = line.trim().split(/\s+/)
    const [, local = '', , state] = words
    const inode = words[9]
    if (state !== wanted || inode === undefined || inode === '0') continue
    found.set(inode, Number.parseInt(local.slice(local.lastIndexOf(':') + 1), 16))
  }
  return found
}
