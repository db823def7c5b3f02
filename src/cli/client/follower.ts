// Reads a growing file on an agent, across its rotations.
//
// Rotation renames FILE to FILE.1, FILE.1 to FILE.2 and so on, at any moment between two reads. The
// agent's API has no inode numbers, so a file is recognized by its content and that of the file
// before it.

/** Reads a part of a file in base64. With `offset` -1 it returns only the file's length. Undefined: the file does not exist (yet). */
export type ReadFile = (
  path: string,
  offset: number,
  lengthBytes: number,
) => Promise<{ readonly offset: number; readonly data: string } | undefined>

/** Prints bytes. Returns a promise if the next bytes have to wait. */
export type Print = (bytes: Uint8Array) => unknown

/** Maximum size of one read. */
export const CHUNK_BYTES = 64 * 1024
const MARK_BYTES = 4 * 1024
/** The most that an agent can be configured to retain. */
const MAX_ROTATED_FILES = 1_000
const MAX_SEEK_ATTEMPTS = 5
const NEWLINE = 0x0a

/** A position in a file, with the bytes before it, by which the file is recognized. */
interface Mark {
  readonly offset: number
  readonly tail: Buffer
}

const START: Mark = { offset: 0, tail: Buffer.alloc(0) }

/** Follows one file, which need not be text. Without `seek` it begins at the oldest rotated file. */
export class Follower {
  readonly #path: string
  readonly #read: ReadFile
  readonly #print: Print
  readonly #onGap: (() => void) | undefined
  /** The suffix that the file being read had last; 0 is the current file. */
  #index = 0
  #mark = START
  /** The end of the file before the one being read. */
  #previous: Mark | undefined
  #busy: Promise<void> = Promise.resolve()

  /** `onGap` is called when the file was truncated or deleted before it was read to its end. */
  constructor(path: string, read: ReadFile, print: Print, onGap?: () => void) {
    this.#path = path
    this.#read = read
    this.#print = print
    this.#onGap = onGap
  }

  /**
   * Moves to the start of the last `lines` lines, or of all output. Resolves with the number of
   * bytes from there to the end, or with undefined if the file does not exist.
   */
  async seek(lines?: number): Promise<number | undefined> {
    for (let attempt = 1; ; attempt++) {
      const newest = await this.#markAt(1)
      const { index, offset, bytes } = await this.#findStart(lines)
      this.#index = index
      this.#mark = (await this.#markAt(index, offset)) ?? START
      this.#previous = index === 0 ? newest : await this.#markAt(index + 1)
      const now = await this.#markAt(1)
      const isStable = newest && now ? newest.tail.equals(now.tail) : newest === now
      if (isStable || attempt === MAX_SEEK_ATTEMPTS) return bytes
    }
  }

  /** Prints what was added since the last call. After a rejection, the next call resumes there. */
  catchUp(maxBytes = Infinity): Promise<void> {
    const turn = this.#busy.then(() => this.#catchUp(maxBytes))
    this.#busy = turn.catch(() => {})
    return turn
  }

  async #catchUp(maxBytes: number): Promise<void> {
    for (let left = maxBytes; left > 0; ) {
      const next = await this.#next()
      if (!next) {
        // The current file is missing or empty for a moment during a rotation.
        if (this.#mark === START || (this.#index === 0 && !(await this.#sizeOf(0)))) return
        this.#mark = START
        this.#onGap?.()
        continue
      }
      const { offset, tail } = this.#mark
      const bytes = next.subarray(0, Math.min(left, next.length))
      if (bytes.length > 0) {
        await this.#print(bytes)
        left -= bytes.length
        const known = Buffer.concat([tail, bytes]).subarray(-MARK_BYTES)
        this.#mark = { offset: offset + bytes.length, tail: known }
      }
      if (tail.length + next.length >= CHUNK_BYTES) continue
      if (this.#index === 0) return
      this.#previous = this.#mark
      this.#mark = START
      this.#index--
    }
  }

  /**
   * Finds the file being read, and returns its next bytes. If it is gone, returns undefined, and
   * `#index` is the file that follows it.
   */
  async #next(): Promise<Buffer | undefined> {
    const { offset, tail } = this.#mark
    let successor: number | undefined
    // Rotation only raises suffixes, so a search upwards cannot miss the file.
    for (let index = this.#index; index <= MAX_ROTATED_FILES; index++) {
      const piece = await this.#bytes(index, offset - tail.length, CHUNK_BYTES)
      const next = piece && after(tail, piece)
      const isKnown = next !== undefined && index === this.#index
      // Saves a request while the file is idle, and in the middle of a long one.
      const isPlain = piece?.length === CHUNK_BYTES || (index === 0 && next?.length === 0)
      if (isKnown && offset > 0 && isPlain) return next
      const older = await this.#compareWithPrevious(index + 1)
      if (older === 'other') continue
      // During a rotation, one name after the other is missing for a moment.
      const isHole = older === 'absent' && !isKnown && (await this.#sizeOf(index + 2)) !== undefined
      if (isHole) continue
      if (next) {
        this.#index = index
        return next
      }
      successor ??= index
      if (older === 'absent') break
    }
    this.#index = successor ?? 0
    // Somebody has deleted the rotated file.
    while (this.#index > 0 && (await this.#sizeOf(this.#index)) === undefined) this.#index--
    return undefined
  }

  async #compareWithPrevious(index: number): Promise<'same' | 'other' | 'absent'> {
    const { offset, tail } = this.#previous ?? START
    const piece = await this.#bytes(index, offset - tail.length, tail.length || 1)
    if (!piece) return 'absent'
    const isSame = tail.length > 0 ? after(tail, piece) : this.#previous && piece.length === 0
    return isSame ? 'same' : 'other'
  }

  async #findStart(
    lines: number | undefined,
  ): Promise<{ index: number; offset: number; bytes: number | undefined }> {
    let left = lines ?? Infinity
    let bytes: number | undefined
    let oldest = 0
    for (let index = 0; index <= MAX_ROTATED_FILES; index++) {
      const size = await this.#sizeOf(index)
      if (size === undefined && index > 0) break
      if (size === undefined) continue
      const newer = bytes ?? 0
      if (lines === 0) return { index, offset: size, bytes: 0 }
      // The very last byte begins no line, even if it is a newline.
      for (let end = newer === 0 ? size - 1 : size; end > 0 && lines !== undefined; ) {
        const from = Math.max(0, end - CHUNK_BYTES)
        const piece = (await this.#bytes(index, from, end - from)) ?? START.tail
        for (let i = Math.min(piece.length, end - from) - 1; i >= 0; i--) {
          if (piece[i] !== NEWLINE || --left > 0) continue
          const offset = from + i + 1
          return { index, offset, bytes: newer + size - offset }
        }
        end = from
      }
      bytes = newer + size
      oldest = index
    }
    return { index: oldest, offset: 0, bytes }
  }

  /** Without `at`, marks the end of the file. */
  async #markAt(index: number, at?: number): Promise<Mark | undefined> {
    const offset = at ?? (await this.#sizeOf(index))
    if (offset === undefined) return undefined
    if (offset === 0) return START
    const length = Math.min(offset, MARK_BYTES)
    const tail = await this.#bytes(index, offset - length, length)
    return tail && tail.length >= length ? { offset, tail: tail.subarray(0, length) } : undefined
  }

  async #sizeOf(index: number): Promise<number | undefined> {
    return (await this.#read(this.#nameOf(index), -1, 0))?.offset
  }

  async #bytes(index: number, offset: number, lengthBytes: number): Promise<Buffer | undefined> {
    const piece = await this.#read(this.#nameOf(index), offset, lengthBytes)
    return piece && Buffer.from(piece.data, 'base64')
  }

  #nameOf(index: number): string {
    return index === 0 ? this.#path : `${this.#path}.${index}`
  }
}

/** The rest of `piece`, if it begins with `tail`. */
const after = (tail: Buffer, piece: Buffer): Buffer | undefined =>
  tail.equals(piece.subarray(0, tail.length)) ? piece.subarray(tail.length) : undefined

/** Virtual path of an output file, as agents name it. `file` is relative to the sandbox of the executor's latest run. */
export function outputPath(frameworkId: string, executorId: string, file: string): string {
  return `/frameworks/${frameworkId}/executors/${executorId}/runs/latest/${file}`
}
