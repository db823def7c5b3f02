// Describes the syntax error in a JSON text, with Mesos' wording. Node's own message has no position that a program could rely on.

const ESCAPE = /\\(?:["\\/bfnrt]|u[\dA-Fa-f]{4})/y
const ATOM = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?|true|false|null/iuy
const BLANKS = /[ \t\r\n]*/y

/** Why `JSON.parse` refuses this text. */
export function syntaxError(text: string): string {
  const at = findError(text)
  const rest = text.slice(at.position)
  if (at.isBehind) return `Parsed JSON included non-whitespace trailing characters: ${rest}`
  return `syntax error at line ${lineAt(text, at.position)} near: ${rest.split('\n', 1)[0]}`
}

function lineAt(text: string, position: number): number {
  let line = 1
  for (let at = text.indexOf('\n'); at !== -1 && at < position; at = text.indexOf('\n', at + 1))
    line++
  return line
}

/**
 * The position after the string that begins at `from`; undefined if no valid string begins there. This is a loop because the text is untrusted: a
 * regular expression would need exponential time for an unterminated string, or overflow the stack for a long one.
 */
function endOfString(text: string, from: number): number | undefined {
  if (text[from] !== '"') return undefined
  for (let at = from + 1; at < text.length; at++) {
    const sign = text[at]!
    if (sign === '"') return at + 1
    if (sign < ' ') return undefined
    if (sign !== '\\') continue
    ESCAPE.lastIndex = at
    if (!ESCAPE.test(text)) return undefined
    at = ESCAPE.lastIndex - 1
  }
  return undefined
}

/** `isBehind`: the text begins with a complete JSON value, and has trailing characters after it. */
function findError(text: string): { readonly position: number; readonly isBehind: boolean } {
  let at = 0
  const take = (pattern: RegExp): boolean => {
    pattern.lastIndex = at
    const found = pattern.test(text)
    if (found) at = pattern.lastIndex
    return found
  }
  const takeString = (): boolean => {
    const end = endOfString(text, at)
    at = end ?? at
    return end !== undefined
  }
  const takeSign = (sign: string): boolean => {
    take(BLANKS)
    if (text[at] !== sign) return false
    at++
    return true
  }
  const takeKey = (): boolean => {
    take(BLANKS)
    return takeString() && takeSign(':')
  }
  /** Closing brackets of the lists and objects around this place. */
  const ends: string[] = []
  for (;;) {
    take(BLANKS)
    if (takeSign('{')) {
      if (!takeSign('}')) {
        if (!takeKey()) return { position: at, isBehind: false }
        ends.push('}')
        continue
      }
    } else if (takeSign('[')) {
      if (!takeSign(']')) {
        ends.push(']')
        continue
      }
    } else if (!takeString() && !take(ATOM)) {
      return { position: at, isBehind: false }
    }
    while (ends.length > 0 && takeSign(ends.at(-1)!)) ends.pop()
    if (ends.length === 0) return { position: at, isBehind: true }
    if (!takeSign(',') || (ends.at(-1) === '}' && !takeKey()))
      return { position: at, isBehind: false }
  }
}
