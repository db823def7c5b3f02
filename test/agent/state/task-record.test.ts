// The records that an agent keeps of tasks, and of the executors that it makes for commands.

import t from 'tap'
import {
  applyStatus,
  commandExecutorInfo,
  commandOf,
  refusedRecord,
  taskRecord,
} from '../../../src/agent/state/task-record.ts'
import { executorResources } from '../../../src/agent/state/used.ts'
import type { TaskInfo } from '../../../src/messages/task.ts'
import { describe } from '../../../src/resources/format.ts'
import { AWARE, command, custom } from '../world.ts'

const labels = { labels: [{ key: 'a', value: 'b' }] }
const discovery = { visibility: 'CLUSTER' as const, name: 'web' }
const secret = { type: 'VALUE' as const, value: { data: 'eA==' } }

t.test('a task record has all public fields of its task', t => {
  const kept = {
    labels,
    discovery,
    limits: { cpus: { value: 2 } },
    kill_policy: { grace_period: { nanoseconds: 5e9 } },
    max_completion_time: { nanoseconds: 9e9 },
  }
  const variables = [{ name: 'S', type: 'SECRET' as const, secret }]
  const check = { type: 'COMMAND' as const, command: { value: 'x', environment: { variables } } }
  const volume = {
    container_path: 'x',
    mode: 'RO' as const,
    source: { type: 'SECRET' as const, secret },
  }
  const task: TaskInfo = {
    ...command('t1', 'x'),
    ...kept,
    command: { value: 'x', user: 'ops' },
    health_check: check,
    container: { type: 'MESOS', volumes: [volume] },
  }
  const plain = {
    name: 't1',
    task_id: { value: 't1' },
    framework_id: { value: 'F1' },
    agent_id: { value: 'S0' },
    state: 'TASK_STAGING',
    resources: task.resources,
    statuses: [],
  }
  const without = { type: 'VALUE' }
  t.strictSame(taskRecord(task, AWARE), {
    ...plain,
    ...kept,
    user: 'ops',
    container: {
      type: 'MESOS',
      volumes: [{ ...volume, source: { type: 'SECRET', secret: without } }],
    },
    health_check: {
      type: 'COMMAND',
      command: { value: 'x', environment: { variables: [{ ...variables[0], secret: without }] } },
    },
  })
  t.strictSame(taskRecord(command('t1', 'x'), AWARE), plain)
  const { resources: _, ...bare } = custom('t1', 'ex', { command: { value: 'x', user: 'nobody' } })
  t.strictSame(taskRecord(bare, AWARE), {
    ...plain,
    resources: [],
    executor_id: { value: 'ex' },
    user: 'nobody',
  })
  t.end()
})

t.test('the command stays beside the record', t => {
  t.strictSame(commandOf(taskRecord(command('t1', 'x'), AWARE)), { value: 'x' })
  t.strictSame(commandOf(taskRecord(custom('t1'), AWARE)), { value: 'my-executor' })
  const { command: _, ...none } = command('t1', 'x')
  t.equal(commandOf(taskRecord(none, AWARE)), undefined)
  t.end()
})

t.test('a task ends once', t => {
  const task = taskRecord(command('t1', 'x'), AWARE)
  const status = (state: 'TASK_RUNNING' | 'TASK_FINISHED' | 'TASK_FAILED') => ({
    task_id: task.task_id,
    state,
    timestamp: 1,
  })
  const { statuses: before } = task
  t.ok(applyStatus(task, status('TASK_RUNNING')))
  t.strictSame(before, [], 'a record that is on its way stays as it was')
  t.ok(applyStatus(task, status('TASK_FINISHED')))
  t.notOk(applyStatus(task, status('TASK_FAILED')))
  t.match(task, { state: 'TASK_FINISHED', statuses: [{}, { state: 'TASK_FINISHED' }] })
  t.equal(task.statuses!.length, 2)
  const dropped = {
    task_id: { value: 't2' },
    agent_id: { value: 'S0' },
    state: 'TASK_DROPPED' as const,
  }
  t.strictSame(refusedRecord('F1', dropped), {
    ...dropped,
    name: '',
    framework_id: { value: 'F1' },
    resources: [],
    statuses: [dropped],
  })
  t.end()
})

t.test('the executor of a command', t => {
  const info = (more: Partial<TaskInfo>) => commandExecutorInfo(command('t1', 'x', more), AWARE)
  t.strictSame(info({}), {
    executor_id: { value: 't1' },
    framework_id: { value: 'F1' },
    source: 't1',
    name: "Command Executor (Task: t1) (Command: sh -c 'x')",
    resources: [],
    command: { value: 'x' },
  })
  const kill_policy = { grace_period: { nanoseconds: 5e9 } }
  t.match(info({ kill_policy, labels, discovery }), {
    labels,
    discovery,
    shutdown_grace_period: { nanoseconds: 7e9 },
  })
  const { command: _, ...none } = command('t1', 'x')
  t.strictSame(commandExecutorInfo(none, AWARE), {
    executor_id: { value: 't1' },
    framework_id: { value: 'F1' },
    source: 't1',
    resources: [],
    name: "Command Executor (Task: t1) (Command: sh -c '')",
  })
  const shown = (of: TaskInfo['command']) =>
    /Command: (.*)\)$/.exec(info({ command: of }).name!)![1]
  t.equal(shown({ value: '123456789012345' }), "sh -c '123456789012345'")
  t.equal(shown({ value: '1234567890123456' }), "sh -c '123456789012...'")
  t.equal(shown({ value: 'a', shell: false, arguments: ['a', 'b'] }), '[a, a, b]')
  t.equal(shown({ value: 'a', shell: false }), '[a]')
  t.end()
})

t.test('an executor holds its own resources and those of its tasks', t => {
  const { resources } = command('', '')
  const task = taskRecord(command('a', 'x'), AWARE)
  const of = (own: typeof resources, queued: TaskInfo[], tasks = [task]) =>
    describe(
      executorResources({
        info: { ...custom('a').executor!, resources: own! },
        queued: new Map(queued.map(each => [each.task_id.value, each])),
        tasks: new Map(tasks.map(each => [each.task_id.value, each])),
      } as never).unallocate(),
    )
  t.equal(of([], [], []), '{}')
  t.equal(of(resources, [], []), 'cpus:0.1; mem:32')
  t.equal(of(resources, [command('b', 'x'), command('c', 'x')]), 'cpus:0.4; mem:128')
  t.end()
})
