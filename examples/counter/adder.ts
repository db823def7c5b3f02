// Reads numbers, and asks a counter in any process to add them. Continues when the counter fails.

import { Actor, AskError, type ExitReason, type Pid } from 'mesos-ts/actors'
import { Counting } from './protocol.ts'

export class Adder extends Actor {
  override readonly idPrefix = 'adder'
  readonly serves = []
  readonly #counter: Pid
  readonly #numbers: AsyncIterator<string>

  constructor(counter: Pid, numbers: AsyncIterable<string>) {
    super()
    this.#counter = counter
    this.#numbers = numbers[Symbol.asyncIterator]()
  }

  protected override async initialize(): Promise<void> {
    // `resume` brings the line back through the mailbox. Other events, such as `exited`, are served meanwhile.
    for (;;) {
      const line = await this.resume(this.#numbers.next())
      if (line.done) break
      await this.#add(Number(line.value))
    }
    this.terminate()
  }

  /** Called once for each link. The next number links again. */
  protected override exited(pid: Pid, why: ExitReason): void {
    console.log(`${pid} is gone: ${why}`)
  }

  async #add(number: number): Promise<void> {
    // Changes nothing if the link exists.
    this.link(this.#counter)
    try {
      const counter = this.ref(Counting, this.#counter)
      const { total } = await counter.ask('add', { number }, { timeoutMs: 5_000 })
      console.log(`${number} makes ${total}`)
    } catch (error) {
      if (!(error instanceof AskError)) throw error
      const known = error.code === 'NO_SUCH_ACTOR' || error.code === 'REFUSED'
      console.log(`${number} was ${known ? 'not' : 'perhaps not'} added: ${error.code}`)
    }
  }
}
