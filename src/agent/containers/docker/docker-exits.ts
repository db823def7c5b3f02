// Kills Docker containers, and determines their exit status. Docker may be slow, stopped or
// restarted meanwhile, so requests are retried until it responds.

import type { Clock } from '../../../actors/clock.ts'
import { messageOf } from '../../../base/errors.ts'
import type { Logger } from '../../../base/log.ts'
import { memoryBytes } from '../spec/cgroup-values.ts'
import type { Amounts } from '../spec/container.ts'
import type { ContainerStatistics, Limitation } from '../spec/usage.ts'
import type { KillSignal } from '../spec/processes.ts'
import { pollWhile } from '../../machine/processes/termination.ts'
import { exitedWith } from '../../machine/processes/wait-status.ts'
import { killDirectly, startTimeOf } from './docker-cgroups.ts'
import type { DockerCommand } from './docker-command.ts'
import { type DockerState, errorSummary } from './docker-state.ts'
import type { DockerQueries } from './docker-queries.ts'
import { terminateBehindShell } from './shell-parents.ts'

const FIRST_RETRY_MS = 200
const MAX_RETRY_MS = 5_000
const KILL_TIMEOUT_MS = 10_000
const MB = 2 ** 20
/** Exit status after SIGKILL, as Docker reports it. */
const KILLED = exitedWith(137)
const SUCCEEDED = exitedWith(0)

export interface DockerContainer {
  readonly id: string
  readonly name: string
  /** Pid of the attached docker command. */
  readonly pid: number
  /** Pid and start time of the container's first process. */
  readonly first: number
  readonly firstStart: string | undefined
  readonly stopSignal: string
  resources: Amounts
  limits: Partial<Amounts>
  kill: KillSignal | undefined
  limitation: Limitation | undefined
  /** The last measurement. */
  usage?: ContainerStatistics
}

export interface DockerExitsOptions {
  readonly docker: DockerCommand
  readonly queries: Pick<DockerQueries, 'inspect'>
  readonly clock: Clock
  readonly log: Logger
  readonly isClosed: () => boolean
}

export class DockerExits {
  readonly #o: DockerExitsOptions
  readonly #ended = new WeakSet<DockerContainer>()

  constructor(options: DockerExitsOptions) {
    this.#o = options
  }

  /**
   * Resolves with the container's wait status after its end, or never if the agent ends first. `clientStatus` is the attached command's
   * status, which is used if the container has been removed.
   */
  async of(container: DockerContainer, clientStatus: number): Promise<number> {
    const { queries, isClosed, log } = this.#o
    let isRechecked = false
    for (let waitMs = FIRST_RETRY_MS; ; waitMs = Math.min(2 * waitMs, MAX_RETRY_MS)) {
      if (isClosed()) return new Promise<number>(() => {})
      let state: DockerState | undefined
      try {
        state = await queries.inspect(container.name)
      } catch (error) {
        log.warn(
          { container_id: container.name, error: messageOf(error) },
          'failed to get the exit status of a Docker container; retrying',
        )
        await this.#pause(waitMs)
        continue
      }
      if (isClosed()) return new Promise<number>(() => {})
      if (state?.isRunning) {
        // Only the attached command has exited: it was killed, or lost its connection to Docker. The container still runs.
        await this.#pause(waitMs)
        continue
      }
      // Docker may learn of an out-of-memory kill only after the container's exit, so it is asked a second time.
      const maybeOomKilled = state?.waitStatus === KILLED && !state.isOutOfMemory && !container.kill
      if (maybeOomKilled && !isRechecked) {
        isRechecked = true
        await this.#pause(FIRST_RETRY_MS)
        continue
      }
      this.#ended.add(container)
      // Docker also reports out of memory if only a child of the container's program was killed. The program itself may still have succeeded.
      if (state?.isOutOfMemory && state.waitStatus !== SUCCEEDED)
        container.limitation = exceeded(container)
      return state?.waitStatus ?? clientStatus
    }
  }

  kill(container: DockerContainer, signal: KillSignal): void {
    if (container.kill === 'SIGKILL' || container.kill === signal) return
    container.kill = signal
    const { first, firstStart, stopSignal } = container
    const isRunning = firstStart !== undefined && startTimeOf(first) === firstStart
    const termination = signal === 'SIGTERM' && isRunning && terminateBehindShell(first, stopSignal)
    if (!termination) return void this.#send(container, signal, FIRST_RETRY_MS)
    const { isClosed } = this.#o
    void pollWhile(() => !isClosed() && termination.isPending()).then(() => {
      // The suspended shells do not exit by themselves.
      if (!isClosed() && !this.#ended.has(container)) this.kill(container, 'SIGKILL')
    })
  }

  /** Repeats the signal until Docker accepts it or a stronger one is sent. */
  async #send(container: DockerContainer, signal: KillSignal, retryMs: number): Promise<void> {
    const { docker, isClosed, log } = this.#o
    const { name, first, firstStart, stopSignal } = container
    const text = signal === 'SIGTERM' ? stopSignal : 'KILL'
    const { ok, stderr } = await docker.run(['kill', `--signal=${text}`, '--', name], {
      timeoutMs: KILL_TIMEOUT_MS,
    })
    if (ok || this.#ended.has(container) || isClosed() || container.kill !== signal) return
    const hasExited = firstStart !== undefined && startTimeOf(first) !== firstStart
    if (hasExited) return
    log.warn(
      { container_id: name, error: errorSummary(stderr) },
      'failed to kill Docker container; retrying',
    )
    // The kernel ends the whole container with its first process, even if Docker does not respond.
    if (signal === 'SIGKILL') killDirectly(first, firstStart)
    await this.#pause(retryMs)
    return this.#send(container, signal, Math.min(2 * retryMs, MAX_RETRY_MS))
  }

  #pause(ms: number): Promise<void> {
    return new Promise(resolve => this.#o.clock.delay(ms, resolve))
  }
}

function exceeded({ resources, limits }: DockerContainer): Limitation {
  const mb = Math.round(memoryBytes(limits.memMb ?? resources.memMb) / MB)
  const has = Number.isFinite(mb) ? `${mb}MB` : 'unlimited'
  return {
    reason: 'REASON_CONTAINER_LIMITATION_MEMORY',
    message: `Memory limit exceeded: Requested: ${has}; Docker reports that its container ran out of memory`,
    resources: Number.isFinite(mb) ? [{ name: 'mem', type: 'SCALAR', scalar: { value: mb } }] : [],
  }
}
