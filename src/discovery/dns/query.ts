// Parses DNS queries (RFC 1035, RFC 6891). Any input is read in one pass: the only name that matters comes first, where a compression pointer has
// nothing to point to, so pointers are refused and never followed.

export interface Query {
  readonly id: number
  readonly opcode: number
  readonly wantsRecursion: boolean
  /** In lower case, without the trailing dot. */
  readonly name: string
  readonly type: number
  readonly class: number
  /** The question section, byte for byte, to be echoed in the reply: clients check that its letter case is unchanged. */
  readonly question: Uint8Array
  /** `bytes`: the largest UDP reply that the client accepts. */
  readonly edns?: { readonly bytes: number; readonly version: number }
}

/** A message that is answered with FORMERR. */
export interface Malformed {
  readonly id: number
  readonly isMalformed: true
}

export const HEADER_BYTES = 12
const MAX_NAME_BYTES = 255
const MAX_LABEL_BYTES = 63
const OPT = 41
/** Maximum number of additional records after the question: EDNS, and perhaps a signature. */
const MAX_ADDITIONAL = 4
const RESPONSE = 0x80

/** Undefined for a message that gets no reply: one that is shorter than a header, or is itself a response. */
export function readQuery(bytes: Uint8Array): Query | Malformed | undefined {
  if (bytes.length < HEADER_BYTES || (bytes[2]! & RESPONSE) !== 0) return undefined
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const id = view.getUint16(0)
  const malformed: Malformed = { id, isMalformed: true }
  const [questions, answers, authorities, additional] = [4, 6, 8, 10].map(at => view.getUint16(at))
  if (questions !== 1 || answers !== 0 || authorities !== 0) return malformed
  if (additional! > MAX_ADDITIONAL) return malformed
  const name = readName(bytes, HEADER_BYTES)
  if (!name || name.end + 4 > bytes.length) return malformed
  const edns = readEdns(view, name.end + 4, additional!)
  if (edns === 'malformed') return malformed
  return {
    id,
    opcode: (bytes[2]! >> 3) & 15,
    wantsRecursion: (bytes[2]! & 1) === 1,
    name: name.text,
    type: view.getUint16(name.end),
    class: view.getUint16(name.end + 2),
    question: bytes.subarray(HEADER_BYTES, name.end + 4),
    ...(edns && { edns }),
  }
}

function readName(bytes: Uint8Array, from: number): { text: string; end: number } | undefined {
  const labels: string[] = []
  for (let at = from; at < bytes.length && at - from < MAX_NAME_BYTES; ) {
    const length = bytes[at++]!
    if (length === 0) return { text: labels.join('.'), end: at }
    if (length > MAX_LABEL_BYTES || at + length > bytes.length) return undefined
    labels.push(labelText(bytes.subarray(at, at + length)))
    at += length
  }
  return undefined
}

/** Replaces bytes that cannot occur in the cluster's names (including dots) by `?`, so that the label matches no name. */
function labelText(bytes: Uint8Array): string {
  const text = String.fromCharCode(...bytes)
  return text.replace(/[^\w-]/g, '?').toLowerCase()
}

function readEdns(view: DataView, from: number, records: number): Query['edns'] | 'malformed' {
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
  let edns: Query['edns']
  let at = from
  for (let n = 0; n < records; n++) {
    const name = readName(bytes, at)
    if (!name || name.end + 10 > bytes.length) return 'malformed'
    if (view.getUint16(name.end) === OPT) {
      if (edns || name.text !== '') return 'malformed'
      edns = { bytes: view.getUint16(name.end + 2), version: view.getUint8(name.end + 5) }
    }
    at = name.end + 10 + view.getUint16(name.end + 8)
    if (at > bytes.length) return 'malformed'
  }
  return edns
}
