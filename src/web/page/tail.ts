// Follows the end of a growing file on an agent, through the master.
//
// Offsets are in bytes, but reads return text. So the file's length is requested first, and exactly
// the bytes up to it are read: the next offset then never depends on the encoding.

import { retryDelayMs, type Timer, type World } from './world.ts'

export interface TailView {
  readonly text: string
  /** Bytes of the file before the text shown; 0 when it is shown from its beginning. */
  readonly startBytes: number
  readonly endBytes: number
  readonly status: 'loading' | 'following' | 'failed'
  /** The error message, if `status` is `failed`. */
  readonly problem: string
  /** The file was truncated or rotated. */
  readonly restarted: boolean
}

/** Size of the first read, and of each step back in the file. */
export const stepBytes = 32 * 1024
/** Maximum size of the buffered text. The oldest chunks are dropped first. */
export const keptBytes = 512 * 1024
const followMs = 1000

/** Text from one read, and the offset of its first byte. */
interface Piece {
  readonly startBytes: number
  readonly text: string
}

export class Tail {
  readonly #world: World
  readonly #agentId: string | undefined
  readonly #path: string
  readonly #onView: (view: TailView) => void
  #pieces: Piece[] = []
  #endBytes: number | undefined
  #restarted = false
  #failures = 0
  #timer: Timer | undefined
  #stopped = true
  /**
   * Serializes the reads, so that reads of earlier and of new text do not change the chunks
   * concurrently.
   */
  #busy: Promise<void> = Promise.resolve()

  /** `agentId` undefined: a file of the master. */
  constructor(
    world: World,
    agentId: string | undefined,
    path: string,
    onView: (view: TailView) => void,
  ) {
    this.#world = world
    this.#agentId = agentId
    this.#path = path
    this.#onView = onView
  }

  /** Reads the end of the file and follows it. After `stop` it resumes where it was. */
  start(): void {
    if (!this.#stopped) return
    this.#stopped = false
    this.#queue(() => this.#follow())
  }

  stop(): void {
    this.#stopped = true
    this.#timer?.cancel()
  }

  /** Loads one more step of earlier text. */
  earlier(): void {
    this.#queue(() => this.#lookBack())
  }

  #queue(work: () => Promise<void>): void {
    this.#busy = this.#busy.then(async () => {
      if (this.#stopped) return
      try {
        await work()
      } catch (error) {
        this.#failed(error instanceof Error ? error.message : String(error))
      }
    })
  }

  async #follow(): Promise<void> {
    const lengthBytes = (await this.#read(-1, 0)).offset
    if (this.#endBytes === undefined) this.#endBytes = Math.max(0, lengthBytes - stepBytes)
    if (lengthBytes < this.#endBytes) {
      this.#pieces = []
      this.#endBytes = 0
      this.#restarted = true
    }
    while (this.#endBytes < lengthBytes && !this.#stopped) {
      const wanted = Math.min(lengthBytes - this.#endBytes, stepBytes)
      const { data } = await this.#read(this.#endBytes, wanted)
      if (data === '') break
      const taken = wholeCharacters(data, wanted)
      if (taken.sizeBytes === 0) break
      this.#pieces.push({ startBytes: this.#endBytes, text: taken.text })
      this.#endBytes += taken.sizeBytes
      this.#forget()
    }
    if (this.#stopped) return
    this.#failures = 0
    this.#show('following', '')
    this.#again(followMs)
  }

  async #lookBack(): Promise<void> {
    const startBytes = this.#startBytes()
    const fromBytes = Math.max(0, startBytes - stepBytes)
    if (fromBytes === startBytes) return
    const { data } = await this.#read(fromBytes, startBytes - fromBytes)
    if (this.#stopped) return
    this.#pieces.unshift({ startBytes: fromBytes, text: data })
    this.#show('following', '')
  }

  async #read(offset: number, length: number): Promise<{ offset: number; data: string }> {
    const query = new URLSearchParams({
      ...(this.#agentId !== undefined && { agent_id: this.#agentId }),
      path: this.#path,
      offset: String(offset),
      ...(offset < 0 ? {} : { length: String(length) }),
    })
    const reply = await this.#world.get(`files/read?${query}`)
    if (reply.status !== 200) {
      throw new Error(
        (await reply.text()).trim() || `the master responded with HTTP ${reply.status}`,
      )
    }
    return (await reply.json()) as { offset: number; data: string }
  }

  #failed(problem: string): void {
    if (this.#stopped) return
    this.#show('failed', problem)
    this.#again(retryDelayMs(++this.#failures))
  }

  #again(waitMs: number): void {
    this.#timer?.cancel()
    this.#timer = this.#world.delay(waitMs, () => this.#queue(() => this.#follow()))
  }

  #forget(): void {
    const end = this.#endBytes ?? 0
    while (this.#pieces.length > 1 && end - this.#startBytes() > keptBytes) this.#pieces.shift()
  }

  #startBytes(): number {
    return this.#pieces[0]?.startBytes ?? this.#endBytes ?? 0
  }

  #show(status: TailView['status'], problem: string): void {
    this.#onView({
      text: this.#pieces.map(piece => piece.text).join(''),
      startBytes: this.#startBytes(),
      endBytes: this.#endBytes ?? 0,
      status,
      problem,
      restarted: this.#restarted,
    })
  }
}

const replacement = '\uFFFD'

/** Maximum length of a character in UTF-8. */
const characterBytesMax = 4

/**
 * A read can end inside a character, which then comes as U+FFFD. That character is left for the
 * next read, which starts at its first byte. This applies only if the rest is clean text: in binary data U+FFFD
 * is everywhere and means nothing.
 */
export function wholeCharacters(
  data: string,
  readBytes: number,
): { text: string; sizeBytes: number } {
  const all = { text: data, sizeBytes: readBytes }
  if (!data.endsWith(replacement)) return all
  const text = data.slice(0, -1)
  const tornAlone = text === '' && readBytes < characterBytesMax
  if (text.includes(replacement) || (text === '' && !tornAlone)) return all
  return { text, sizeBytes: new TextEncoder().encode(text).length }
}

const escape = String.fromCharCode(27)
const escapeSequence = new RegExp(`${escape}\\[[0-9;?]*[ -/]*[@-~]`, 'g')

/** Removes colour codes and cursor moves, which a terminal obeys and a page would show as noise. */
export function plainText(text: string): string {
  return text.replace(escapeSequence, '')
}
