// HTTP over the virtual network: requests of one connection are answered in their order, and a streamed body comes piece by piece.

import type { Channel, Transport } from '../actors/peers/transport.ts'
import { bodyText, type HttpRequest, type HttpResponse } from '../actors/http.ts'
import type { Address } from '../actors/pid.ts'
import type { Runtime } from '../actors/runtime/runtime.ts'
import { decode, encode } from '../actors/wire/codec.ts'
import { minutes } from '../base/duration.ts'
import { Side } from './virtual-connection.ts'

type Request = Pick<HttpRequest, 'method' | 'path' | 'headers' | 'body'>
/** A response without a streamed body. */
export type Head = Pick<HttpResponse, 'status' | 'headers'> & { readonly body: string }

/** As in the real HTTP server, TCP keepalive probes an idle connection after this time. */
const PROBE_AFTER_MS = minutes(1)

/** Answers the requests that come over this network. */
export function serveHttp(runtime: Runtime, transport: Transport): void {
  transport.onChannel(channel => {
    let leave = (): void => {}
    let isClosed = false
    const probe = (): void => {
      if (channel instanceof Side && channel.isAbandoned) channel.close('no answer to a probe')
      else timer = runtime.clock.delay(PROBE_AFTER_MS, probe)
    }
    let timer = runtime.clock.delay(PROBE_AFTER_MS, probe)
    return {
      message: bytes => {
        const request = { ...(decode(bytes) as Request), query: new URLSearchParams() }
        void runtime.http(request).then(async response => {
          const { status, headers = {}, stream } = response
          const head: Head = { status, headers, body: bodyText(response) }
          channel.send(encode(head))
          if (!stream) return
          const pieces = stream[Symbol.asyncIterator]()
          leave = () => void pieces.return?.()
          // The client may have left while the response was made.
          if (isClosed) return leave()
          try {
            for (let next = await pieces.next(); !next.done; next = await pieces.next()) {
              channel.send(Buffer.from(next.value))
            }
          } catch {
            // As in a real server, a body that fails is broken off.
          }
          channel.close('the response is over')
        })
      },
      closed: () => {
        isClosed = true
        timer.cancel()
        leave()
      },
    }
  })
}

export interface HttpClientEvents {
  readonly answered: (response: Head) => void
  /** A piece of the body, for the last request of the connection. */
  readonly piece: (bytes: Uint8Array) => void
  readonly closed: () => void
}

/** One connection to an HTTP server. */
export class HttpClient {
  readonly #events: HttpClientEvents
  #channel: Channel | undefined
  #unsent: Uint8Array[] = []
  #isClosed = false
  #streams = false

  constructor(transport: Transport, to: Address, events: HttpClientEvents) {
    this.#events = events
    transport.dial(to, {
      opened: channel => {
        if (this.#isClosed) return channel.close('not needed any more')
        this.#channel = channel
        for (const request of this.#unsent.splice(0)) channel.send(request)
      },
      message: bytes => {
        if (this.#isClosed) return
        if (this.#streams) return events.piece(bytes)
        const head = decode(bytes) as Head
        this.#streams = head.headers?.['Mesos-Stream-Id'] !== undefined
        events.answered(head)
      },
      closed: () => {
        if (this.#isClosed) return
        this.#isClosed = true
        this.#events.closed()
      },
    })
  }

  send(request: Request): void {
    const bytes = encode(request)
    if (this.#channel) this.#channel.send(bytes)
    else this.#unsent.push(bytes)
  }

  /** Closes the connection. No events are reported afterwards. */
  close(): void {
    this.#isClosed = true
    this.#channel?.close('the client has ended')
  }
}
