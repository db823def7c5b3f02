// Errors and warnings about a Compose file, each with its location.

export interface Note {
  readonly line: number
  /** `services.web.build` */
  readonly path: string
  /** Ends the sentence that begins with the path. */
  readonly message: string
  /** True: an error, which prevents the deployment. False: a warning. */
  readonly isError: boolean
}

/** A location in the file. */
export interface Location {
  readonly line: number
  readonly path: string
}

/** A file with more problems is probably not a Compose file. */
const MAX_NOTES = 200

export class Notes {
  readonly #notes = new Map<string, Note>()

  /** Reports an error: the file cannot be deployed. */
  error(place: Location, message: string): void {
    this.#add(place, message, true)
  }

  /** Reports a warning: a part of the file has no effect in a cluster. */
  warn(place: Location, message: string): void {
    this.#add(place, message, false)
  }

  /** Whether no further note can make a difference. */
  get isFull(): boolean {
    return this.#notes.size >= MAX_NOTES && this.isError
  }

  get isError(): boolean {
    return [...this.#notes.values()].some(({ isError }) => isError)
  }

  /** In the order of the file. */
  get all(): readonly Note[] {
    return [...this.#notes.values()].toSorted((a, b) => a.line - b.line)
  }

  #add({ line, path }: Location, message: string, isError: boolean): void {
    // The first error is recorded, however many warnings precede it.
    if (this.#notes.size < MAX_NOTES || (isError && !this.isError)) {
      this.#notes.set(`${line} ${path} ${message}`, { line, path, message, isError })
    }
  }
}
