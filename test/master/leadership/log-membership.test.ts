// The actor that monitors the registry quorum and forwards membership changes.

import t from 'tap'
import { Actor } from '../../../src/actors/actor.ts'
import { bodyText } from '../../../src/actors/http.ts'
import { pid } from '../../../src/actors/pid.ts'
import { serve } from '../../../src/actors/protocol.ts'
import { collectingLogger } from '../../../src/base/log.ts'
import { LogService, type MemberStanding } from '../../../src/log/log.ts'
import { LogMembership } from '../../../src/master/leadership/log-membership.ts'
import { LOG_MEMBERSHIP_ID, LogMembershipService } from '../../../src/messages/log-membership.ts'
import { World } from '../../../src/sim/world.ts'
import { request } from '../cluster.ts'

const [A, B, C] = ['10.0.0.1:5050', '10.0.0.2:5050', '10.0.0.3:5050'] as const

type Handlers = Parameters<typeof serve<(typeof LogService)['entries']>>[1]

/** A log that says of its members what a test wants. */
class FakeLog extends Actor {
  members: string[] = [A, B, C]
  voting: string[] = []
  looks = 0
  readonly changes: unknown[] = []
  readonly serves = [
    serve(LogService, {
      members: () => {
        this.looks++
        return { members: this.members, quorum: 2, version: 7 }
      },
      standings: () => this.standings,
      change: change => {
        this.changes.push(change)
        return { type: 'changed', members: [A] }
      },
    } as Partial<Handlers> as Handlers),
  ]

  get standings(): MemberStanding[] {
    return [A, B, C].map(member => ({
      member,
      standing: this.voting.includes(member) ? 'VOTING' : 'silent',
    }))
  }
}

function watched() {
  const logger = collectingLogger('info')
  const world = new World({ log: logger })
  const runtime = world.start(A)
  const log = new FakeLog()
  const membership = new LogMembership(runtime.spawn(log, 'log(1)'))
  runtime.spawn(membership, LOG_MEMBERSHIP_ID)
  const get = async (path: string, method = 'GET') => {
    const answer = runtime.http(request(path, {}, method))
    await world.advance(10)
    return answer
  }
  return { logger, world, log, membership, get }
}

t.test(
  'a quorum is missing after two failed polls, and lost only if it existed before',
  async t => {
    const { logger, world, log, membership, get } = watched()
    const health = async () => (await get('/replicated-log/health')).status
    await world.advance(1_500)
    t.strictSame([await health(), membership.lost], [200, undefined], 'after one look')
    await world.advance(1_000)
    t.strictSame([await health(), membership.lost], [503, undefined], 'after two')
    t.match(logger.records, [
      { level: 'warn', message: /^0 of 3 masters vote/, fields: { hint: /./ } },
    ])
    log.voting = [A, C]
    await world.advance(1_000)
    t.strictSame([await health(), membership.lost], [200, undefined])
    t.equal(logger.messages().at(-1), 'registry quorum restored')
    log.voting = [C]
    await world.advance(1_000)
    t.strictSame([await health(), membership.lost], [200, undefined], 'again after one look')
    await world.advance(1_000)
    t.equal(await health(), 503)
    t.match(membership.lost, { why: /^1 of 3 masters vote .*10.0.0.1:5050 does not answer/ })
    await world.advance(60_000)
    t.strictSame(
      logger.records.map(({ level }) => level),
      ['warn', 'info', 'error', 'error'],
      'twice a minute is enough',
    )
    log.voting = [B, C]
    await world.advance(1_000)
    t.equal(membership.lost, undefined)
  },
)

t.test('a log without a member list is polled until it votes', async t => {
  const { world, log, membership, get } = watched()
  log.members = []
  await world.advance(5_500)
  t.equal(log.looks, 5)
  log.voting = [A]
  await world.advance(5_000)
  t.equal(log.looks, 6)
  t.strictSame([(await get('/replicated-log/health')).status, membership.lost], [200, undefined])
})

t.test('operators can list and change the members', async t => {
  const { world, log, get } = watched()
  log.voting = [A, B]
  await world.advance(1_500)
  const members = { members: [A, B, C], quorum: 2, version: 7 }
  const shown = await get('/replicated-log/members')
  t.strictSame(JSON.parse(bodyText(shown)), { ...members, standings: log.standings })
  const refused = { status: 405, headers: { allow: 'GET' } }
  for (const path of ['/replicated-log/health', '/replicated-log/members']) {
    t.equal((await get(path, 'HEAD')).status, 200)
    t.match(await get(path, 'POST'), refused)
  }
  t.match(JSON.parse(bodyText(await get('/metrics/snapshot'))), {
    'registrar/log/ensemble_size': 3,
    'registrar/log/recovered': 1,
    'registrar/log/voting': 2,
    'registrar/log/quorum': 2,
  })
  const service = world.start(B).ref(LogMembershipService, pid(LOG_MEMBERSHIP_ID, A))
  const answers: unknown[] = []
  for (const asked of [
    service.ask('members', {}),
    service.ask('change', { add: 'nowhere' }),
    service.ask('change', { add: B }),
    service.ask('change', { remove: C }),
  ]) {
    void asked.then(answer => answers.push(answer))
    await world.advance(100)
  }
  t.strictSame(answers, [
    members,
    { type: 'refused', why: "'nowhere' is not host:port." },
    { type: 'changed', members: [A] },
    { type: 'changed', members: [A] },
  ])
  t.strictSame(log.changes, [{ add: B }, { remove: C }])
})
