// Limits the open terminals of this browser. Browsers allow six connections per server and each
// terminal holds one, so too many terminals would block every other page of this master.

const MAX_TERMINALS = 4
const REPLY_TIMEOUT_MS = 150

export class TerminalLimit {
  readonly #channel = new BroadcastChannel('mesos-terminals')
  #replies = 0
  isOpen = false

  constructor() {
    this.#channel.addEventListener('message', ({ data }) => {
      if (data === 'here') this.#replies++
      else if (this.isOpen) this.#broadcast('here')
    })
  }

  /** Whether another terminal may be opened. */
  async hasRoom(): Promise<boolean> {
    this.#replies = 0
    this.#broadcast('who?')
    await new Promise(resolve => setTimeout(resolve, REPLY_TIMEOUT_MS))
    return this.#replies < MAX_TERMINALS
  }

  #broadcast(what: 'who?' | 'here'): void {
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a BroadcastChannel has one origin only
    this.#channel.postMessage(what)
  }
}
