// The agent writes checkpoints before it acts, so that the next agent process finds its tasks: its own identity, the frameworks that ask for
// checkpoints (`FrameworkInfo.checkpoint`), their executors and tasks, and the updates of each task with their acknowledgements. recover.ts
// reads all this.
//
// The order counts: a task is on disk before anything of it runs, an update before it is sent, and an acknowledgement before the next
// update is sent. Obsolete checkpoints are removed last, and removing them twice does no harm.

import type { Clock } from '../../actors/clock.ts'
import { seconds } from '../../base/duration.ts'
import { messageOf } from '../../base/errors.ts'
import { type Logger, rateLimited } from '../../base/log.ts'
import type { AgentInfo } from '../../messages/agent.ts'
import type { FrameworkInfo } from '../../messages/framework.ts'
import { isTerminal } from '../../messages/status.ts'
import type { TaskInfo } from '../../messages/task.ts'
import type { ExecutorPlace } from '../machine/disk/paths.ts'
import type { AcknowledgeableUpdate } from '../state/status-update-stream.ts'
import type { StatusUpdateStore } from '../state/status-update-stream.ts'
import type { CheckpointDisk } from '../machine/disk/checkpoint-disk.ts'
import type {
  DrainRecord,
  ExecutorRecord,
  KillRecord,
  StandaloneRecord,
  StoredRecord,
  UpdateRecord,
} from './records.ts'
import { toLine } from './lines.ts'
import {
  agentInfoPath,
  bootIdPath,
  CONTAINER_INFO,
  drainConfigPath,
  EXECUTOR_INFO,
  EXECUTOR_TOKENS,
  FRAMEWORK_INFO,
  frameworkDir,
  frameworksDir,
  GROUP,
  KILL,
  metaContainersDir,
  metaExecutorDir,
  metaLatestLink,
  metaRunDir,
  metaTaskDir,
  storedResourcesPath,
  TASK_INFO,
  TASK_UPDATES,
} from '../machine/disk/meta-paths.ts'

/** Retry interval on a full disk. An update is not sent before it is written. */
const RETRY_MS = 1_000
const WARNING_INTERVAL_MS = seconds(30)
/** Shortest time between two checks that the agent's own record still exists. */
const POLL_MS = seconds(1)

export interface CheckpointsOptions {
  readonly disk: CheckpointDisk
  readonly workDir: string
  /** The machine's boot id. */
  readonly bootId?: string | undefined
  readonly clock: Clock
  readonly log: Logger
}

/** The file with the updates of one task. */
interface Stream {
  readonly path: string
  bytes: number
  /** Whether there may be a part of a line behind `bytes`. */
  isTorn: boolean
  /** The uuid of the terminal update. Its acknowledgement is not written: the task's directory is removed instead. */
  terminal: string | undefined
  written: Promise<void>
}

/** A run of an executor: its place, and the container that it is in. */
export interface Run extends ExecutorPlace {
  readonly containerId: string
}

export class Checkpoints implements StatusUpdateStore {
  readonly #o: CheckpointsOptions
  readonly #limitWarnings: ReturnType<typeof rateLimited>
  /** Files of updates, by framework, then by task. */
  readonly #streams = new Map<string, Map<string, Stream>>()
  readonly #frameworks = new Map<
    string,
    { readonly line: string; readonly written: Promise<void> }
  >()
  /** Directories that are being removed. An executor or a framework of the same id may come again before that is done. */
  readonly #removals = new Map<string, Promise<void>>()
  /** Resolves when the agent's own record is written. All else waits for it: nothing would be found without that record. */
  #agent: Promise<void> = Promise.resolve()

  /** The agent's own record as it was written last. */
  #info: AgentInfo | undefined
  /** Set by `forgetAgent`: no later agent process may find the agent's record. */
  #isForgotten = false
  #checkedAtMs = Number.NEGATIVE_INFINITY
  #drained: Promise<void> = Promise.resolve()
  #stored: Promise<void> = Promise.resolve()

  constructor(options: CheckpointsOptions) {
    this.#o = options
    this.#limitWarnings = rateLimited(() => options.clock.now(), WARNING_INTERVAL_MS)
  }

  /** Checkpoints the agent's identity. Rejects if that fails; then nothing else is written either. */
  agent(info: AgentInfo): Promise<void> {
    if (this.#isForgotten) return this.#agent
    const { disk, workDir, bootId } = this.#o
    const id = info.id!.value
    const write = async (): Promise<void> => {
      await disk.write(agentInfoPath(workDir, id), toLine(info), { durable: true })
      await disk.link(metaLatestLink(workDir), id)
      // The boot id is written last: once it is current, the next agent process must be compatible with `slave.info`.
      if (bootId !== undefined) await disk.write(bootIdPath(workDir), `${bootId}\n`)
    }
    this.#info = info
    this.#agent = write()
    return this.#agent
  }

  /**
   * Rewrites the agent's own record if it is missing: without it the next agent process would find none of its tasks. Somebody may have removed the
   * record, or the disk may have been full when it was to be written.
   */
  async #ensureAgentRecord(): Promise<void> {
    const { clock, disk, workDir, log } = this.#o
    const isWritten = await this.#agent.then(
      () => true,
      () => false,
    )
    if (!this.#info) return
    if (isWritten) {
      if (clock.now() - this.#checkedAtMs < POLL_MS) return
      this.#checkedAtMs = clock.now()
      if (this.#isForgotten || (await disk.readLink(metaLatestLink(workDir))) !== undefined) return
      log.warn({ work_dir: workDir }, "the agent's checkpoint was removed; writing it again")
    }
    await this.agent(this.#info)
  }

  /** Checkpoints the drain, or removes that checkpoint if there is no `record`. The last call wins: each waits for the one before. */
  drain(agentId: string, record: DrainRecord | undefined): Promise<void> {
    const { disk, workDir } = this.#o
    const path = drainConfigPath(workDir, agentId)
    const write = async (): Promise<void> => {
      await this.#agent
      if (record) await disk.write(path, toLine(record), { durable: true })
      else await disk.remove(path)
    }
    const written = this.#drained.then(write)
    this.#drained = written.catch(() => {})
    return written
  }

  /** Checkpoints reservations and volumes. The last call wins: each waits for the one before. Rejects if that fails. */
  stored(record: StoredRecord): Promise<void> {
    const { disk, workDir } = this.#o
    const path = storedResourcesPath(workDir)
    const written = this.#stored.then(() => disk.write(path, toLine(record), { durable: true }))
    this.#stored = written.catch(() => {})
    return written
  }

  /** Removes the link to the agent's record, so that the next agent process starts with a new id. */
  async forgetAgent(): Promise<void> {
    this.#isForgotten = true
    await this.#agent.catch(() => undefined)
    await this.#o.disk.remove(metaLatestLink(this.#o.workDir))
  }

  /** Checkpoints a container that belongs to no framework, before its launch. Rejects if that fails. */
  async standalone(agentId: string, record: StandaloneRecord): Promise<void> {
    const { disk, workDir } = this.#o
    const directory = `${metaContainersDir(workDir, agentId)}/${record.container_id}`
    await this.#ensureAgentRecord()
    await disk.write(`${directory}/${CONTAINER_INFO}`, toLine(record))
  }

  /** The container has ended, or was never launched. */
  standaloneEnded(agentId: string, containerId: string): Promise<void> {
    return this.#remove(`${metaContainersDir(this.#o.workDir, agentId)}/${containerId}`)
  }

  /**
   * Checkpoints a task before it is sent to its executor, with its framework, its executor and the ids of its group. Rejects if that fails.
   * `executor`: undefined for a command, whose executor is made from the task.
   */
  async task(
    run: Run,
    framework: FrameworkInfo,
    executor: ExecutorRecord | undefined,
    task: TaskInfo,
    group?: readonly string[],
  ): Promise<void> {
    const taskId = task.task_id.value
    const directory = metaTaskDir(this.#dir(run), taskId)
    const path = `${directory}/${TASK_UPDATES}`
    const writing = this.#writeTask(run, directory, { framework, executor, task, group })
    // An early update waits for these writes. Without the directory, the update would be mistaken for an update of a removed task.
    const written = writing.catch(() => {})
    this.#follow(run.frameworkId, taskId, {
      path,
      bytes: 0,
      isTorn: false,
      terminal: undefined,
      written,
    })
    try {
      await writing
    } catch (error) {
      this.#forget(run.frameworkId, taskId)
      throw error
    }
  }

  /** Waits only for removals that were asked for before. A later removal waits for this write. */
  async #writeTask(
    run: Run,
    directory: string,
    o: {
      readonly framework: FrameworkInfo
      readonly executor: ExecutorRecord | undefined
      readonly task: TaskInfo
      readonly group: readonly string[] | undefined
    },
  ): Promise<void> {
    const { disk } = this.#o
    await Promise.all([this.#ready(run), this.#removals.get(directory)])
    await Promise.all([
      this.framework(run.agentId, o.framework),
      o.executor && disk.write(`${this.#dir(run)}/${EXECUTOR_INFO}`, toLine(o.executor)),
      o.group && disk.write(`${directory}/${GROUP}`, toLine({ tasks: o.group })),
      disk.write(`${directory}/${TASK_INFO}`, toLine(o.task)),
    ])
  }

  /** Checkpoints the token of an executor before the executor is started. Rejects if that fails. */
  async token(run: Run, token: string): Promise<void> {
    await this.#ready(run)
    await this.#o.disk.write(`${this.#dir(run)}/${EXECUTOR_TOKENS}`, toLine({ tokens: [token] }))
  }

  /** Resolves when the executor's directory can be written to: the agent's record is there, and removals that came before are done. */
  async #ready(run: Run): Promise<void> {
    await Promise.all([
      this.#ensureAgentRecord(),
      this.#removals.get(this.#frameworkDir(run.agentId, run.frameworkId)),
      this.#removals.get(metaExecutorDir(this.#o.workDir, run)),
    ])
  }

  /** Checkpoints a FrameworkInfo, if it has changed. */
  framework(agentId: string, info: FrameworkInfo): Promise<void> {
    const id = info.id!.value
    const line = toLine(info)
    const before = this.#frameworks.get(id)
    if (before?.line === line) return before.written
    const path = `${this.#frameworkDir(agentId, id)}/${FRAMEWORK_INFO}`
    const written = this.#o.disk.write(path, line)
    const entry = { line, written }
    this.#frameworks.set(id, entry)
    written.catch(() => {
      if (this.#frameworks.get(id) === entry) this.#frameworks.delete(id)
    })
    return written
  }

  /** Checkpoints that a command was asked to end. If the agent dies now, the next one knows that the command did not end by itself. */
  async kill(run: Run, kill: KillRecord, ofGroup?: { readonly taskId: string }): Promise<void> {
    const runDir = this.#dir(run)
    const directory = ofGroup ? metaTaskDir(runDir, ofGroup.taskId) : runDir
    try {
      await this.#o.disk.write(`${directory}/${KILL}`, toLine(kill))
    } catch (error) {
      // The command has ended meanwhile, and its directory is gone.
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return
      this.#o.log.warn({ error: messageOf(error) }, 'failed to checkpoint kill')
    }
  }

  /** For a task that a previous agent process checkpointed: its updates are appended to this file from now on. */
  follow(frameworkId: string, taskId: string, file: Omit<Stream, 'written'>): void {
    this.#follow(frameworkId, taskId, { ...file, written: Promise.resolve() })
  }

  #follow(frameworkId: string, taskId: string, stream: Stream): void {
    let streams = this.#streams.get(frameworkId)
    if (!streams) this.#streams.set(frameworkId, (streams = new Map()))
    streams.set(taskId, stream)
  }

  update(update: AcknowledgeableUpdate): Promise<void> | undefined {
    const stream = this.#stream(update.framework_id.value, update.status.task_id.value)
    if (!stream) return undefined
    if (isTerminal(update.status.state)) stream.terminal = update.uuid
    return this.#append(stream, { type: 'UPDATE', update })
  }

  acknowledgement(frameworkId: string, taskId: string, uuid: string): Promise<void> | undefined {
    const stream = this.#stream(frameworkId, taskId)
    if (!stream) return undefined
    if (stream.terminal !== uuid) return this.#append(stream, { type: 'ACK', uuid })
    this.#forget(frameworkId, taskId)
    return undefined
  }

  /** The end of the task is acknowledged: removes its directory. */
  async taskEnded(run: Run, taskId: string): Promise<void> {
    await this.#removeAfter([], metaTaskDir(this.#dir(run), taskId))
  }

  /** All tasks of the executor are acknowledged: removes its directory. */
  async executorEnded(run: ExecutorPlace): Promise<void> {
    await this.#removeAfter([], metaExecutorDir(this.#o.workDir, run))
  }

  async frameworkEnded(agentId: string, frameworkId: string): Promise<void> {
    const streams = [...(this.#streams.get(frameworkId)?.values() ?? [])]
    this.#streams.delete(frameworkId)
    this.#frameworks.delete(frameworkId)
    const written = streams.map(stream => stream.written)
    await this.#removeAfter(written, this.#frameworkDir(agentId, frameworkId))
  }

  /** From this turn on the directory counts as being removed: writes to it wait. */
  async #removeAfter(written: readonly Promise<void>[], directory: string): Promise<void> {
    const removed = Promise.all(written).then(() => this.#remove(directory))
    this.#removals.set(directory, removed)
    await removed
    if (this.#removals.get(directory) === removed) this.#removals.delete(directory)
  }

  #frameworkDir(agentId: string, frameworkId: string): string {
    return frameworkDir(frameworksDir(this.#o.workDir, agentId), frameworkId)
  }

  #dir(run: Run): string {
    return metaRunDir(this.#o.workDir, run, run.containerId)
  }

  #stream(frameworkId: string, taskId: string): Stream | undefined {
    return this.#streams.get(frameworkId)?.get(taskId)
  }

  #forget(frameworkId: string, taskId: string): void {
    const streams = this.#streams.get(frameworkId)
    streams?.delete(taskId)
    if (streams?.size === 0) this.#streams.delete(frameworkId)
  }

  /** Writes the lines of one task one after the other, in the order of the calls. */
  #append(stream: Stream, record: UpdateRecord): Promise<void> {
    const line = toLine(record)
    stream.written = stream.written.then(() => this.#write(stream, line))
    return stream.written
  }

  async #write(stream: Stream, line: string): Promise<void> {
    const { disk, clock, log } = this.#o
    for (;;) {
      try {
        await disk.writeAt(stream.path, stream.bytes, line, stream.isTorn)
        stream.bytes += Buffer.byteLength(line)
        stream.isTorn = false
        return
      } catch (error) {
        stream.isTorn = true
        const { path } = stream
        // The directory is gone, because the framework is: nobody waits for the update.
        if ((error as NodeJS.ErrnoException).code === 'ENOENT') return
        this.#limitWarnings(repeats =>
          log.error(
            { path, error: messageOf(error), ...repeats },
            'failed to checkpoint status update; retrying before it is sent',
          ),
        )
        await new Promise<void>(resolve => void clock.delay(RETRY_MS, resolve))
      }
    }
  }

  async #remove(path: string): Promise<void> {
    try {
      await this.#o.disk.remove(path)
    } catch (error) {
      this.#o.log.warn({ path, error: messageOf(error) }, 'failed to remove checkpoint')
    }
  }
}
