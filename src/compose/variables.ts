// Variable interpolation in a Compose file: `$NAME`, `${NAME}`, `${NAME:-default}` and similar
// forms.

/** Undefined for a variable that is not set. */
export type Lookup = (name: string) => string | undefined

export interface Expanded {
  readonly text: string
  /** Names of variables that are not set, and have no default. */
  readonly unset: readonly string[]
  /** A syntax error, or a required variable that is unset. */
  readonly problem?: string
}

/** Limit on nested defaults. */
const MAX_DEPTH = 10

class InterpolationError extends Error {}

/** Substitutes variables. `$$` is a dollar sign. */
export function expand(source: string, valueOf: Lookup): Expanded {
  if (!source.includes('$')) return { text: source, unset: [] }
  const expansion = new Expansion(source, valueOf)
  try {
    const text = expansion.until('', 0)
    return { text, unset: expansion.unset }
  } catch (error) {
    if (!(error instanceof InterpolationError)) throw error
    return { text: '', unset: [], problem: error.message }
  }
}

class Expansion {
  readonly unset: string[] = []
  readonly #source: string
  readonly #lookup: Lookup
  #at = 0

  constructor(source: string, valueOf: Lookup) {
    this.#source = source
    this.#lookup = valueOf
  }

  /** Reads up to `end`, or to the end of the text if `end` is empty. */
  until(end: '' | '}', depth: number): string {
    const parts: string[] = []
    for (;;) {
      const from = this.#at
      while (this.#at < this.#source.length && !this.#is('$') && (end === '' || !this.#is(end)))
        this.#at++
      parts.push(this.#source.slice(from, this.#at))
      if (this.#at >= this.#source.length) {
        if (end !== '') throw new InterpolationError("a '${' has no closing '}'")
        return parts.join('')
      }
      if (!this.#is('$')) return parts.join('')
      parts.push(this.#variable(depth))
    }
  }

  #is(letter: string): boolean {
    return this.#source[this.#at] === letter
  }

  #name(): string {
    const pattern = /[A-Za-z_]\w*/y
    pattern.lastIndex = this.#at
    const [name = ''] = pattern.exec(this.#source) ?? []
    this.#at += name.length
    return name
  }

  /** Reads a variable reference or `$$`. */
  #variable(depth: number): string {
    this.#at++
    if (this.#is('$')) {
      this.#at++
      return '$'
    }
    const isBraced = this.#is('{')
    if (isBraced) this.#at++
    const name = this.#name()
    if (name === '')
      throw new InterpolationError(
        "'$' must be followed by a variable name: write '$$' for a dollar sign",
      )
    if (!isBraced) return this.#valueOf(name)
    const operator = /:?[-+?]|\}/y
    operator.lastIndex = this.#at
    const [found] = operator.exec(this.#source) ?? []
    if (found === undefined)
      throw new InterpolationError(`expected '}', ':-', ':?' or ':+' after '\${${name}'`)
    this.#at += found.length
    if (found === '}') return this.#valueOf(name)
    if (depth === MAX_DEPTH)
      throw new InterpolationError(`variables are nested more than ${MAX_DEPTH} deep`)
    const unset = this.unset.length
    const other = this.until('}', depth + 1)
    this.#at++
    const value = this.#lookup(name)
    const isSet = value !== undefined && !(found.startsWith(':') && value === '')
    // Variables in a default that is not used do not matter.
    if (isSet !== found.endsWith('+')) this.unset.length = unset
    if (found.endsWith('+')) return isSet ? other : ''
    if (isSet) return value
    if (found.endsWith('?'))
      throw new InterpolationError(`the variable ${name} must be set${other && `: ${other}`}`)
    return other
  }

  #valueOf(name: string): string {
    const value = this.#lookup(name)
    if (value === undefined) this.unset.push(name)
    return value ?? ''
  }
}

/**
 * Parses an env file: `NAME=value` lines, with comments and quotes. Outside single quotes,
 * variables from `known` and from earlier lines are substituted. `partial` collects the variables
 * whose values refer to an unset variable.
 */
export function readVariables(
  source: string,
  known: Lookup = () => undefined,
  partial = new Set<string>(),
): Map<string, string> {
  const found = new Map<string, string>()
  const pattern =
    /^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*(?:[=:][ \t]*(?:'([^']*)'|"((?:[^"\\]|\\[^])*)"|([^\r\n]*)))?/gm
  for (const [, name = '', single, double, plain] of source.matchAll(pattern)) {
    if (single !== undefined) found.set(name, single)
    else if (double === undefined && plain === undefined) {
      const value = known(name)
      if (value !== undefined) found.set(name, value)
    } else {
      const text =
        double?.replaceAll(/\\([nrt"\\])/g, (_, c: string) => ESCAPES[c]!) ?? stripComment(plain!)
      let isPartial = false
      const {
        text: value,
        unset,
        problem,
      } = expand(text, other => {
        isPartial ||= partial.has(other)
        return known(other) ?? found.get(other)
      })
      if ((isPartial || unset.length > 0) && known(name) === undefined) partial.add(name)
      found.set(name, problem === undefined ? value : text)
    }
  }
  return found
}

const ESCAPES: Readonly<Record<string, string>> = {
  n: '\n',
  r: '\r',
  t: '\t',
  '"': '"',
  '\\': '\\',
}

/** A value without quotes ends before a comment. */
const stripComment = (text: string): string => text.replace(/(^|[ \t])#.*$/, '').trim()
