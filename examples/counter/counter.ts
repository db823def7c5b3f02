// Keeps a total. An unlucky number makes it fail, and its supervisor restarts it with a total of 0.

import { Actor, json, serve } from 'mesos-ts/actors'
import { Counting } from './protocol.ts'

export class Counter extends Actor {
  #total = 0

  readonly serves = [
    serve(Counting, {
      add: ({ number }) => {
        if (number === 13) throw new Error('13 brings bad luck')
        this.#total += number
        return { total: this.#total }
      },
    }),
  ]

  protected override initialize(): void {
    this.route('/', 'The total.', () => json({ total: this.#total }))
  }
}
