// A minimal HTTP client. Loading `fetch` costs more CPU time than everything else that a command
// does.

import { type IncomingMessage, request } from 'node:http'

const MAX_REDIRECTIONS = 5
const TEMPORARY_REDIRECT = 307

export interface HttpOptions {
  /** Default: POST with a body, and GET without one. */
  readonly method?: string | undefined
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | undefined
  readonly signal: AbortSignal
  /** Whether to follow redirects, such as those of a master that does not lead. Default: yes. */
  readonly follows?: boolean
}

export interface Got {
  readonly status: number
  readonly headers: IncomingMessage['headers']
  readonly text: string
}

/** Rejects if there is no response or it breaks off. After an abort, rejects with the signal's reason. */
export async function httpRequest(url: string, options: HttpOptions): Promise<Got> {
  let { headers } = options
  let at = new URL(url)
  for (let n = 0; ; n++) {
    const got = await once(at, { ...options, ...(headers && { headers }) })
    const { location } = got.headers
    const isSent = got.status === TEMPORARY_REDIRECT && location !== undefined
    if (options.follows === false || !isSent || n === MAX_REDIRECTIONS) return got
    const next = new URL(location, at)
    // Credentials are for the server that was named, and no other.
    if (next.host !== at.host && headers) {
      const { authorization: _, ...rest } = headers
      headers = rest
    }
    at = next
  }
}

function once(url: URL, { headers, body, signal, ...options }: HttpOptions): Promise<Got> {
  return new Promise((resolve, reject) => {
    const fail = (error: unknown): void => reject(signal.aborted ? signal.reason : error)
    const method = options.method ?? (body === undefined ? 'GET' : 'POST')
    const sent = request(url, { method, signal, ...(headers && { headers }) }, response => {
      const pieces: Buffer[] = []
      response
        .on('data', (piece: Buffer) => pieces.push(piece))
        .on('error', fail)
        .on('end', () => {
          const { statusCode: status = 0, headers: said } = response
          resolve({ status, headers: said, text: Buffer.concat(pieces).toString() })
        })
    })
    sent.on('error', fail).end(body)
  })
}

/** Undefined if the text is not JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
