// Reads a response body to its end, and resumes the download if the connection breaks.

import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http'
import { setTimeout as after } from 'node:timers/promises'
import { messageOf, UserError } from '../../../base/errors.ts'
import type { Answer } from './client.ts'
import { Broken, type Pace } from './pace.ts'

/** Delays before reconnecting. The first applies after a connection that brought new bytes; the others after connections that brought none. */
const PAUSES_MS = [200, 1_000, 2_000, 4_000]

export interface Body {
  readonly first: Answer
  readonly pace: Pace
  /** Repeats the request, with these additional headers. */
  readonly again: (headers: OutgoingHttpHeaders) => Promise<Answer>
  /** The reader compares the content with a checksum. Otherwise the server has to say that the content is still the same. */
  readonly isChecked: boolean
}

/** Yields each byte once. Rejects if the connection breaks too often, or the content has changed meanwhile. */
export async function* wholeBody({ first, pace, again, isChecked }: Body): AsyncGenerator<Buffer> {
  let mark = markOf(first.headers)
  const length = first.headers['content-length']
  let answer: Answer | undefined = first
  let bytes = 0
  for (let vain = 0; ; vain++) {
    try {
      answer ??= await again(restFrom(bytes, mark)).catch(asBroken)
      let known = bytesBefore(answer, bytes, isChecked ? undefined : mark)
      if (known === 'all') return
      if (bytes === 0) mark = markOf(answer.headers)
      for await (const chunk of pace.read(answer.body)) {
        const fresh = chunk.subarray(known)
        known -= chunk.length - fresh.length
        if (fresh.length === 0) continue
        bytes += fresh.length
        vain = 0
        yield fresh
      }
      if (known > 0) throw new Error('the file became shorter on the server during the download')
      return
    } catch (error) {
      if (!(error instanceof Broken)) throw error
      const maySplice = bytes === 0 || mark !== undefined || isChecked
      if (vain === PAUSES_MS.length || !maySplice) {
        const all = length === undefined ? '' : ` of ${length}`
        const why = `the connection broke after ${bytes}${all} bytes: ${error.message}`
        throw new Error(why, { cause: error })
      }
    }
    answer = undefined
    await pace.during(after(PAUSES_MS[vain], undefined, { signal: pace.signal }))
  }
}

/** The validator that tells whether the content is unchanged: a strong ETag, or else `Last-Modified`. */
function markOf(headers: IncomingHttpHeaders): string | undefined {
  const { etag } = headers
  return etag?.startsWith('"') ? etag : headers['last-modified']
}

const restFrom = (bytes: number, mark: string | undefined): OutgoingHttpHeaders =>
  bytes === 0 ? {} : { range: `bytes=${bytes}-`, ...(mark !== undefined && { 'if-range': mark }) }

/** How many of a response's first bytes have been read before; `all` if nothing is left to read. */
function bytesBefore(answer: Answer, bytes: number, mark: string | undefined): number | 'all' {
  const { status, headers, text } = answer
  const range = headers['content-range'] ?? ''
  if (status === 206 && range.startsWith(`bytes ${bytes}-`)) return 0
  if (status === 416 && range === `bytes */${bytes}`) return 'all'
  // A server without support for ranges sends the whole content again.
  if (status === 200 && (bytes === 0 || mark === undefined || markOf(headers) === mark))
    return bytes
  answer.body.destroy()
  const why = status === 200 ? 'the file changed on the server' : `the server returned HTTP ${text}`
  throw new Error(`the connection broke after ${bytes} bytes, and then ${why}`)
}

function asBroken(error: unknown): never {
  throw error instanceof UserError ? error : new Broken(messageOf(error), { cause: error })
}
