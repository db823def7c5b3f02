// The error for a rejected request, in the format of Marathon's responses.

/** `path`: `/container/portMappings(0)/name`; `/` for the whole definition. */
export interface Detail {
  readonly path: string
  readonly errors: readonly string[]
}

/** A rejected request, with the status and body of its response. */
export class RequestError extends Error {
  override readonly name = 'Invalid'
  readonly status: 400 | 403 | 404 | 409 | 413 | 422
  readonly details: readonly Detail[] | undefined

  constructor(status: RequestError['status'], message: string, details?: readonly Detail[]) {
    super(message)
    this.status = status
    this.details = details
  }

  get body(): { readonly message: string; readonly details?: readonly Detail[] } {
    return this.details
      ? { message: this.message, details: this.details }
      : { message: this.message }
  }
}
