// Zip archives for tests, record by record.

import { crc32, deflateRawSync } from 'node:zlib'

const UNIX = 3

interface Entry {
  /** One character a byte. */
  readonly name: string
  readonly data?: string
  readonly system?: number
  readonly mode?: number
  readonly flags?: number
  readonly method?: number
  readonly extra?: Buffer
  readonly crc?: number
}

/** Without sizes in front of the data, as programs write that do not know them yet. */
export function zip(...entries: readonly Entry[]): Buffer {
  const files: Buffer[] = []
  const directory: Buffer[] = []
  let offset = 0
  for (const {
    name,
    data = 'here',
    system = UNIX,
    mode = 0,
    flags = 0,
    method = 8,
    ...more
  } of entries) {
    const { extra = Buffer.alloc(0), crc = crc32(data) } = more
    const raw = Buffer.from(name, 'latin1')
    const packed = method === 8 ? deflateRawSync(data) : Buffer.from(data)
    const record = (head: readonly number[], sizes: readonly number[]): Buffer => {
      const bytes = Buffer.alloc(26)
      // Made by, needed, flags, method, time, date; then checksum and sizes.
      for (const [i, value] of head.entries()) bytes.writeUInt16LE(value, i * 2)
      for (const [i, value] of sizes.entries()) bytes.writeUInt32LE(value, 12 + i * 4)
      bytes.writeUInt16LE(raw.length, 24)
      return bytes
    }
    const head = [(system << 8) | 20, 20, flags | 8, method, 0, 0x5a21]
    const local = Buffer.concat([Buffer.from('PK\x03\x04'), record(head, [0, 0, 0]).subarray(2)])
    const end = Buffer.concat([Buffer.from('PK\x07\x08'), Buffer.alloc(12)])
    files.push(local, Buffer.alloc(2), raw, packed, end)
    const rest = Buffer.alloc(16)
    rest.writeUInt16LE(extra.length, 0)
    rest.writeUInt32LE(mode * 0x10000, 8)
    rest.writeUInt32LE(offset, 12)
    const sizes = [crc, packed.length, Buffer.byteLength(data)]
    directory.push(Buffer.from('PK\x01\x02'), record(head, sizes), rest, raw, extra)
    offset = Buffer.concat(files).length
  }
  const end = Buffer.alloc(22)
  end.write('PK\x05\x06')
  end.writeUInt16LE(entries.length, 8)
  end.writeUInt16LE(entries.length, 10)
  end.writeUInt32LE(Buffer.concat(directory).length, 12)
  end.writeUInt32LE(offset, 16)
  return Buffer.concat([...files, ...directory, end])
}
