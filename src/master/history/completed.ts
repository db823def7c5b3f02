// Adds tasks that ended before this master was elected to the completed tasks, in order of time. The usual limits apply: if there are too many tasks,
// the latest stay.

import type { FrameworkInfo } from '../../messages/framework.ts'
import { isTerminal } from '../../messages/status.ts'
import type { Task } from '../../messages/task.ts'
import type { MasterContext } from '../books/context.ts'
import type { FrameworkRecord } from '../books/state.ts'
import { pastFramework } from '../frameworks/frameworks.ts'
import { statusOf } from '../tasks/status.ts'
import { endOf, runOf } from './endings.ts'

export interface Past {
  readonly frameworks: readonly FrameworkInfo[]
  readonly tasks: readonly Task[]
}

export interface Remembered {
  /** Tasks that were unknown before, and were added. */
  readonly added: readonly (readonly [FrameworkRecord, Task])[]
  /** Whether some tasks were left out for lack of room. */
  readonly isFull: boolean
}

export function remember(m: MasterContext, { frameworks, tasks }: Past): Remembered {
  const added: [FrameworkRecord, Task][] = []
  let isFull = false
  for (const [id, own] of byFramework(tasks)) {
    const info = frameworks.find(each => each.id?.value === id)
    const known = m.state.frameworks.get(id) ?? completed(m, id)
    const framework = known ?? (info && pastFramework(m, info, endOf(own[0]!) * 1000))
    if (!framework) {
      isFull = true
      continue
    }
    const news = unknown(framework, own).map(task => (isTerminal(task.state) ? task : ended(task)))
    if (news.length === 0) continue
    const dropped = new Set(framework.completedTasks.merge(news, endOf))
    for (const task of news) {
      if (dropped.has(task)) isFull = true
      else {
        added.push([framework, task])
        m.state.changes.task(task, framework)
      }
    }
    for (const task of dropped) m.state.changes.task(task, undefined)
  }
  if (added.length > 0) m.changed()
  return { added, isFull }
}

function byFramework(tasks: readonly Task[]): ReadonlyMap<string, Task[]> {
  const found = new Map<string, Task[]>()
  for (const task of tasks) {
    const id = task.framework_id.value
    const own = found.get(id)
    if (own) own.push(task)
    else found.set(id, [task])
  }
  return found
}

const completed = ({ state }: MasterContext, id: string): FrameworkRecord | undefined =>
  state.completedFrameworks.findLast(framework => framework.id === id)

function unknown(framework: FrameworkRecord, tasks: readonly Task[]): Task[] {
  const known = new Set<string>()
  for (const task of framework.completedTasks) known.add(runOf(task))
  return tasks.filter(task => {
    const run = runOf(task)
    const running = framework.tasks.get(task.task_id.value)?.task
    if (known.has(run) || (running && runOf(running) === run)) return false
    known.add(run)
    return true
  })
}

/** Marks a task as killed. The agent killed it when its framework was removed, and nobody waited for a final status. */
function ended(task: Task): Task {
  const [state, reason] = ['TASK_KILLED', 'REASON_FRAMEWORK_REMOVED'] as const
  const why = `Framework ${task.framework_id.value} removed`
  const status = statusOf(task, state, reason, why, endOf(task))
  return { ...task, state, statuses: [...(task.statuses ?? []), status] }
}
