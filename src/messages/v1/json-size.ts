// Refuses JSON that would take seconds to parse. The length alone does not show that: 16 MB may be one long string, which is parsed quickly, or
// millions of nested lists.

import { UserError } from '../../base/errors.ts'
import { MAX_DEPTH } from './depth.ts'

/** Shorter texts are read within milliseconds, whatever is in them. */
const ALWAYS_QUICK = 64 * 1024
/** Higher than MAX_DEPTH, because each message may be inside a list, and the values of unknown fields are parsed as well. */
const MAX_LEVELS = 4 * MAX_DEPTH
/** More than the largest call that a client has a reason to send: RECONCILE with all tasks of a large cluster. */
const MAX_VALUES = 2_000_000

const [QUOTE, BACKSLASH, COMMA] = [0x22, 0x5c, 0x2c]
/** `[` and `{`, `]` and `}` differ in this bit only. */
const CURLY = 0x20
const [OPEN, CLOSE] = [0x5b | CURLY, 0x5d | CURLY]

/** Throws a `UserError` if the text has too many values, or if its lists and objects are nested too deeply. */
export function checkSize(text: string): void {
  if (text.length <= ALWAYS_QUICK) return
  let levels = 0
  let values = 0
  for (let at = 0; at < text.length; at++) {
    const sign = text.charCodeAt(at)
    if (sign === QUOTE) {
      at = endOfString(text, at)
      continue
    }
    const bracket = sign | CURLY
    if (bracket === OPEN) {
      values++
      if (++levels > MAX_LEVELS) throw refusal('its lists and objects are nested too deeply')
    } else if (bracket === CLOSE) levels--
    else if (sign === COMMA) values++
    if (values > MAX_VALUES) throw refusal(`it has more than ${MAX_VALUES} values`)
  }
}

/** The position of the quote that ends the string which begins at `from`, or of the text's end. */
function endOfString(text: string, from: number): number {
  for (let end = text.indexOf('"', from + 1); end !== -1; end = text.indexOf('"', end + 1)) {
    let first = end
    while (text.charCodeAt(first - 1) === BACKSLASH) first--
    if ((end - first) % 2 === 0) return end
  }
  return text.length
}

const refusal = (why: string): UserError => new UserError('invalid_request', why)
