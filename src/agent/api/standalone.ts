// Standalone containers belong to no framework: an operator launches them on this agent, and the master does not know them.
//
// They outlive the agent, as tasks do whose framework checkpoints: a container has a checkpoint from before its launch until its end is
// known. Its sandbox stays until somebody removes it. A name may be used again; launchers know each container by a new id.

import { messageOf, UserError } from '../../base/errors.ts'
import type { Launch } from '../../messages/agent-api.ts'
import { Resources } from '../../resources/resources.ts'
import { validateLimits, validateResources } from '../../resources/validate.ts'
import type { StandaloneRecord } from '../checkpoint/records.ts'
import { containerOfTask } from '../executors/container-of.ts'
import { JOINED } from '../containers/spec/processes.ts'
import {
  commandEnvironment,
  commandLine,
  type Environment,
} from '../containers/spec/environment.ts'
import { FALLBACK_PATH } from '../options.ts'
import type { AgentContext, AgentOptions } from '../context.ts'
import { SANDBOX_MODE, standaloneDir } from '../machine/disk/paths.ts'
import type { RecoverableContainer, LaunchedProcess } from '../containers/spec/processes.ts'
import { whyRefused } from '../tasks/refusals.ts'
import { NO_FRAMEWORK } from './container-names.ts'
import type { LaunchRequest } from './api-launches.ts'
import { NO_VOLUMES, taskOf } from './nested-containers.ts'

/** The resources that an isolator can give to a container. */
const RESOURCES: readonly string[] = ['cpus', 'mem', 'disk', 'ports']

/** Facts that launchers need of a standalone container, at its launch and when the agent has been started again. */
export function standaloneContainer(
  { container_id: containerId, launch }: StandaloneRecord,
  agent: Pick<AgentOptions, 'workDir' | 'user' | 'switchUser'>,
) {
  const { resources, limits, ...known } = containerOfTask(launch, NO_FRAMEWORK, agent)
  return {
    ...known,
    containerId,
    cwd: sandboxOf(agent, launch.container_id.value),
    // A container that requests no cpus has the weight of one CPU, like a process outside of any
    // cgroup.
    resources: { ...resources, cpus: resources.cpus || 1 },
    limits: {
      ...(resources.cpus === 0 && { cpus: Number.POSITIVE_INFINITY }),
      ...(resources.memMb === 0 && { memMb: Number.POSITIVE_INFINITY }),
      ...limits,
    },
  } satisfies RecoverableContainer
}

const sandboxOf = ({ workDir }: Pick<AgentOptions, 'workDir'>, name: string): string =>
  `${standaloneDir(workDir)}/${name}`

export class StandaloneContainers {
  readonly #a: AgentContext
  /** Removals in progress, by sandbox. They never reject. */
  readonly #removals = new Map<string, Promise<unknown>>()

  constructor(a: AgentContext) {
    this.#a = a
    const directory = standaloneDir(a.options.workDir)
    a.attachments.attach(directory, directory)
  }

  /** The environment of standalone containers. It has nothing that would lead them to an agent or a framework. */
  get environment(): Environment {
    return { PATH: this.#a.options.environment['PATH'] ?? FALLBACK_PATH }
  }

  /** Validates the launch like a task's. Returns an error message, or undefined. */
  whyNot(launch: Launch): string | undefined {
    const { options: agent } = this.#a
    const why = standaloneError(launch)
    if (why !== undefined) return `Failed to launch container: ${why}`
    return whyRefused(taskOf(launch, undefined), { agent, framework: NO_FRAMEWORK })?.message
  }

  /** `containerId`: a UUID. */
  arrival(launch: Launch, containerId: string): LaunchRequest<LaunchedProcess> {
    const record = { container_id: containerId, launch }
    return this.#request(record, () => this.#launch(record))
  }

  /** The containers of a previous agent process that run or whose end is on record, by name. */
  *recovered(): IterableIterator<[string, LaunchRequest<LaunchedProcess>]> {
    const { standalone = [], containers } = this.#a.options.recovered ?? {}
    for (const record of standalone) {
      const process = containers!.get(record.container_id)
      // The container was never launched, or the machine has been restarted.
      if (!process) void this.#forget(record.container_id)
      else {
        const begin = async () => this.#watch(record.container_id, process)
        yield [record.launch.container_id.value, this.#request(record, begin)]
      }
    }
  }

  #request(record: StandaloneRecord, begin: () => Promise<LaunchedProcess>) {
    const { options: agent } = this.#a
    const { containerId, cwd: sandbox, container: info } = standaloneContainer(record, agent)
    const own = {
      containerId,
      executor: undefined,
      sandbox,
      info,
      user: record.launch.command.user,
      outermost: { id: containerId, info },
      abandon: () => agent.processes.abandon?.(containerId),
      forgotten: () => {},
    }
    return { own, begin }
  }

  /** Rejects with a `UserError` if the container cannot be launched. */
  async #launch(record: StandaloneRecord): Promise<LaunchedProcess> {
    const { state, options: agent } = this.#a
    const { processes, files, checkpoints } = agent
    const known = standaloneContainer(record, agent)
    const { containerId, cwd } = known
    const { command } = record.launch
    await this.#removals.get(cwd)
    const isNew = (await files.status(cwd)) === undefined
    agent.renew?.()
    try {
      await files.makeDirectory(cwd, SANDBOX_MODE)
      await checkpoints.standalone(state.agentId!, record)
      const environment = { ...this.environment, MESOS_DIRECTORY: cwd, MESOS_SANDBOX: cwd }
      const process = await processes.launch({
        ...known,
        ...commandLine(command),
        env: commandEnvironment(environment, command),
        stdoutPath: `${cwd}/stdout`,
        stderrPath: `${cwd}/stderr`,
        survives: true,
      })
      return this.#watch(containerId, process)
    } catch (error) {
      await this.#forget(containerId)
      if (isNew) await agent.gc?.discard(cwd)
      const why = `Failed to launch container: ${messageOf(error)}`
      throw new UserError('internal', why, { cause: error })
    }
  }

  #watch(containerId: string, process: LaunchedProcess): LaunchedProcess {
    const { standalone } = this.#a.state
    standalone.add(containerId)
    const ended = async (): Promise<number> => {
      const waitStatus = await process.exited
      standalone.delete(containerId)
      await this.#forget(containerId)
      return waitStatus
    }
    return { ...process, exited: ended() }
  }

  /** The launcher's record is removed last: an agent that starts in between ends containers that no checkpoint names. */
  async #forget(containerId: string): Promise<void> {
    const { state, options: agent } = this.#a
    await agent.checkpoints.standaloneEnded(state.agentId!, containerId)
    agent.processes.forget?.(containerId)
  }

  /**
   * Removes the sandbox of a container that does not run, and the sandboxes of the containers that were nested in it. A launch under
   * the same name waits until that is done.
   */
  async remove(name: string): Promise<'removed' | 'absent' | 'failed'> {
    const { options: agent } = this.#a
    const { files, gc, workDir } = agent
    const sandbox = sandboxOf(agent, name)
    const before = this.#removals.get(sandbox)
    const remove = async () => {
      await before
      if ((await files.status(sandbox)) === undefined) return 'absent'
      const all = (await files.list(standaloneDir(workDir))).filter(
        other => other === name || other.startsWith(name + JOINED),
      )
      const gone = await Promise.all(all.map(async other => gc?.discard(sandboxOf(agent, other))))
      return gone.includes(false) ? 'failed' : 'removed'
    }
    const removal = remove()
    const settled = Promise.allSettled([removal])
    this.#removals.set(sandbox, settled)
    await settled
    if (this.#removals.get(sandbox) === settled) this.#removals.delete(sandbox)
    return removal
  }
}

function standaloneError({ container, resources = [], limits }: Launch): string | undefined {
  if (container?.type === 'DOCKER') {
    return "'container.type' must be MESOS for a standalone container; use 'docker run' for Docker containers"
  }
  const invalid = validateResources(resources) ?? validateLimits(limits, Resources.of(resources))
  if (invalid !== undefined) return invalid
  if (resources.some(({ disk }) => disk)) return NO_VOLUMES
  for (const kind of Resources.of(resources).kinds()) {
    if (kind.isReserved) return "'resources' must be unreserved"
    if (kind.revocable) return "'resources' must be non-revocable"
  }
  if (container?.linux_info?.share_cgroups) {
    return "'share_cgroups' cannot be true, since there is no parent to share them with"
  }
  const other = resources.find(({ name }) => !RESOURCES.includes(name))
  return other && `'resources': ${other.name} is not supported for standalone containers`
}
