// GROUP_BY, with any number of racks and hosts of any size.

import t from 'tap'
import type { Constraint } from '../../../src/services/model/app.ts'
import fc from '../../properties.ts'
import { appWith, countBy, Round, spaceOf } from './fixtures.ts'

/** By rack, then by host: how many instances it can take. */
const racks = fc.array(fc.array(fc.nat(6), { minLength: 1, maxLength: 4 }), {
  minLength: 1,
  maxLength: 6,
})
const sum = (sizes: readonly number[]): number => sizes.reduce((all, size) => all + size, 0)

/** Whether none has two more than another that could take more. */
function isEven(counts: readonly number[], sizes: readonly number[]): boolean {
  const least = Math.min(...counts.filter((count, i) => count < sizes[i]!))
  return Math.max(...counts) <= least + 1
}

const byRack: Constraint = ['rack', 'GROUP_BY']
const byHost: Constraint = ['hostname', 'GROUP_BY']

t.test('every instance finds a place, and racks and hosts with room have equal shares', async t => {
  const choices = fc.constantFrom([byRack], [byRack, byHost], [byHost, byRack])
  const cases = fc.property(racks, fc.integer({ min: 1, max: 40 }), choices, (sizes, n, chosen) => {
    const spaces = sizes.flatMap((hosts, rack) =>
      hosts.map((cpus, i) =>
        spaceOf(`${rack}-${i}`, {
          resources: `cpus:${cpus + 0.5};mem:9999`,
          attributes: `rack:${rack}`,
        }),
      ),
    )
    const app = appWith({ instances: n, constraints: chosen })
    const placed = new Round([], spaces).fill(app, n, spaces)
    const counts = countBy(placed, ({ host }) => host)
    const has = sizes.map((hosts, rack) => hosts.map((_, i) => counts[`${rack}-${i}`] ?? 0))
    return (
      placed.length === Math.min(n, sum(sizes.map(sum))) &&
      isEven(has.map(sum), sizes.map(sum)) &&
      (chosen.length === 1 || sizes.every((hosts, rack) => isEven(has[rack]!, hosts)))
    )
  })
  t.doesNotThrow(() => fc.assert(cases, { numRuns: 300 }))
})
