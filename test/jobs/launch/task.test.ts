// The task of a run: its id, command, environment and container.

import t from 'tap'
import { readJob } from '../../../src/jobs/definition/read-job.ts'
import { taskOf } from '../../../src/jobs/launch/task.ts'
import type { Run } from '../../../src/jobs/runs/run.ts'
import { jobOf, runOf, START } from '../fixture.ts'

const DEFAULTS = { epsilon: 'PT60S', cpus: 0.1, mem: 128, disk: 256, user: 'root' }

const ID = `ct:${START}:0:a:`

const task = (json: object, run: Partial<Run> = {}) =>
  taskOf(jobOf(json), runOf(run), { hostname: 'node-1' })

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

const manualTask = (json: object, run: Partial<Run> = {}) =>
  taskOf(
    readJob({ name: RUN.job, ...json }, DEFAULTS, 0),
    { ...RUN, ...run },
    { hostname: 'node-1' },
  )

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

t.test('the command includes the arguments of the job and of the run', t => {
  const command = (json: object, text?: string) =>
    manualTask(json, text === undefined ? {} : { arguments: text }).command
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
  const { variables = [] } = manualTask({ environmentVariables }).command!.environment!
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
  t.match(manualTask({ container }).container, {
    type: 'DOCKER',
    docker: { image: 'alpine', network: 'USER', force_pull_image: false },
    network_infos: [{ name: 'net' }],
    volumes: [
      { container_path: '/a', host_path: '/b', mode: 'RO' },
      { source: { docker_volume: { name: 'v', driver: 'nfs' } } },
    ],
  })
  t.match(manualTask({ container: { ...container, type: 'mesos' } }).container, {
    type: 'MESOS',
    mesos: { image: { docker: { name: 'alpine' }, cached: true } },
  })
  const own = manualTask({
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
