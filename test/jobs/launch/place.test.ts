// Tasks of jobs, and the agents that get them.

import t from 'tap'
import { readConstraints } from '../../../src/jobs/definition/constraint.ts'
import { readJob } from '../../../src/jobs/definition/read-job.ts'
import { meetsConstraints } from '../../../src/jobs/launch/constraints.ts'
import { endReason, reportOf } from '../../../src/jobs/launch/status.ts'
import { taskOf } from '../../../src/jobs/launch/task.ts'
import { type Run, runOfTask, taskIdOf } from '../../../src/jobs/runs/run.ts'
import { TestBed } from '../test-bed.ts'

const DEFAULTS = { epsilon: 'PT60S', cpus: 0.1, mem: 128, disk: 256, user: 'root' }
const RUN: Run = {
  job: 'a.b-c',
  dueMs: 1_700_000_000_000,
  attempt: 2,
  cause: 'manual',
  state: 'queued',
  roots: {},
  failures: 0,
  drops: 0,
}

const task = (json: object, run: Partial<Run> = {}) =>
  taskOf(
    readJob({ name: RUN.job, ...json }, DEFAULTS, 0),
    { ...RUN, ...run },
    { hostname: 'node-1' },
  )

t.test("a task id has Chronos' format, and at most 255 characters", t => {
  t.equal(taskIdOf(RUN), 'ct:1700000000000:2:a.b-c:')
  const id = taskIdOf({ ...RUN, arguments: '--day=1 /tmp/x'.repeat(30) })
  t.match(id, /^ct:1700000000000:2:a.b-c:--day=1__tmp_x--day/)
  t.equal(id.length, 255)
  t.same(runOfTask(id), { key: '1700000000000:2:a.b-c', job: 'a.b-c' })
  t.equal(runOfTask('other.1'), undefined)
  t.end()
})

t.test('the command includes the arguments of the job and of the run', t => {
  const command = (json: object, text?: string) =>
    task(json, text === undefined ? {} : { arguments: text }).command
  t.match(command({ command: 'run', arguments: ['-a', 'b'] }, 'now'), {
    shell: true,
    value: 'run -a b now',
    user: 'root',
  })
  const program = { shell: false, command: '/bin/run', arguments: ['run', 'a b'] }
  t.match(command(program, 'c  d'), {
    shell: false,
    value: '/bin/run',
    arguments: ['run', 'a b', 'c', 'd'],
  })
  t.same(command(program)?.arguments, ['run', 'a b'])
  t.match(command({ command: 'https://files/bin/run.sh?x=1 -a' }), {
    value: './run.sh -a',
    uris: [{ value: 'https://files/bin/run.sh?x=1', executable: true, output_file: 'run.sh' }],
  })
  t.match(command({ command: 'httpd -f' }), { value: 'httpd -f', uris: [] })
  t.end()
})

t.test("a job cannot override the scheduler's environment variables", t => {
  const environmentVariables = [
    { name: 'CHRONOS_JOB_NAME', value: 'other' },
    { name: 'MODE', value: 'full' },
  ]
  const { variables = [] } = task({ environmentVariables }).command!.environment!
  const values = Object.fromEntries(variables.map(({ name, value }) => [name, value]))
  t.match(values, {
    MODE: 'full',
    HOST: 'node-1',
    CHRONOS_JOB_NAME: 'a.b-c',
    CHRONOS_JOB_RUN_TIME: '1700000000000',
    CHRONOS_JOB_RUN_ATTEMPT: '2',
    CHRONOS_RESOURCE_MEM: '128',
  })
  t.end()
})

t.test('a task has the container or custom executor of its job', t => {
  const volumes = [
    { containerPath: '/a', hostPath: '/b', mode: 'RO' },
    {
      containerPath: '/c',
      external: { name: 'v', provider: 'nfs', options: [{ key: 'k', value: '1' }] },
    },
  ]
  const container = { image: 'alpine', network: 'USER', networkName: 'net', volumes }
  t.match(task({ container }).container, {
    type: 'DOCKER',
    docker: { image: 'alpine', network: 'USER', force_pull_image: false },
    network_infos: [{ name: 'net' }],
    volumes: [
      { container_path: '/a', host_path: '/b', mode: 'RO' },
      { source: { docker_volume: { name: 'v', driver: 'nfs' } } },
    ],
  })
  t.match(task({ container: { ...container, type: 'mesos' } }).container, {
    type: 'MESOS',
    mesos: { image: { docker: { name: 'alpine' }, cached: true } },
  })
  const own = task({
    executor: '/opt/run',
    executorFlags: '-v',
    command: 'x',
    maxCompletionTime: 5,
  })
  t.match(own, {
    executor: { command: { value: '/opt/run' } },
    max_completion_time: { nanoseconds: 5e9 },
  })
  t.equal(Buffer.from(own.data!, 'base64').toString(), '-v|x')
  t.notOk(own.command)
  t.end()
})

t.test('EQUALS, LIKE and UNLIKE match attributes and the host name', t => {
  const rack = { name: 'rack', type: 'TEXT' as const, text: { value: 'r12' } }
  const disks = { name: 'disks', type: 'SCALAR' as const, scalar: { value: 4 } }
  const place = { hostname: 'node-1', attributes: [rack, disks] }
  const fits = (...row: string[]) => meetsConstraints(place, readConstraints([row]))
  t.ok(fits('rack', 'EQUALS', 'r12'))
  t.notOk(fits('rack', 'EQUALS', 'r1'))
  t.ok(fits('rack', 'LIKE', 'r1[23]'))
  t.notOk(fits('rack', 'LIKE', 'r1'))
  t.ok(fits('rack', 'UNLIKE', 'r1'))
  t.notOk(fits('zone', 'UNLIKE', 'x'))
  t.ok(fits('hostname', 'LIKE', 'node-.*'))
  t.ok(fits('disks', 'EQUALS', '4'))
  t.ok(fits('rack', 'MAX_PER', '1'))
  t.end()
})

t.test('the reason of a status refines its meaning for the run', t => {
  const task_id = { value: 'x' }
  const launched = { state: 'launched' } as const
  const running = { state: 'running' } as const
  const unknown = { task_id, state: 'TASK_GONE', reason: 'REASON_RECONCILIATION' } as const
  t.equal(reportOf(unknown, launched), 'dropped')
  t.equal(reportOf(unknown, running), 'lost')
  t.equal(reportOf({ task_id, state: 'TASK_LOST' }, launched), 'lost')
  t.equal(reportOf({ task_id, state: 'TASK_KILLED' }, running), 'killed')
  const late = { task_id, state: 'TASK_FAILED', message: 'Killed' } as const
  t.equal(endReason(late), 'Killed')
  t.match(endReason({ ...late, reason: 'REASON_MAX_COMPLETION_TIME_REACHED' }), /maxCompletionTime/)
  const drained = { task_id, state: 'TASK_KILLED', reason: 'REASON_AGENT_DRAINING' } as const
  t.equal(reportOf(drained, running), 'lost')
  t.equal(endReason({ ...drained, message: 'x' }), 'Killed because its agent was drained: x')
  t.end()
})

t.test('high-priority jobs go first, and jobs that fit nowhere block no others', async t => {
  const bed = new TestBed({ program: () => ({ durationMs: 30_000 }) })
  await bed.advance(5_000)
  await bed.post({ name: 'nowhere', command: 'x', constraints: [['rack', 'EQUALS', 'r1']] })
  await bed.post({ name: 'huge', command: 'x', cpus: 64 })
  await bed.post({ name: 'first', command: 'x', cpus: 4 })
  await bed.advance(10_000)
  await bed.post({ name: 'normal', command: 'x', cpus: 4 })
  await bed.post({ name: 'urgent', command: 'x', cpus: 4, highPriority: true })
  await bed.advance(5 * 60_000)
  t.same(
    bed.starts.map(({ job }) => job),
    ['first', 'urgent', 'normal'],
  )
  t.match(await bed.summary(), [
    { name: 'nowhere', state: 'queued', reason: /constraints rack EQUALS r1/ },
    { name: 'huge', reason: /No offer has 64 CPUs/ },
  ])
  await bed.stop()
})
