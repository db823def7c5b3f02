// Downloads one image from a registry over HTTP. The registry is not trusted: sizes, times and
// redirects are bounded.

import { createHash } from 'node:crypto'
import type { OutgoingHttpHeaders } from 'node:http'
import { Readable } from 'node:stream'
import { messageOf, UserError } from '../../../base/errors.ts'
import type { HttpResponse, WebClient } from '../transfer/client.ts'
import { StallTimer, type StallLimits } from '../transfer/stall-timer.ts'
import { resumableBody } from '../transfer/resumable-body.ts'
import { type Challenge, type Credentials, parseChallenges, tokenIn } from './registry-auth.ts'
import type { Remote } from './registry-url.ts'

const MAX_TOKEN = 2 ** 18

/**
 * The registry has to respond within `stallMs`, and then to send at least `minBytes` in each such
 * interval.
 */
export const LIMITS: StallLimits = { stallMs: 60_000, minBytes: 2 ** 16 }

export interface RegistryAccess {
  readonly web: WebClient
  readonly remote: Remote
  readonly credentials: Credentials | undefined
  readonly limits: StallLimits
  /** Aborts the requests. */
  readonly stop: AbortSignal
}

export class RegistryClient {
  readonly #o: RegistryAccess
  /** The last accepted `Authorization` header. A token may expire after a minute. */
  #authorization: string | undefined

  constructor(access: RegistryAccess) {
    this.#o = access
  }

  /** Reads a path below the image's repository into memory. */
  async read(path: string, accept: string, maxBytes: number): Promise<Buffer> {
    const subject = this.#describe(path)
    const stallTimer = new StallTimer(this.#o.limits, this.#o.stop)
    try {
      return await readAll(
        await this.#get(path, stallTimer, { accept }),
        stallTimer,
        maxBytes,
        subject,
      )
    } catch (error) {
      throw this.#toUserError(subject, error)
    } finally {
      stallTimer.end()
    }
  }

  /** Streams a path below the image's repository. The stream fails at its end if the content does not have the digest. */
  async stream(path: string, digest: string, maxBytes: number): Promise<Readable> {
    const subject = this.#describe(path)
    const stallTimer = new StallTimer(this.#o.limits, this.#o.stop)
    const retry = (headers: OutgoingHttpHeaders): Promise<HttpResponse> =>
      this.#get(path, stallTimer, headers)
    const reason = (error: unknown): UserError => this.#toUserError(subject, error)
    const first = await retry({}).catch((error: unknown) => {
      stallTimer.end()
      throw reason(error)
    })
    const checked = async function* (): AsyncGenerator<Buffer> {
      const hash = createHash('sha256')
      const body = resumableBody({ first, stallTimer, retry, hasChecksum: true })
      try {
        for await (const chunk of bounded(body, maxBytes, subject)) {
          hash.update(chunk)
          yield chunk
        }
      } catch (error) {
        throw reason(error)
      }
      if (`sha256:${hash.digest('hex')}` === digest) return
      throw new UserError('data_damaged', `${subject} does not match its digest`)
    }
    // If the reader stops early, the request ends too.
    return Readable.from(checked(), { objectMode: false }).once('close', () => stallTimer.end())
  }

  #describe(path: string): string {
    const { host, repository } = this.#o.remote
    return `'${repository}/${path}' in the registry '${host}'`
  }

  /** Converts a failure into a `UserError` with a readable message. */
  #toUserError(subject: string, error: unknown): UserError {
    if (this.#o.stop.aborted) return new UserError('unavailable', 'The launch was cancelled.')
    if (error instanceof UserError) return error
    const why = messageOf(error)
    return new UserError('unavailable', `failed to download ${subject}: ${why}`, { cause: error })
  }

  async #get(
    path: string,
    stallTimer: StallTimer,
    headers: OutgoingHttpHeaders,
  ): Promise<HttpResponse> {
    const { base, repository } = this.#o.remote
    const url = new URL(`${base}/v2/${repository}/${path}`)
    let response = await this.#request(url, stallTimer, headers, this.#authorization)
    if (response.status === 401) {
      response.body.destroy()
      const challenges = parseChallenges(response.headers['www-authenticate'] ?? '')
      this.#authorization = await this.#authorize(challenges, stallTimer)
      response = await this.#request(url, stallTimer, headers, this.#authorization)
    }
    const { status, text } = response
    // 206 and 416 are responses to a range request, which resumes a download.
    if (status === 200 || (headers['range'] !== undefined && (status === 206 || status === 416))) {
      return response
    }
    response.body.destroy()
    if (status === 401 || status === 403) {
      throw new UserError('forbidden', `access to ${this.#describe(path)} is denied (${status})`)
    }
    if (status === 404) throw new UserError('not_found', `${this.#describe(path)} was not found`)
    const code = status === 429 ? 'too_many_requests' : 'unavailable'
    throw new UserError(code, `failed to download ${this.#describe(path)}: HTTP ${text}`)
  }

  #request(
    url: URL,
    stallTimer: StallTimer,
    headers: OutgoingHttpHeaders,
    authorization: string | undefined,
  ): Promise<HttpResponse> {
    const { web, remote } = this.#o
    const check = (next: URL): void => this.#checkSafe(next)
    return web.get(url, { stallTimer, headers, authorization, registry: remote.host, check })
  }

  #checkSafe(url: URL): void {
    if (url.protocol === 'https:' || (url.protocol === 'http:' && !this.#o.remote.isSecure)) return
    const { host } = this.#o.remote
    throw new UserError(
      'unavailable',
      `the registry '${host}' redirects to '${url.host}' without TLS`,
    )
  }

  /** The `Authorization` header that answers the registry's challenges. */
  async #authorize(challenges: readonly Challenge[], stallTimer: StallTimer): Promise<string> {
    const { remote, credentials } = this.#o
    const bearer = challenges.find(({ scheme }) => scheme === 'bearer')
    if (!bearer) {
      const isBasic = challenges.some(({ scheme }) => scheme === 'basic')
      if (isBasic && credentials !== undefined) return `Basic ${credentials}`
      const why = isBasic
        ? 'but none are configured; see --docker_config'
        : 'but its authentication scheme is not supported'
      throw new UserError(
        'unauthenticated',
        `the registry '${remote.host}' requires credentials, ${why}`,
      )
    }
    const { realm = '', service, scope = `repository:${remote.repository}:pull` } = bearer.params
    if (!URL.canParse(realm)) {
      throw new UserError(
        'unauthenticated',
        `the registry '${remote.host}' sent no valid authentication realm`,
      )
    }
    const url = new URL(realm)
    this.#checkSafe(url)
    if (service !== undefined) url.searchParams.set('service', service)
    url.searchParams.set('scope', scope)
    const basic = credentials === undefined ? undefined : `Basic ${credentials}`
    const response = await this.#request(url, stallTimer, { accept: 'application/json' }, basic)
    if (response.status !== 200) {
      response.body.destroy()
      const { text } = response
      throw new UserError(
        'unauthenticated',
        `failed to get a token from '${url.host}': HTTP ${text}`,
      )
    }
    const bytes = await readAll(response, stallTimer, MAX_TOKEN, `the token of '${url.host}'`)
    return `Bearer ${tokenIn(jsonOf(bytes, `the token of '${url.host}'`))}`
  }
}

function jsonOf(bytes: Buffer, subject: string): unknown {
  try {
    return JSON.parse(bytes.toString())
  } catch {
    throw new UserError('invalid_value', `${subject} is not JSON`)
  }
}

async function readAll(
  { body }: HttpResponse,
  stallTimer: StallTimer,
  maxBytes: number,
  subject: string,
): Promise<Buffer> {
  const parts: Buffer[] = []
  for await (const chunk of bounded(stallTimer.read(body), maxBytes, subject)) parts.push(chunk)
  return Buffer.concat(parts)
}

async function* bounded(
  chunks: AsyncIterable<Buffer>,
  maxBytes: number,
  subject: string,
): AsyncGenerator<Buffer> {
  let bytes = 0
  for await (const chunk of chunks) {
    bytes += chunk.length
    if (bytes > maxBytes)
      throw new UserError('too_large', `${subject} is larger than ${maxBytes} bytes`)
    yield chunk
  }
}
