// Validation of task groups, with the error texts.

import t from 'tap'
import { validateGroup } from '../../../src/master/validation/group.ts'
import type { TaskContext } from '../../../src/master/validation/task.ts'
import type { ExecutorInfo, TaskInfo } from '../../../src/messages/task.ts'
import { describe } from '../../../src/resources/format.ts'
import { parseResources } from '../../../src/resources/parse.ts'

const list = (text: string) => [...parseResources(text).list()]
const setting = (more: Partial<TaskContext> = {}): TaskContext => ({
  frameworkId: 'F',
  agentId: 'S',
  role: 'r',
  isLent: () => false,
  available: parseResources('cpus:4;mem:1000;disk:100;ports:[1-9]'),
  task: () => undefined,
  executor: () => undefined,
  ...more,
})
const pod = (more: object = {}): ExecutorInfo => ({
  type: 'DEFAULT',
  executor_id: { value: 'pod' },
  framework_id: { value: 'F' },
  resources: list('cpus:0.01;mem:32;disk:1'),
  ...more,
})
const member = (id: string, more: object = {}): TaskInfo => ({
  name: id,
  task_id: { value: id },
  agent_id: { value: 'S' },
  command: { value: 'true' },
  resources: list('cpus:1;mem:10'),
  ...more,
})
const shared = (share_cgroups?: boolean) => ({
  container: {
    type: 'MESOS' as const,
    linux_info: { ...(share_cgroups !== undefined && { share_cgroups }) },
  },
})
const LIMITED = { limits: { cpus: { value: 2 } } }
const why = (executor: object, tasks: TaskInfo[], more?: Partial<TaskContext>) => {
  const verdict = validateGroup(pod(executor), tasks, setting(more))
  return verdict.ok ? undefined : verdict.error
}

t.test('a group needs the resources of its tasks, and of its executor if that is new', async t => {
  const tasks = [member('a'), member('b', { resources: list('cpus:2;mem:20') })]
  const fresh = validateGroup(pod(), tasks, setting())
  const known = validateGroup(pod(), tasks, setting({ executor: () => pod() }))
  if (!fresh.ok || !known.ok) throw new Error('it is refused')
  t.strictSame(fresh.resources.map(describe), ['cpus:1; mem:10', 'cpus:2; mem:20'])
  t.strictSame(fresh.newExecutor?.info, pod())
  t.equal(describe(fresh.newExecutor!.resources), 'cpus:0.01; mem:32; disk:1')
  t.equal(describe(fresh.total), 'cpus:3.01; mem:62; disk:1')
  t.strictSame([known.newExecutor, describe(known.total)], [undefined, 'cpus:3; mem:30'])
})

t.test('the executor of a group is validated', async t => {
  const a = [member('a')]
  t.equal(why({}, a), undefined)
  t.match(
    why({ resources: list('mem:32;disk:1') }, a),
    /^Executor 'pod' uses less CPUs \(None\) than/,
  )
  t.match(
    why({ resources: list('cpus:0.009;mem:32;disk:1') }, a),
    /less CPUs \(0.009\) than .* \(0.01\)$/,
  )
  t.match(why({ resources: list('cpus:1;disk:1') }, a), /less memory \(None\) than/)
  t.match(
    why({ resources: list('cpus:1;mem:31;disk:1') }, a),
    /less memory \(31MB\) than .*\(32MB\)$/,
  )
  t.equal(why({ resources: list('cpus:1;mem:32') }, a), "Executor 'pod' uses no disk")
  t.equal(why({ framework_id: undefined }, a), "'ExecutorInfo.framework_id' must be set")
  t.equal(why({ type: undefined }, a), "'ExecutorInfo.type' must be set")
  const docker = { container: { type: 'DOCKER', docker: { image: 'i' } } }
  const custom = { type: 'CUSTOM', command: { value: 'x' } }
  t.match(
    why({ ...custom, ...docker }, a),
    /^Docker ContainerInfo is not supported on the executor$/,
  )
  t.equal(why({}, [member('a', { executor: pod() }), member('b')]), undefined)
  const other = member('b', { executor: pod({ name: 'x' }) })
  t.match(
    why({}, [member('a'), other]),
    /`ExecutorInfo` of task 'b' is different from executor 'pod'$/,
  )
})

t.test('the tasks of a group are validated', async t => {
  const refused = (task: object, executor = {}) => why(executor, [member('a'), member('b', task)])
  t.equal(why({}, []), 'Task group is empty')
  t.equal(why({}, [member('a'), member('a')]), "Task 'a' is invalid: Task has duplicate ID: a")
  t.equal(refused({ task_id: { value: '..' } }), "Task '..' is invalid: '..' is disallowed")
  t.equal(refused({ command: undefined }), "Task 'b' is invalid: 'TaskInfo.command' must be set")
  const custom = { type: 'CUSTOM', command: { value: 'x' } }
  t.equal(refused({ command: undefined }, custom), undefined, 'its framework knows what to do')
  const docker = { type: 'DOCKER', docker: { image: 'i' } }
  t.match(refused({ container: docker }), /: Docker ContainerInfo is not supported on the task$/)
  const networks = { type: 'MESOS', network_infos: [{}] }
  t.match(refused({ container: networks }), /: NetworkInfos must not be set on the task$/)
  t.equal(refused({ container: { type: 'MESOS', network_infos: [] } }), undefined)
  t.match(refused(LIMITED), /^Task 'b' is invalid: Resource limits may only be set for/)
  t.match(refused({ ...LIMITED, ...shared(true) }), /Resource limits may only be set for/)
  t.equal(refused({ limits: {} }), undefined)
})

t.test('all tasks of a group share their cgroups, or none does', async t => {
  const two = (a?: boolean, b?: boolean) =>
    why({}, [member('a', shared(a)), member('b', shared(b))])
  t.strictSame([two(), two(true), two(true, true), two(false, false)], Array(4).fill(undefined))
  t.match(two(false), /^If set, the value of 'share_cgroups' must be the same/)
  t.match(two(true, false), /^If set, the value of 'share_cgroups' must be the same/)
  t.equal(why({}, [member('a', { ...shared(false), ...LIMITED })]), undefined)
})

t.test('a group must fit into the offered resources', async t => {
  const ports = (range: string) => ({ resources: list(`cpus:1;ports:[${range}]`) })
  t.equal(why({}, [member('a', ports('1-4')), member('b', ports('5-9'))]), undefined)
  t.match(
    why({}, [member('a', ports('1-4')), member('b', ports('4-9'))]),
    /^There are overlapping resources in the task group's task resources cpus:1; ports:\[1-4\], cpus:1/,
  )
  const most = member('a', { resources: list('cpus:3.99') })
  t.equal(why({}, [most]), undefined)
  t.match(
    why({}, [most, member('b', { resources: list('cpus:0.01') })]),
    /^Total resources cpus\(allocated: r\):4.01; .* are more than available ports/,
  )
  t.equal(
    why({}, [most, member('b', { resources: list('cpus:0.01') })], { executor: () => pod() }),
    undefined,
  )
  const revocable = list('cpus:1').map(it => ({ ...it, revocable: {} }))
  t.match(
    why({}, [member('a', { resources: revocable })]),
    /^Task group and executor mix revocable and non/,
  )
  const foreign = list('cpus:1').map(it => ({ ...it, allocation_info: { role: 'x' } }))
  t.match(
    why({}, [member('a', { resources: foreign })]),
    /^Total resources cpus\(allocated: x\):1; /,
  )
})
