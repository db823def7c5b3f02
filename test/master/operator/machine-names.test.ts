// Resolution of machine ids by host name, address or both.

import t from 'tap'
import { MachineNames } from '../../../src/master/operator/machine-names.ts'
import { machineKey } from '../../../src/master/registry/machines.ts'
import type { MachineID } from '../../../src/messages/values.ts'

const [A, B] = [
  { hostname: 'a', ip: '10.0.0.1' },
  { hostname: 'b', ip: '10.0.0.2' },
]
const names = (scheduled: readonly MachineID[], agents: readonly MachineID[] = [A, B]) => {
  const unavailability = { start: { nanoseconds: 1 } }
  const machine = (id: MachineID) => ({ id, mode: 'DRAINING' as const, unavailability })
  return new MachineNames(new Map(scheduled.map(id => [machineKey(id), machine(id)])), agents)
}

t.test('a machine is resolved by any of its names', async t => {
  for (const scheduled of [A, { hostname: 'a' }, { ip: '10.0.0.1' }]) {
    const schedule = names([B, scheduled])
    for (const asked of [A, { hostname: 'A' }, { ip: '10.0.0.1' }, { hostname: 'a', ip: '' }]) {
      t.strictSame(schedule.inSchedule([asked]), [scheduled], JSON.stringify([scheduled, asked]))
    }
  }
  t.strictSame(names([A], []).inSchedule([{ hostname: 'a' }]), [A], 'without agents, too')
})

t.test('registered agents determine which host name and address belong together', async t => {
  const schedule = names([{ hostname: 'old', ip: '10.0.0.1' }])
  t.equal(schedule.validatePair(A), undefined)
  t.equal(schedule.validatePair({ hostname: 'a' }), undefined)
  t.equal(schedule.validatePair({ hostname: 'new', ip: '10.0.0.9' }), undefined)
  t.equal(schedule.validatePair({ hostname: 'old', ip: '10.0.0.1' }), undefined, 'as it was')
  t.match(
    schedule.validatePair({ hostname: 'a', ip: '10.0.0.2' }),
    /^Machine '.*' has a host name and an IP address of different machines; a registered agent has {"hostname":"a",/,
  )
  t.match(
    schedule.validatePair({ hostname: 'c', ip: '10.0.0.2' }),
    /a registered agent has {"hostname":"b",/,
  )
})

t.test('an ambiguous or unknown name is rejected', async t => {
  const two = names([{ hostname: 'x', ip: '10.0.0.5' }, { hostname: 'x', ip: '10.0.0.6' }, A])
  const x = { hostname: 'x' }
  t.equal(
    two.inSchedule([A, x]),
    `Machine '{"hostname":"x"}' matches several machines in the schedule: ` +
      '{"hostname":"x","ip":"10.0.0.5"}, {"hostname":"x","ip":"10.0.0.6"}',
  )
  t.strictSame(two.inSchedule([{ ip: '10.0.0.6' }]), [{ hostname: 'x', ip: '10.0.0.6' }])
  t.match(
    two.inSchedule([{ hostname: 'a' }, { ip: '10.0.0.1' }]),
    /"10.0.0.1"}' appears more than once$/,
  )
  t.match(two.inSchedule([{ hostname: 'b' }]), /is not part of a maintenance schedule$/)
  t.match(two.inSchedule([{ hostname: 'a', ip: '10.0.0.2' }]), /of different machines/)
  t.strictSame(two.inSchedule([]), [])
})
