import t from 'tap'
import { Fifo } from '../../src/base/fifo.ts'
import fc from '../properties.ts'

t.test('items are dequeued in order, at any queue length', async () => {
  const steps = fc.array(fc.integer({ min: -3000, max: 3000 }), { maxLength: 20 })
  fc.assert(
    fc.property(steps, counts => {
      const queue = new Fifo<number>()
      let [next, oldest] = [0, 0]
      for (const count of counts) {
        for (let i = 0; i < count; i++) queue.push(next++)
        for (let i = 0; i < -count && oldest < next; i++) {
          if (queue.shift() !== oldest++) return false
        }
        const waiting = [...queue]
        if (queue.length !== next - oldest || waiting.length !== queue.length) return false
        if (waiting[0] !== (queue.length > 0 ? oldest : undefined)) return false
      }
      queue.clear()
      return queue.length === 0 && queue.shift() === undefined
    }),
  )
})
