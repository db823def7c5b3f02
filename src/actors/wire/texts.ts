// Interns strings that recur, such as ids, message names and keys. Each string is made once, and then found
// by its bytes.

/** Longer texts are not kept, since few of them come twice. */
const LONGEST = 32
/** The size of the table, a power of two. A text replaces the one that had its place, so the table cannot grow. */
const PLACES = 4_096

/** A text. If it was the key of a map, it also remembers which keys followed. */
export interface Text {
  readonly text: string
  /** The key that followed this key in its map, when it was last decoded. */
  next: Text | undefined
  /** The first key of the map in this key's value, when it was last decoded. */
  inside: Text | undefined
}

const places: (Text | undefined)[] = Array.from({ length: PLACES }, () => undefined)

/** The text of these bytes; undefined if it is too long, or not plain ASCII. */
export function latin(bytes: Buffer, from: number, length: number): Text | undefined {
  if (length > LONGEST) return undefined
  let hash = length
  const end = from + length
  for (let i = from; i < end; i++) {
    const byte = bytes[i]!
    if (byte >= 0x80) return undefined
    hash = (Math.imul(hash, 31) + byte) | 0
  }
  const place = (hash ^ (hash >>> 12)) & (PLACES - 1)
  const known = places[place]
  if (known !== undefined && isText(known.text, bytes, from, length)) return known
  const made = { text: bytes.toString('latin1', from, end), next: undefined, inside: undefined }
  places[place] = made
  return made
}

/**
 * As `latin`, for the key of a map. The key that came here the last time is tried first, since messages of one kind
 * have the same keys. `before` is the previous key of the map. For the first key (`nested`) it is the key whose value
 * the map is.
 */
export function keyAfter(
  before: Text | undefined,
  nested: boolean,
  bytes: Buffer,
  from: number,
  length: number,
): Text | undefined {
  const guess = before === undefined ? undefined : nested ? before.inside : before.next
  if (guess !== undefined && isText(guess.text, bytes, from, length)) return guess
  const found = latin(bytes, from, length)
  if (before !== undefined && found !== undefined) {
    if (nested) before.inside = found
    else before.next = found
  }
  return found
}

function isText(text: string, bytes: Buffer, from: number, length: number): boolean {
  if (text.length !== length) return false
  for (let i = 0; i < length; i++) {
    if (text.charCodeAt(i) !== bytes[from + i]) return false
  }
  return true
}
