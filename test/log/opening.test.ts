// The checks that a log runs when it opens, and the membership that it reports.

import t from 'tap'
import type { ReplicaRecord } from '../../src/log/disk/storage.ts'
import { DamagedLogError, Log, type LogOptions, LogService, Members } from '../../src/log/log.ts'
import { ActorTest } from '../../src/sim/actor-test.ts'
import { KeptRecords } from './scripted.ts'

const SELF = '127.0.0.1:1'
const THREE = [SELF, 'b:1', 'c:1']
const CHANGED: ReplicaRecord = {
  type: 'membership',
  membership: { at: 0, proposal: 1, version: 2, members: ['b:1', 'c:1'] },
}

t.test(
  'a log that must not vote here is refused when it is opened, and its disk is closed',
  async t => {
    const opened = async (
      replicas: LogOptions['replicas'] & object,
      ...records: ReplicaRecord[]
    ) => {
      const storage = new KeptRecords(records)
      const opening = Log.open({ storage, replicas, self: SELF })
      const outcome = await opening.then(
        () => 'open',
        ({ hint }: { hint: string }) => hint,
      )
      t.equal(storage.isClosed, outcome !== 'open')
      return outcome
    }
    t.equal(await opened(['b:1']), `Add it under its own address: ${SELF}.`)
    t.equal(await opened(['b:1'], CHANGED), 'open')
    t.equal(await opened(Members.live(2)), 'open')
    t.match(await opened(Members.live(2), CHANGED), /--masters=b:1,c:1, not with ZooKeeper/)
  },
)

t.test('a damaged log starts over only if other replicas may have what it had', async t => {
  const opened = (replicas: LogOptions['replicas'] & object, error: Error) => {
    const storage = new KeptRecords()
    const whole = storage.open.bind(storage)
    storage.open = () => Promise.reject(error)
    storage.startOver = async () => void (storage.open = whole)
    return Log.open({ storage, replicas })
  }
  const damage = new DamagedLogError('f', 1, 'a bit flipped')
  for (const replicas of [[SELF, 'b:1'], Members.live(1)]) {
    t.match((await opened(replicas, damage)).warnings, [/a bit flipped\. The log was moved/])
  }
  await t.rejects(opened([SELF], damage), damage)
  await t.rejects(opened(THREE, new DamagedLogError('f', 1, 'new', { isForeign: true })), /new/)
  await t.rejects(opened(THREE, new Error('no disk')), /no disk/)
})

t.test(
  'a log persists its location, lists its members, and changes them only as leader',
  async t => {
    const storage = new KeptRecords()
    const log = await Log.open({ storage, replicas: THREE })
    t.equal(log.ensembleSize, 0)
    const test = new ActorTest(log)
    const service = test.ref(LogService)
    t.strictSame(await service.ask('members', {}), { members: THREE, quorum: 2, version: 0 })
    t.match(await service.ask('change', { add: 'd:1' }), { why: 'This master is not the leader.' })
    t.strictSame([log.ensembleSize, log.recovered], [3, false])
    const home = { self: SELF, kind: 'list', members: THREE, quorum: 2 }
    t.strictSame(storage.records, [{ type: 'home', home }])
    await test.stop()

    const removed = await Log.open({ storage: new KeptRecords([CHANGED]), replicas: THREE })
    const later = new ActorTest(removed)
    t.strictSame(await later.ref(LogService).ask('members', {}), {
      members: ['b:1', 'c:1'],
      quorum: 2,
      version: 2,
    })
    t.equal(removed.ensembleSize, 2, 'a replica that was removed does not count itself')
    await later.stop()
  },
)
