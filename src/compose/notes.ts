// Remarks about a Compose file: where, what is wrong or not kept, and what to do instead.

export interface Note {
  readonly line: number
  /** `services.web.build` */
  readonly path: string
  /** Ends the sentence that begins with the path. */
  readonly message: string
  /** True: nothing is deployed until the file says something else. False: it is deployed without this. */
  readonly isRefused: boolean
}

/** A place in the file. */
export interface Place {
  readonly line: number
  readonly path: string
}

/** Limit on the number of notes. A file with so many mistakes is no Compose file, and nobody reads them all. */
const MOST = 200

export class Notes {
  readonly #notes = new Map<string, Note>()

  /** The file cannot be deployed as it is. */
  refuse(place: Place, message: string): void {
    this.#add(place, message, true)
  }

  /** A part of the file has no effect in a cluster. */
  leaveOut(place: Place, message: string): void {
    this.#add(place, message, false)
  }

  /** Whether no further note can make a difference. */
  get isFull(): boolean {
    return this.#notes.size >= MOST && this.isRefused
  }

  get isRefused(): boolean {
    return [...this.#notes.values()].some(({ isRefused }) => isRefused)
  }

  /** In the order of the file. */
  get all(): readonly Note[] {
    return [...this.#notes.values()].toSorted((a, b) => a.line - b.line)
  }

  #add({ line, path }: Place, message: string, isRefused: boolean): void {
    // The first refusal is kept however many notes come before it.
    if (this.#notes.size < MOST || (isRefused && !this.isRefused)) {
      this.#notes.set(`${line} ${path} ${message}`, { line, path, message, isRefused })
    }
  }
}
