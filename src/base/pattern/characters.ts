// Sets of characters in regular expressions, in the syntax of RE2. A set is a test for one character.

export type Test = (char: string) => boolean

/** Reads a pattern from left to right, by characters and not by units of UTF-16. */
export class Reader {
  readonly #chars: readonly string[]
  readonly #found = new Map<string, { readonly from: number; readonly stop: number }>()
  at = 0

  constructor(text: string) {
    this.#chars = Array.from(text)
  }

  get next(): string | undefined {
    return this.#chars[this.at]
  }

  get isAtEnd(): boolean {
    return this.at >= this.#chars.length
  }

  take(): string {
    return this.#chars[this.at++]!
  }

  /** Takes `text` if it comes next. */
  takes(text: string): boolean {
    if (this.#chars.slice(this.at, this.at + text.length).join('') !== text) return false
    this.at += text.length
    return true
  }

  /** Takes the characters before `end`, and `end`; undefined if it does not come, or only after more than `most` characters. */
  until(end: string, most: number = this.#chars.length): string | undefined {
    const stop = this.#find(end)
    if (stop - this.at > most) return undefined
    const text = this.since(this.at, stop)
    this.at = stop + end.length
    return text
  }

  /** Where `end` comes next. This is remembered, because a pattern may have thousands of brackets that all search for the same end. */
  #find(end: string): number {
    const known = this.#found.get(end)
    if (known && known.from <= this.at && this.at <= known.stop) return known.stop
    let stop = this.#chars.indexOf(end[0]!, this.at)
    while (stop >= 0 && this.since(stop, stop + end.length) !== end) {
      stop = this.#chars.indexOf(end[0]!, stop + 1)
    }
    if (stop < 0) stop = Number.POSITIVE_INFINITY
    this.#found.set(end, { from: this.at, stop })
    return stop
  }

  since(from: number, to = this.at): string {
    return this.#chars.slice(from, to).join('')
  }
}

const codeOf = (char: string): number => char.codePointAt(0)!

export function range(first: string, last: string = first): Test {
  const [low, high] = [codeOf(first), codeOf(last)]
  return char => codeOf(char) >= low && codeOf(char) <= high
}

const not =
  (test: Test): Test =>
  char =>
    !test(char)

const oneOf = (...tests: readonly Test[]): Test => {
  return char => tests.some(test => test(char))
}

const chars = (text: string): Test => {
  return char => text.includes(char)
}

const digit = range('0', '9')
const lower = range('a', 'z')
const upper = range('A', 'Z')
const alpha = oneOf(lower, upper)
const alnum = oneOf(alpha, digit)
export const word = oneOf(alnum, chars('_'))

const PERL: Readonly<Record<string, Test>> = { d: digit, s: chars('\t\n\f\r '), w: word }

const POSIX: Readonly<Record<string, Test>> = {
  alnum,
  alpha,
  ascii: range('\0', '\x7f'),
  blank: chars('\t '),
  cntrl: oneOf(range('\0', '\x1f'), chars('\x7f')),
  digit,
  graph: range('!', '~'),
  lower,
  print: range(' ', '~'),
  punct: oneOf(range('!', '/'), range(':', '@'), range('[', '`'), range('{', '~')),
  space: chars('\t\n\v\f\r '),
  upper,
  word,
  xdigit: oneOf(digit, range('a', 'f'), range('A', 'F')),
}

/** Makes a test case-insensitive. */
export function inAnyCase(test: Test): Test {
  // The upper case of `ß` is two letters, so it is not a single character.
  const accepts: Test = other => Array.from(other).length === 1 && test(other)
  return char => test(char) || accepts(char.toLowerCase()) || accepts(char.toUpperCase())
}

/** The complement of a set. If case is ignored, it excludes both cases of the set's letters. */
const outside = (test: Test, anyCase: boolean): Test => not(anyCase ? inAnyCase(test) : test)

/** `\d`, `\W`, `\pL`, `\P{Greek}`, after the backslash; undefined if no set follows. */
export function takeSet(from: Reader, anyCase: boolean): Test | undefined {
  const name = from.next ?? ''
  const perl = PERL[name.toLowerCase()]
  if (perl) {
    from.take()
    return name === name.toLowerCase() ? perl : outside(perl, anyCase)
  }
  if (name !== 'p' && name !== 'P') return undefined
  from.take()
  const given = from.takes('{') ? from.until('}') : from.isAtEnd ? undefined : from.take()
  const negated = given?.startsWith('^') ?? false
  const property = unicode(negated ? given!.slice(1) : (given ?? ''))
  if (!property) throw new SyntaxError(`invalid character class range: \\${name}{${given ?? ''}}`)
  return negated !== (name === 'P') ? outside(property, anyCase) : property
}

/** A general category or a script of Unicode. */
function unicode(name: string): Test | undefined {
  if (!/^\w+$/.test(name)) return undefined
  if (name === 'Any') return () => true
  for (const property of [`General_Category=${name}`, `Script=${name}`]) {
    try {
      const known = new RegExp(`^\\p{${property}}$`, 'u')
      return char => known.test(char)
    } catch {
      // The name is not a value of this property; try the next.
    }
  }
  return undefined
}

const CONTROL: Readonly<Record<string, string>> = {
  a: '\x07',
  f: '\f',
  t: '\t',
  n: '\n',
  r: '\r',
  v: '\v',
}

/** The character that an escape stands for, after the backslash. */
export function takeEscaped(from: Reader): string {
  const start = from.at
  const bad = (): SyntaxError =>
    new SyntaxError(`invalid escape sequence: \\${from.since(start, Math.max(from.at, start + 1))}`)
  const char = from.isAtEnd ? '' : from.take()
  const control = CONTROL[char]
  if (control !== undefined) return control
  if (char === 'x') {
    const braced = from.takes('{')
    const hex = (braced ? from.until('}') : from.since(from.at, (from.at += 2))) ?? ''
    const code = Number.parseInt(hex, 16)
    const isValid = (braced ? /^[0-9a-f]{1,6}$/i : /^[0-9a-f]{2}$/i).test(hex) && code <= 0x10ffff
    if (!isValid) throw bad()
    return String.fromCodePoint(code)
  }
  if (/[0-7]/.test(char)) {
    let octal = char
    while (octal.length < 3 && /[0-7]/.test(from.next ?? '')) octal += from.take()
    // One digit alone is a backreference, which cannot be matched in linear time.
    if (octal.length === 1 && char !== '0') throw bad()
    return String.fromCodePoint(Number.parseInt(octal, 8))
  }
  if (char === '') throw new SyntaxError('trailing \\')
  if (alnum(char)) throw bad()
  return char
}

/** `[a-z_[:digit:]\w]`, after the opening bracket. */
export function takeClass(from: Reader, anyCase: boolean): Test {
  const start = from.at
  const negated = from.takes('^')
  const tests: Test[] = []
  const missing = (): SyntaxError => new SyntaxError(`missing ]: [${from.since(start, Infinity)}`)
  for (let isFirst = true; isFirst || !from.takes(']'); isFirst = false) {
    if (from.isAtEnd) throw missing()
    tests.push(takePosix(from, anyCase) ?? takeRange(from, anyCase, missing))
  }
  const any = oneOf(...tests)
  return negated ? outside(any, anyCase) : any
}

function takePosix(from: Reader, anyCase: boolean): Test | undefined {
  const start = from.at
  const name = from.takes('[:') ? from.until(':]') : undefined
  if (name === undefined) {
    // Without a closing `:]`, the characters `[:` are literals.
    from.at = start
    return undefined
  }
  const set = name.replace(/^\^/, '')
  // Every object has a `constructor`, but no class of characters has that name.
  const test = Object.hasOwn(POSIX, set) ? POSIX[set] : undefined
  if (!test) throw new SyntaxError(`invalid character class range: [:${name}:]`)
  return name.startsWith('^') ? outside(test, anyCase) : test
}

function takeRange(from: Reader, anyCase: boolean, missing: () => SyntaxError): Test {
  const start = from.at
  if (from.takes('\\')) {
    const set = takeSet(from, anyCase)
    if (set) return set
    from.at = start
  }
  const one = (): string => {
    if (from.isAtEnd) throw missing()
    return from.takes('\\') ? takeEscaped(from) : from.take()
  }
  const first = one()
  const dash = from.at
  if (!from.takes('-')) return range(first)
  if (from.next === ']') {
    from.at = dash
    return range(first)
  }
  const last = one()
  if (codeOf(last) < codeOf(first)) {
    throw new SyntaxError(`invalid character class range: ${from.since(start)}`)
  }
  return range(first, last)
}
