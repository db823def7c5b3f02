// The result of an operator's change request.

export interface Answer {
  /** As in HTTP: 202 will be done, 400 invalid request, 404 unknown, 409 conflict with another change, 503 try again. */
  readonly status: 200 | 202 | 400 | 404 | 409 | 503
  readonly message?: string
}

export const DONE: Answer = { status: 200 }
export const invalid = (message: string): Answer => ({ status: 400, message })
export const conflict = (message: string): Answer => ({ status: 409, message })
