// The result of an operator's change request.

export interface OperatorResult {
  /** As in HTTP: 202 will be done, 400 invalid request, 404 unknown, 409 conflict with another change, 503 try again. */
  readonly status: 200 | 202 | 400 | 404 | 409 | 503
  readonly message?: string
}

export const DONE: OperatorResult = { status: 200 }
export const invalid = (message: string): OperatorResult => ({ status: 400, message })
export const conflict = (message: string): OperatorResult => ({ status: 409, message })
