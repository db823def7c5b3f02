// Adds helpful messages to connection errors.

import { messageOf } from '../../../base/errors.ts'

/** OpenSSL's codes for certificates of unknown authorities. */
const UNTRUSTED: ReadonlySet<string> = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
])

/** The error, or one with the same code and a better message. */
export function withHelpfulMessage(error: unknown): unknown {
  const { code = '' } = error as NodeJS.ErrnoException
  const better = (message: string): Error =>
    Object.assign(new Error(message, { cause: error }), { code })
  if (UNTRUSTED.has(code)) {
    const how = "add its CA to the host's trust store, or set NODE_EXTRA_CA_CERTS"
    return better(`${messageOf(error)}: the agent does not trust the certificate; ${how}`)
  }
  // A name has several addresses, and none of them answered. This error has no message of its own.
  if (error instanceof AggregateError && error.message === '') {
    return better(error.errors.map(messageOf).join(', '))
  }
  return error
}
