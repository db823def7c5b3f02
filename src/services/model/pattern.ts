// Regular expressions of constraints.

import { Pattern } from '../../base/pattern/pattern.ts'

/** Maximum length of a pattern: enough for a list of some hundred host names. */
const LONGEST = 10_000
const LIMITS = { maxMemory: 16 * LONGEST, maxSize: LONGEST }

/** The value of LIKE or UNLIKE; it matches whole texts only. Throws an `Error` that says what is wrong with it. */
export function constraintPattern(regex: string): Pattern {
  if (regex.length > LONGEST) {
    throw new Error(`a regular expression must not be longer than ${LONGEST} characters`)
  }
  return new Pattern(regex, LIMITS)
}
