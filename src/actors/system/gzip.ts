// Compresses the bodies of HTTP responses.

import { type HttpResponse, piecesOf } from '../http.ts'

/** Loaded for the first client that accepts compression, not at the start. */
const zlib = () => import('node:zlib')

/** Shorter bodies are not compressed, as in Mesos. */
const MIN_BYTES = 1024
/** Takes half the time of the default level, for a tenth more bytes. */
const LEVEL = 3

/** Compressed bodies of response objects that are sent again and again, such as the dashboard's files and `/state`. */
export class Gzipped {
  readonly #known = new WeakMap<HttpResponse, Promise<Uint8Array>>()

  of(response: HttpResponse): Promise<Uint8Array> {
    let gzipped = this.#known.get(response)
    if (!gzipped) {
      gzipped = zlib().then(
        ({ createGzip }) =>
          new Promise<Uint8Array>((resolve, reject) => {
            const packed: Uint8Array[] = []
            const gzip = createGzip({ level: LEVEL })
              .on('data', (piece: Uint8Array) => packed.push(piece))
              .on('end', () => resolve(Buffer.concat(packed)))
              .on('error', reject)
            for (const piece of piecesOf(response.body)) gzip.write(piece)
            gzip.end()
          }),
      )
      this.#known.set(response, gzipped)
    }
    return gzipped
  }
}

/** Whether compression helps. Short bodies hardly become shorter; pictures and archives are compressed already. */
export function isCompressible({ headers, body }: HttpResponse): boolean {
  if (body === undefined || body.length < MIN_BYTES) return false
  const type = headers?.['content-type'] ?? ''
  return headers?.['content-encoding'] === undefined && /^text\/|json|javascript|svg|xml/.test(type)
}

/** Reads `accept-encoding` (RFC 9110, 12.5.3). A weight of 0 means that gzip is not accepted. */
export function acceptsGzip(header: string | string[] | undefined): boolean {
  return String(header ?? '')
    .toLowerCase()
    .split(',')
    .some(part => {
      const [coding = '', weight = ''] = part.split(';').map(s => s.trim())
      return ['gzip', 'x-gzip', '*'].includes(coding) && !/^q=0(\.0*)?$/.test(weight)
    })
}
