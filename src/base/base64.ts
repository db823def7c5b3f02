// Bytes as text. In Mesos' v1 JSON every field of bytes (`uuid`, `data`) is standard base64 with padding (RFC 4648).

import { Buffer } from 'node:buffer'

/** Has no repeated groups: V8 needs stack for each repetition, and would overflow on a text of 10 MiB. */
const FORM = /^[A-Za-z0-9+/]*={0,2}$/

export function toBase64(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64')
}

/** Whether `fromBase64` accepts `text`. */
export function isBase64(text: string): boolean {
  return text.length % 4 === 0 && FORM.test(text)
}

/** The bytes; undefined when `text` is not base64. Node's own decoder would skip invalid characters silently. */
export function fromBase64(text: string): Uint8Array | undefined {
  return isBase64(text) ? new Uint8Array(Buffer.from(text, 'base64')) : undefined
}

/** UTF-8 text as base64, for `data` fields. */
export function textToBase64(text: string): string {
  return Buffer.from(text, 'utf8').toString('base64')
}

/** The UTF-8 text in a `data` field, or undefined when it is not base64. */
export function base64ToText(base64: string): string | undefined {
  return isBase64(base64) ? Buffer.from(base64, 'base64').toString('utf8') : undefined
}

/** The 16 bytes of a `uuid` field in the usual text form, `xxxxxxxx-xxxx-…`; undefined when there are not 16 bytes. */
export function base64ToUuid(base64: string): string | undefined {
  const bytes = fromBase64(base64)
  if (bytes?.length !== 16) return undefined
  const hex = Buffer.from(bytes).toString('hex')
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5')
}

/** A UUID in its text form as the base64 of its 16 bytes, for a `uuid` field. */
export function uuidToBase64(uuid: string): string {
  return Buffer.from(uuid.replaceAll('-', ''), 'hex').toString('base64')
}
