// How an agent identifies its master, and handles late, duplicate and foreign responses.

import t from 'tap'
import type { Pid } from '../../../src/actors/pid.ts'
import { unregisterAgent } from '../../../src/agent/spawn-agent.ts'
import { reregistration } from '../../../src/agent/registration/reregistration.ts'
import { agentCapabilities } from '../../../src/agent/state/agent-capabilities.ts'
import { DEFAULT_SETTINGS } from '../../../src/agent/state/settings.ts'
import { taskRecord } from '../../../src/agent/state/task-record.ts'
import { FakeMaster } from '../fake-master.ts'
import { AGENT, AWARE, command, MASTER, type Scene, scene, type SceneOptions } from '../world.ts'

const connection = { total_ping_timeout_seconds: 75 }
const admitted = (value: string) => ({ agent_id: { value }, connection })
const takenBack = (value: string) => ({ ...admitted(value), reconciliations: [] })
const moment = (s: Scene) => s.world.advance(20)

async function isRegistered(s: Scene): Promise<boolean> {
  await moment(s)
  return JSON.parse((await s.get('/metrics/snapshot')).body)['slave/registered'] === 1
}

const idOf = async (s: Scene): Promise<unknown> => JSON.parse((await s.get('/state')).body).id

/** The agent has asked once, and will not ask again by itself for seconds. */
async function unanswered(more: SceneOptions['options'] = {}): Promise<Scene> {
  const settings = { ...DEFAULT_SETTINGS, registrationBackoffMs: 100_000 }
  const s = await scene({ master: false, options: { settings, ...more } })
  s.startMaster().mode = 'silent'
  await s.world.until(() => s.master.registrations.length > 0, 'the agent asks')
  return s
}

async function disconnected(given?: SceneOptions): Promise<Scene> {
  const s = await scene(given)
  s.master.mode = 'silent'
  s.master.say.tell('ping', { connected: false })
  await s.world.until(() => s.master.reregistrations.length > 0, 'the agent asks again')
  return s
}

function stranger(s: Scene, address: `${string}:${number}`, id = 'master'): FakeMaster {
  const other = new FakeMaster()
  other.agent = `slave(1)@${AGENT}` as Pid
  other.pings = false
  s.world.start(address).spawn(other, id)
  return other
}

t.test('a registration request describes the agent completely', async t => {
  const domain = { fault_domain: { region: { name: 'r' }, zone: { name: 'z' } } }
  const s = await disconnected({ options: { machineMark: 'M', domain } })
  const { agent, process: _, agent_capabilities, ...rest } = s.master.registrations[0]!.request
  const same = { version: '0.1.0', checkpointed_resources: [], origins: [], machine: 'M' }
  t.strictSame(rest, { ...same, performs_operations: true })
  t.strictSame([agent.domain, agent.attributes?.length], [domain, 2])
  t.ok(agent_capabilities.some(({ type }) => type === 'AGENT_DRAINING'))
  t.notOk('operations' in s.master.reregistrations[0]!)
  s.crashAgent()
  await t.rejects(
    s.restartAgent({ domain: { fault_domain: { ...domain.fault_domain, zone: { name: 'y' } } } }),
    /domain was/,
  )
  s.crashAgent()
  s.master.mode = 'answer'
  await s.restartAgent()
  t.ok(await isRegistered(s), 'the same domain is no change')
})

t.test('before registration, only one master on the same port is trusted', async t => {
  const s = await unanswered()
  stranger(s, '10.0.0.7:5051').say.tell('registered', admitted('port'))
  stranger(s, '10.0.0.8:5050', 'other').say.tell('registered', admitted('name'))
  t.notOk(await isRegistered(s))
  const alias = stranger(s, '10.0.0.9:5050')
  alias.say.tell('reregistered', takenBack('S0'))
  t.notOk(await isRegistered(s), 'an agent without an id cannot be taken back')
  stranger(s, '10.0.0.10:5050').say.tell('registered', admitted('second'))
  t.notOk(await isRegistered(s))
  alias.say.tell('registered', admitted('S1'))
  t.strictSame([await isRegistered(s), await idOf(s)], [true, 'S1'])
})

t.test('an agent without an id runs nothing, and answers no ping', async t => {
  const s = await unanswered()
  s.master.run(AWARE, command('a', 'true'))
  s.master.say.tell('ping', { connected: true })
  s.master.say.tell('ping', { connected: false })
  await s.world.advance(100)
  t.strictSame([s.processes.launched, s.master.pongs, s.master.registrations.length], [[], 0, 1])
  t.ok(s.log.messages('info').includes('ignoring message: the agent is not registered'))
})

t.test("reregistration needs a response from the master with the agent's id", async t => {
  const s = await disconnected()
  stranger(s, '10.0.0.7:5051').say.tell('reregistered', takenBack('S0'))
  stranger(s, '10.0.0.8:5051').say.tell('ping', { connected: true })
  s.master.say.tell('reregistered', takenBack('S1'))
  s.master.say.tell('registered', admitted('S0'))
  const { pongs } = s.master
  t.notOk(await isRegistered(s))
  t.equal(s.master.pongs, pongs)
  s.master.say.tell('ping', { connected: true })
  await moment(s)
  t.equal(s.master.pongs, pongs + 1, 'a master may ping before its answer has come')
  s.master.say.tell('reregistered', takenBack('S0'))
  s.master.say.tell('reregistered', takenBack('S0'))
  t.ok(await isRegistered(s))
  t.equal(s.log.messages('info').filter(text => text === 'reregistered with the master').length, 1)
})

t.test('a duplicate response is accepted if it has the same id', async t => {
  for (const [id, named] of [
    ['S0', 'R5'],
    ['S1', 'R0'],
  ] as const) {
    const s = await scene()
    await moment(s)
    const written = t.capture(s.checkpoints, 'link', async () => {})
    s.master.say.tell('registered', { ...admitted(id), registration: 'R5' })
    s.master.say.tell('ping', { connected: false })
    await s.world.until(() => s.master.reregistrations.length > 0, 'the agent asks again')
    t.strictSame(
      [s.master.reregistrations[0]?.registration, await idOf(s), written()],
      [named, 'S0', []],
    )
  }
})

t.test('a terminating agent ignores responses and tasks, and keeps its first reason', async t => {
  const s = await scene({ program: () => ({ ignoresSigterm: true }) })
  s.master.run(AWARE, command('a', 'work'))
  await s.reaches('a', 'TASK_RUNNING')
  s.master.say.tell('shutdown', { message: 'first' })
  s.master.say.tell('shutdown', { message: 'second' })
  s.master.say.tell('registered', admitted('S0'))
  s.master.say.tell('reregistered', takenBack('S0'))
  s.master.say.tell('ping', { connected: false, registration: 'R9' })
  s.master.run(AWARE, command('b', 'work'))
  t.notOk(await isRegistered(s))
  t.ok(s.log.messages('info').includes('ignoring message: the agent is shutting down'))
  await s.world.advance(6_000)
  t.strictSame([s.shutdowns, s.master.reregistrations, s.master.of('b')], [['first'], [], []])
})

t.test('an agent that shuts down without a master does not unregister', async t => {
  for (const s of [await unanswered(), await disconnected()]) {
    void unregisterAgent(s.agent, 'asked')
    await moment(s)
    t.strictSame([s.shutdowns, s.master.unregistered], [['asked'], []])
  }
})

t.test('the agent warns after five seconds without a response from a reachable master', async t => {
  const s = await scene()
  await s.world.advance(10_000)
  s.master.mode = 'silent'
  s.master.say.tell('ping', { connected: false })
  const complaints = () => s.log.records.filter(({ message }) => message.endsWith('; retrying'))
  await s.world.advance(4_900)
  t.strictSame(complaints(), [])
  await s.world.until(() => complaints().length > 0, 'the agent complains')
  await moment(s)
  // The complaint comes before one more attempt.
  const attempts = s.master.reregistrations.length - 1
  t.match(complaints()[0]?.fields, { master: MASTER, attempts, error: 'no answer' })
})

t.test("the master's ping timeout counts from its last ping", async t => {
  const s = await unanswered()
  s.master.pings = false
  s.master.say.tell('registered', {
    ...admitted('S0'),
    connection: { total_ping_timeout_seconds: 2 },
  })
  await s.world.advance(1_500)
  s.master.say.tell('ping', { connected: true, registration: 'R1' })
  await s.world.advance(1_500)
  t.ok(await isRegistered(s))
  t.strictSame(s.master.reregistrations, [])
  await s.world.advance(600)
  t.notOk(await isRegistered(s))
  t.ok(s.log.records.some(({ fields }) => fields['why'] === 'no ping from the master for 2 s'))
})

t.test('a task larger than a chunk produces no empty chunk', async t => {
  const identity = {
    agent: { hostname: 'h' },
    version: '',
    agent_capabilities: [],
    checkpointed_resources: [],
  }
  const task = { ...taskRecord(command('a', 'true'), AWARE), name: 'x'.repeat(1_100_000) }
  const { parts } = reregistration(identity, { tasks: [task], executor_infos: [], frameworks: [] })
  t.equal(parts.length, 0)
})

t.test('operation statuses are resent immediately when the master returns', async t => {
  const s = await scene()
  const reservations = [{ type: 'DYNAMIC' as const, role: 'conf' }]
  const resources = [{ name: 'cpus', type: 'SCALAR' as const, scalar: { value: 1 }, reservations }]
  const operation = { id: { value: 'op' }, type: 'RESERVE' as const, reserve: { resources } }
  s.master.say.tell('apply_operation', { framework_id: AWARE.id, uuid: 'AAAA', operation })
  await moment(s)
  const [first] = s.master.operationStatuses
  const agent_id = { value: 'S0' }
  const { uuid } = first!.status
  t.strictSame(first, {
    agent_id,
    framework_id: AWARE.id,
    operation_uuid: 'AAAA',
    status: { operation_id: operation.id, state: 'OPERATION_FINISHED', uuid, agent_id },
  })
  s.master.say.tell('operation_status_acknowledgement', {
    operation_uuid: 'AAAA',
    status_uuid: 'BBBB',
  })
  s.master.say.tell('ping', { connected: false })
  await s.world.advance(200)
  t.strictSame(s.master.operationStatuses, [first, first])
  t.strictSame(
    s.master.reregistrations[0]?.operations?.map(({ statuses }) => statuses),
    [[first!.status]],
  )
  await s.world.advance(10_000)
  t.equal(s.master.operationStatuses.length, 3, 'it is repeated by one timer')
})

t.test('an agent advertises limits only if it enforces both kinds', t => {
  const says = (...isolators: ('cgroups/cpu' | 'cgroups/mem')[]) =>
    agentCapabilities(new Set(isolators)).includes('TASK_RESOURCE_LIMITS')
  t.strictSame(
    [says(), says('cgroups/cpu'), says('cgroups/mem'), says('cgroups/cpu', 'cgroups/mem')],
    [false, false, false, true],
  )
  t.end()
})

t.test('an agent that can launch nothing says so without waiting for a ping', async t => {
  const s = await scene({ options: { triesLaunches: true } })
  s.master.pings = false
  s.processes.failure = new Error('no more processes')
  s.master.run(AWARE, command('a', 'true'))
  await s.world.advance(200)
  t.strictSame([s.master.unfit, s.master.pongs], ['no more processes', 1])
  s.world.crash(MASTER)
  const next = s.startMaster()
  next.pings = false
  await s.world.until(() => next.reregistrations.length > 0, 'the agent is back')
  await moment(s)
  t.equal(next.unfit, 'no more processes')
})

t.test('a terminating agent stops polling its host', async t => {
  let looks = 0
  const machineHas = async () => {
    looks++
    return []
  }
  const s = await scene({ options: { machineHas }, program: () => ({ ignoresSigterm: true }) })
  const kill_policy = { grace_period: { nanoseconds: 200e9 } }
  s.master.run(AWARE, command('a', 'work', { kill_policy }))
  await s.world.advance(61_000)
  s.master.say.tell('shutdown', { message: 'enough' })
  await s.world.advance(120_000)
  t.strictSame([looks, s.shutdowns], [1, []])
})

t.test('a fresh agent has its launchers destroy leftover containers', async t => {
  const s = await scene()
  const asked = t.capture(s.processes, 'recover', async () => new Map())
  s.crashAgent()
  s.checkpoints.links.clear()
  await s.restartAgent()
  t.strictSame(
    asked().map(({ args }) => args),
    [[[]]],
  )
})
