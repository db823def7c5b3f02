// Limits the open terminals of this browser. Browsers allow six connections per server and each
// terminal holds one, so too many terminals would block every other page of this master.

const MOST = 4
const ANSWER_MS = 150

export class Neighbours {
  readonly #channel = new BroadcastChannel('mesos-terminals')
  #heard = 0
  isOpen = false

  constructor() {
    this.#channel.addEventListener('message', ({ data }) => {
      if (data === 'here') this.#heard++
      else if (this.isOpen) this.#say('here')
    })
  }

  /** Whether another terminal may be opened. */
  async hasRoom(): Promise<boolean> {
    this.#heard = 0
    this.#say('who?')
    await new Promise(resolve => setTimeout(resolve, ANSWER_MS))
    return this.#heard < MOST
  }

  #say(what: 'who?' | 'here'): void {
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a BroadcastChannel has one origin only
    this.#channel.postMessage(what)
  }
}
