// HTTP Basic authentication against the principals of `--credentials`.

import { createHash, timingSafeEqual } from 'node:crypto'
import * as v from 'valibot'
import { checked } from '../../base/checked.ts'
import { UserError } from '../../base/errors.ts'

/** The content of the file of `--credentials`, Mesos' message `Credentials`. */
const CredentialsFile = v.object({
  credentials: v.array(
    v.object({
      principal: v.pipe(
        v.string(),
        v.nonEmpty('must not be empty'),
        // HTTP ends the name at the first colon.
        v.excludes(':', 'must not contain a colon, which HTTP Basic authentication does not allow'),
      ),
      secret: v.pipe(v.string(), v.nonEmpty('must not be empty')),
    }),
  ),
})

const EXAMPLE = '{"credentials":[{"principal":"ops","secret":"…"}]}'

export class Credentials {
  /** Digests of the secrets, which all have the same length, so that a comparison takes the same time for each. */
  readonly #digests = new Map<string, Buffer>()

  /** Throws a `UserError` that says what is wrong with the text, without any secret. */
  constructor(text: string) {
    for (const { principal, secret } of checked(CredentialsFile, parse(text)).credentials) {
      if (this.#digests.has(principal)) {
        throw new UserError('invalid_value', `principal '${principal}' is listed twice`)
      }
      this.#digests.set(principal, digest(secret))
    }
    if (this.#digests.size === 0)
      throw new UserError('invalid_value', 'the list of credentials is empty')
  }

  /**
   * The principal of an `Authorization: Basic …` header; undefined if the credentials are invalid.
   */
  principalOf(authorization: string): string | undefined {
    const encoded = /^basic +([\w+/=-]+) *$/i.exec(authorization)?.[1]
    if (encoded === undefined) return undefined
    const decoded = Buffer.from(encoded, 'base64').toString()
    const colon = decoded.indexOf(':')
    if (colon === -1) return undefined
    const [principal, secret] = [decoded.slice(0, colon), digest(decoded.slice(colon + 1))]
    // An unknown principal is compared too: the response time must not reveal whether the principal exists.
    const known = this.#digests.get(principal)
    return timingSafeEqual(secret, known ?? digest('')) && known ? principal : undefined
  }
}

const digest = (secret: string): Buffer => createHash('sha256').update(secret).digest()

function parse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    // The parser's own message would quote the text, and with it a secret.
    const isPlain = /^\s*[^\s{["]+[ \t]+\S+[ \t]*$/m.test(text) && !text.trimStart().startsWith('{')
    const problem = isPlain
      ? "the format 'principal secret' is no longer supported by Mesos"
      : 'invalid JSON'
    throw new UserError('invalid_value', `${problem}; write ${EXAMPLE}`)
  }
}
