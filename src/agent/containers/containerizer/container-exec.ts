// Runs commands in running containers: checks, which only yield an exit status, and interactive
// sessions.
//
// Such a command gets the environment, user and privileges of the container's own command. It
// enters the container's cgroups and namespaces before it runs anything that the container could
// have changed.

import type { Clock } from '../../../actors/clock.ts'
import { UserError } from '../../../base/errors.ts'
import type { CommandInfo } from '../../../messages/command.ts'
import { BASH, withArgv0 } from '../../machine/processes/program-name.ts'
import type { runProgram } from '../../machine/processes/run-program.ts'
import { exitedWith } from '../../machine/processes/wait-status.ts'
import { splitEnvironment } from '../launchers/late-environment.ts'
import type { Entrance, Launcher, StartedProcess } from '../launchers/launcher.ts'
import { wrappers } from '../launchers/linux/init-script.ts'
import { commandEnvironment } from '../spec/environment.ts'
import type { LaunchPlan } from '../spec/launch-plan.ts'
import type { Resume } from '../spec/local-actor.ts'
import type { Mount } from '../spec/mount.ts'
import { type ExecSpec, JOINED, type JoinedProcess, type JoinSpec } from '../spec/processes.ts'

/** A container that is still starting is polled at this interval, for two seconds in all. */
const POLL_MS = 20
const MAX_POLLS = 100

/** Exit status of a program that could not be started in a container, as in other tools of this kind. */
const NEVER_RAN = 125

export interface RunningContainer {
  readonly id: string
  readonly pid: number
  /** How the container's program was started. Other programs are started in the same way. */
  readonly plan: LaunchPlan
  readonly cwd: string
  readonly command: CommandInfo | undefined
  /** First processes of the programs that joined the container. They are killed with it. */
  readonly joined: Set<number>
}

export interface ContainerExecOptions {
  readonly launcher: Launcher
  readonly clock: Clock
  readonly resume: Resume
  readonly run: typeof runProgram
  /** The running containers, by id. */
  readonly containers: ReadonlyMap<string, RunningContainer>
}

export class ContainerExec {
  readonly #o: ContainerExecOptions

  constructor(options: ContainerExecOptions) {
    this.#o = options
  }

  /** As `Processes.exec`. */
  async exec(spec: ExecSpec, stop: AbortSignal): Promise<number> {
    const { cwd, plan, front, extra, env } = await this.#prepareExec(spec)
    const { initially, front: late } = splitEnvironment(env)
    const program = withArgv0(spec, plan.root?.toolbox.command(BASH))
    const [first, ...rest] = [...front, ...wrappers(plan, late), ...program]
    return this.#o.run({ argv: [first!, ...rest], env: { ...initially, ...extra }, cwd }, stop)
  }

  /** As `Processes.join`. */
  async join(spec: JoinSpec): Promise<JoinedProcess> {
    const { launcher, containers, resume } = this.#o
    const { cwd, plan: host, pid, env } = await this.#prepareExec(spec)
    const containerId = `${spec.containerId}${JOINED}${spec.name}`
    const plan: LaunchPlan = {
      ...host,
      // The namespaces and mounts of the container exist: the program enters them.
      namespaces: new Set(),
      mounts: [],
      secrets: [],
      joins: { pid, namespaces: host.namespaces },
      isAttached: true,
      terminal: spec.terminal,
    }
    const { argv, argv0 } = spec
    const alias = argv0 === undefined ? {} : { argv0 }
    const launched = { containerId, argv, ...alias, env, cwd, stdoutPath: '', stderrPath: '' }
    let process: StartedProcess
    try {
      await resume(Promise.resolve(launcher.prepare?.(launched)))
      process = await resume(launcher.launch(launched, plan))
    } catch (error) {
      await launcher.release?.(containerId)
      throw error
    }
    const joined = containers.get(spec.containerId)?.joined
    // The container may have ended meanwhile.
    if (!joined) launcher.killTree(process.pid, 'SIGKILL')
    joined?.add(process.pid)
    const ended = async (): Promise<number> => {
      const waitStatus = await resume(process.exited)
      joined?.delete(process.pid)
      await launcher.release?.(containerId)
      return process.whyNeverRan?.() === undefined ? waitStatus : exitedWith(NEVER_RAN)
    }
    return { ...process, input: process.input!, output: process.output!, exited: ended() }
  }

  /**
   * Adds mounts to a running container that has the machine's root file system. Existing mounts stay. Rejects with a `UserError` if a mount fails.
   */
  async mount(containerId: string, mounts: readonly Mount[]): Promise<void> {
    const { containers, launcher, run, resume } = this.#o
    const container = containers.get(containerId)
    const entrance = container && (await this.#entrance(container))
    for (const mount of mounts) {
      const program = container && launcher.mounting?.(mount, container)
      const argv = entrance && program && ([...entrance.front, ...program] as const)
      const [first, ...rest] = argv ?? []
      const status =
        first === undefined
          ? NEVER_RAN
          : await resume(
              run({ argv: [first, ...rest], env: {}, cwd: '/' }, new AbortController().signal),
            )
      if (status === 0) continue
      throw new UserError(
        'not_permitted',
        `failed to mount a volume at '${mount.at.path}' in the running executor; the path may be a symlink or a file`,
      )
    }
  }

  /** How a program gets into a container, and its environment there. Rejects with a `UserError` if it cannot enter. */
  async #prepareExec(spec: ExecSpec) {
    const container = this.#o.containers.get(spec.containerId)
    const entrance = container && (await this.#entrance(container))
    if (!entrance) {
      throw new UserError('not_found', 'The container is not running, or cannot be entered.')
    }
    const { plan, cwd, command } = container
    // The variables of the container's command, overridden by those of this command.
    const base = commandEnvironment({ ...spec.env, ...plan.env }, command)
    const { front, env: extra, pid } = entrance
    return { cwd, plan, front, extra, pid, env: commandEnvironment(base, spec.command) }
  }

  /** Waits for a container that has just been launched and may not be complete yet. */
  async #entrance({ id, pid, plan }: RunningContainer): Promise<Entrance | undefined> {
    const { clock, launcher, containers } = this.#o
    for (let tries = 0; tries < MAX_POLLS && !plan.isClosed; tries++) {
      if (containers.get(id)?.pid !== pid) return undefined
      const entrance = await this.#o.resume(Promise.resolve(launcher.entrance(id, pid, plan)))
      if (entrance) return entrance
      await new Promise<void>(resolve => clock.delay(POLL_MS, resolve))
    }
    return undefined
  }
}
