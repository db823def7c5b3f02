// At its start, an agent recovers the tasks and containers that a previous agent process left, or ends them.

import { UserError } from '../base/errors.ts'
import type { Logger } from '../base/log.ts'
import type { AgentInfo } from '../messages/agent.ts'
import type { FrameworkInfo } from '../messages/framework.ts'
import type { Resource } from '../messages/resource.ts'
import { isTerminal } from '../messages/status.ts'
import { Resources } from '../resources/resources.ts'
import { standaloneContainer } from './api/standalone.ts'
import { type Policy, incompatibleChanges } from './checkpoint/compatible.ts'
import { readPastTasks } from './checkpoint/past-tasks.ts'
import {
  NEW_ID_WARNING,
  type RecoveredAgent,
  type RecoveredExecutor,
  type RecoveredTask,
  recover,
} from './checkpoint/recover.ts'
import type { Recovered } from './checkpoint/recovered.ts'
import type { RecoverableContainer } from './containers/spec/processes.ts'
import type { AgentSetup } from './context.ts'
import { containerOfExecutor, containerOfTask } from './executors/container-of.ts'
import type { CheckpointDisk } from './machine/disk/checkpoint-disk.ts'
import { metaLatestLink } from './machine/disk/meta-paths.ts'
import { sandboxDir } from './machine/disk/paths.ts'
import { reconcileHostResources, logResourceChanges } from './machine/resource-changes.ts'
import { nestedContainer } from './state/nested.ts'

export interface RecoverAgentOptions {
  readonly disk: CheckpointDisk
  /** `--strict`: a damaged checkpoint keeps the agent from starting. */
  readonly strict: boolean
  /** `--reconfiguration_policy`. */
  readonly policy: Policy
  /** The machine's boot id; undefined if unknown. */
  readonly bootId?: string | undefined
  /** `--recover=cleanup`: ends what the previous agent process left, and forgets its id. */
  readonly cleanup: boolean
}

/**
 * To be called once, before the agent starts. Resolves to undefined if there is nothing to recover. Rejects with a `UserError`, and changes
 * nothing, if a checkpoint cannot be read, or if the agent differs from the earlier one more than `policy` allows.
 */
export async function recoverAgent(
  agent: AgentSetup,
  log: Logger,
  { disk, strict, policy, cleanup, bootId }: RecoverAgentOptions,
): Promise<Recovered | undefined> {
  const { processes, workDir } = agent
  const found = cleanup ? undefined : await recover({ disk, workDir, strict })
  for (const error of found?.errors ?? []) log.error({ error }, 'skipping damaged checkpoint')
  if (!found) {
    await processes.recover?.([])
    if (!cleanup) return undefined
    await disk.remove(metaLatestLink(workDir))
    log.info("killed the previous agent's containers")
    return undefined
  }
  const wasRestarted = found.bootId !== undefined && bootId !== undefined && bootId !== found.bootId
  const resources = resourcesNow(found, agent, wasRestarted, log)
  // No task survives a reboot, so nothing relies on the agent's earlier configuration.
  if (!wasRestarted) checkCompatible(found.info, agent, policy)
  const containers = (await processes.recover?.(knownContainers(found, agent))) ?? new Map()
  for (const directory of found.abandoned) await disk.remove(directory)
  return {
    agentId: found.info.id!.value,
    resources,
    frameworks: found.frameworks,
    past: await readPastTasks(disk, workDir, found.info.id!.value),
    standalone: found.standalone,
    drain: found.drain,
    containers,
    errors: found.errors.length,
  }
}

/** The machine may have other resources than before. A resource is not reduced if tasks use more of it than the machine has now. */
function resourcesNow(
  found: RecoveredAgent,
  { resources, detected = [] }: AgentSetup,
  wasRestarted: boolean,
  log: Logger,
): readonly Resource[] {
  const used = wasRestarted ? Resources.empty : usedBefore(found)
  const followed = reconcileHostResources(found.info.resources ?? [], resources, detected, used)
  logResourceChanges(log, followed)
  return followed.resources
}

/** The resources of executors and tasks that had not ended. */
function usedBefore({ frameworks }: RecoveredAgent): Resources {
  const executors = frameworks.flatMap(framework => framework.executors)
  const running = executors.flatMap(({ tasks }) => tasks).filter(task => !hasEnded(task))
  return Resources.sum([
    ...executors.map(({ info }) => Resources.of(info.resources)),
    ...running.map(({ info }) => Resources.of(info.resources)),
  ])
}

const hasEnded = ({ records }: RecoveredTask): boolean =>
  records.some(record => record.type === 'UPDATE' && isTerminal(record.update.status.state))

function checkCompatible(before: AgentInfo, agent: AgentSetup, policy: Policy): void {
  const { hostname, port, resources, attributes, domain, workDir, detected = [] } = agent
  const given = (all: readonly Resource[] = []): Resource[] =>
    all.filter(({ name }) => !detected.includes(name))
  const now = {
    hostname,
    port,
    resources: given(resources),
    attributes: [...attributes],
    ...(domain && { domain }),
  }
  const changes = incompatibleChanges(
    { ...before, resources: given(before.resources) },
    now,
    policy,
  )
  if (changes.length === 0) return
  throw new UserError(
    'conflict',
    `The configuration of agent ${before.id!.value} has changed: ${changes.join('; ')}.`,
    {
      hint:
        'Restore the previous flags; or use --reconfiguration_policy=additive if resources or attributes were only added; or kill its tasks with ' +
        `--recover=cleanup, after which a new agent can start here (removing the link ${metaLatestLink(workDir)} has the same effect). ${NEW_ID_WARNING}`,
    },
  )
}

function knownContainers(found: RecoveredAgent, agent: AgentSetup): RecoverableContainer[] {
  return [
    ...found.frameworks.flatMap(({ info, executors }) =>
      executors.flatMap(executor => containersOf(executor, info, found.info, agent)),
    ),
    ...found.standalone.map(record => standaloneContainer(record, agent)),
  ]
}

function containersOf(
  { kind, containerId, info, tasks }: RecoveredExecutor,
  framework: FrameworkInfo,
  { id }: AgentInfo,
  agent: AgentSetup,
): RecoverableContainer[] {
  const frameworkId = framework.id!.value
  const place = { agentId: id!.value, frameworkId, executorId: info.executor_id.value }
  const cwd = sandboxDir(agent.workDir, place, containerId)
  const infos = tasks.map(task => task.info)
  if (kind === 'custom') {
    return [{ containerId, cwd, ...containerOfExecutor(info, infos, framework, agent) }]
  }
  return infos.map(task => {
    const nested = nestedContainer(containerId, cwd, task.task_id.value)
    return {
      containerId: kind === 'command' ? containerId : nested.containerId,
      cwd: kind === 'command' ? cwd : nested.sandbox,
      ...containerOfTask(task, framework, agent),
    }
  })
}
