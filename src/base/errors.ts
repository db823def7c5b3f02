// The errors that may happen in operation. HTTP answers, replies of actors and commands all use this one table.

/** The meaning of an error code. */
export interface ErrorKind {
  /** The status of an HTTP answer with this error. */
  readonly status: number
  /** True: the request certainly had no effect, so it is safe to repeat. False: it may have had one. */
  readonly definite: boolean
  /** One sentence for the documentation, and the message of errors that have none of their own. */
  readonly sentence: string
}

/**
 * Error codes by name. A client looks at `definite` before it tries again: after an error that is not definite, it
 * first has to find out what happened, unless the request is idempotent.
 */
export const ERRORS = {
  // Mistakes of the client.
  invalid_request: { status: 400, definite: true, sentence: 'The request is malformed.' },
  invalid_value: { status: 400, definite: true, sentence: 'A value is not of the expected form.' },
  invalid_flags: { status: 400, definite: true, sentence: 'The flags are wrong.' },
  unauthenticated: { status: 401, definite: true, sentence: 'Credentials are missing or wrong.' },
  forbidden: { status: 403, definite: true, sentence: 'The principal may not do this.' },
  not_found: { status: 404, definite: true, sentence: 'There is no such thing here.' },
  method_not_allowed: { status: 405, definite: true, sentence: 'The method is not served here.' },
  not_acceptable: { status: 406, definite: true, sentence: 'No accepted media type is served.' },
  conflict: { status: 409, definite: true, sentence: 'It contradicts the present state.' },
  too_large: { status: 413, definite: true, sentence: 'It exceeds a limit on size.' },
  unsupported_media_type: {
    status: 415,
    definite: true,
    sentence: 'The media type of the body is not understood.',
  },
  too_many_requests: { status: 429, definite: true, sentence: 'A rate limit was reached.' },

  // Errors of the server.
  not_leading: { status: 307, definite: true, sentence: 'Another master leads.' },
  not_implemented: { status: 501, definite: true, sentence: 'It is not implemented.' },
  unavailable: { status: 503, definite: true, sentence: 'It cannot be served at present.' },
  internal: { status: 500, definite: false, sentence: 'An error inside the program; see its log.' },
  store_failed: {
    status: 500,
    definite: false,
    sentence: 'The write was not confirmed; it may have been stored.',
  },

  // Errors of the network.
  unreachable: { status: 502, definite: true, sentence: 'No connection could be made.' },
  connection_lost: {
    status: 502,
    definite: false,
    sentence: 'The connection broke before the answer came.',
  },
  timeout: { status: 504, definite: false, sentence: 'No answer came in time.' },

  // Errors of the machine.
  path_missing: { status: 500, definite: true, sentence: 'A file or directory is missing.' },
  not_a_directory: { status: 500, definite: true, sentence: 'A path is not a directory.' },
  not_permitted: { status: 500, definite: true, sentence: 'The system does not permit it.' },
  path_in_use: { status: 500, definite: true, sentence: 'Another process uses the directory.' },
  address_in_use: { status: 500, definite: true, sentence: 'Another process has the port.' },
  disk_full: { status: 507, definite: false, sentence: 'The disk is full.' },
  data_damaged: { status: 500, definite: true, sentence: 'Stored data is damaged.' },
} as const satisfies Readonly<Record<string, ErrorKind>>

export type ErrorCode = keyof typeof ERRORS

/**
 * An error that may happen in operation, and is no bug of the program. `message` names the flag, field or file and what
 * is wrong with it; `hint` says what to do. People see it without a stack. A bug is an `AssertionError` instead.
 */
export class UserError extends Error {
  override readonly name = 'UserError'
  readonly code: ErrorCode
  readonly hint: string | undefined

  constructor(
    code: ErrorCode,
    message: string = ERRORS[code].sentence,
    options: { readonly hint?: string | undefined; readonly cause?: unknown } = {},
  ) {
    super(message, 'cause' in options ? { cause: options.cause } : undefined)
    this.code = code
    this.hint = options.hint
  }

  get status(): number {
    return ERRORS[this.code].status
  }

  get definite(): boolean {
    return ERRORS[this.code].definite
  }
}

/**
 * The text by which commands report something that was thrown. For a `UserError` that is the message and, on a line of
 * its own, the hint. For any other error it is the stack, since the program has a bug, and its maintainer has to see
 * where.
 */
export function describeError(error: unknown): string {
  if (error instanceof UserError) {
    return error.hint === undefined ? error.message : `${error.message}\n${error.hint}`
  }
  return error instanceof Error ? (error.stack ?? error.message) : String(error)
}

/** The message of something that was thrown, whatever it is. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** The `code` of a thrown value, such as `ENOENT`; undefined if it has no string code. */
export function codeOf(error: unknown): string | undefined {
  const code = (error as { code?: unknown } | null | undefined)?.code
  return typeof code === 'string' ? code : undefined
}
