// Follows the output of a running task: reads the growing file on the agent at intervals, through the master.

/** Reads a part of a file in base64. With `offset` -1 it returns only the file's length. Undefined: the file does not exist (yet). */
export type ReadFile = (
  path: string,
  offset: number,
  lengthBytes: number,
) => Promise<{ readonly offset: number; readonly data: string } | undefined>

/** Prints bytes. Returns a promise if the next bytes have to wait. */
export type Print = (bytes: Uint8Array) => unknown

/** Maximum size of one read. */
export const STEP_BYTES = 64 * 1024
/** Number of old bytes that are read again before the new ones. If they have changed, this is another file. */
const KNOWN_BYTES = 256
/** Maximum number of rotated files that are searched for bytes written right before a rotation. */
const MOST_OLD = 9

export interface FollowerOptions {
  /** Where the first call of `catchUp` begins to read. Default: at the start. */
  readonly fromBytes?: number
  /** Called when the file was replaced or truncated. */
  readonly changed?: (how: 'rotated' | 'rewritten') => void
}

/** Follows one growing file, which need not be text. A rotation loses no output as long as the rotated files exist. */
export class Follower {
  readonly #path: string
  readonly #read: ReadFile
  readonly #print: Print
  readonly #changed: FollowerOptions['changed']
  #atBytes: number
  /** The last bytes before `#atBytes`; undefined if they have not been read yet. */
  #known: Buffer | undefined
  #busy: Promise<void> = Promise.resolve()

  constructor(
    path: string,
    read: ReadFile,
    print: Print,
    { fromBytes = 0, changed }: FollowerOptions = {},
  ) {
    this.#path = path
    this.#read = read
    this.#print = print
    this.#atBytes = fromBytes
    this.#changed = changed
  }

  /** Prints everything that was added since the last call. Rejects if the file cannot be read; the next call then goes on from there. */
  catchUp(): Promise<void> {
    const turn = this.#busy.then(() => this.#catchUp())
    this.#busy = turn.catch(() => {})
    return turn
  }

  async #catchUp(): Promise<void> {
    for (;;) {
      const read = await this.#more(this.#path)
      if (read === 'absent' || read === 'end') return
      if (read === 'other') await this.#beginAnew()
    }
  }

  async #more(path: string): Promise<'absent' | 'other' | 'end' | 'more'> {
    const knownBytes = this.#known?.length ?? Math.min(this.#atBytes, KNOWN_BYTES)
    const piece = await this.#read(path, this.#atBytes - knownBytes, STEP_BYTES)
    if (!piece) return 'absent'
    const bytes = Buffer.from(piece.data, 'base64')
    const before = bytes.subarray(0, knownBytes)
    if (before.length < knownBytes || this.#known?.equals(before) === false) return 'other'
    this.#known ??= before
    const news = bytes.subarray(knownBytes)
    if (news.length === 0) return 'end'
    await this.#print(news)
    this.#atBytes += news.length
    this.#known = Buffer.from(bytes.subarray(-KNOWN_BYTES))
    return bytes.length < STEP_BYTES ? 'end' : 'more'
  }

  /** After a rotation, prints the rest of the old file and all newer rotated files. Then restarts at the beginning of the current file. */
  async #beginAnew(): Promise<void> {
    let n = 1
    for (; n <= MOST_OLD; n++) {
      const read = await this.#more(`${this.#path}.${n}`)
      if (read === 'absent') n = MOST_OLD
      else if (read !== 'other') break
    }
    const isFound = n <= MOST_OLD
    for (; isFound && n > 0; n--) {
      while ((await this.#more(`${this.#path}.${n}`)) === 'more');
      this.#restart()
    }
    this.#restart()
    this.#changed?.(isFound ? 'rotated' : 'rewritten')
  }

  #restart(): void {
    this.#atBytes = 0
    this.#known = Buffer.alloc(0)
  }
}

/** Virtual path of an output file, as agents name it. `file` is relative to the sandbox of the executor's latest run. */
export function outputPath(frameworkId: string, executorId: string, file: string): string {
  return `/frameworks/${frameworkId}/executors/${executorId}/runs/latest/${file}`
}
