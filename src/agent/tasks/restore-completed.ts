// Restores the history of completed tasks after an agent restart, and serves their sandboxes while
// these exist.

import { type ExecutorPlace, sandboxDir } from '../machine/disk/paths.ts'
import type { PastTask } from '../checkpoint/past-tasks.ts'
import type { AgentContext } from '../context.ts'
import {
  type AgentExecutor,
  type AgentFramework,
  type CompletedExecutor,
  isIdle,
} from '../state/agent-state.ts'
import type { Task } from '../../messages/task.ts'
import { showRun } from './show-sandbox.ts'

/** To be called after the running tasks are recovered. `past`: the oldest first. */
export function restoreCompleted(a: AgentContext, past: readonly PastTask[]): void {
  const { state } = a
  const runs = new Map<string, PastTask[]>()
  for (const record of past) {
    const run = runs.get(record.container_id)
    if (run) run.push(record)
    else runs.set(record.container_id, [record])
  }
  const touched = new Set<AgentFramework>()
  for (const [containerId, run] of runs) {
    const { framework: info, executor } = run.at(-1)!
    const id = info.id!.value
    const framework = state.framework(id) ?? state.addFramework(id, info)
    touched.add(framework)
    const running = framework.executors.get(executor.executor_id.value)
    if (running?.containerId === containerId) addTo(running, run)
    else addEnded(framework, executorOf(a, framework, run))
  }
  for (const framework of touched) if (isIdle(framework)) state.completeFramework(framework)
  for (const framework of touched) {
    const { completedExecutors, executors, id } = framework
    const isKept = state.framework(id) ?? state.completedFrameworks.get(id)
    if (!isKept) continue
    for (const ended of completedExecutors) showRun(a, framework, ended, !executors.has(ended.id))
  }
}

/** The executor may have ended just now, during recovery, and so be in the list already. */
function addEnded({ completedExecutors }: AgentFramework, ended: CompletedExecutor): void {
  const isSame = ({ containerId }: CompletedExecutor) => containerId === ended.containerId
  const known = completedExecutors.findLast(isSame)
  completedExecutors.remove(isSame)
  completedExecutors.push({ ...ended, completed: joined(ended.completed, known?.completed ?? []) })
}

function addTo({ completed }: AgentExecutor, run: readonly PastTask[]): void {
  const all = joined(
    run.map(({ task }) => task),
    completed.toArray(),
  )
  completed.clear()
  for (const task of all) completed.push(task)
}

/** Tasks whose checkpoints were still there are known already. */
function joined(past: readonly Task[], known: readonly Task[]): readonly Task[] {
  const ids = new Set(known.map(({ task_id }) => task_id.value))
  return [...past.filter(({ task_id }) => !ids.has(task_id.value)), ...known]
}

function executorOf(
  { options, state }: AgentContext,
  framework: AgentFramework,
  run: readonly PastTask[],
): CompletedExecutor {
  const { executor: info, kind, container_id: containerId } = run[0]!
  const id = info.executor_id.value
  const place: ExecutorPlace = {
    agentId: state.agentId!,
    frameworkId: framework.id,
    executorId: id,
  }
  const directory = sandboxDir(options.workDir, place, containerId)
  return { id, info, kind, containerId, directory, completed: run.map(({ task }) => task) }
}
