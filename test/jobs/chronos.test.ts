// The job scheduler against a scripted master: what it stores, and which calls it makes.

import t, { type Test } from 'tap'
import { bodyText } from '../../src/actors/http.ts'
import { parseFlags } from '../../src/base/flags.ts'
import { collectingLogger } from '../../src/base/log.ts'
import type { Change } from '../../src/failover/store.ts'
import type { Offer, TaskStatus } from '../../src/framework/framework.ts'
import { Chronos, type ChronosOptions } from '../../src/jobs/chronos.ts'
import { chronosFlags } from '../../src/jobs/flags.ts'
import { keyOf, type Run, taskIdOf } from '../../src/jobs/runs/run.ts'
import { World } from '../../src/sim/world.ts'
import { offerOf, ScriptedMaster } from '../framework/scripted-master.ts'
import { jobOf, LATER, MINUTE, requestOf, runOf, SECOND, START } from './fixture.ts'

const MASTER = '10.0.0.1:5050'
const RUNNING = runOf({ state: 'running', agentId: 'S1', startedMs: 5 })
const ID = taskIdOf(RUNNING)
const ON_S1 = { task_id: { value: ID }, agent_id: { value: 'S1' } }

interface Setting extends Partial<ChronosOptions> {
  readonly argv?: readonly string[]
  /** Fields of the stored job `a`. */
  readonly job?: object
  readonly runs?: readonly Run[]
  readonly storedId?: string
}

/** A scheduler that has subscribed. Its store takes 100 ms for a commit. */
async function started(t: Test, { argv = [], job, runs = [], storedId, ...more }: Setting = {}) {
  const log = collectingLogger()
  const world = new World({ log })
  t.teardown(() => world.stop())
  const master = new ScriptedMaster()
  world.start(MASTER).spawn(master, 'master')
  const tables = new Map([
    ['jobs', new Map<string, unknown>([['a', jobOf({ schedule: LATER, ...job })]])],
    ['runs', new Map(runs.map(run => [keyOf(run), run]))],
    ['framework', new Map(storedId ? [['id', storedId]] : [])],
  ])
  const commits: (readonly Change[])[] = []
  const commit = (changes: readonly Change[]) => {
    commits.push(changes)
    return new Promise<void>(resolve => void world.clock.delay(100, resolve))
  }
  const parsed = parseFlags(chronosFlags, { argv, env: {}, readFile: () => '' })
  if (!parsed.ok) throw new Error(parsed.errors.join())
  const flags = parsed.values
  const scheduler = new Chronos({ master: MASTER, store: { tables, commit }, flags, ...more })
  const runtime = world.start('10.0.3.1:4400')
  runtime.spawn(scheduler, 'chronos')
  await world.until(() => scheduler.isSubscribed, 'subscribed')
  await world.advance(SECOND)
  const request = async (method: string, path: string, body?: unknown) => {
    const response = runtime.http(requestOf(method, `/chronos/scheduler${path}`, body))
    await world.advance(SECOND)
    return JSON.parse(bodyText(await response) || 'null') as unknown
  }
  /** Sends a status update. Returns the runs that are stored as a result. */
  const sendStatus = async (state: TaskStatus['state'], status: Partial<TaskStatus> = {}) => {
    commits.length = 0
    master.status({ ...ON_S1, state, ...status })
    await world.advance(SECOND)
    return commits.flat().flatMap(({ table, value }) => (table === 'runs' && value ? [value] : []))
  }
  return { world, master, scheduler, commits, log, request, sendStatus }
}

/** An offer with room for `count` runs of a job with the default resources. */
function roomFor(count: number, id: string, agent: string): Offer {
  const offer = offerOf(id, agent, 8, count * 128)
  return {
    ...offer,
    resources: [
      ...offer.resources!,
      { ...offer.resources![1]!, name: 'disk', scalar: { value: 1e4 } },
    ],
  }
}

const launched = (master: ScriptedMaster) =>
  master
    .of('ACCEPT')
    .flatMap(({ accept }) => accept.operations ?? [])
    .flatMap(operation => (operation.type === 'LAUNCH' ? (operation.launch.task_infos ?? []) : []))
    .map(({ task_id, agent_id }) => `${agent_id.value} ${task_id.value}`)

t.test('the framework info follows the flags, and the id is stored once', async t => {
  const plain = await started(t)
  const info = plain.master.of('SUBSCRIBE')[0]!.subscribe.framework_info
  t.match(info, { name: 'chronos', user: 'root', checkpoint: true, failover_timeout: 604_800 })
  t.strictSame(info.roles, ['*'])
  t.ok(info.capabilities!.some(({ type }) => type === 'PARTITION_AWARE'))
  for (const name of ['id', 'principal', 'webui_url']) t.notOk(name in info, name)
  t.strictSame(plain.commits, [[{ table: 'framework', key: 'id', value: 'F1' }]])

  const argv = ['--mesos_authentication_principal=ada', '--mesos_role=batch']
  const again = await started(t, {
    argv,
    storedId: 'F1',
    url: 'http://jobs/',
    hostname: 'jobs.example',
    address: 'jobs:80',
  })
  t.match(again.master.of('SUBSCRIBE')[0]!.subscribe.framework_info, {
    id: { value: 'F1' },
    principal: 'ada',
    roles: ['batch'],
    webui_url: 'http://jobs/',
    hostname: 'jobs.example',
  })
  t.strictSame(again.commits, [])
  t.strictSame(await again.request('GET', '/leader'), { leader: 'jobs:80' })

  const given = await started(t, { storedId: 'F0', frameworkId: 'F1' })
  t.equal(given.master.of('SUBSCRIBE')[0]!.framework_id!.value, 'F1')
})

t.test('the stored id is deleted only if the master has removed the framework', async t => {
  for (const [message, commits] of [
    ['Framework has been removed', [[{ table: 'framework', key: 'id' }]]],
    ["Roles { removed } are not present in the master's --roles", []],
    ['Framework failed over', []],
  ] as const) {
    const bed = await started(t, { storedId: 'F1' })
    bed.master.say({ type: 'ERROR', error: { message } })
    await bed.world.advance(SECOND)
    t.strictSame(bed.commits, commits)
  }
})

t.test('jobs get their defaults from the flags', async t => {
  const argv = ['--task_epsilon=90', '--mesos_task_cpu=2', '--mesos_task_mem=3', '--user=ada']
  const { request } = await started(t, { argv: [...argv, '--mesos_task_disk=4'] })
  await request('POST', '/iso8601', { name: 'b' })
  const defaults = { epsilon: /^PT90S$/, cpus: 2, mem: 3, disk: 4, runAsUser: 'ada' }
  t.match(await request('GET', '/job/b'), defaults)
})

t.test('tasks without a status are reconciled often, and the others rarely', async t => {
  const other = runOf({ dueMs: 1, state: 'launched' })
  const unreported = { ...RUNNING, dueMs: 2, isUnreported: true } as const
  const runs = [RUNNING, other, unreported, runOf({ dueMs: 3 })]
  const { master, world, sendStatus } = await started(t, { runs, job: { concurrent: true } })
  const OTHER = { task_id: { value: taskIdOf(other) } }
  const reconciliations = async (ms: number) => {
    await world.advance(ms)
    const asked = master.of('RECONCILE').map(({ reconcile }) => reconcile.tasks)
    master.calls.length = 0
    return asked
  }
  t.strictSame(await reconciliations(0), [[], [OTHER, ON_S1]])
  await sendStatus('TASK_RUNNING')
  t.strictSame(await reconciliations(15 * SECOND), [[], [OTHER]])
  t.strictSame(await reconciliations(15 * SECOND), [[], [OTHER]])
  await sendStatus('TASK_STAGING', OTHER)
  t.strictSame(await reconciliations(15 * SECOND), [[], [OTHER, ON_S1]])
  t.strictSame(await reconciliations(9 * MINUTE), [])
  t.strictSame(await reconciliations(MINUTE), [[], [OTHER, ON_S1]])
})

t.test(
  'reconciliation is repeated with a new master, after its agents have re-registered',
  async t => {
    const { master, world } = await started(t)
    t.equal(master.of('RECONCILE').length, 1)
    await world.advance(5 * MINUTE)
    t.equal(master.of('RECONCILE').length, 2)
  },
)

t.test('offers are revived once for each new run, and suppressed when none is queued', async t => {
  const { master, world, request } = await started(t, { argv: ['--decline_offer_duration=2500'] })
  const calls = async () => {
    await world.advance(2 * MINUTE)
    return master.calls.splice(0).flatMap(({ type }) => (type === 'RECONCILE' ? [] : type))
  }
  t.strictSame(await calls(), ['SUBSCRIBE'])
  await request('PUT', '/job/a')
  t.strictSame(await calls(), ['REVIVE'])
  await request('POST', '/iso8601', { name: 'b' })
  t.strictSame(await calls(), ['REVIVE'])
  master.offer(offerOf('O1', 'S1', 0.01, 1))
  await world.advance(SECOND)
  t.strictSame(master.of('DECLINE')[0]!.decline.filters, { refuse_seconds: 2.5 })
  t.strictSame(await calls(), ['DECLINE'])
  master.offer(roomFor(2, 'O2', 'S1'))
  t.strictSame(await calls(), ['ACCEPT', 'SUPPRESS'])
})

t.test('each run is placed once, and stored before its task is launched', async t => {
  const runs = [1, 2, 3].map(dueMs => runOf({ dueMs, cause: 'manual' }))
  const { master, world, commits } = await started(t, { runs, storedId: 'F1' })
  t.equal(master.of('REVIVE').length, 1)
  master.offer(roomFor(1, 'O1', 'S1'), roomFor(5, 'O2', 'S2'), roomFor(5, 'O3', 'S3'))
  await world.until(() => commits.length > 0, 'a commit')
  await world.advance(90)
  t.strictSame(launched(master), [])
  t.strictSame(
    commits.flat().map(({ value }) => value),
    ['S1', 'S2', 'S2'].map((agentId, i) => ({
      ...runs[i],
      state: 'launched',
      agentId,
      host: `${agentId}.example`,
    })),
  )
  await world.advance(SECOND)
  t.strictSame(launched(master), ['S1 ct:1:0:a:', 'S2 ct:2:0:a:', 'S2 ct:3:0:a:'])
})

t.test('a task that is killed or deleted during the commit is not launched', async t => {
  for (const path of ['/task/kill/a', '/job/a']) {
    const { master, world, commits, request } = await started(t, {
      runs: [runOf()],
      storedId: 'F1',
    })
    master.offer(roomFor(1, 'O1', 'S1'))
    await world.until(() => commits.length > 0, 'a commit')
    await request('DELETE', path)
    t.strictSame(launched(master), [], path)
    t.strictSame(master.of('KILL')[0]!.kill, ON_S1)
  }
})

t.test('the start of a task is stored once, and its end with the reason', async t => {
  const run = runOf({ state: 'launched', agentId: 'S1' })
  const { sendStatus, master, world } = await started(t, { runs: [run] })
  t.strictSame(await sendStatus('TASK_STAGING'), [])
  const beforeMs = Math.floor(world.clock.wall())
  const [running] = (await sendStatus('TASK_STARTING')) as Run[]
  t.equal(running!.state, 'running')
  t.ok(running!.startedMs! >= beforeMs && running!.startedMs! < beforeMs + SECOND)
  t.strictSame(await sendStatus('TASK_RUNNING'), [])
  t.match(await sendStatus('TASK_FINISHED', { message: 'well' }), [
    { state: 'success', message: 'well' },
  ])
  t.strictSame(await sendStatus('TASK_FAILED'), [], 'a run ends once')
  t.strictSame(master.of('KILL'), [])
})

t.test('a running task is killed if its run is unknown, has ended or is to be killed', async t => {
  const over = { ...RUNNING, state: 'failure' } as const
  for (const runs of [[], [over], [{ ...RUNNING, isUnwanted: true as const }]]) {
    const { sendStatus, master } = await started(t, { runs })
    for (const state of ['TASK_STAGING', 'TASK_RUNNING'] as const)
      t.strictSame(await sendStatus(state), [])
    const stored = await sendStatus('TASK_KILLED')
    t.equal(stored.length, runs[0]?.state === 'running' ? 1 : 0)
    t.strictSame(
      master.of('KILL').map(({ kill }) => kill),
      [ON_S1, ON_S1],
    )
  }
})

t.test('a lost run resumes only when its task reappears', async t => {
  const { startedMs: _, ...rest } = RUNNING
  for (const run of [RUNNING, rest]) {
    const lost = { ...run, state: 'failure', isLost: true } as const
    const { sendStatus, master } = await started(t, { runs: [lost] })
    t.strictSame(await sendStatus('TASK_UNREACHABLE'), [])
    t.strictSame(await sendStatus('TASK_DROPPED'), [])
    const [found] = (await sendStatus('TASK_RUNNING')) as Run[]
    t.equal(found!.state, 'running')
    t.ok(run === RUNNING ? found!.startedMs === 5 : found!.startedMs! > START)
    t.strictSame(master.of('KILL'), [])
  }
})

t.test('an async job ignores status updates after its command has succeeded', async t => {
  const { sendStatus } = await started(t, { runs: [RUNNING], job: { async: true } })
  t.strictSame(await sendStatus('TASK_FINISHED'), [{ ...RUNNING, isUnreported: true }])
  t.strictSame(await sendStatus('TASK_UNKNOWN'), [])
  const failing = await started(t, { runs: [RUNNING], job: { async: true } })
  t.match(await failing.sendStatus('TASK_FAILED'), [{ state: 'failure' }, { state: 'queued' }])
})

t.test('offers are revived when the retry delay has passed', async t => {
  const { sendStatus, master, world } = await started(t, {
    runs: [RUNNING],
    argv: ['--failure_retry=5000'],
  })
  await sendStatus('TASK_FAILED')
  await world.advance(3 * SECOND)
  t.equal(master.of('REVIVE').length, 0)
  await world.advance(2 * SECOND)
  t.equal(master.of('REVIVE').length, 1)
})

t.test('twenty ended runs are retained, or --job_history_limit if that is more', async t => {
  const old = Array.from({ length: 30 }, (_, dueMs) => runOf({ dueMs, state: 'success' }))
  for (const [limit, kept] of [
    [5, 20],
    [25, 25],
  ]) {
    const argv = [`--job_history_limit=${limit}`]
    const { sendStatus, request } = await started(t, { runs: [...old, RUNNING], argv })
    await sendStatus('TASK_FINISHED')
    t.equal(((await request('GET', '/job/history/a')) as unknown[]).length, kept)
  }
})

t.test('all job events are logged, and only some are sent to owners', async t => {
  const subjects: string[] = []
  const { request, sendStatus, world, log } = await started(t, {
    runs: [RUNNING],
    job: { retries: 0 },
    argv: ['--cluster_name=berlin'],
    senders: [({ subject }) => Promise.reject(new Error(String(subjects.push(subject))))],
  })
  await sendStatus('TASK_FAILED', { message: 'why' })
  await request('POST', '/iso8601', { name: 'b', schedule: 'R3//PT1S' })
  await request('POST', '/iso8601', { name: 'c', schedule: 'R2//PT1S', overlap: 'skip' })
  await world.advance(5 * SECOND)
  await request('DELETE', '/job/a')
  t.strictSame(subjects, ["[berlin] job 'a' failed", "[berlin] job 'a' deleted"])
  const lines = log.records.flatMap(({ level, message, fields }) =>
    'job' in fields ? `${level} ${String(fields['job'])}: ${message}` : [],
  )
  const unsent = "warn a: failed to send a notice to the job's owners"
  t.strictSame(lines.toSorted(), [
    ...['info a: job deleted', 'info b: job merged'],
    ...[unsent, unsent, 'warn a: job failed', 'warn c: job skipped'],
  ])
})
