// Paths of checkpoints: a tree below `<work_dir>/meta` with the same form as that of the sandboxes, as in Mesos.
//
//   <work_dir>/meta/
//   ├── boot_id                                     of the host, when the agent last registered or started
//   ├── runtime_token, runtime_dir                   where the agent keeps its containers, and under which name
//   ├── resources/resources.info                     reservations and volumes; not tied to an agent id
//   ├── trash/                                       files that are being removed
//   └── slaves/
//       ├── latest → <agent id>
//       └── <agent id>/
//           ├── slave.info
//           ├── drain.config                         while the agent is being drained
//           ├── past/<number>                       tasks that have exited
//           ├── containers/<container id>/           containers that belong to no framework
//           │   └── container.info
//           └── frameworks/<framework id>/
//               ├── framework.info
//               └── executors/<executor id>/
//                   └── runs/<container id>/
//                       ├── executor.info
//                       ├── executor.token               of a custom executor, if the cluster has a secret
//                       ├── kill                     once the executor was asked to end
//                       └── tasks/<task id>/
//                           ├── task.info
//                           └── task.updates         updates and acknowledgements, appended
//
// The directory of a run exists as long as the agent has something to do for it. Process ids are in the runtime directory.

import { agentDir, agentsDir, type ExecutorPlace, executorDir, latestAgentLink } from './paths.ts'

export const metaDir = (workDir: string): string => `${workDir.replace(/\/+$/, '')}/meta`

export const metaTrashDir = (workDir: string): string => `${metaDir(workDir)}/trash`

export const bootIdPath = (workDir: string): string => `${metaDir(workDir)}/boot_id`

export const storedResourcesPath = (workDir: string): string =>
  `${metaDir(workDir)}/resources/resources.info`

export const metaAgentsDir = (workDir: string): string => agentsDir(metaDir(workDir))

export const metaLatestLink = (workDir: string): string => latestAgentLink(metaDir(workDir))

export const agentInfoPath = (workDir: string, agentId: string): string =>
  `${agentDir(metaDir(workDir), agentId)}/slave.info`

export const drainConfigPath = (workDir: string, agentId: string): string =>
  `${agentDir(metaDir(workDir), agentId)}/drain.config`

export const metaContainersDir = (workDir: string, agentId: string): string =>
  `${agentDir(metaDir(workDir), agentId)}/containers`

export const pastTasksDir = (workDir: string, agentId: string): string =>
  `${agentDir(metaDir(workDir), agentId)}/past`

export const CONTAINER_INFO = 'container.info'

export const frameworksDir = (workDir: string, agentId: string): string =>
  `${agentDir(metaDir(workDir), agentId)}/frameworks`

/** `frameworkId` is the name of a directory that was found in `frameworks`. */
export const frameworkDir = (frameworks: string, frameworkId: string): string =>
  `${frameworks}/${frameworkId}`

export const FRAMEWORK_INFO = 'framework.info'
export const EXECUTOR_INFO = 'executor.info'
export const EXECUTOR_TOKENS = 'executor.token'
export const TASK_INFO = 'task.info'
export const TASK_UPDATES = 'task.updates'
export const KILL = 'kill'
export const GROUP = 'group'

export const metaExecutorDir = (workDir: string, place: ExecutorPlace): string =>
  executorDir(metaDir(workDir), place)

export const metaRunDir = (workDir: string, place: ExecutorPlace, containerId: string): string =>
  `${metaExecutorDir(workDir, place)}/runs/${containerId}`

export const metaTaskDir = (run: string, taskId: string): string => `${run}/tasks/${taskId}`
