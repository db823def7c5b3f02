// The task of a run: its id, command, environment and container.

import t from 'tap'
import type { Offer, TaskStatus } from '../../../src/framework/framework.ts'
import { readConstraints } from '../../../src/jobs/definition/constraint.ts'
import type { Job } from '../../../src/jobs/definition/job.ts'
import { meetsConstraints } from '../../../src/jobs/launch/constraints.ts'
import { Placement } from '../../../src/jobs/launch/place.ts'
import { endReason, reportOf } from '../../../src/jobs/launch/status.ts'
import { taskOf } from '../../../src/jobs/launch/task.ts'
import { JobState } from '../../../src/jobs/runs/state.ts'
import type { Run } from '../../../src/jobs/runs/run.ts'
import { jobOf, runOf, START } from '../fixture.ts'

const ID = `ct:${START}:0:a:`
const task = (json: object, run: Partial<Run> = {}) =>
  taskOf(jobOf(json), runOf(run), { hostname: 'node-1' })

t.test('a task has the command, the files and the variables of its job', async t => {
  const variables = Object.entries({
    MODE: 'full',
    MESOS_TASK_ID: ID,
    mesos_task_id: ID,
    HOST: 'node-1',
    CHRONOS_JOB_NAME: 'a',
    CHRONOS_JOB_OWNER: 'ops',
    CHRONOS_JOB_RUN_TIME: String(START),
    CHRONOS_JOB_RUN_ATTEMPT: '0',
    CHRONOS_RESOURCE_CPU: '0.1',
    CHRONOS_RESOURCE_MEM: '128',
    CHRONOS_RESOURCE_DISK: '256',
  }).map(([name, value]) => ({ name, type: 'VALUE', value }))
  const json = {
    command: 'run',
    owner: 'ops',
    runAsUser: 'ada',
    uris: ['/f'],
    environmentVariables: [{ name: 'MODE', value: 'full' }],
  }
  const common = {
    name: 'ChronosTask:a',
    task_id: { value: ID },
    needs: { cpus: 0.1, mem: 128, disk: 256 },
  }
  const command = {
    shell: true,
    value: 'run',
    user: 'ada',
    environment: { variables },
    uris: [{ value: '/f', executable: false, cache: false, extract: true }],
  }
  t.strictSame(task(json), { ...common, command })
  t.strictSame(task({ ...json, shell: false, executor: '/opt/x', taskInfoData: 'hi' }), {
    ...common,
    executor: {
      executor_id: { value: `executor:${ID}` },
      command: { ...command, value: '/opt/x', arguments: [] },
      needs: {},
    },
    data: 'aGk=',
  })
})

t.test('the id of an executor is no longer than the cluster allows', async t => {
  const { executor } = task({ executor: '/opt/x' }, { arguments: 'x'.repeat(300) })
  t.equal(executor!.executor_id.value.length, 255)
})

t.test("only a command that starts with a file's URL is fetched", async t => {
  for (const scheme of ['http', 'https', 'ftp', 'ftps']) {
    const value = `${scheme}://files/bin/go.sh#top`
    const { command } = task({ command: `${value} -a\n-b`, uris: ['/f'] })
    t.equal(command!.value, './go.sh -a\n-b')
    t.strictSame(command!.uris!.slice(1), [{ value, executable: true, output_file: 'go.sh' }])
  }
  t.equal(task({ command: 'http://files/go' }).command!.value, './go')
  for (const command of ['curl http://files/go', 'http://files', 'hdfs://files/go']) {
    const { value, uris } = task({ command }).command!
    t.strictSame([value, uris], [command, []])
  }
})

t.test('Docker maps ports by itself, and Mesos by its networks', async t => {
  const pairs = [{ key: 'k', value: 'v' }]
  const portMappings = [
    { hostPort: 1, containerPort: 2, protocol: 'udp' },
    { hostPort: 3, containerPort: 4 },
  ]
  const container = {
    image: 'alpine',
    network: 'USER',
    networkName: 'unused',
    forcePullImage: true,
    parameters: pairs,
    networkInfos: [{ name: 'n', labels: pairs, portMappings }, {}],
    volumes: [
      { containerPath: '/a' },
      { containerPath: '/c', external: { name: 'v', provider: 'nfs', options: pairs } },
    ],
  }
  const port_mappings = [
    { host_port: 1, container_port: 2, protocol: 'udp' },
    { host_port: 3, container_port: 4 },
  ]
  const docker_volume = { name: 'v', driver: 'nfs', driver_options: { parameter: pairs } }
  const volumes = [
    { container_path: '/a', mode: 'RW' },
    { container_path: '/c', mode: 'RW', source: { type: 'DOCKER_VOLUME', docker_volume } },
  ]
  const [named, bare] = [{ name: 'n', labels: { labels: pairs } }, { labels: { labels: [] } }]
  t.strictSame(task({ container }).container, {
    type: 'DOCKER',
    volumes,
    network_infos: [named, bare],
    docker: {
      image: 'alpine',
      network: 'USER',
      force_pull_image: true,
      parameters: pairs,
      port_mappings,
    },
  })
  t.strictSame(task({ container: { ...container, type: 'MESOS' } }).container, {
    type: 'MESOS',
    volumes,
    network_infos: [
      { ...named, port_mappings },
      { ...bare, port_mappings: [] },
    ],
    mesos: { image: { type: 'DOCKER', docker: { name: 'alpine' }, cached: false } },
  })
  for (const more of [{ network: 'USER' }, { network: 'BRIDGE', networkName: 'n' }])
    t.notOk('network_infos' in task({ container: { image: 'x', ...more } }).container!)
})

t.test('constraints match attributes of every type, and all must hold', async t => {
  const range = [
    { begin: 1, end: 2 },
    { begin: 5, end: 9 },
  ]
  const attributes: Offer['attributes'] = [
    { name: 'rack', type: 'TEXT', text: { value: 'r1' } },
    { name: 'rack', type: 'TEXT', text: { value: 'r2' } },
    { name: 'set', type: 'SET', set: { item: ['a', 'b'] } },
    { name: 'ranges', type: 'RANGES', ranges: { range } },
    { name: 'no-items', type: 'SET', set: {} },
    { name: 'no-ranges', type: 'RANGES' },
  ]
  const fits = (text: string) =>
    meetsConstraints(
      { hostname: 'h', attributes },
      readConstraints(text.split('; ').map(it => it.split(' '))),
    )
  for (const text of [
    ...['set EQUALS {a,b}', 'ranges EQUALS [1-2,5-9]', 'no-items EQUALS {}', 'no-ranges EQUALS []'],
    'rack LIKE r2; rack EQUALS r1',
  ])
    t.ok(fits(text), text)
  for (const text of [
    'rack UNLIKE r2',
    'rack EQUALS r.',
    'rack EQUALS h',
    'rack LIKE r1; x LIKE .*',
  ])
    t.notOk(fits(text), text)
  t.ok(meetsConstraints({ hostname: 'h' }, readConstraints([['hostname', 'EQUALS', 'h']])))
})

const offerOf = (...amounts: [string, number][]): Offer => ({
  id: { value: 'O1' },
  framework_id: { value: 'F1' },
  agent_id: { value: 'S1' },
  hostname: 'node-1',
  resources: amounts.map(([name, value]) => ({ name, type: 'SCALAR', scalar: { value } })),
})

const placementOf = (jobs: ReadonlyMap<string, Job>, runs: readonly Run[] = []) => {
  const jobState = new JobState(new Map([['jobs', jobs]]))
  for (const run of runs) jobState.setRun(run)
  return new Placement(jobState)
}
const tasksFor = (offer: Offer, ready: readonly Run[], jobs: ReadonlyMap<string, Job>) =>
  placementOf(jobs).place(offer, ready, START).tasks
const roomy = (agent: string, more: Partial<Offer> = {}): Offer => ({
  ...offerOf(['cpus', 1e3], ['mem', 1e6], ['disk', 1e6]),
  agent_id: { value: agent },
  hostname: agent,
  ...more,
})

t.test('an agent gets no job whose container it cannot run, and the reason is shown', async t => {
  const job = jobOf({ container: { image: 'alpine' } })
  const placement = placementOf(new Map([['a', job]]))
  const plain = roomy('S1', { container_support: ['mesos'] })
  const docker = roomy('S2', { container_support: ['docker'] })
  t.equal(placement.whyNoAgent(job), undefined)
  placement.offered([plain, docker], START)
  t.equal(placement.place(plain, [runOf()], START).tasks.length, 0)
  t.equal(placement.place(docker, [runOf()], START).tasks.length, 1)
  t.equal(placement.whyNoAgent(job), undefined)
  t.match(placement.whyNoAgent({ ...job, constraints: [['hostname', 'EQUALS', 'S1']] }), /Docker/)
  placement.removeAgent('S2')
  t.match(placement.whyNoAgent(job), /On S1 it needs Docker/)
})

t.test('a retry waits ten seconds for an agent where its run has not failed', async t => {
  const retry = runOf({ attempt: 1, failures: 1 })
  const failed = runOf({ state: 'failure', agentId: 'S1' })
  const placement = placementOf(new Map([['a', jobOf()]]), [failed, retry])
  const count = (agent: string, ms = 0) =>
    placement.place(roomy(agent), [retry], START + ms).tasks.length
  placement.offered([roomy('S1'), roomy('full', { resources: [] })], START)
  t.equal(count('S1'), 1, 'there is no other agent with enough resources')
  placement.offered([roomy('S2')], START)
  t.strictSame([count('S1'), count('S2'), count('S1', 9_999), count('S1', 10_000)], [0, 1, 0, 1])
})

t.test('runs that are too large do not block others', async t => {
  const offer = offerOf(['cpus', 1], ['cpus', 1], ['mem', 64], ['disk', 32])
  const exact = { cpus: 2, mem: 64, disk: 32 }
  for (const more of [{ cpus: 3 }, { mem: 65 }, { disk: 33 }]) {
    const jobs = new Map([
      ['a', jobOf(exact)],
      ['large', jobOf({ ...exact, ...more, name: 'large' })],
    ])
    const large = Array.from({ length: 200 }, (_, dueMs) => runOf({ job: 'large', dueMs }))
    const tasks = tasksFor(offer, [runOf({ job: 'gone' }), ...large, runOf()], jobs)
    t.strictSame(
      tasks.map(({ task_id }) => task_id.value),
      [ID],
    )
  }
})

t.test('an offer gets two hundred tasks at most', async t => {
  const offer = offerOf(['cpus', 1e3], ['mem', 1e6], ['disk', 1e6])
  const ready = Array.from({ length: 201 }, (_, dueMs) => runOf({ dueMs }))
  const jobs = new Map([['a', jobOf()]])
  t.equal(tasksFor(offer, ready, jobs).length, 200)
  const { resources: _, ...empty } = offer
  t.strictSame(tasksFor(empty, ready, jobs), [])
})

t.test('every task state maps to a report', async t => {
  const task_id = { value: ID }
  const reports: Record<string, TaskStatus['state'][]> = {
    staging: ['TASK_STAGING'],
    running: ['TASK_STARTING', 'TASK_RUNNING', 'TASK_KILLING'],
    success: ['TASK_FINISHED'],
    failure: ['TASK_FAILED', 'TASK_ERROR'],
    dropped: ['TASK_DROPPED'],
    lost: ['TASK_UNREACHABLE', 'TASK_GONE_BY_OPERATOR', 'TASK_LOST', 'TASK_GONE', 'TASK_UNKNOWN'],
  }
  const launched = { state: 'launched' } as const
  for (const [report, states] of Object.entries(reports))
    for (const state of states) t.equal(reportOf({ task_id, state }, launched), report, state)
  const reason = 'REASON_RECONCILIATION'
  t.equal(reportOf({ task_id, state: 'TASK_UNKNOWN', reason }, launched), 'dropped')
  t.equal(reportOf({ task_id, state: 'TASK_LOST', reason }, launched), 'lost')
  t.equal(endReason({ task_id, state: 'TASK_FAILED' }), '')
})
