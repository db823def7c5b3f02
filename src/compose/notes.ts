// Errors and warnings about a Compose file, each with its location.

export interface Note {
  readonly line: number
  /** `services.web.build` */
  readonly path: string
  /** Ends the sentence that begins with the path. */
  readonly message: string
  /** True: an error, which prevents the deployment. False: a warning. */
  readonly isRefused: boolean
}

/** A location in the file. */
export interface Place {
  readonly line: number
  readonly path: string
}

/** A file with more problems is probably not a Compose file. */
const MOST = 200

export class Notes {
  readonly #notes = new Map<string, Note>()

  /** Reports an error: the file cannot be deployed. */
  refuse(place: Place, message: string): void {
    this.#add(place, message, true)
  }

  /** Reports a warning: a part of the file has no effect in a cluster. */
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
    // The first error is recorded, however many warnings precede it.
    if (this.#notes.size < MOST || (isRefused && !this.isRefused)) {
      this.#notes.set(`${line} ${path} ${message}`, { line, path, message, isRefused })
    }
  }
}
