// Validates the cluster secret. Separate from `shared-secret.ts`, so that parsing flags does not
// load `node:crypto`.

/**
 * In characters. An eavesdropper can brute-force a recorded handshake, and only length prevents
 * that.
 */
export const MIN_SECRET_LENGTH = 32

/** The problem with a secret, without quoting it; undefined if it is valid. */
export function secretProblem(secret: string): string | undefined {
  if (secret.length >= MIN_SECRET_LENGTH) return undefined
  return `too short (${secret.length} characters; the minimum is ${MIN_SECRET_LENGTH})`
}
