// Responses of a standby master to users and load balancers.

import t from 'tap'
import { bodyText } from '../../../src/actors/http.ts'
import { type Address, pid } from '../../../src/actors/pid.ts'
import { collectingLogger } from '../../../src/base/log.ts'
import { LogTail } from '../../../src/base/log-tail.ts'
import type { MissingQuorum } from '../../../src/master/leadership/quorum.ts'
import { Master } from '../../../src/master/master.ts'
import type { ProcessFacts } from '../../../src/master/routes/operator-api.ts'
import type { MasterInfo } from '../../../src/messages/agent.ts'
import { World } from '../../../src/sim/world.ts'
import { configOf, request } from '../cluster.ts'

const infoOf = (id: string, address: Address): MasterInfo => ({
  id,
  ip: 7,
  port: 5050,
  pid: pid('master', address),
  hostname: id,
})
const NOBODY = { status: 503, body: 'No leader elected\n' }

async function standby() {
  const world = new World({ log: collectingLogger() })
  const runtime = world.start('10.0.0.1:5050')
  runtime.delegate = 'master'
  const known: { leader?: MasterInfo; lost?: MissingQuorum } = {}
  const log = new LogTail()
  const registrar = pid('registrar(1)', runtime.address)
  const leadership = {
    kind: 'master',
    elected: new Promise<void>(() => {}),
    holds: () => false,
    leader: () => known.leader,
  }
  const info = infoOf('own', runtime.address)
  const facts = { refused: () => [], log } as unknown as ProcessFacts
  const masters = () => ['10.0.0.1:5050', '10.0.0.2:5050'] as const
  const config = configOf()
  const lost = () => known.lost
  runtime.spawn(new Master({ config, info, registrar, leadership, facts, masters, lost }), 'master')
  await world.advance(10)
  const get = async (path: string, method = 'GET') => {
    const answer = runtime.http(request(path, {}, method))
    await world.advance(10)
    return answer
  }
  return { get, known, log, info }
}

t.test('requests are redirected to the leader with their path and query', async t => {
  const { get, known, info } = await standby()
  t.match(await get('/state'), NOBODY)
  t.match(await get('/redirect'), NOBODY)
  t.match(await get('/leading'), NOBODY)
  known.leader = infoOf('other', '10.0.0.2:5050')
  const moved = (to: string) => ({ status: 307, headers: { location: `//other:5050${to}` } })
  t.strictSame(await get('/state'), moved('/state'))
  t.strictSame(await get('/master/slaves?slave_id=x&a=b'), moved('/master/slaves?slave_id=x&a=b'))
  t.strictSame(await get('/api/v1', 'POST'), moved('/api/v1'))
  t.strictSame(
    await get('/files/read?agent_id=x&path=/y'),
    moved('/files/read?agent_id=x&path=%2Fy'),
  )
  t.strictSame(await get('/redirect'), moved(''))
  t.match(await get('/leading'), { status: 503, body: 'The master at other:5050 leads.\n' })
  t.equal((await get('/leading', 'POST')).status, 405)
  known.leader = info
  t.match(await get('/state'), { status: 503, body: 'Master has not finished recovery\n' })
})

t.test('the dashboard can get the leader, and the log of this master', async t => {
  const { get, known, log } = await standby()
  const leader = async () => JSON.parse(bodyText(await get('/leader')))
  const masters = ['10.0.0.1:5050', '10.0.0.2:5050']
  t.strictSame(await leader(), { id: 'own', leading: false, masters })
  known.leader = infoOf('other', '10.0.0.2:5050')
  t.strictSame(await leader(), {
    id: 'own',
    leading: false,
    masters,
    leader: { id: 'other', pid: 'master@10.0.0.2:5050', hostname: 'other', port: 5050 },
  })
  t.match(await get('/leader'), { headers: { 'cache-control': 'no-cache' } })
  t.equal((await get('/leader', 'PUT')).status, 405)
  log.write('waiting\n')
  const own = await get('/files/read?path=/master/log&offset=0')
  t.strictSame(JSON.parse(bodyText(own)), { offset: 0, data: 'waiting\n' })
})

t.test('a master without a quorum is not healthy', async t => {
  const { get, known } = await standby()
  t.strictSame(await get('/health'), { status: 200 })
  known.lost = { why: 'Two are away.', hint: 'Start them.' }
  t.match(await get('/master/health'), { status: 503, body: 'Two are away.\nStart them.\n' })
})
