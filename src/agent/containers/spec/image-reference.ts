// Names of images: `[host[:port]/]name[:tag]` or `…@sha256:digest`. A name that is accepted here, used as a path, cannot lead out of the
// directory of images.

import { UserError } from '../../../base/errors.ts'

export interface Reference {
  /** Parts separated by slashes; the first one is the registry's host, if one was given. */
  readonly name: string
  readonly tag?: string
  /** Digest of the image's manifest: `sha256:` and 64 hexadecimal digits. */
  readonly digest?: string
}

const DEFAULT_TAG = 'latest'
const MAX_NAME = 255

/** A part begins with a letter or digit, so `.` and `..` are not valid parts. */
const PART = /^[A-Za-z0-9]+(?:[._-]+[A-Za-z0-9]+)*$/
const HOST = /^[A-Za-z0-9]+(?:[._-]+[A-Za-z0-9]+)*(?::\d{1,5})?$/
const TAG = /^\w[\w.-]{0,127}$/
export const DIGEST = /^sha256:[0-9a-f]{64}$/

/** Throws a `UserError` if the text is not a valid image name. */
export function parseReference(text: string): Reference {
  const [whole = '', digest, ...more] = text.split('@')
  if (more.length > 0) throw invalid(text, "has more than one '@'")
  if (digest !== undefined && !DIGEST.test(digest)) {
    throw invalid(text, `has a digest that is not 'sha256:' and 64 hexadecimal digits`)
  }
  // A colon before the last slash belongs to a port.
  const at = whole.indexOf(':', whole.lastIndexOf('/') + 1)
  const name = at === -1 ? whole : whole.slice(0, at)
  const tag = at === -1 ? undefined : whole.slice(at + 1)
  if (tag !== undefined && !TAG.test(tag)) throw invalid(text, 'has an invalid tag')
  const parts = name.split('/')
  const isFine = parts.every((part, i) => (i === 0 && parts.length > 1 ? HOST : PART).test(part))
  if (!isFine || name.length > MAX_NAME) throw invalid(text, 'has an invalid name')
  // A digest already names one image, so the tag is dropped.
  return digest === undefined ? { name, tag: tag ?? DEFAULT_TAG } : { name, digest }
}

/** The canonical text of a reference: equal for all names that mean the same image. */
export const referenceText = ({ name, tag, digest }: Reference): string =>
  digest === undefined ? `${name}:${tag}` : `${name}@${digest}`

const invalid = (text: string, why: string): UserError =>
  new UserError('invalid_value', `the image '${text.slice(0, MAX_NAME)}' ${why}`)
