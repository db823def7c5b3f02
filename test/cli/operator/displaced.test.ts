// The report of a drain on the services that it displaces.

import t from 'tap'
import { displacedFrom } from '../../../src/cli/operator/displaced.ts'
import { scheduler } from '../services/scheduler.ts'

for (const [name, agents, isBroken, during, after] of [
  ['has no room', 1, false, /^\/web: waiting: .*to be placed/, /^\/web is down \(0 of 1 /],
  ['crashes', 2, true, /^\/web: .*status 3/, /^\/web is (down|degraded) .*status 3/],
  ['runs', 2, false, /^$/, /^$/],
] as const) {
  t.test(`the replacement ${name}`, async t => {
    let crash = {}
    const { bed, address } = await scheduler(t, { agents, program: () => crash })
    await bed.post({ id: '/web', cmd: 'serve' })
    await bed.advance(20_000)
    const value = (await bed.tasks('/web'))[0]!.slaveId
    const given = { master: address, marathon: address }
    const [displaced, unaffected] = [
      await displacedFrom(given, value),
      await displacedFrom(given, 'other'),
    ]
    if (isBroken) crash = { durationMs: 100, exitCode: 3 }
    void bed.cluster.request('/api/v1', {
      type: 'DRAIN_AGENT',
      drain_agent: { agent_id: { value } },
    })
    await bed.advance(15_000)
    t.match((await displaced(false)).join(), during)
    await bed.advance(400_000)
    t.match((await displaced(true)).join(), after)
    t.strictSame(await unaffected(true), [])
  })
}
