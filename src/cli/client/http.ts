// A minimal HTTP client. Loading `fetch` costs more CPU time than everything else that a command
// does.

import { type IncomingMessage, request } from 'node:http'

const MAX_REDIRECTS = 5
const TEMPORARY_REDIRECT = 307

export interface HttpOptions {
  /** Default: POST with a body, and GET without one. */
  readonly method?: string | undefined
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | undefined
  readonly signal: AbortSignal
  /** Whether to follow redirects, such as those of a master that does not lead. Default: yes. */
  readonly followsRedirects?: boolean
}

export interface RawResponse {
  readonly status: number
  readonly headers: IncomingMessage['headers']
  readonly text: string
}

/** Rejects if there is no response or it breaks off. After an abort, rejects with the signal's reason. */
export async function httpRequest(url: string, options: HttpOptions): Promise<RawResponse> {
  let { headers } = options
  let at = new URL(url)
  for (let n = 0; ; n++) {
    const response = await requestOnce(at, { ...options, ...(headers && { headers }) })
    const { location } = response.headers
    const isRedirect = response.status === TEMPORARY_REDIRECT && location !== undefined
    if (options.followsRedirects === false || !isRedirect || n === MAX_REDIRECTS) return response
    const next = new URL(location, at)
    // Credentials are for the server that was named, and no other.
    if (next.host !== at.host && headers) {
      const { authorization: _, ...rest } = headers
      headers = rest
    }
    at = next
  }
}

function requestOnce(
  url: URL,
  { headers, body, signal, ...options }: HttpOptions,
): Promise<RawResponse> {
  return new Promise((resolve, reject) => {
    const fail = (error: unknown): void => reject(signal.aborted ? signal.reason : error)
    const method = options.method ?? (body === undefined ? 'GET' : 'POST')
    const sent = request(url, { method, signal, ...(headers && { headers }) }, response => {
      const chunks: Buffer[] = []
      response
        .on('data', (chunk: Buffer) => chunks.push(chunk))
        .on('error', fail)
        .on('end', () => {
          const { statusCode: status = 0 } = response
          resolve({ status, headers: response.headers, text: Buffer.concat(chunks).toString() })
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
