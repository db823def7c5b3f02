// Follows files of a task's sandbox until the task has ended, even across the loss of its agent or of the leading master.

import { Backoff } from '../../base/backoff.ts'
import { seconds } from '../../base/duration.ts'
import { UserError } from '../../base/errors.ts'
import { findLeader, type Masters } from './caller.ts'
import { Follower, type Print } from './follower.ts'
import { hasEnded } from './resolve.ts'
import { Sandbox } from './sandbox.ts'
import { fetchTask, type TaskDetails } from './task-details.ts'

/** The polling interval restarts at its minimum after new output. */
const POLL_BACKOFF = { firstMs: 100, maxMs: 1_000 }
/** Interval for polling the task's state. */
const STATE_POLL_MS = 1_000
/** How long the task may be unknown to the master. A new leader does not know the task until its agent has reregistered. */
const UNKNOWN_TASK_TIMEOUT_MS = seconds(60)
/** Maximum number of attempts to read the output of a terminated task. */
const MAX_FINAL_READS = 3

export interface FollowedFile {
  readonly path: string
  readonly print: Print
}

export interface FollowOptions {
  readonly masters: Masters
  /** The sandbox of the task, or the output that the master has kept in its place. */
  readonly sandbox: Sandbox
  readonly files: readonly FollowedFile[]
  /** Number of last lines of each file to begin with; undefined: all. */
  readonly lines?: number | undefined
  /** Shows the user a message that is not file content. */
  readonly notice: (text: string) => void
}

/** Resolves with the task as it ended. Rejects with a `UserError` if the master has forgotten the task. */
export async function followTask(options: FollowOptions): Promise<TaskDetails> {
  const { masters, notice, sandbox } = options
  let { task } = sandbox
  let master = await findLeader(masters)
  let files: FollowedFiles | undefined
  let [polledAtMs, seenAtMs] = [Date.now(), Date.now()]
  const backoff = new Backoff(POLL_BACKOFF)
  let lastError = ''
  for (let tries = 0; ; ) {
    let pauseMs = POLL_BACKOFF.maxMs
    try {
      // Files that are read after the task's end are complete.
      const isLast = hasEnded(task)
      if (isLast) tries++
      if (task.state !== 'TASK_STAGING') {
        // The leading master may change while the task runs.
        const from = hasEnded(sandbox.task) ? sandbox : new Sandbox(() => master, task)
        files ??= await FollowedFiles.begin(from, options)
      }
      const isNew = (await files?.catchUp()) ?? false
      if (isLast) return task
      if (isNew) backoff.reset()
      if (Date.now() - polledAtMs >= STATE_POLL_MS) {
        polledAtMs = Date.now()
        const now = await fetchTask(master, task)
        if (now) {
          task = now
          seenAtMs = polledAtMs
        } else if (polledAtMs - seenAtMs > UNKNOWN_TASK_TIMEOUT_MS) throw unknownTask(task)
      }
      if (lastError !== '') notice('Reconnected.')
      lastError = ''
      pauseMs = backoff.nextMs()
    } catch (error) {
      if (!(error instanceof UserError) || error.code === 'conflict' || tries === MAX_FINAL_READS) {
        throw error
      }
      if (error.message !== lastError) notice(`${error.message} Retrying.`)
      lastError = error.message
      master = await findLeader(masters).catch(() => master)
      // The task may terminate while its agent is disconnected.
      task = (await fetchTask(master, task).catch(() => undefined)) ?? task
    }
    await new Promise(resolve => setTimeout(resolve, pauseMs))
  }
}

const unknownTask = ({ id }: TaskDetails): UserError =>
  new UserError('conflict', `The master no longer knows task '${id}'.`)

class FollowedFiles {
  readonly #followers: readonly Follower[]
  #isNew = false

  private constructor(sandbox: Sandbox, { files, notice }: FollowOptions) {
    this.#followers = files.map(({ path, print }) => {
      const see: Print = bytes => {
        this.#isNew = true
        return print(bytes)
      }
      const onGap = (): void =>
        notice(`${path} was truncated or rotated away; some output may be missing.`)
      return new Follower(path, sandbox.read, see, onGap)
    })
  }

  static async begin(sandbox: Sandbox, options: FollowOptions): Promise<FollowedFiles> {
    const files = new FollowedFiles(sandbox, options)
    const { lines } = options
    // All output of a task that had not started is new.
    if (lines !== undefined && options.sandbox.task.state !== 'TASK_STAGING') {
      await Promise.all(files.#followers.map(follower => follower.seek(lines)))
    }
    return files
  }

  /** Resolves with whether there was anything new. */
  async catchUp(): Promise<boolean> {
    this.#isNew = false
    for (const follower of this.#followers) await follower.catchUp()
    return this.#isNew
  }
}
