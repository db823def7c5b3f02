// Registration requests, and following a change of the leading master.

import t from 'tap'
import { Actor } from '../../../src/actors/actor.ts'
import type { Pid } from '../../../src/actors/pid.ts'
import { Detector } from '../../../src/master/leadership/detector.ts'
import { DETECTOR_ID } from '../../../src/messages/detector.ts'
import { AgentTasks } from '../../../src/messages/task-details.ts'
import { parseAttributes, parseResources } from '../../../src/resources/parse.ts'
import { FakeMaster } from '../fake-master.ts'
import {
  AGENT,
  AWARE,
  command,
  custom,
  framework,
  MASTER,
  podExecutor,
  type Scene,
  scene,
} from '../world.ts'

const OTHER = '10.0.0.3:5050'
const connection = { total_ping_timeout_seconds: 75 }

const isBack = (s: Scene) =>
  s.world.until(() => s.master.reregistrations.length > 0, 'the agent asks again', 30_000)

t.test('the complete registration and reregistration requests', async t => {
  const domain = { fault_domain: { region: { name: 'r' }, zone: { name: 'z' } } }
  const s = await scene({
    program: ({ argv }) => (argv[2] === 'my-executor' ? {} : undefined),
    options: { domain, machineMark: 'mark', isolation: new Set(['cgroups/cpu']) },
  })
  const { request } = s.master.registrations[0]!
  const agent = {
    hostname: 'agent.example.org',
    port: 5051,
    domain,
    resources: parseResources('cpus:4;mem:4096;disk:10000;ports:[31000-32000]').list(),
    attributes: parseAttributes('rack:r1;level:10'),
  }
  const capabilities = [
    'MULTI_ROLE',
    'HIERARCHICAL_ROLE',
    'RESERVATION_REFINEMENT',
    'RESIZE_VOLUME',
    'AGENT_OPERATION_FEEDBACK',
    'AGENT_DRAINING',
  ]
  const identity = {
    version: '0.1.0',
    agent_capabilities: capabilities.map(type => ({ type })),
    checkpointed_resources: [],
    performs_operations: true,
    origins: [],
    machine: 'mark',
    process: request.process,
  }
  t.ok(request.process)
  t.strictSame(request, { agent, ...identity })

  s.master.run(AWARE, command('t1', 'sleep 1000'), custom('waits'))
  s.master.runGroup(AWARE, podExecutor(), [command('one', 'sleep 1000')])
  await s.reaches('one', 'TASK_RUNNING')
  const gone = framework('F9')
  s.master.run(gone, custom('ends', 'other'))
  await s.world.advance(100)
  s.master.say.tell('shutdown_framework', { framework_id: gone.id })
  s.master.say.tell('ping', { connected: false })
  await isBack(s)
  const { tasks, executor_infos, frameworks, ...again } = s.master.reregistrations[0]!
  t.strictSame(again, {
    agent: { ...agent, id: { value: 'S0' } },
    ...identity,
    registration: 'R0',
    parts: 0,
  })
  t.strictSame(tasks.map(({ task_id, state }) => `${task_id.value} ${state}`).sort(), [
    'one TASK_RUNNING',
    't1 TASK_RUNNING',
    'waits TASK_STAGING',
  ])
  t.strictSame(executor_infos.map(({ executor_id }) => executor_id.value).sort(), ['ex', 'pod'])
  t.strictSame(frameworks, [AWARE])
})

/** An agent and two masters, the first of which leads at the beginning unless `leader` says otherwise. */
async function withTwoMasters(leader = MASTER) {
  const info = (address: string) => ({
    id: address,
    ip: 0,
    port: 5050,
    hostname: address.split(':')[0]!,
    pid: `master@${address}` as Pid,
  })
  const s = await scene({ master: false, options: { masters: [MASTER, OTHER] } })
  const both = [MASTER, OTHER].map(address => {
    const runtime = s.world.start(address)
    const master = new FakeMaster()
    if (leader !== MASTER) master.mode = 'silent'
    runtime.spawn(master, 'master')
    const masters = () => [MASTER, OTHER] as never
    const detector = new Detector({ id: address, leader: info(leader), masters })
    runtime.spawn(detector, DETECTOR_ID)
    return { master, detector }
  })
  const [first, second] = both.map(({ master }) => master) as [FakeMaster, FakeMaster]
  const appoint = (address: string): void => {
    for (const { detector } of both) detector.appoint(info(address))
  }
  return { s, first, second, appoint }
}

t.test('a master answers when another one seems to lead', async () => {
  const { s, first, second, appoint } = await withTwoMasters(OTHER)
  await s.world.until(() => second.registrations.length > 0, 'the second one is asked', 30_000)
  const answer = { agent_id: { value: 'S0' }, connection, registration: 'R0' }
  first.say.tell('registered', answer)
  await s.world.advance(100)
  for (const master of [first, second]) master.mode = 'answer'
  appoint(MASTER)
  await s.world.until(() => first.reregistrations.length > 0, 'it stays with the first one', 30_000)
  s.master = first
  first.run(AWARE, command('t1', 'true'))
  await s.reaches('t1', 'TASK_FINISHED')
})

t.test('the agent follows a new leader', async t => {
  const { s, first, second, appoint } = await withTwoMasters()
  await s.world.until(() => first.registrations.length > 0, 'it is registered', 30_000)
  s.master = first
  first.run(AWARE, command('t1', 'sleep 1000'))
  await s.reaches('t1', 'TASK_RUNNING')
  appoint(OTHER)
  await s.world.until(() => second.reregistrations.length > 0, 'it goes there', 1_000)
  await s.world.advance(1_000)
  const why = 'disconnected from the master; registering again'
  t.match(s.log.records.find(({ message }) => message === why)?.fields, {
    why: 'the leading master has changed',
  })
  first.kill(AWARE, 't1')
  first.say.tell('shutdown', { message: 'die' })
  s.world.crash(MASTER)
  await s.world.advance(60_000)
  t.strictSame([second.reregistrations.length, s.shutdowns], [1, []], 'it has nothing to say')
  s.master = second
  second.kill(AWARE, 't1')
  await s.reaches('t1', 'TASK_KILLED')
})

t.test('answers that are not for this agent, or come late, change nothing', async t => {
  const s = await scene()
  const agent_id = { value: 'S7' }
  s.master.say.tell('registered', { agent_id, connection, registration: 'R8' })
  s.master.say.tell('reregistered', {
    agent_id,
    connection,
    reconciliations: [],
    registration: 'R9',
  })
  await s.world.advance(100)
  s.master.mode = 'silent'
  s.master.say.tell('ping', { connected: false })
  await isBack(s)
  t.match(s.master.reregistrations[0], { agent: { id: { value: 'S0' } }, registration: 'R0' })
  s.master.say.tell('registered', { agent_id: { value: 'S0' }, connection, registration: 'R1' })
  await s.world.advance(20_000)
  t.ok(s.master.reregistrations.length > 1, 'it has told nothing of its tasks yet')
  t.match(s.master.reregistrations.at(-1), { registration: 'R0' })
  s.master.say.tell('reregistered', {
    agent_id: { value: 'S0' },
    connection,
    reconciliations: [],
    registration: 'R2',
  })
  await s.world.advance(100)
  const asked = s.master.reregistrations.length
  await s.world.advance(60_000)
  t.equal(s.master.reregistrations.length, asked)
})

t.test('a terminating agent ignores commands and stops registering', async t => {
  const s = await scene({ program: () => ({ ignoresSigterm: true }) })
  s.master.run(AWARE, command('t1', 'x'))
  await s.reaches('t1', 'TASK_RUNNING')
  const asked = [s.master.registrations.length, s.master.reregistrations.length]
  s.master.say.tell('shutdown', { message: 'die' })
  s.master.run(AWARE, command('t2', 'x'))
  s.master.say.tell('registered', { agent_id: { value: 'S0' }, connection })
  s.master.say.tell('reregistered', { agent_id: { value: 'S0' }, connection, reconciliations: [] })
  s.master.say.tell('ping', { connected: false, registration: 'R1' })
  s.master.say.tell('shutdown', { message: 'once more' })
  await s.world.advance(2_000)
  t.equal(s.processes.launched.length, 1)
  await s.world.advance(10_000)
  t.strictSame(s.shutdowns, ['die'])
  t.strictSame([s.master.registrations.length, s.master.reregistrations.length], asked)
  t.strictSame(s.master.states('t2'), [])
})

t.test('a master is considered lost after the timeout that it announced', async t => {
  const s = await scene()
  s.master.pings = false
  s.master.say.tell('reregistered', {
    agent_id: { value: 'S0' },
    reconciliations: [],
    connection: { total_ping_timeout_seconds: 5 },
  })
  await s.world.advance(4_000)
  s.master.say.tell('ping', { connected: true })
  await s.world.advance(4_900)
  t.equal(s.master.reregistrations.length, 0)
  await s.world.advance(300)
  t.equal(s.master.reregistrations.length, 1)
})

t.test('an agent that finds masters but no leader says so', async t => {
  const s = await scene({ master: false })
  const detector = new Detector({ id: 'M', leader: undefined, masters: () => [MASTER] })
  s.world.start(MASTER).spawn(detector, DETECTOR_ID)
  await s.world.advance(60_000)
  const complaints = s.log.messages('warn').filter(text => text.endsWith('; retrying'))
  t.match(complaints.at(-1), /^no leading master found: /)
})

class Asker extends Actor {
  readonly serves = []
  readonly ask = (task: string) =>
    this.ref(AgentTasks, `slave(1)@${AGENT}` as Pid).ask('command', {
      framework_id: { value: 'F1' },
      task_id: { value: task },
    })
}

t.test('only the master is told the commands of tasks', async t => {
  const s = await scene({ program: () => ({}) })
  s.master.run(AWARE, command('t1', 'x'), custom('waits'))
  await s.reaches('t1', 'TASK_RUNNING')
  const [own, other] = [new Asker(), new Asker()]
  s.world.start(OTHER).spawn(other, 'master')
  const done = async <T>(answer: Promise<T>): Promise<T> => {
    await s.world.advance(100)
    return answer
  }
  t.strictSame(await done(other.ask('t1')), {})
  s.world.crash(MASTER)
  s.world.start(MASTER).spawn(own, 'master')
  const shown = { shell: true, arguments: [], environment: [], uris: [] }
  t.strictSame(await done(own.ask('t1')), { command: { ...shown, value: 'x' } })
  t.strictSame(await done(own.ask('waits')), { command: { ...shown, value: 'my-executor' } })
  t.strictSame(await done(own.ask('none')), {})
})
