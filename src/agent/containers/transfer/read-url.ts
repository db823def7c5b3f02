// Downloads a URL by HTTP or FTP, as curl does.

import type { WebClient } from './client.ts'
import type { StallTimer } from './stall-timer.ts'
import { resumableBody } from './resumable-body.ts'

export interface ReadOptions {
  readonly web: WebClient
  readonly stallTimer: StallTimer
  /** The reader compares the content with a checksum. */
  readonly hasChecksum: boolean
}

/** Yields the bytes as the server stores them. Rejects with an error that says why they did not all arrive. */
export async function* readUrl(url: URL, reading: ReadOptions): AsyncGenerator<Buffer> {
  const { web, stallTimer, hasChecksum } = reading
  const isFtp = url.protocol.startsWith('ftp')
  // An HTTP proxy contacts the FTP server itself, and responds by HTTP.
  if (isFtp && !web.proxyFor(url)?.kind.startsWith('http')) {
    const { readFtp } = await import('./ftp.ts')
    return yield* readFtp(url, reading)
  }
  const first = await web.get(url, { stallTimer })
  if (first.status !== 200) {
    first.body.destroy()
    throw new Error(`the server returned HTTP ${first.text}`)
  }
  yield* resumableBody({
    first,
    stallTimer,
    retry: headers => web.get(url, { stallTimer, headers }),
    hasChecksum,
  })
}
