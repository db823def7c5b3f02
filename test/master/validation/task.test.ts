import t from 'tap'
import { type TaskContext, validateTask, sameJson } from '../../../src/master/validation/task.ts'
import type { TaskInfo } from '../../../src/messages/task.ts'
import { parseResources } from '../../../src/resources/parse.ts'
import { Resources } from '../../../src/resources/resources.ts'
import { validateId } from '../../../src/master/validation/framework.ts'
import { overlap } from '../../../src/master/validation/resources.ts'

const list = (text: string) => [...parseResources(text).list()]
const setting = (more: Partial<TaskContext> = {}): TaskContext => ({
  frameworkId: 'F',
  agentId: 'S0',
  role: 'r',
  available: parseResources('cpus:4;mem:1000;gpus:2'),
  isLent: () => false,
  task: () => undefined,
  executor: () => undefined,
  ...more,
})
const task = (more: object = {}): TaskInfo => ({
  name: 't',
  task_id: { value: 't' },
  agent_id: { value: 'S0' },
  command: { value: 'true' },
  resources: list('cpus:1;mem:100'),
  ...more,
})
const own = (more: object = {}) => ({
  command: undefined,
  executor: {
    executor_id: { value: 'e' },
    command: { value: './e' },
    resources: list('cpus:1'),
    ...more,
  },
})
const error = (info: object, more?: Partial<TaskContext>): string | undefined => {
  const checked = validateTask(task(info), setting(more))
  return checked.ok ? undefined : checked.error
}
const nanoseconds = (n: number) => ({ nanoseconds: n })
const allocated = (role: string, text: string) =>
  list(text).map(resource => ({ ...resource, allocation_info: { role } }))
const disk = (info: object) => list('disk:1').map(resource => ({ ...resource, disk: info }))
const revocable = (text: string) => list(text).map(resource => ({ ...resource, revocable: {} }))

t.test('a valid task reports the resources that it needs', async t => {
  const simple = validateTask(task(), setting())
  t.ok(simple.ok && simple.needs.total.equals(parseResources('cpus:1;mem:100')))
  const first = validateTask(task(own()), setting())
  t.ok(first.ok && first.needs.total.equals(parseResources('cpus:2;mem:100')))
  t.match(first, { needs: { newExecutor: { info: { framework_id: { value: 'F' } } } } })
  const known = { ...own().executor, framework_id: { value: 'F' } }
  const second = validateTask(task(own()), setting({ executor: () => known }))
  t.ok(second.ok && second.needs.newExecutor === undefined)
  t.ok(second.ok && second.needs.total.equals(parseResources('cpus:1;mem:100')))
  const all = validateTask(task({ resources: list('cpus:4;mem:1000;gpus:2') }), setting())
  t.ok(all.ok)
})

t.test('the size of a TaskInfo is limited', async t => {
  t.match(
    error({ data: 'A'.repeat(6 << 20) }),
    /^TaskInfo is \d+ bytes when encoded, and the limit is 4MB/,
  )
})

t.test('invalid tasks are rejected with the reason', async t => {
  const cases: [string, object, string | RegExp | undefined][] = [
    ['empty id', { task_id: { value: '' } }, 'ID must not be empty'],
    ['bad id', { task_id: { value: '..' } }, "'..' is disallowed"],
    [
      'agent',
      { agent_id: { value: 'S1' } },
      'Task uses invalid agent S1 while agent S0 is expected',
    ],
    [
      'neither',
      { command: undefined },
      'Task should have at least one (but not both) of CommandInfo or ExecutorInfo present',
    ],
    [
      'both',
      { executor: own().executor },
      'Task should have at least one (but not both) of CommandInfo or ExecutorInfo present',
    ],
    [
      'grace',
      { kill_policy: { grace_period: nanoseconds(-1) } },
      "Task's 'kill_policy.grace_period' must be non-negative",
    ],
    [
      'delay',
      { kill_policy: { shutdown_delay: nanoseconds(-1) } },
      "Task's 'kill_policy.shutdown_delay' must be non-negative",
    ],
    [
      'completion',
      { max_completion_time: nanoseconds(-1) },
      "Task's `max_completion_time` must be non-negative",
    ],
    ['no resources', { resources: [] }, 'Task uses no resources'],
    [
      'zero cpus',
      { resources: [...list('mem:32'), { name: 'cpus', type: 'SCALAR', scalar: { value: 0 } }] },
      undefined,
    ],
    [
      'negative',
      { resources: [{ name: 'cpus', type: 'SCALAR', scalar: { value: -1 } }] },
      "Resource 'cpus:-1' is invalid: Invalid scalar resource: value <= 0",
    ],
    [
      'half a gpu',
      { resources: [{ name: 'gpus', type: 'SCALAR', scalar: { value: 0.5 } }] },
      "Task uses invalid resources: Invalid 'gpus' resource: The 'gpus' resource must be an unsigned integer",
    ],
    [
      'other role',
      { resources: allocated('x', 'cpus:1') },
      /^Total resources cpus\(allocated: x\):1 required by task and its executor is more than available/,
    ],
    [
      'two roles',
      { resources: [...list('cpus:1'), ...allocated('x', 'mem:1')] },
      "Invalid task resources: The resources have multiple allocation roles ('x' and 'r') but only one allocation role is allowed",
    ],
    [
      'a volume of its own',
      { resources: disk({ volume: { mode: 'RW', container_path: 'x' } }) },
      'Task uses invalid resources: Invalid DiskInfo: Non-persistent volume not supported',
    ],
    [
      'a persistent volume that nobody reserved',
      { resources: disk({ persistence: { id: 'v' } }) },
      /Invalid DiskInfo: Persistent volumes cannot be created from unreserved resources$/,
    ],
    [
      'ports that its executor has, too',
      {
        ...own({ resources: list('ports:[31000-31005]') }),
        resources: list('cpus:1;ports:[31005-31006]'),
      },
      /^There are overlapping resources in the task resources /,
    ],
    [
      'revocable',
      { resources: [...list('cpus:1'), ...revocable('cpus:1')] },
      "Task mixes revocable and non-revocable resources: Cannot use both revocable and non-revocable 'cpus' at the same time",
    ],
    [
      'too much',
      { resources: list('cpus:5') },
      'Total resources cpus(allocated: r):5 required by task and its executor is more than available cpus(allocated: r):4; mem(allocated: r):1000; gpus(allocated: r):2',
    ],
    [
      'too much with executor',
      { ...own({ resources: list('cpus:3.5') }) },
      /^Total resources cpus\(allocated: r\):4.5;/,
    ],
    [
      'limits',
      { limits: { cpus: { value: 2 }, mem: { value: Number.POSITIVE_INFINITY } } },
      undefined,
    ],
    [
      'limit of disk',
      { limits: { disk: { value: 2 } } },
      "Only cpus and mem may be included in a task's resource limits",
    ],
    [
      'low cpu limit',
      { limits: { cpus: { value: 0.5 } } },
      'The cpu limit must be greater than or equal to the cpu request',
    ],
    [
      'low mem limit',
      { limits: { mem: { value: 99 } } },
      'The memory limit must be greater than or equal to the memory request',
    ],
    [
      'limit alone',
      { resources: list('mem:1'), limits: { cpus: { value: 1 } } },
      'When a CPU limit is specified, a CPU request must also be specified',
    ],
    [
      'mem limit alone',
      { resources: list('cpus:1'), limits: { mem: { value: 1 } } },
      'When a memory limit is specified, a memory request must also be specified',
    ],
    [
      'cgroups',
      { container: { type: 'MESOS', linux_info: { share_cgroups: false } } },
      "Only tasks in a task group may have 'share_cgroups' set to 'false'",
    ],
    [
      'container',
      { container: { type: 'DOCKER' } },
      "Task's `ContainerInfo` is invalid: DockerInfo 'docker' is not set for DOCKER typed ContainerInfo",
    ],
    [
      'docker name',
      {
        container: {
          type: 'DOCKER',
          docker: { image: 'i', parameters: [{ key: 'name', value: 'x' }] },
        },
      },
      "Task's `ContainerInfo` is invalid: Parameter in DockerInfo must not be 'name'",
    ],
    [
      'volume',
      { container: { type: 'MESOS', volumes: [{ mode: 'RW', container_path: 'x' }] } },
      "Task's `ContainerInfo` is invalid: Invalid volume: Only one of them should be set: 'host_path', 'image' and 'source'",
    ],
    [
      'environment',
      { command: { value: 'x', environment: { variables: [{ name: 'A' }] } } },
      "Task's `CommandInfo` is invalid: Environment variable 'A' of type 'VALUE' must have a value set",
    ],
    [
      'secret',
      {
        command: {
          value: 'x',
          environment: { variables: [{ name: 'A', type: 'SECRET', value: 'x', secret: {} }] },
        },
      },
      "Task's `CommandInfo` is invalid: Environment variable 'A' of type 'SECRET' must not have a value set",
    ],
    [
      'no secret',
      { command: { value: 'x', environment: { variables: [{ name: 'A', type: 'SECRET' }] } } },
      /must have a secret set$/,
    ],
    [
      'secret that is none',
      {
        command: {
          value: 'x',
          environment: {
            variables: [{ name: 'A', type: 'SECRET', secret: { type: 'REFERENCE' } }],
          },
        },
      },
      /'A' specifies an invalid secret: Secret of type REFERENCE must have the 'reference' field set$/,
    ],
    [
      'volume of nothing',
      {
        container: {
          type: 'MESOS',
          volumes: [{ mode: 'RW', container_path: 'x', source: { type: 'HOST_PATH' } }],
        },
      },
      /Invalid volume: 'source.host_path' is not set for HOST_PATH volume$/,
    ],
    ['disk of nothing', { resources: disk({}) }, /Invalid DiskInfo: DiskInfo is set but empty$/],
    [
      'revocable volume',
      { resources: disk({ persistence: { id: 'v' } }).map(it => ({ ...it, revocable: {} })) },
      /Persistent volumes cannot be created from revocable resources$/,
    ],
    [
      'second variable',
      {
        command: {
          value: 'x',
          environment: { variables: [{ name: 'A', value: '1' }, { name: 'B' }] },
        },
      },
      /variable 'B' of type 'VALUE' must have a value set$/,
    ],
    [
      'other parameter',
      {
        container: {
          type: 'DOCKER',
          docker: { image: 'i', parameters: [{ key: 'cap-add', value: 'x' }] },
        },
      },
      undefined,
    ],
    [
      'second parameter',
      {
        container: {
          type: 'DOCKER',
          docker: {
            image: 'i',
            parameters: [
              { key: 'cap-add', value: 'x' },
              { key: 'name', value: 'x' },
            ],
          },
        },
      },
      /Parameter in DockerInfo must not be 'name'$/,
    ],
    [
      'secret value',
      {
        command: {
          value: 'x',
          environment: { variables: [{ name: 'A', value: 'x', secret: {} }] },
        },
      },
      /must not have a secret set$/,
    ],
  ]
  for (const [name, info, expected] of cases) t.match(error(info), expected, name)
})

t.test('a secret must have exactly the field of its type', async t => {
  const secret = (of: object) => {
    const variables = [{ name: 'A', type: 'SECRET', secret: of }]
    return error({ command: { value: 'x', environment: { variables } } })
  }
  const [reference, value] = [{ name: 'vault' }, { data: 'eA==' }]
  t.equal(secret({ type: 'REFERENCE', reference }), undefined)
  t.equal(secret({ type: 'VALUE', value }), undefined)
  t.match(secret({ type: 'REFERENCE', reference, value }), /'vault' .* not have the 'value' field/)
  t.match(secret({ type: 'VALUE' }), /VALUE must have the 'value' field set$/)
  t.match(secret({ type: 'VALUE', reference, value }), /must not have the 'reference' field set$/)
})

t.test('a volume must have exactly one valid source', async t => {
  const volumes = (...all: object[]) =>
    error({
      container: {
        type: 'MESOS',
        volumes: all.map(it => ({ mode: 'RW', container_path: 'x', ...it })),
      },
    })
  const host = { host_path: '/x' }
  t.equal(volumes(host, { image: { type: 'DOCKER' } }), undefined)
  t.match(volumes(host, {}), /Only one of them should be set/, 'the second one has none')
  t.match(volumes({ ...host, image: { type: 'DOCKER' } }), /Only one of them should be set/)
  t.match(volumes({ source: {} }), /'source.type' is unknown$/)
  for (const [type, field] of [
    ['DOCKER_VOLUME', 'docker_volume'],
    ['HOST_PATH', 'host_path'],
    ['SANDBOX_PATH', 'sandbox_path'],
    ['SECRET', 'secret'],
  ] as const) {
    t.match(volumes({ source: { type } }), new RegExp(`'source.${field}' is not set for ${type} v`))
    t.equal(volumes({ source: { type, [field]: {} } }), undefined, type)
  }
  const csi = (csi_volume?: object) => volumes({ source: { type: 'CSI_VOLUME', csi_volume } })
  t.match(csi(), /'source.csi_volume' is not set for CSI volume$/)
  t.match(csi({}), /'source.csi_volume.static_provisioning' is not set for CSI volume$/)
  t.equal(csi({ static_provisioning: {} }), undefined)
})

t.test('invalid checks are rejected with the reason', async t => {
  const health = 'Task uses invalid health check: '
  const check = 'Task uses invalid check: '
  const cases: [object, string | undefined][] = [
    [{ health_check: { type: 'COMMAND', command: { value: 'x' } } }, undefined],
    [
      { health_check: { type: 'HTTP', http: { port: 80, scheme: 'https', path: '/x' } } },
      undefined,
    ],
    [{ health_check: { type: 'TCP', tcp: { port: 80 } } }, undefined],
    [{ health_check: {} }, `${health}HealthCheck must specify 'type'`],
    [
      { health_check: { type: 'COMMAND' } },
      `${health}Expecting 'command' to be set for COMMAND health check`,
    ],
    [
      { health_check: { type: 'COMMAND', command: {} } },
      `${health}Command health check must contain 'shell command'`,
    ],
    [
      { health_check: { type: 'COMMAND', command: { shell: false } } },
      `${health}Command health check must contain 'executable path'`,
    ],
    [
      {
        health_check: {
          type: 'COMMAND',
          command: { value: 'x', environment: { variables: [{ name: 'A' }] } },
        },
      },
      `${health}Health check's \`CommandInfo\` is invalid: Environment variable 'A' of type 'VALUE' must have a value set`,
    ],
    [
      { health_check: { type: 'HTTP' } },
      `${health}Expecting 'http' to be set for HTTP health check`,
    ],
    [
      { health_check: { type: 'HTTP', http: { port: 1, scheme: 'ftp' } } },
      `${health}Unsupported HTTP health check scheme: 'ftp'`,
    ],
    [
      { health_check: { type: 'HTTP', http: { port: 1, path: 'x' } } },
      `${health}The path 'x' of HTTP health check must start with '/'`,
    ],
    [{ health_check: { type: 'TCP' } }, `${health}Expecting 'tcp' to be set for TCP health check`],
    [
      { health_check: { type: 'TCP', tcp: { port: 1 }, delay_seconds: -1 } },
      `${health}Expecting 'delay_seconds' to be non-negative`,
    ],
    [
      { health_check: { type: 'TCP', tcp: { port: 1 }, grace_period_seconds: -1 } },
      `${health}Expecting 'grace_period_seconds' to be non-negative`,
    ],
    [{ check: { type: 'COMMAND', command: { command: { value: 'x' } } } }, undefined],
    [{ check: {} }, `${check}CheckInfo must specify 'type'`],
    [{ check: { type: 'COMMAND' } }, `${check}Expecting 'command' to be set for COMMAND check`],
    [{ check: { type: 'HTTP' } }, `${check}Expecting 'http' to be set for HTTP check`],
    [
      { check: { type: 'HTTP', http: { port: 1, path: 'x' } } },
      `${check}The path 'x' of HTTP check must start with '/'`,
    ],
    [{ check: { type: 'TCP' } }, `${check}Expecting 'tcp' to be set for TCP check`],
    [
      { check: { type: 'TCP', tcp: { port: 1 }, interval_seconds: -1 } },
      `${check}Expecting 'interval_seconds' to be non-negative`,
    ],
  ]
  for (const [info, expected] of cases) t.equal(error(info), expected, JSON.stringify(info))
})

t.test('invalid executors are rejected with the reason', async t => {
  const cases: [object, string | RegExp | undefined][] = [
    [{}, undefined],
    [{ type: 'CUSTOM', framework_id: { value: 'F' } }, undefined],
    [{ type: 'DEFAULT' }, "'ExecutorInfo.command' must not be set for 'DEFAULT' executor"],
    [{ type: 'DEFAULT', command: undefined }, "'ExecutorInfo.type' must be 'CUSTOM'"],
    [
      { type: 'CUSTOM', command: undefined },
      "'ExecutorInfo.command' must be set for 'CUSTOM' executor",
    ],
    [{ command: undefined }, "'ExecutorInfo.command' must be set"],
    [{ executor_id: { value: 'a/b' } }, "'a/b' contains invalid characters"],
    [
      { framework_id: { value: 'G' } },
      'ExecutorInfo has an invalid FrameworkID (Actual: G vs Expected: F)',
    ],
    [
      { shutdown_grace_period: nanoseconds(-1) },
      "ExecutorInfo's 'shutdown_grace_period' must be non-negative",
    ],
    [
      { resources: [{ name: 'mem', type: 'SCALAR', scalar: { value: -1 } }] },
      "Resource 'mem:-1' is invalid: Invalid scalar resource: value <= 0",
    ],
    [
      { resources: [{ name: 'gpus', type: 'SCALAR', scalar: { value: 0.5 } }] },
      /^Executor uses invalid resources: Invalid 'gpus' resource: /,
    ],
    [
      { resources: [...list('cpus:1'), ...allocated('x', 'mem:1')] },
      /^Invalid executor resources: The resources have multiple allocation roles/,
    ],
    [{ resources: allocated('x', 'mem:1') }, /^Total resources .*mem\(allocated: x\):1 required/],
    [
      { resources: revocable('cpus:1') },
      /^Task and its executor mix revocable and non-revocable resources: /,
    ],
    [{ container: { type: 'DOCKER' } }, /^Executor's `ContainerInfo` is invalid: /],
    [
      { command: { value: 'x', environment: { variables: [{ name: 'A' }] } } },
      /^Executor's `CommandInfo` is invalid: /,
    ],
  ]
  for (const [more, expected] of cases) t.match(error(own(more)), expected, JSON.stringify(more))
  const known = { ...own().executor, framework_id: { value: 'F' } }
  t.match(
    error(own({ name: 'other' }), { executor: () => known }),
    /^ExecutorInfo is not compatible with existing ExecutorInfo/,
  )
  t.equal(error(own({ framework_id: { value: 'F' } }), { executor: () => known }), undefined)
  const contained = { ...known, container: { type: 'MESOS' as const } }
  t.equal(error(own(), { executor: () => contained }), undefined, 'its agent gave it a container')
  t.match(
    error(own({ container: { type: 'MESOS', hostname: 'x' } }), { executor: () => contained }),
    /^ExecutorInfo is not compatible with existing ExecutorInfo/,
  )
})

t.test('lent resources may be mixed with non-revocable ones', async t => {
  const available = Resources.of([...list('cpus:1;mem:100'), ...revocable('cpus:2')])
  const mixed = { resources: [...list('cpus:0.5;mem:100'), ...revocable('cpus:1')] }
  const isLent = (name: string) => name === 'cpus'
  t.equal(error(mixed, { available, isLent }), undefined)
  t.match(error(mixed, { available }), /^Task mixes revocable and non-revocable resources: /)
  const ofExecutor = { ...own({ resources: list('cpus:0.1') }), resources: revocable('cpus:2') }
  t.equal(error(ofExecutor, { available, isLent }), undefined)
})

t.test('an id may be reused once its task has terminated', async t => {
  const on = (
    state: 'TASK_RUNNING' | 'TASK_FINISHED' | 'TASK_UNREACHABLE' | 'TASK_LOST',
    known: boolean,
  ) => error({}, { task: id => (id === 't' ? { state, known } : undefined) })
  t.equal(on('TASK_RUNNING', true), 'Task has duplicate ID: t')
  t.equal(on('TASK_FINISHED', true), 'Task has duplicate ID: t', 'its end is not acknowledged')
  t.equal(on('TASK_UNREACHABLE', false), 'Task reuses the ID of an unreachable task: t')
  t.equal(on('TASK_LOST', false), undefined)
  t.equal(error({}, { available: Resources.empty })?.startsWith('Total resources'), true)
})

t.test('sameJson compares plain data deeply', async t => {
  for (const [a, b, isSame] of [
    [{ a: [1, { b: 2 }], c: 3 }, { c: 3, a: [1, { b: 2 }] }, true],
    [{ a: undefined }, {}, true],
    [{}, { a: 1 }, false],
    [[1], [1, 2], false],
    [1, {}, false],
    ['a', ['a'], false],
    [null, {}, false],
  ] as const) {
    t.strictSame([sameJson(a, b), sameJson(b, a)], [isSame, isSame], JSON.stringify([a, b]))
  }
})

t.test('ports and set items are checked for overlap, and ids are measured in bytes', async t => {
  const overlaps = (...texts: string[]) => overlap(texts.map(text => parseResources(text)))
  t.notOk(overlaps('cpus:1;ports:[1-2]', 'cpus:1', 'cpus:1;ports:[3-4];zones:{a}'))
  t.ok(overlaps('ports:[1-2]', 'cpus:1', 'ports:[5-6]', 'ports:[2-3]'))
  t.ok(overlaps('zones:{a,b}', 'zones:{b}'))
  t.strictSame(
    ['€'.repeat(85), `${'€'.repeat(85)}x`, `${'€'.repeat(84)}xxx`].map(id => !validateId(id)),
    [true, false, true],
  )
})
