// How executors start: the agent makes a sandbox, and in it starts an actor of its own (for commands and task groups) or a framework's own
// program.
//
//   startExecutor ─▶ command   executors/command-executor.ts ─▶ Processes.launch, when it is given its task
//                 ├▶ default   executors/default-executor.ts ─▶ a command executor for each task
//                 └▶ custom    Processes.launch
//
// `Processes` is containers/, or virtual in the simulator.

import { BoundedRing } from '../../base/bounded-ring.ts'
import { messageOf } from '../../base/errors.ts'
import type { ExecutorInfo, TaskInfo } from '../../messages/task.ts'
import type { Run } from '../checkpoint/checkpoints.ts'
import { commandEnvironment, commandLine, EXECUTOR_TOKEN } from '../containers/spec/environment.ts'
import type { LaunchedProcess } from '../containers/spec/processes.ts'
import type { AgentContext } from '../context.ts'
import { type AdoptedCommand, CommandExecutor } from '../executors/command-executor.ts'
import { containerOfExecutor } from '../executors/container-of.ts'
import { type AdoptedGroup, DefaultExecutor } from '../executors/default-executor.ts'
import { latestRunLink, SANDBOX_MODE, sandboxDir } from '../machine/disk/paths.ts'
import {
  type AgentExecutor,
  type AgentFramework,
  type AgentStatus,
  MAX_COMPLETED_TASKS_PER_EXECUTOR,
} from '../state/agent-state.ts'
import {
  executorEnded,
  expectExecutor,
  failedLaunch,
  launchFailed,
  NEVER_RAN,
  processEnded,
} from './end-executor.ts'
import { environmentOf, killExecutor, tasksOf } from './executor-containers.ts'
import { connectExecutor, linkExecutor } from './executor-links.ts'
import { showRun } from './show-sandbox.ts'
import { showVolumes } from './show-volumes.ts'
import { checkStoredResources } from './stored-resources.ts'

/** Adds an executor to its framework. Nothing runs yet. */
export function addExecutor(
  { actor, options, state }: AgentContext,
  framework: AgentFramework,
  info: ExecutorInfo,
  kind: AgentExecutor['kind'],
  launchedFor: string,
  containerId: string = actor.random.uuid(),
): AgentExecutor {
  const id = info.executor_id.value
  const place = { agentId: state.agentId!, frameworkId: framework.id, executorId: id }
  const executor: AgentExecutor = {
    id,
    info,
    framework,
    kind,
    launchedFor,
    containerId,
    directory: sandboxDir(options.workDir, place, containerId),
    state: 'REGISTERING',
    connection: undefined,
    usesHttp: false,
    process: undefined,
    started: undefined,
    waitStatus: undefined,
    queued: new Map(),
    unready: new Set(),
    groups: new Map(),
    tasks: new Map(),
    terminated: new Map(),
    completed: new BoundedRing(MAX_COMPLETED_TASKS_PER_EXECUTOR),
    kills: [],
    whyKilled: new Map(),
    isRecovered: false,
    wasUsed: false,
    deadline: undefined,
    finalStatus: undefined,
  }
  framework.executors.set(id, executor)
  return executor
}

/**
 * Makes the sandbox and starts the executor in it. Resolves when a built-in executor has been spawned; for a custom executor, when its
 * process has ended.
 */
export async function startExecutor(a: AgentContext, executor: AgentExecutor): Promise<void> {
  const { actor, options } = a
  const { containerId, directory } = executor
  const ready = Promise.all([
    ...[...executor.queued.values()].map(task => readyTask(a, executor, task)),
    saveToken(a, executor),
    checkStoredResources(a, executor.info),
  ])
  try {
    await actor.resume(options.files.makeDirectory(directory, SANDBOX_MODE))
    const latest = latestRunLink(options.workDir, runOf(a, executor))
    await actor.resume(options.files.linkLatest(latest, containerId))
  } catch (error) {
    return launchFailed(a, executor, `failed to create the sandbox: ${messageOf(error)}`)
  }
  showSandbox(a, executor)
  const verdict = (await actor.resume(ready)).find(each => each !== undefined)
  if (verdict) {
    executor.finalStatus ??= verdict
    return executorEnded(a, executor, NEVER_RAN)
  }
  showVolumes(a, executor)
  // The executor may have been asked to end meanwhile. A process that the agent did not start may even have subscribed in its name.
  if (executor.state === 'TERMINATING' || executor.state === 'TERMINATED') {
    return executorEnded(a, executor, NEVER_RAN)
  }
  if (executor.kind === 'command') return startCommandExecutor(a, executor)
  if (executor.kind === 'default') return startDefaultExecutor(a, executor)
  return startProcess(a, executor)
}

/**
 * Waits until the executor may be given a task: the task is on disk, if its framework checkpoints, and the agent has its volumes. Resolves
 * with why the task cannot run; undefined if it can. `last`: a final step, run if all else succeeded.
 * `resized` resolves when the executor's container has the task's resources.
 */
export async function readyTask(
  a: AgentContext,
  executor: AgentExecutor,
  task: TaskInfo,
  last?: () => Promise<AgentStatus | undefined>,
  resized?: Promise<void>,
): Promise<AgentStatus | undefined> {
  const { framework, unready } = executor
  const stored = checkStoredResources(a, task)
  if (!framework.info.checkpoint && !stored && !resized) return undefined
  unready.add(task.task_id.value)
  // A task that cannot run stays in `unready`, so that it is not sent to the executor before its failure is reported.
  const verdicts = await Promise.all([saveTask(a, executor, task), stored])
  if (resized) await resized
  const verdict = verdicts.find(each => each) ?? (await last?.())
  if (!verdict) unready.delete(task.task_id.value)
  return verdict
}

async function saveTask(
  a: AgentContext,
  executor: AgentExecutor,
  task: TaskInfo,
): Promise<AgentStatus | undefined> {
  const { framework, info, kind, launchedFor } = executor
  if (!framework.info.checkpoint) return undefined
  const record = kind === 'command' ? undefined : { kind, info, launched_for: launchedFor }
  try {
    const group = executor.groups.get(task.task_id.value)
    await a.options.checkpoints.task(runOf(a, executor), framework.info, record, task, group)
    return undefined
  } catch (error) {
    return checkpointFailure(a, error)
  }
}

function checkpointFailure({ metrics }: AgentContext, error: unknown): AgentStatus {
  metrics.count('container_launch_errors')
  return failedLaunch(`failed to checkpoint the task: ${messageOf(error)}`)
}

/** Checkpoints the token of an executor that may outlive this agent. Resolves as `readyTask` does. */
async function saveToken(
  a: AgentContext,
  executor: AgentExecutor,
): Promise<AgentStatus | undefined> {
  const token = tokenOf(a, executor)
  if (token === undefined || !survives(executor)) return undefined
  try {
    await a.options.checkpoints.token(runOf(a, executor), token)
    return undefined
  } catch (error) {
    return checkpointFailure(a, error)
  }
}

/** Adopts a command that a previous agent process launched: the command runs, or has ended. */
export function adoptCommand(
  a: AgentContext,
  executor: AgentExecutor,
  command: AdoptedCommand,
): void {
  showSandbox(a, executor)
  startCommandExecutor(a, executor, command)
}

/** Adopts the task groups that the default executor of a previous agent process launched. */
export function adoptGroups(
  a: AgentContext,
  executor: AgentExecutor,
  groups: readonly AdoptedGroup[],
): void {
  showSandbox(a, executor)
  startDefaultExecutor(a, executor, groups)
}

/** Adopts the process of an executor that a previous agent process started. Resolves when the process has ended. */
export function adoptProcess(
  a: AgentContext,
  executor: AgentExecutor,
  process: LaunchedProcess,
): Promise<void> {
  showSandbox(a, executor)
  executor.process = process
  executor.started?.resolve()
  return watchProcess(a, executor, process)
}

/** Publishes the sandbox through `/files`. */
function showSandbox(a: AgentContext, executor: AgentExecutor): void {
  showRun(a, executor.framework, executor, true)
  if (executor.isRecovered) showVolumes(a, executor)
}

function runOf({ state }: AgentContext, { framework, id, containerId }: AgentExecutor): Run {
  return { agentId: state.agentId!, frameworkId: framework.id, executorId: id, containerId }
}

/** Whether the executor outlives the agent. */
function survives({ framework }: AgentExecutor): boolean {
  return framework.info.checkpoint ?? false
}

/** Options that the built-in executors have in common. */
function forBuiltIn(a: AgentContext, executor: AgentExecutor) {
  const { actor, options } = a
  return {
    agent: actor.self,
    framework: executor.framework.info,
    executor: executor.info,
    containerId: executor.containerId,
    sandbox: executor.directory,
    environment: environmentOf(a, executor),
    processes: options.processes,
    switching: options,
    probes: options.probes,
  }
}

function startCommandExecutor(
  a: AgentContext,
  executor: AgentExecutor,
  adopted?: AdoptedCommand,
): void {
  const { checkpoints, settings } = a.options
  const stopMs = settings.dockerStopTimeoutMs ?? 0
  const isDocker = tasksOf(executor).some(({ container }) => container?.type === 'DOCKER')
  const actor = new CommandExecutor({
    ...forBuiltIn(a, executor),
    ...(isDocker && stopMs > 0 && { killGraceMs: stopMs }),
    ...(adopted && { adopted }),
    ...(survives(executor) && {
      survives: true,
      noteKill: kill => checkpoints.kill(runOf(a, executor), kill),
    }),
  })
  connectExecutor(executor, linkExecutor(a, executor, a.actor.spawn(actor)))
}

function startDefaultExecutor(
  a: AgentContext,
  executor: AgentExecutor,
  adopted?: readonly AdoptedGroup[],
): void {
  const { checkpoints, files } = a.options
  const actor = new DefaultExecutor({
    ...forBuiltIn(a, executor),
    ...(adopted && { adopted }),
    files,
    survives: survives(executor),
    noteKill: async (taskId, kill) => checkpoints.kill(runOf(a, executor), kill, { taskId }),
  })
  connectExecutor(executor, linkExecutor(a, executor, a.actor.spawn(actor)))
}

async function startProcess(a: AgentContext, executor: AgentExecutor): Promise<void> {
  const { actor, log, options } = a
  const { containerId, directory, framework, id, info } = executor
  const command = info.command!
  const launching = options.processes.launch({
    containerId,
    ...commandLine(command),
    env: commandEnvironment(processEnvironment(a, executor), command),
    cwd: directory,
    stdoutPath: `${directory}/stdout`,
    stderrPath: `${directory}/stderr`,
    ...containerOfExecutor(info, tasksOf(executor), framework.info, options),
    survives: survives(executor),
  })
  let process: LaunchedProcess
  try {
    process = await actor.resume(launching)
  } catch (error) {
    return launchFailed(a, executor, messageOf(error))
  }
  executor.process = process
  executor.started?.resolve()
  const { pid } = process
  log.info(
    { executor_id: id, framework_id: framework.id, pid, sandbox: directory },
    'executor started',
  )
  if (executor.state === 'TERMINATING') killExecutor(a, executor)
  // The executor may have subscribed before the agent was told that it runs.
  else if (executor.state === 'REGISTERING') {
    expectExecutor(a, executor, 'register', options.settings.executorRegistrationTimeoutMs)
  }
  return watchProcess(a, executor, process)
}

/** Resolves when the process has ended and the agent has dealt with that. */
async function watchProcess(
  a: AgentContext,
  executor: AgentExecutor,
  process: LaunchedProcess,
): Promise<void> {
  const waitStatus = await a.actor.resume(process.exited)
  const why = process.whyNeverRan?.()
  if (why !== undefined) return launchFailed(a, executor, why)
  const limitation = process.limitation?.()
  if (limitation) {
    const { reason, message, resources } = limitation
    const limited = { resources: [...resources] }
    executor.finalStatus ??= { state: 'TASK_FAILED', reason, message, limitation: limited }
  }
  return processEnded(a, executor, waitStatus)
}

/** Only custom executors get a token: built-in executors need no authentication. */
function tokenOf({ options }: AgentContext, executor: AgentExecutor): string | undefined {
  const { containerId, framework, id, kind } = executor
  if (kind !== 'custom') return undefined
  return options.executorTokens?.make({ frameworkId: framework.id, executorId: id, containerId })
}

/** Environment that only custom executors get: their token, and the agent's socket if they can see that file. */
function processEnvironment(a: AgentContext, executor: AgentExecutor): Record<string, string> {
  const { domainSocket } = a.options
  const token = tokenOf(a, executor)
  const hasOwnFiles = executor.info.container?.mesos?.image !== undefined
  return {
    ...environmentOf(a, executor),
    ...(token !== undefined && { [EXECUTOR_TOKEN]: token }),
    ...(domainSocket !== undefined && !hasOwnFiles && { MESOS_DOMAIN_SOCKET: domainSocket }),
  }
}
