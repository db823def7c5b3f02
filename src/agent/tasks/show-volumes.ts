// Serves the data of persistent volumes inside the sandbox in `/files`, where the task sees it. On
// the host those paths are empty, or links that lead out of the sandbox.

import type { AgentContext } from '../context.ts'
import { persistentVolumes } from '../containers/spec/persistent-volumes.ts'
import { virtualRunPath } from '../machine/disk/paths.ts'
import type { AgentExecutor } from '../state/agent-state.ts'
import { nestedContainer } from '../state/nested.ts'

/** To be called when an executor has new tasks. */
export function showVolumes(a: AgentContext, executor: AgentExecutor): void {
  for (const [name, path] of places(a, executor)) a.attachments.attach(path, name)
}

/** The executor has ended: other tasks may use its volumes now. */
export function hideVolumes(a: AgentContext, executor: AgentExecutor): void {
  for (const [name] of places(a, executor)) a.attachments.detach(name)
}

/** Each volume of an executor and its tasks: its virtual path, and the path of its data. */
function* places(
  { options }: AgentContext,
  executor: AgentExecutor,
): IterableIterator<readonly [name: string, path: string]> {
  const { completed, containerId, directory, framework, id, info, kind, queued } = executor
  const tasks = [...queued.values(), ...executor.tasks.values(), ...executor.terminated.values()]
  for (const { resources, ...user } of [info, ...tasks, ...completed]) {
    const volumes = persistentVolumes(resources, options.workDir)
    if (volumes.length === 0) continue
    const isNested = kind === 'default' && 'task_id' in user
    const sandbox = isNested
      ? nestedContainer(containerId, directory, user.task_id.value).sandbox
      : directory
    const below = sandbox.slice(directory.length)
    const runs = [containerId, 'latest'].map(run => virtualRunPath(framework.id, id, run))
    for (const { path, containerPath } of volumes) {
      if (containerPath.startsWith('/')) continue
      for (const top of [directory, ...runs]) yield [`${top}${below}/${containerPath}`, path]
    }
  }
}
