// Facts that launchers need of a container: when it is launched, and again when a later agent process finds it (KnownContainer).

import type { FrameworkInfo } from '../../messages/framework.ts'
import type { ExecutorInfo, TaskInfo } from '../../messages/task.ts'
import { amountsOf } from '../containers/spec/demands.ts'
import { persistentVolumes } from '../containers/spec/persistent-volumes.ts'
import { otherUser, type UserSwitching } from '../containers/spec/run-as.ts'

type Demands = Pick<TaskInfo, 'resources' | 'limits'>

/** Agent settings that apply to all containers. */
export interface ContainerSettings extends UserSwitching {
  readonly workDir: string
}

/** The container of a task whose command the agent runs. There is no executor process that would need resources of its own. */
export function containerOfTask(
  task: Demands & Pick<TaskInfo, 'command' | 'container'>,
  framework: FrameworkInfo,
  agent: ContainerSettings,
) {
  return {
    ...processSpec(task, framework, agent),
    ...volumesOf(task.resources, agent),
    ...amountsOf([task]),
  }
}

/** The container of a custom executor, in which all its tasks are. */
export function containerOfExecutor(
  executor: ExecutorInfo,
  tasks: Iterable<Demands>,
  framework: FrameworkInfo,
  agent: ContainerSettings,
) {
  const all = [...tasks]
  const resources = [executor, ...all].flatMap(each => each.resources ?? [])
  return {
    ...processSpec(executor, framework, agent),
    ...volumesOf(resources, agent),
    ...amountsOf(all, executor.resources),
  }
}

function volumesOf(resources: TaskInfo['resources'], { workDir }: ContainerSettings) {
  const volumes = persistentVolumes(resources, workDir)
  return volumes.length > 0 ? { volumes } : {}
}

function processSpec(
  { command, container }: Pick<TaskInfo, 'command' | 'container'>,
  framework: FrameworkInfo,
  agent: UserSwitching,
) {
  const user = otherUser(command, framework, agent)
  return { ...(user !== undefined && { user }), ...(command && { command }), container }
}
