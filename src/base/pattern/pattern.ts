// Regular expressions from untrusted sources, in RE2 syntax. JavaScript's engine backtracks, so a
// hostile pattern could block the process. re2js takes at most text length times program size.

import { createRequire } from 'node:module'
import type * as Re2js from 're2js'
import { normalize, TOO_LARGE } from './normalize.ts'

export interface PatternLimits {
  /** In bytes. A step of the program counts as `STEP_BYTES`. */
  readonly maxMemory: number
  /** In steps: about one for each character of the pattern, times its repetitions. */
  readonly maxSize: number
}

const STEP_BYTES = 16

/** Loaded on first use: most processes never compile a pattern. */
let re2js: typeof Re2js | undefined

/** Mesos reports RE2's own messages, which re2js words differently. */
const RE2_MESSAGES: Readonly<Record<string, string>> = {
  'missing closing ]': 'missing ]',
  'trailing backslash at end of expression': 'trailing \\',
}

export class Pattern {
  readonly #compiled: Re2js.RE2JS
  /** The size of the program, as `maxMemory` counts it. */
  readonly bytes: number

  /** Throws an `Error` that says what is wrong with the pattern. */
  constructor(pattern: string, { maxMemory, maxSize }: PatternLimits) {
    if (pattern.length > maxMemory) {
      throw new Error(
        `Failed to construct regex from a pattern of ${pattern.length} characters: pattern too large`,
      )
    }
    try {
      const { source, steps } = normalize(pattern, maxMemory / STEP_BYTES)
      this.bytes = steps * STEP_BYTES
      if (this.bytes > maxMemory) throw new SyntaxError(TOO_LARGE)
      if (steps > maxSize) {
        throw new Error(
          `Regex '${pattern}' is too complex: program size of ${steps} is larger than ` +
            `maximum of ${maxSize} allowed`,
        )
      }
      this.#compiled = compile(source)
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error
      throw new Error(`Failed to construct regex from pattern '${pattern}': ${error.message}`, {
        cause: error,
      })
    }
  }

  /** Whether the pattern matches the whole text. */
  matches(text: string): boolean {
    // `testExact` would cache up to 8 MB of automaton states per pattern; a matcher does not.
    return this.#compiled.matcher(text).matches()
  }
}

function compile(source: string): Re2js.RE2JS {
  re2js ??= createRequire(import.meta.url)('re2js') as typeof Re2js
  try {
    return re2js.RE2JS.compile(source)
  } catch (error) {
    if (!(error instanceof re2js.RE2JSSyntaxException)) throw error
    const problem = RE2_MESSAGES[error.getDescription()] ?? error.getDescription()
    const fragment = error.getPattern()
    throw new SyntaxError(fragment ? `${problem}: ${fragment}` : problem, { cause: error })
  }
}
