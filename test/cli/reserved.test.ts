// Which reservations are ended, what volumes are made of, and which machines are meant.

import t from 'tap'
import type { Resource } from '../../src/messages/resource.ts'
import { resolveMachine, withoutMachines } from '../../src/cli/operator/machines.ts'
import { newVolume, toUnreserve } from '../../src/cli/operator/reserved.ts'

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

t.test('static reservations and volumes stay', async t => {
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

t.test('machines are meant by parts of their names', async t => {
  const agents = [
    { hostname: 'host-7.example', pid: 'slave(1)@10.0.0.7:5051' },
    { hostname: 'host-8.example', pid: 'slave(1)@10.0.0.8:5051' },
  ]
  const seven = { hostname: 'host-7.example', ip: '10.0.0.7' }
  t.strictSame(resolveMachine('host-7', agents, []), seven)
  t.strictSame(resolveMachine('10.0.0.7', agents, []), seven)
  t.strictSame(resolveMachine('host-7', agents, [{ hostname: 'host-7.example' }]), {
    hostname: 'host-7.example',
  })
  t.strictSame(resolveMachine('new', agents, []), { hostname: 'new' })
  t.strictSame(resolveMachine('10.0.0.9', agents, []), { ip: '10.0.0.9' })
  t.throws(() => resolveMachine('host', agents, []), { message: /matches 2 machines/ })
  const unavailability = { start: { nanoseconds: 1 } }
  const windows = [
    { machine_ids: [seven, { hostname: 'x' }], unavailability },
    { machine_ids: [seven], unavailability },
  ]
  t.strictSame(withoutMachines(windows, [seven]), [
    { machine_ids: [{ hostname: 'x' }], unavailability },
  ])
})
