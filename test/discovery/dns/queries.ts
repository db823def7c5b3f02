// Builders for DNS queries.

export interface QueryOptions {
  readonly type?: number
  readonly class?: number
  /** Default: the client wants recursion. */
  readonly flags?: number
  /** Additional records. */
  readonly additional?: readonly (readonly number[])[]
}

/** Numbers of two bytes each. */
export const shorts = (...values: number[]): number[] => values.flatMap(it => [it >> 8, it & 255])

export const labelsOf = (name: string): number[] => [
  ...name.split('.').flatMap(label => [label.length, ...Buffer.from(label)]),
  0,
]

/** The EDNS record with the client's size limit. */
export const optOf = (bytes: number, version = 0): number[] => [
  0,
  ...shorts(41, bytes, version, 0, 0),
]

export function queryBytes(name: string, options: QueryOptions = {}): Uint8Array {
  const { type = 1, class: of = 1, flags = 0x0100, additional = [] } = options
  const head = shorts(0x0707, flags, 1, 0, 0, additional.length)
  return Uint8Array.from([...head, ...labelsOf(name), ...shorts(type, of), ...additional.flat()])
}
