// Reads a regular expression in the syntax of RE2, which has no backreferences and no lookaround: every pattern is matched
// in linear time. Errors are worded as RE2 words them.

import {
  inAnyCase,
  range,
  Reader,
  takeClass,
  takeEscaped,
  takeSet,
  type Test,
} from './characters.ts'

export type Place =
  | 'text begins'
  | 'text ends'
  | 'line begins'
  | 'line ends'
  | 'word edge'
  | 'no word edge'

export type Expression =
  | { readonly type: 'one'; readonly test: Test }
  | { readonly type: 'place'; readonly place: Place }
  | { readonly type: 'all'; readonly of: readonly Expression[] }
  | { readonly type: 'either'; readonly of: readonly Expression[] }
  /** `max` may be Infinity. */
  | {
      readonly type: 'repeated'
      readonly of: Expression
      readonly min: number
      readonly max: number
    }

interface Flags {
  /** Ignore case. */
  i: boolean
  /** `^` and `$` match at lines, too. */
  m: boolean
  /** `.` matches a newline, too. */
  s: boolean
  /** Ungreedy: changes which of several matches is preferred. It does not affect whether a text matches. */
  U: boolean
}

/** Maximum number of characters between the braces of a repetition such as `{2,5}`. */
const LONGEST_NUMBERS = 100
/** As in RE2. */
const MAX_REPETITIONS = 1_000
const DEEPEST = 1_000

/** Throws a `SyntaxError` that says what is wrong. */
export function parse(pattern: string): Expression {
  return new Parser(pattern).parse()
}

class Parser {
  readonly #pattern: string
  readonly #in: Reader
  #depth = 0

  constructor(pattern: string) {
    this.#pattern = pattern
    this.#in = new Reader(pattern)
  }

  parse(): Expression {
    const all = this.#either({ i: false, m: false, s: false, U: false })
    if (!this.#in.isAtEnd) throw new SyntaxError(`unexpected ): ${this.#pattern}`)
    return all
  }

  /** Parses alternatives up to the end of the group. Flags that are set inside the group end with it. */
  #either(outer: Readonly<Flags>): Expression {
    const flags = { ...outer }
    const of = [this.#sequence(flags)]
    while (this.#in.takes('|')) of.push(this.#sequence(flags))
    return of.length === 1 ? of[0]! : { type: 'either', of }
  }

  #sequence(flags: Flags): Expression {
    const of: Expression[] = []
    while (!this.#in.isAtEnd && this.#in.next !== '|' && this.#in.next !== ')') {
      if (this.#in.takes('\\Q')) of.push(...this.#quoted(flags))
      else of.push(this.#item(flags))
      const last = of.pop()
      if (last) of.push(this.#repeated(last))
    }
    return { type: 'all', of }
  }

  /** `\Qa.b\E`: literal characters. */
  *#quoted({ i }: Flags): IterableIterator<Expression> {
    while (!this.#in.isAtEnd && !this.#in.takes('\\E')) yield one(range(this.#in.take()), i)
  }

  #item(flags: Flags): Expression {
    const reader = this.#in
    const char = reader.take()
    switch (char) {
      case '(':
        return this.#group(flags)
      case '[':
        return one(takeClass(reader, flags.i), flags.i)
      case '.':
        return one(flags.s ? () => true : c => c !== '\n', false)
      case '^':
        return { type: 'place', place: flags.m ? 'line begins' : 'text begins' }
      case '$':
        return { type: 'place', place: flags.m ? 'line ends' : 'text ends' }
      case '*':
      case '+':
      case '?':
        throw new SyntaxError(`no argument for repetition operator: ${char}`)
      case '\\':
        if (reader.takes('A')) return { type: 'place', place: 'text begins' }
        if (reader.takes('z')) return { type: 'place', place: 'text ends' }
        if (reader.takes('b')) return { type: 'place', place: 'word edge' }
        if (reader.takes('B')) return { type: 'place', place: 'no word edge' }
        return one(takeSet(reader, flags.i) ?? range(takeEscaped(reader)), flags.i)
      default:
        return one(range(char), flags.i)
    }
  }

  #group(flags: Flags): Expression {
    const reader = this.#in
    if (++this.#depth > DEEPEST) throw new SyntaxError('expression nests too deeply')
    const inner = { ...flags }
    const start = reader.at
    if (reader.takes('?')) {
      const named = reader.takes('P<') ? reader.until('>') : 'none'
      if (!/^\w+$/.test(named ?? '')) {
        throw new SyntaxError(`invalid named capture group: (${reader.since(start, Infinity)}`)
      }
      if (reader.since(start) === '?' && this.#flags(inner, start) === ')') {
        // `(?i)` is no group: its flags hold until the present group ends.
        Object.assign(flags, inner)
        this.#depth--
        return { type: 'all', of: [] }
      }
    }
    const all = this.#either(inner)
    if (!reader.takes(')')) throw new SyntaxError(`missing ): ${this.#pattern}`)
    this.#depth--
    return all
  }

  /** Reads `i-s:` or `i-s)`, and returns the last character. */
  #flags(into: Flags, start: number): ':' | ')' {
    let value = true
    for (;;) {
      const char = this.#in.isAtEnd ? '' : this.#in.take()
      if (char === ':' || char === ')') return char
      if (char === '-' && value) value = false
      else if (char === 'i' || char === 'm' || char === 's' || char === 'U') into[char] = value
      else if (char === '') throw new SyntaxError(`missing ): ${this.#pattern}`)
      else throw new SyntaxError(`invalid perl operator: (${this.#in.since(start)}`)
    }
  }

  #repeated(of: Expression): Expression {
    const start = this.#in.at
    const times = this.#times()
    if (!times) return of
    this.#in.takes('?')
    const end = this.#in.at
    if (this.#times()) {
      throw new SyntaxError(`bad repetition operator: ${this.#in.since(start)}`)
    }
    this.#in.at = end
    const [min, max] = times
    if (min > max || min > MAX_REPETITIONS || (max !== Infinity && max > MAX_REPETITIONS)) {
      throw new SyntaxError(`invalid repetition size: ${this.#in.since(start)}`)
    }
    return { type: 'repeated', of, min, max }
  }

  #times(): readonly [number, number] | undefined {
    const reader = this.#in
    if (reader.takes('*')) return [0, Infinity]
    if (reader.takes('+')) return [1, Infinity]
    if (reader.takes('?')) return [0, 1]
    const start = reader.at
    const numbers = reader.takes('{')
      ? /^(\d+)(,(\d*))?$/.exec(reader.until('}', LONGEST_NUMBERS) ?? '')
      : null
    if (!numbers) {
      // A brace without numbers is a character like any other.
      reader.at = start
      return undefined
    }
    const [, min, comma, max] = numbers
    return [Number(min), comma === undefined ? Number(min) : max === '' ? Infinity : Number(max)]
  }
}

const one = (test: Test, anyCase: boolean): Expression => ({
  type: 'one',
  test: anyCase ? inAnyCase(test) : test,
})
