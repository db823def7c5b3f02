// Reads the checkpoints of a previous agent process (checkpoints.ts). What becomes of its tasks is decided in tasks/recovery.ts.

import * as v from 'valibot'
import { checked } from '../../base/checked.ts'
import { messageOf, UserError } from '../../base/errors.ts'
import type { AgentInfo as AgentInfoType } from '../../messages/agent.ts'
import type { FrameworkInfo as FrameworkInfoType } from '../../messages/framework.ts'
import type { TaskInfo as TaskInfoType } from '../../messages/task.ts'
import { commandExecutorInfo } from '../state/task-record.ts'
import type { AcknowledgeableUpdate } from '../state/status-update-stream.ts'
import type { CheckpointDisk } from '../machine/disk/checkpoint-disk.ts'
import {
  AgentInfo,
  DrainRecord,
  ExecutorRecord,
  FrameworkInfo,
  GroupRecord,
  KillRecord,
  StandaloneRecord,
  TaskInfo,
  UpdateRecord,
} from './records.ts'
import { fromLines, fromOneLine } from './lines.ts'
import {
  agentInfoPath,
  bootIdPath,
  CONTAINER_INFO,
  drainConfigPath,
  EXECUTOR_INFO,
  FRAMEWORK_INFO,
  frameworkDir,
  frameworksDir,
  GROUP,
  KILL,
  metaContainersDir,
  metaLatestLink,
  metaTaskDir,
  TASK_INFO,
  TASK_UPDATES,
} from '../machine/disk/meta-paths.ts'

/** Ends each hint that leads to a new agent id. */
export const NEW_ID_WARNING =
  'The new agent keeps the persistent volumes of this work directory; the sandboxes of the old one are deleted after --gc_delay. ' +
  'Do not mark the old id gone: frameworks may then delete those volumes.'

export interface RecoveredTask {
  readonly info: TaskInfoType
  /** The ids of all tasks of its group, this one's among them. */
  readonly group: readonly string[] | undefined
  /** Present if a task of a group was asked to end; for a command task the record is `RecoveredExecutor.kill`. */
  readonly kill: KillRecord | undefined
  /** In the order in which they were written. */
  readonly records: readonly RecoveredUpdate[]
  /** The file with these records, and how many of its bytes are whole lines. */
  readonly updates: { readonly path: string; readonly bytes: number; readonly isTorn: boolean }
}

export type RecoveredUpdate =
  | { readonly type: 'UPDATE'; readonly update: AcknowledgeableUpdate }
  | { readonly type: 'ACK'; readonly uuid: string }

export interface RecoveredExecutor extends ExecutorRecord {
  readonly containerId: string
  readonly tasks: readonly RecoveredTask[]
  readonly kill: KillRecord | undefined
}

export interface RecoveredFramework {
  readonly info: FrameworkInfoType
  readonly executors: readonly RecoveredExecutor[]
}

export interface RecoveredAgent {
  readonly info: AgentInfoType
  /** The boot id of the agent's last run; undefined if the agent did not checkpoint one. */
  readonly bootId: string | undefined
  readonly frameworks: readonly RecoveredFramework[]
  /** Containers that belong to no framework. */
  readonly standalone: readonly StandaloneRecord[]
  readonly drain: DrainRecord | undefined
  /** Directories that hold no whole run: the agent died while it wrote or removed them. */
  readonly abandoned: readonly string[]
  /** Files that could not be read and were left out, with the reasons. None with `strict`. */
  readonly errors: readonly string[]
}

export interface RecoverOptions {
  readonly disk: CheckpointDisk
  readonly workDir: string
  /** Whether a damaged checkpoint is a reason not to start. */
  readonly strict: boolean
}

/**
 * Resolves to undefined if no agent has run in this work directory, or the last one is not to be recovered. Rejects with a `UserError` that
 * names the file if something cannot be read, and `strict` is set; an unreadable `slave.info` always rejects, because the agent's identity
 * is never guessed.
 */
export function recover(options: RecoverOptions): Promise<RecoveredAgent | undefined> {
  return new Recovery(options).agent()
}

class Recovery {
  readonly #o: RecoverOptions
  readonly #errors: string[] = []
  readonly #abandoned: string[] = []

  constructor(options: RecoverOptions) {
    this.#o = options
  }

  async agent(): Promise<RecoveredAgent | undefined> {
    const { disk, workDir } = this.#o
    const latest = metaLatestLink(workDir)
    const id = await disk.readLink(latest)
    if (id === undefined) return undefined
    const path = agentInfoPath(workDir, id)
    const hint = `Restore the file; or, to start as a new agent whose old tasks are killed and reported lost, remove the link ${latest}. ${NEW_ID_WARNING}`
    let info: AgentInfoType
    try {
      const text = await disk.read(path)
      if (text === undefined) throw new Error('no such file')
      info = checked(AgentInfo, fromOneLine(text))
      if (info.id?.value !== id) throw new Error(`it belongs to agent ${info.id?.value}`)
    } catch (error) {
      throw new UserError(
        'data_damaged',
        `Cannot read the agent's identity: ${path}: ${messageOf(error)}.`,
        {
          hint,
          cause: error,
        },
      )
    }
    const directory = frameworksDir(workDir, id)
    const frameworks = await this.#each(directory, name =>
      this.#framework(frameworkDir(directory, name)),
    )
    const containers = metaContainersDir(workDir, id)
    const standalone = await this.#each(containers, async name => {
      const record = await this.#info(`${containers}/${name}/${CONTAINER_INFO}`, StandaloneRecord)
      return record ?? this.#abandon(`${containers}/${name}`)
    })
    const drain = await this.#info(drainConfigPath(workDir, id), DrainRecord)
    return {
      info,
      bootId: (await disk.read(bootIdPath(workDir)))?.trim(),
      frameworks,
      standalone,
      drain,
      errors: this.#errors,
      abandoned: this.#abandoned,
    }
  }

  async #framework(directory: string): Promise<RecoveredFramework | undefined> {
    const info = await this.#info(`${directory}/${FRAMEWORK_INFO}`, FrameworkInfo)
    if (!info) return this.#abandon(directory)
    const executors = `${directory}/executors`
    const all = await this.#each(executors, async name => {
      const runs = `${executors}/${name}/runs`
      const found = await this.#each(runs, id => this.#executor(`${runs}/${id}`, id, info))
      return found.length > 0 ? found : this.#abandon(`${executors}/${name}`)
    })
    return { info, executors: all.flat() }
  }

  async #executor(
    run: string,
    containerId: string,
    framework: FrameworkInfoType,
  ): Promise<RecoveredExecutor | undefined> {
    const tasks = await this.#each(`${run}/tasks`, name => this.#task(metaTaskDir(run, name)))
    const record =
      (await this.#info(`${run}/${EXECUTOR_INFO}`, ExecutorRecord)) ?? ofCommand(tasks, framework)
    if (!record) return this.#abandon(run)
    const kill = await this.#info(`${run}/${KILL}`, KillRecord)
    return { ...record, containerId, tasks, kill }
  }

  /** A directory with a damaged file is kept for inspection. */
  #abandon(directory: string): undefined {
    if (!this.#errors.some(error => error.startsWith(`${directory}/`))) {
      this.#abandoned.push(directory)
    }
  }

  async #task(directory: string): Promise<RecoveredTask | undefined> {
    const info = await this.#info(`${directory}/${TASK_INFO}`, TaskInfo)
    if (!info) return undefined
    const isOfGroup = info.executor !== undefined
    const group = isOfGroup ? await this.#info(`${directory}/${GROUP}`, GroupRecord) : undefined
    const kill = group && (await this.#info(`${directory}/${KILL}`, KillRecord))
    const path = `${directory}/${TASK_UPDATES}`
    const text = (await this.#o.disk.read(path)) ?? ''
    try {
      const { values, bytes, isTorn } = fromLines(text)
      const records = values.map(value => checked(UpdateRecord, value) as RecoveredUpdate)
      return { info, group: group?.tasks, kill, records, updates: { path, bytes, isTorn } }
    } catch (error) {
      this.#damaged(path, error)
      return undefined
    }
  }

  /** Undefined if there is no such file: the agent died before it wrote the file, and did nothing that needs it first. */
  async #info<T>(path: string, schema: v.GenericSchema<unknown, T>): Promise<T | undefined> {
    const text = await this.#o.disk.read(path)
    if (text === undefined) return undefined
    try {
      return checked(schema, fromOneLine(text))
    } catch (error) {
      this.#damaged(path, error)
      return undefined
    }
  }

  #damaged(path: string, error: unknown): void {
    const what = `${path}: ${messageOf(error)}`
    if (this.#o.strict) {
      throw new UserError('data_damaged', `Cannot read a checkpoint: ${what}.`, {
        hint: 'Restore the file, or start once with --strict=false, which kills the affected tasks, reports them lost and recovers all others.',
        cause: error,
      })
    }
    this.#errors.push(what)
  }

  async #each<T>(
    directory: string,
    read: (name: string) => Promise<T | undefined>,
  ): Promise<Exclude<T, undefined>[]> {
    const names = await this.#o.disk.list(directory)
    const found = await Promise.all(names.map(read))
    return found.filter(one => one !== undefined) as Exclude<T, undefined>[]
  }
}

/** A command executor is not checkpointed: it is made from the task. */
function ofCommand(
  tasks: readonly RecoveredTask[],
  framework: FrameworkInfoType,
): ExecutorRecord | undefined {
  const task = tasks[0]?.info
  if (!task || task.executor) return undefined
  const info = commandExecutorInfo(task, framework)
  return { kind: 'command', info, launched_for: task.task_id.value }
}
