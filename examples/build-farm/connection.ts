// A scheduler's connection to the leading master, in plain HTTP. The streaming response of one POST
// carries the events, and each call is another POST.

import type { Call, Event, Id, Subscription } from './api.ts'

export interface ConnectionOptions {
  /** `host:port` of one or more masters. Any of them knows who leads. */
  readonly masters: readonly string[]
  /** The value of the header `Authorization`, where the master asks for it. */
  readonly authorization: string | undefined
  /** Called for each attempt, because the framework has an id after its first subscription. */
  readonly subscription: () => Subscription
  readonly handle: (event: Event) => void
  readonly log: (text: string) => void
}

const RETRY_MS = 1_000
const CALL_TIMEOUT_MS = 30_000
/** The master sends a heartbeat every 15 seconds. */
const HEARTBEAT_TIMEOUT_MS = 60_000

export class Connection {
  readonly #o: ConnectionOptions
  #isStopped = false
  #link: { readonly url: string; readonly stream: string; readonly framework: Id } | undefined
  #disconnect = (_why: string) => {}
  #lastCall = Promise.resolve()

  constructor(options: ConnectionOptions) {
    this.#o = options
  }

  /**
   * Reconnects until `stop`. It tries all masters in turn, because any of them may become the
   * leader.
   */
  async run(): Promise<void> {
    const logged = new Set<string>()
    for (let i = 0; !this.#isStopped; i++) {
      const master = this.#o.masters[i % this.#o.masters.length] ?? ''
      const ended = await this.#listen(master).catch((error: unknown) => reasonOf(error))
      if (this.#link) logged.clear()
      this.#link = undefined
      if (this.#isStopped) return
      if (!logged.has(ended)) this.#o.log(`not connected to a master: ${ended}`)
      logged.add(ended)
      await new Promise(done => setTimeout(done, RETRY_MS))
    }
  }

  stop(): void {
    this.#isStopped = true
    this.#disconnect('stopped')
  }

  /**
   * Calls are sent one at a time. Otherwise a REVIVE and a SUPPRESS could arrive in the wrong
   * order, and no offer would ever come. While disconnected, calls are dropped.
   */
  call(call: Call): void {
    const link = this.#link
    if (!link) return
    this.#lastCall = this.#lastCall.then(async () => {
      if (this.#link !== link) return
      try {
        const body = { framework_id: link.framework, ...call }
        const limit = AbortSignal.timeout(CALL_TIMEOUT_MS)
        const response = await this.#post(link.url, body, limit, { 'Mesos-Stream-Id': link.stream })
        if (!response.ok) this.#o.log(`${call.type} was refused: ${await response.text()}`)
      } catch (error) {
        // The next subscription reconciles the state.
        this.#link = undefined
        this.#disconnect(`${call.type} failed: ${reasonOf(error)}`)
      }
    })
  }

  /** Subscribes, and delivers events until the connection ends. Resolves to the reason. */
  async #listen(master: string, isRedirected = false): Promise<string> {
    const url = `http://${master}/api/v1/scheduler`
    const subscription = this.#o.subscription()
    const { id } = subscription.framework_info
    const call = { type: 'SUBSCRIBE', subscribe: subscription, ...(id && { framework_id: id }) }
    const end = new AbortController()
    this.#disconnect = why => end.abort(new Error(why))
    const response = await this.#post(url, call, end.signal)
    if (response.status === 307) {
      // A master that does not lead names the one that does. During an election two masters may name each other.
      await response.body?.cancel()
      const leader = new URL(response.headers.get('Location') ?? '', url).host
      return isRedirected ? `${master} redirects to ${leader}` : this.#listen(leader, true)
    }
    if (!response.ok || !response.body)
      return `${master} responded with ${response.status}: ${await response.text()}`

    const onTimeout = () => this.#disconnect(`no heartbeat from ${master}`)
    let timer = setTimeout(onTimeout, HEARTBEAT_TIMEOUT_MS)
    try {
      for await (const event of eventsIn(response.body)) {
        clearTimeout(timer)
        timer = setTimeout(onTimeout, HEARTBEAT_TIMEOUT_MS)
        if (event.type === 'SUBSCRIBED') {
          const stream = response.headers.get('Mesos-Stream-Id') ?? ''
          this.#link = { url, stream, framework: event.subscribed.framework_id }
          this.#o.log(`subscribed at ${master} as ${event.subscribed.framework_id.value}`)
        }
        this.#o.handle(event)
      }
    } finally {
      clearTimeout(timer)
    }
    return `${master} has closed the connection`
  }

  #post(url: string, body: object, signal: AbortSignal, headers = {}): Promise<Response> {
    const { authorization } = this.#o
    return fetch(url, {
      method: 'POST',
      headers: {
        'Content-Type': 'application/json',
        ...(authorization !== undefined && { Authorization: authorization }),
        ...headers,
      },
      body: JSON.stringify(body),
      redirect: 'manual',
      signal,
    })
  }
}

/**
 * Parses RecordIO: a line with the length in bytes, then that many bytes of JSON. Chunks may end
 * anywhere.
 */
export async function* eventsIn(body: AsyncIterable<Uint8Array>): AsyncGenerator<Event> {
  let bytes = Buffer.alloc(0)
  for await (const chunk of body) {
    bytes = Buffer.concat([bytes, chunk])
    for (;;) {
      const start = bytes.indexOf('\n') + 1
      const end = start + Number(bytes.toString('latin1', 0, start))
      if (start === 0 || bytes.length < end) break
      yield JSON.parse(bytes.toString('utf8', start, end)) as Event
      bytes = bytes.subarray(end)
    }
  }
}

/** `fetch` puts the real reason into `cause`. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  return error.cause instanceof Error && error.cause.message ? error.cause.message : error.message
}
