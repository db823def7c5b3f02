// Reads a response body to its end, and resumes the download if the connection breaks.

import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http'
import { setTimeout as after } from 'node:timers/promises'
import { messageOf, UserError } from '../../../base/errors.ts'
import type { HttpResponse } from './client.ts'
import { BrokenStreamError, type StallTimer } from './stall-timer.ts'

/** Delays before reconnecting. The first applies after a connection that brought new bytes; the others after connections that brought none. */
const RETRY_MS = [200, 1_000, 2_000, 4_000]

export interface Body {
  readonly first: HttpResponse
  readonly stallTimer: StallTimer
  /** Repeats the request, with these additional headers. */
  readonly retry: (headers: OutgoingHttpHeaders) => Promise<HttpResponse>
  /** The reader compares the content with a checksum. Otherwise the server has to say that the content is still the same. */
  readonly hasChecksum: boolean
}

/** Yields each byte once. Rejects if the connection breaks too often, or the content has changed meanwhile. */
export async function* resumableBody({
  first,
  stallTimer,
  retry,
  hasChecksum,
}: Body): AsyncGenerator<Buffer> {
  let validator = validatorOf(first.headers)
  const length = first.headers['content-length']
  let response: HttpResponse | undefined = first
  let bytes = 0
  for (let failures = 0; ; failures++) {
    try {
      response ??= await retry(rangeHeaders(bytes, validator)).catch(asBroken)
      let toSkip = bytesBefore(response, bytes, hasChecksum ? undefined : validator)
      if (toSkip === 'all') return
      if (bytes === 0) validator = validatorOf(response.headers)
      for await (const chunk of stallTimer.read(response.body)) {
        const fresh = chunk.subarray(toSkip)
        toSkip -= chunk.length - fresh.length
        if (fresh.length === 0) continue
        bytes += fresh.length
        failures = 0
        yield fresh
      }
      if (toSkip > 0) throw new Error('the file became shorter on the server during the download')
      return
    } catch (error) {
      if (!(error instanceof BrokenStreamError)) throw error
      const maySplice = bytes === 0 || validator !== undefined || hasChecksum
      if (failures === RETRY_MS.length || !maySplice) {
        const all = length === undefined ? '' : ` of ${length}`
        const why = `the connection broke after ${bytes}${all} bytes: ${error.message}`
        throw new Error(why, { cause: error })
      }
    }
    response = undefined
    await stallTimer.during(after(RETRY_MS[failures], undefined, { signal: stallTimer.signal }))
  }
}

/** The validator that tells whether the content is unchanged: a strong ETag, or else `Last-Modified`. */
function validatorOf(headers: IncomingHttpHeaders): string | undefined {
  const { etag } = headers
  return etag?.startsWith('"') ? etag : headers['last-modified']
}

const rangeHeaders = (bytes: number, validator: string | undefined): OutgoingHttpHeaders =>
  bytes === 0
    ? {}
    : { range: `bytes=${bytes}-`, ...(validator !== undefined && { 'if-range': validator }) }

/** How many of a response's first bytes have been read before; `all` if nothing is left to read. */
function bytesBefore(
  response: HttpResponse,
  bytes: number,
  validator: string | undefined,
): number | 'all' {
  const { status, headers, text } = response
  const range = headers['content-range'] ?? ''
  if (status === 206 && range.startsWith(`bytes ${bytes}-`)) return 0
  if (status === 416 && range === `bytes */${bytes}`) return 'all'
  // A server without support for ranges sends the whole content again.
  if (
    status === 200 &&
    (bytes === 0 || validator === undefined || validatorOf(headers) === validator)
  )
    return bytes
  response.body.destroy()
  const why = status === 200 ? 'the file changed on the server' : `the server returned HTTP ${text}`
  throw new Error(`the connection broke after ${bytes} bytes, and then ${why}`)
}

function asBroken(error: unknown): never {
  throw error instanceof UserError
    ? error
    : new BrokenStreamError(messageOf(error), { cause: error })
}
