// Selecting the reservations to release, or to create a volume on.

import t from 'tap'
import { newVolume, toUnreserve } from '../../../src/cli/operator/reserved.ts'
import type { Resource } from '../../../src/messages/resource.ts'

const reserved = (name: string, value: number, more: Partial<Resource> = {}): Resource => ({
  name,
  type: 'SCALAR',
  scalar: { value },
  reservations: [{ type: 'DYNAMIC', role: 'eng' }],
  ...more,
})
const volume = reserved('disk', 50, { disk: { persistence: { id: 'db' } } })
const ops: Partial<Resource> = {
  reservations: [{ type: 'DYNAMIC', role: 'eng', principal: 'ops' }],
}
const fixed = reserved('cpus', 8, { reservations: [{ type: 'STATIC', role: 'eng' }] })

t.test('static reservations and volumes are not released', async t => {
  const all = [reserved('cpus', 2), fixed, volume, reserved('disk', 10)]
  t.strictSame(toUnreserve(all, undefined), [all[0], all[3]])
})

t.test('an amount is taken from as many reservations as it needs', async t => {
  const all = [reserved('cpus', 0.5), reserved('cpus', 2, { ...ops }), fixed]
  const want = (value: number): Resource[] => [{ name: 'cpus', type: 'SCALAR', scalar: { value } }]
  t.strictSame(toUnreserve(all, want(0.5)), [all[0]])
  t.strictSame(toUnreserve(all, want(1.7)), [all[0], reserved('cpus', 1.2, { ...ops })])
  t.strictSame(toUnreserve([reserved('mem', 64), ...all], want(0.5)), [all[0]], 'of one kind')
  t.throws(() => toUnreserve(all, want(3)), {
    message: /^Only cpus:2\.5 is reserved on this agent/,
  })
})

t.test('a volume keeps the reservation of its disk', async t => {
  const made = { id: 'db', sizeMb: 100, path: 'data' }
  const disk = reserved('disk', 100, { ...ops })
  t.match(newVolume([volume, reserved('disk', 99), disk], { ...made, principal: 'me' }), {
    ...disk,
    disk: {
      persistence: { id: 'db', principal: 'me' },
      volume: { container_path: 'data', mode: 'RW' },
    },
  })
  t.equal(newVolume([volume, fixed], made), undefined)
})
