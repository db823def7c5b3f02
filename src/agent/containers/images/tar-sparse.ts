// Reads where the parts of sparse files belong. GNU tar has written this in four ways: in the header and blocks behind it, in PAX records
// (0.0 and 0.1), and before the file's data (1.0).

import { decimal, exactNumberAt } from './tar-numbers.ts'
import { BLOCK, damaged, type Sparse, SPARSE } from './tar.ts'

type Part = readonly [offset: number, length: number]
/** Returns the next bytes of the archive. */
export type Take = (length: number) => Promise<Buffer>

const MAX_PARTS = 2 ** 20
/** Offset and length, of 12 bytes each. */
const PART_BYTES = 24

/** The old form: four parts in the header, and 21 in each block that follows. */
export async function oldSparse(block: Buffer, take: Take): Promise<Sparse> {
  const parts = partsAt(block, 386, 4)
  for (let isMore = block[482] !== 0; isMore; ) {
    const more = await take(BLOCK)
    parts.push(...partsAt(more, 0, 21))
    if (parts.length > MAX_PARTS) throw damaged('a sparse file has too many parts')
    isMore = more[504] !== 0
  }
  return { size: exactNumberAt(block, 483, 12), parts }
}

function partsAt(block: Buffer, at: number, count: number): Part[] {
  const parts: Part[] = []
  for (let i = 0; i < count; i++) {
    const start = at + i * PART_BYTES
    // An empty field ends the list.
    if (block[start] === 0) break
    parts.push([exactNumberAt(block, start, 12), exactNumberAt(block, start + 12, 12)])
  }
  return parts
}

export interface SparseData {
  readonly sparse: Sparse
  /** How many bytes before the file's data were read. */
  readonly taken: number
}

/** The forms with PAX records. Undefined if the records describe no sparse file. */
export async function paxSparse(
  records: ReadonlyMap<string, Buffer>,
  take: Take,
): Promise<SparseData | undefined> {
  const text = (key: string): string | undefined => records.get(`${SPARSE}${key}`)?.toString()
  if (text('major') !== undefined) {
    const size = decimal(text('realsize') ?? '')
    if (text('major') !== '1' || text('minor') !== '0') {
      throw damaged('a sparse file has an unknown format')
    }
    const { parts, taken } = await partsBeforeData(take)
    return { sparse: { size, parts }, taken }
  }
  const size = text('size')
  if (size === undefined) return undefined
  const numbers = (text('map') ?? '').split(',').filter(number => number !== '')
  return { sparse: { size: decimal(size), parts: pairs(numbers.map(decimal)) }, taken: 0 }
}

/** Decimal numbers, one a line: how many parts there are, and then their offsets and lengths. */
async function partsBeforeData(take: Take): Promise<{ parts: Part[]; taken: number }> {
  const numbers: number[] = []
  let taken = 0
  let rest = ''
  while (numbers.length === 0 || numbers.length < 1 + 2 * numbers[0]!) {
    const lines = `${rest}${(await take(BLOCK)).toString('latin1')}`.split('\n')
    taken += BLOCK
    rest = lines.pop()!
    for (const line of lines) {
      if (numbers.length === 0 || numbers.length < 1 + 2 * numbers[0]!) numbers.push(decimal(line))
    }
    if ((numbers[0] ?? 0) > MAX_PARTS || rest.length > BLOCK) {
      throw damaged('a sparse file has too many parts')
    }
  }
  return { parts: pairs(numbers.slice(1)), taken }
}

function pairs(numbers: readonly number[]): Part[] {
  const parts: Part[] = []
  for (let i = 0; i + 1 < numbers.length; i += 2) parts.push([numbers[i]!, numbers[i + 1]!])
  return parts
}

/** Throws unless the parts follow one another, lie inside of the file, and have the size of the data. */
export function checkSparse({ size, parts }: Sparse, dataSize: number): void {
  let at = 0
  let sum = 0
  for (const [offset, length] of parts) {
    if (offset < at) throw damaged('parts of a sparse file overlap')
    at = offset + length
    sum += length
  }
  if (at > size || sum !== dataSize || !Number.isSafeInteger(size)) {
    throw damaged('parts of a sparse file do not match its size')
  }
}
