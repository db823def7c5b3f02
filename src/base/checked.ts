// Validates untrusted data against a schema. Errors name the invalid field.

import * as v from 'valibot'
import { UserError } from './errors.ts'

/** Describes the first issue, prefixed with the path of its field in `quote`s. */
export function describeIssue([first]: Issues, quote: "'" | '' = ''): string {
  const at = v.getDotPath(first)
  return at === null ? first.message : `${quote}${at}${quote}: ${first.message}`
}

type Issues = readonly [v.BaseIssue<unknown>, ...v.BaseIssue<unknown>[]]

/** Returns the parsed value, or throws a `UserError`. */
export function checked<T>(schema: v.GenericSchema<unknown, T>, value: unknown): T {
  const found = v.safeParse(schema, value)
  if (found.success) return found.output
  throw new UserError('invalid_value', describeIssue(found.issues))
}
