// The form of checkpoints: lines of JSON, each prefixed with its CRC-32. They are readable with cat, and the checksums show what a crash
// or a disk left half written.
//
//   8c736521 {"name":"sleep", …}

import { crc32 } from 'node:zlib'

const LINE = /^([0-9a-f]{8}) (.+)$/

export function toLine(value: unknown): string {
  const json = JSON.stringify(value, replaceNonFinite)
  return `${checksum(json)} ${json}\n`
}

/** JSON has no infinity: it is written as text, which readers of numbers accept. */
const replaceNonFinite = (_key: string, value: unknown): unknown =>
  typeof value === 'number' && !Number.isFinite(value) ? String(value) : value

export interface Lines {
  readonly values: readonly unknown[]
  /** The length of all whole lines. */
  readonly bytes: number
  /** Whether a part of a line follows: a crash during an append leaves one. */
  readonly isTorn: boolean
}

/** Reads all whole lines. Throws if one of them is damaged. */
export function fromLines(text: string): Lines {
  const end = text.lastIndexOf('\n') + 1
  const whole = text.slice(0, end)
  const values = whole
    .split('\n')
    .slice(0, -1)
    .map((line, i) => fromLine(line, i + 1))
  return { values, bytes: Buffer.byteLength(whole), isTorn: end < text.length }
}

/** Reads a text of one line. */
export function fromOneLine(text: string): unknown {
  const { values, isTorn } = fromLines(text)
  if (values.length !== 1 || isTorn)
    throw new Error(`expected one complete line, found ${values.length}`)
  return values[0]
}

function fromLine(line: string, number: number): unknown {
  const [, sum, json = ''] = LINE.exec(line) ?? []
  if (sum === undefined) throw new Error(`line ${number} is not a checksum followed by JSON`)
  if (sum !== checksum(json)) throw new Error(`line ${number} has a checksum mismatch`)
  return JSON.parse(json) as unknown
}

const checksum = (json: string): string => crc32(json).toString(16).padStart(8, '0')
