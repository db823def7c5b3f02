// Decodes user-supplied text: flag files, configuration and request bodies. Accepts UTF-8 and
// UTF-16, with or without a byte-order mark, as editors and shells write them. Other encodings are
// rejected, because a wrong guess would silently change characters.

import { UserError } from './errors.ts'

const UTF_8 = new TextDecoder('utf-8', { fatal: true })
const LENIENT_UTF_8 = new TextDecoder('utf-8', { ignoreBOM: true })
const UTF_16 = {
  little: new TextDecoder('utf-16le', { fatal: true }),
  big: new TextDecoder('utf-16be', { fatal: true }),
}
type Order = keyof typeof UTF_16

/** Decodes text without its byte-order mark. Throws a `UserError` that names the encoding and the place of the first wrong byte. */
export function decodeText(bytes: Uint8Array): string {
  const wide = utf32Order(bytes)
  if (wide !== undefined) throw refused('it is in UTF-32')
  const marked = markOf(bytes)
  if (marked) return decodeUtf16(bytes, marked)
  let text: string
  try {
    text = UTF_8.decode(bytes)
  } catch {
    const order = unmarkedOrder(bytes)
    if (order) return decodeUtf16(bytes, order)
    throw refused(describeNonUtf8(bytes))
  }
  const at = text.indexOf('\0')
  if (at === -1) return text
  const order = unmarkedOrder(bytes)
  if (order) return decodeUtf16(bytes, order)
  throw refused(`it has a NUL byte ${placeAfter(text.slice(0, at))}: text has none`)
}

/** Decodes the text of a file whose line endings do not matter: CRLF becomes LF, and trailing whitespace and empty lines are removed. */
export function decodeLines(bytes: Uint8Array): string {
  return plainLines(decodeText(bytes))
}

/** As `decodeLines`, for a text that is already decoded. */
export function plainLines(text: string): string {
  return text.replaceAll('\r\n', '\n').trimEnd()
}

function refused(why: string): UserError {
  return new UserError('invalid_value', `${why}. Save it as UTF-8`)
}

function markOf([first, second]: Uint8Array): Order | undefined {
  if (first === 0xff && second === 0xfe) return 'little'
  return first === 0xfe && second === 0xff ? 'big' : undefined
}

/** The byte order if the text is UTF-32 that begins with a byte-order mark or an ASCII character. No text in UTF-8 or UTF-16 begins that way. */
function utf32Order([a, b, c, d]: Uint8Array): Order | undefined {
  if (d === undefined) return undefined
  if (c === 0 && d === 0 && ((a === 0xff && b === 0xfe) || (a !== 0 && b === 0))) return 'little'
  return a === 0 && b === 0 && ((c === 0xfe && d === 0xff) || (c === 0 && d !== 0))
    ? 'big'
    : undefined
}

/**
 * The byte order of UTF-16 without a byte-order mark. It is certain if the text begins with an ASCII character and has no NUL character in that
 * order: read as UTF-8, the text would contain NUL bytes.
 */
function unmarkedOrder(bytes: Uint8Array): Order | undefined {
  const [first, second] = bytes
  if ((first === 0) === (second === 0)) return undefined
  const order = first === 0 ? 'big' : 'little'
  try {
    return UTF_16[order].decode(bytes).includes('\0') ? undefined : order
  } catch {
    return undefined
  }
}

function decodeUtf16(bytes: Uint8Array, order: Order): string {
  const name = `UTF-16 (${order === 'little' ? 'LE' : 'BE'})`
  let text: string
  try {
    text = UTF_16[order].decode(bytes)
  } catch {
    const what = bytes.length % 2 === 0 ? 'half a character' : 'an odd number of bytes'
    throw refused(`it is in ${name}, but has ${what}`)
  }
  const at = text.indexOf('\0')
  if (at === -1) return text
  throw refused(`it is in ${name}, and has a NUL character ${placeAfter(text.slice(0, at))}`)
}

function describeNonUtf8(bytes: Uint8Array): string {
  const at = firstInvalid(bytes)
  const byte = bytes[at]!
  const place = placeAfter(UTF_8.decode(bytes.subarray(0, at)))
  const hex = `0x${byte.toString(16).toUpperCase().padStart(2, '0')}`
  return `it is not in UTF-8 but in ${guessEncoding(bytes, at)}: byte ${hex} ${place}`
}

/** Guesses the encoding from an invalid byte and the bytes that follow it. */
function guessEncoding(bytes: Uint8Array, at: number): string {
  const isHigh = (index: number): boolean => (bytes[index] ?? 0) >= 0x80
  // In Western languages, non-ASCII letters rarely come three in a row.
  if (isHigh(at + 1) && isHigh(at + 2)) return 'a national encoding, such as Windows-1251 or GBK'
  const byte = bytes[at]!
  return byte < 0xa0 ? 'Windows-1252' : 'Latin-1 (ISO 8859-1, Windows-1252)'
}

/** The index of the first byte that is not valid UTF-8. */
function firstInvalid(bytes: Uint8Array): number {
  // In `repaired`, invalid bytes are replaced by U+FFFD.
  const repaired = new TextEncoder().encode(LENIENT_UTF_8.decode(bytes))
  let at = 0
  while (bytes[at] === repaired[at]) at++
  // The invalid bytes may begin like the encoding of U+FFFD, so step back to the end of a whole character.
  while (!isValidUtf8(bytes.subarray(0, at))) at--
  return at
}

function isValidUtf8(bytes: Uint8Array): boolean {
  try {
    UTF_8.decode(bytes)
    return true
  } catch {
    return false
  }
}

function placeAfter(before: string): string {
  const lines = before.split('\n')
  return `in line ${lines.length}, column ${lines.at(-1)!.length + 1}`
}
