// Events for subscribers of the operator API. The master's functions publish them with `m.publish`.

import type { Task } from '../../messages/task.ts'
import type { TaskStatus } from '../../messages/status.ts'
import type { AgentRecord, FrameworkRecord } from './records.ts'

export type MasterEvent =
  | { readonly type: 'TASK_ADDED'; readonly task: Task }
  /** The task's state has changed since its previous status, or only its health has. */
  | {
      readonly type: 'TASK_UPDATED'
      readonly task: Task
      readonly status: TaskStatus
      readonly isHealthOnly?: boolean
    }
  | { readonly type: 'AGENT_ADDED' | 'AGENT_REMOVED'; readonly agent: AgentRecord }
  | {
      readonly type: 'FRAMEWORK_ADDED' | 'FRAMEWORK_UPDATED' | 'FRAMEWORK_REMOVED'
      readonly framework: FrameworkRecord
      /** The framework has only lost its scheduler. */
      readonly isLossOnly?: boolean
    }
