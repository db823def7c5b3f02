// `ports` and `expose`, in their short and long forms.

import type { Port } from './draft.ts'
import type { Field, Reader } from './fields.ts'

const PROTOCOLS = ['tcp', 'udp'] as const
/** A larger range is a typo, or needs a container network. */
const MAX_IN_RANGE = 100

/** `8000` or `8000-8005`. */
function range(text: string): readonly number[] | undefined {
  const [, first, last = first] = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(text) ?? []
  const [low, high] = [Number(first), Number(last)]
  if (!(low >= 1 && high >= low && high <= 65_535 && high - low < MAX_IN_RANGE)) return undefined
  return Array.from({ length: high - low + 1 }, (_, i) => low + i)
}

const EXPECTED = "must have the form '80', '8080:80' or '8000-8005:80-85/udp'"

export function readPorts(field: Field, reader: Reader): readonly Port[] {
  return reader
    .list(field)
    .flatMap(item => (item.node.kind === 'map' ? longPort(item, reader) : shortPorts(item, reader)))
}

/** Ports that other services use. */
export function readExposed(field: Field, reader: Reader): readonly Port[] {
  return reader.list(field).flatMap(item => {
    const [, text = '', protocol = 'tcp'] =
      /^([\d-]+)(?:\/(tcp|udp))?$/.exec(reader.text(item) ?? '') ?? []
    const targets = range(text)
    if (!targets) reader.notes.error(item, "must be a port such as '80' or '53/udp'")
    return (targets ?? []).map(target => ({
      target,
      protocol: protocol as 'tcp',
      isHostPort: false,
    }))
  })
}

function shortPorts(field: Field, reader: Reader): readonly Port[] {
  const text = reader.text(field)
  if (text === undefined) return []
  const [, address, from, to = '', protocol = 'tcp'] =
    /^(?:(?:(\[[\da-fA-F:.]+\]|\d+(?:\.\d+){3}):)?([\d-]*):)?([\d-]+)(?:\/(tcp|udp))?$/.exec(
      text,
    ) ?? []
  const targets = range(to)
  const published = from ? range(from) : []
  const isOnto =
    published?.length === targets?.length || published?.length === 0 || targets?.length === 1
  if (!targets || !published || !isOnto) {
    reader.notes.error(field, `${EXPECTED}, not '${text.slice(0, 60)}'`)
    return []
  }
  if (address !== undefined) noteAddress(field, address, reader)
  return targets.map((target, i) => ({
    target,
    ...(published[i] !== undefined && { published: published[i] }),
    protocol: protocol as 'tcp',
    isHostPort: false,
  }))
}

function longPort(field: Field, reader: Reader): readonly Port[] {
  let [target, published, protocol, name]: [number?, number?, Port['protocol']?, string?] = []
  let isHostPort = false
  const port = (at: Field): number | undefined => {
    const text = reader.text(at)
    const [first] = range(text ?? '') ?? []
    if (first === undefined && text !== undefined)
      reader.notes.error(at, 'must be a port from 1 to 65535')
    return first
  }
  reader.each(field, {
    target: at => (target = port(at)),
    published: at => (published = port(at)),
    protocol: at => (protocol = reader.oneOf(at, ...PROTOCOLS)),
    name: at => (name = reader.text(at)),
    mode: at => (isHostPort = reader.oneOf(at, 'host', 'ingress') === 'host'),
    host_ip: at => noteAddress(at, reader.text(at) ?? '', reader),
    // Only documents the application protocol.
    app_protocol: at => reader.text(at),
  })
  if (target === undefined) {
    reader.notes.error(field, "needs a 'target', the port inside of the container")
    return []
  }
  const isNamed = name !== undefined && /^[a-z0-9-]{1,63}$/.test(name)
  return [
    {
      target,
      ...(published !== undefined && { published }),
      protocol: protocol ?? 'tcp',
      ...(isNamed && { name: name! }),
      isHostPort,
    },
  ]
}

function noteAddress(field: Field, address: string, reader: Reader): void {
  if (address === '0.0.0.0' || address === '[::]' || address === '') return
  reader.notes.warn(
    field,
    `is not bound to ${address}: the port is open on all addresses of the agent. Restrict access with a firewall, or use 'expose' for a port that only other services need`,
  )
}

/** Port mappings for a container network. A port for both protocols becomes one mapping. */
export function mappingsOf(ports: readonly Port[]) {
  const all = new Map<string, Port & { readonly protocols: string[] }>()
  for (const port of ports) {
    const key = `${port.target} ${port.published ?? ''}`
    const known = all.get(key) ?? { ...port, protocols: [] }
    if (!known.protocols.includes(port.protocol)) known.protocols.push(port.protocol)
    all.set(key, known)
  }
  // A port may be exposed and published.
  const published = new Set(
    ports.filter(each => each.published !== undefined).map(each => each.target),
  )
  return [...all.values()]
    .filter(each => each.published !== undefined || !published.has(each.target))
    .map(({ target, published: service = 0, protocols, name, isHostPort }) => ({
      containerPort: target,
      hostPort: isHostPort ? service || target : 0,
      servicePort: service,
      protocol: protocols.length === 2 ? ('udp,tcp' as const) : (protocols[0] as 'tcp'),
      ...(name !== undefined && { name }),
    }))
}
