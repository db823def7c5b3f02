// Regular expressions of constraints.

import { Pattern } from '../../base/pattern/pattern.ts'

/** Maximum length of a pattern: enough for a list of some hundred host names. */
const MAX_LENGTH = 10_000
const LIMITS = { maxMemory: 16 * MAX_LENGTH, maxSize: MAX_LENGTH }

/**
 * The value of LIKE or UNLIKE; it matches whole texts only. Throws an `Error` that says what is
 * wrong with it.
 */
export function constraintPattern(regex: string): Pattern {
  if (regex.length > MAX_LENGTH) {
    throw new Error(`a regular expression must not be longer than ${MAX_LENGTH} characters`)
  }
  return new Pattern(regex, LIMITS)
}
