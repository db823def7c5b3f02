// Operational errors. HTTP responses, actor replies and commands share this table.

/** The meaning of an error code. */
export interface ErrorKind {
  /** The HTTP status for this error. */
  readonly status: number
  /** True: the request certainly had no effect, so it is safe to repeat. False: it may have had one. */
  readonly definite: boolean
  /** One sentence for the documentation, and the message of errors that have none of their own. */
  readonly sentence: string
}

/**
 * Clients check `definite` before they retry: after an indefinite error they must first find out
 * what happened, unless the request is idempotent.
 */
export const ERRORS = {
  // Client errors.
  invalid_request: { status: 400, definite: true, sentence: 'The request is malformed.' },
  invalid_value: { status: 400, definite: true, sentence: 'A value is invalid.' },
  invalid_flags: { status: 400, definite: true, sentence: 'The flags are invalid.' },
  unauthenticated: { status: 401, definite: true, sentence: 'Credentials are missing or invalid.' },
  forbidden: { status: 403, definite: true, sentence: 'The principal is not authorized.' },
  not_found: { status: 404, definite: true, sentence: 'The resource was not found.' },
  method_not_allowed: { status: 405, definite: true, sentence: 'The method is not allowed.' },
  not_acceptable: {
    status: 406,
    definite: true,
    sentence: 'None of the accepted media types is supported.',
  },
  conflict: {
    status: 409,
    definite: true,
    sentence: 'The request conflicts with the current state.',
  },
  too_large: { status: 413, definite: true, sentence: 'The request exceeds a size limit.' },
  unsupported_media_type: {
    status: 415,
    definite: true,
    sentence: 'The media type of the body is not supported.',
  },
  too_many_requests: { status: 429, definite: true, sentence: 'A rate limit was reached.' },

  // Server errors.
  not_leading: { status: 307, definite: true, sentence: 'This master is not the leader.' },
  not_implemented: { status: 501, definite: true, sentence: 'The operation is not implemented.' },
  unavailable: { status: 503, definite: true, sentence: 'The service is temporarily unavailable.' },
  internal: { status: 500, definite: false, sentence: 'Internal error; see the log.' },
  store_failed: {
    status: 500,
    definite: false,
    sentence: 'The write was not confirmed; it may have been stored.',
  },

  // Network errors.
  unreachable: { status: 502, definite: true, sentence: 'Failed to connect.' },
  connection_lost: {
    status: 502,
    definite: false,
    sentence: 'The connection was lost before the response arrived.',
  },
  timeout: { status: 504, definite: false, sentence: 'The request timed out.' },

  // Operating-system errors.
  path_missing: { status: 500, definite: true, sentence: 'A file or directory is missing.' },
  not_a_directory: { status: 500, definite: true, sentence: 'A path is not a directory.' },
  not_permitted: {
    status: 500,
    definite: true,
    sentence: 'The operating system denied permission.',
  },
  path_in_use: { status: 500, definite: true, sentence: 'Another process uses the directory.' },
  address_in_use: { status: 500, definite: true, sentence: 'Another process uses the port.' },
  disk_full: { status: 507, definite: false, sentence: 'The disk is full.' },
  data_damaged: { status: 500, definite: true, sentence: 'Stored data is corrupt.' },
} as const satisfies Readonly<Record<string, ErrorKind>>

export type ErrorCode = keyof typeof ERRORS

/**
 * An expected operational error, shown without a stack. `message` names the flag, field or file and
 * the problem; `hint` says what to do. Bugs are `AssertionError`s instead.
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
 * How commands print a thrown value: a `UserError`'s message and hint, or the stack of any other
 * error, which is a bug.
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
