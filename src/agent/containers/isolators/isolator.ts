// One kind of isolation. Each isolator uses one feature of the kernel, and knows nothing of the other isolators. The containerizer calls
// them in the order of `ISOLATORS`.

import type { Amounts, ContainerConfig } from '../spec/container.ts'
import type { IsolatorName } from '../spec/isolation.ts'
import type { LaunchPlan } from '../spec/launch-plan.ts'
import type { ContainerStatistics, Limitation } from '../spec/usage.ts'

export interface Isolator {
  readonly name: IsolatorName
  /** Controllers of cgroups that the isolator needs. A container's cgroups exist when `prepare` is called. */
  readonly controllers?: readonly string[]
  /** Called once, before anything runs. Throws a `UserError` if the host does not allow this isolation. */
  recover?(): void | Promise<void>
  /**
   * Adds to the plan how a container is to be started, and sets its limits. If it throws, the launch fails. `stop` is aborted when the
   * launch is cancelled.
   */
  prepare(container: ContainerConfig, plan: LaunchPlan, stop?: AbortSignal): void | Promise<void>
  /**
   * Rebuilds this isolator's part of the plan for a container that a previous agent process started, without changing the container. Absent:
   * `prepare` only adds to the plan, and is called instead.
   */
  replan?(container: ContainerConfig, plan: LaunchPlan): void | Promise<void>
  /** Called when all containers of previous agent processes that still run have been planned again. */
  recovered?(): Promise<void>
  /**
   * Keeps what a container's nested containers share (their network) until the returned function is called, even while no nested container exists.
   */
  hold?(containerId: string): () => void
  /** Sets new resources of a container, or throws. Calls for the same container never overlap. */
  update?(containerId: string, resources: Amounts, limits: Partial<Amounts>): void | Promise<void>
  /** Adds to `statistics` what a container uses. `pid` is its first process. */
  usage?(containerId: string, pid: number, statistics: ContainerStatistics): void | Promise<void>
  /** The limit that a container has exceeded, if any. Polled while the container runs, and once more when it has exited. */
  limitation?(containerId: string): Limitation | undefined | Promise<Limitation | undefined>
  /** Called when no process of a container runs any more. */
  cleanup?(containerId: string): void | Promise<void>
  /** Called when the agent shuts down. By then only the containers that survive the agent still run. */
  close?(): Promise<void>
}

/** A running container whose resources can change. */
export interface Resizable {
  readonly id: string
  resources: Amounts
  limits: Partial<Amounts>
  /** Settles when the latest update has. */
  updated?: Promise<unknown>
}

/**
 * Has the isolators set a container's new resources, after its earlier updates. A failure is ignored
 * if the container has exited meanwhile, since its cgroups may be gone.
 */
export function resize(
  isolators: readonly Isolator[],
  container: Resizable,
  { resources, limits }: Pick<Resizable, 'resources' | 'limits'>,
  isRunning: () => boolean,
): Promise<void> {
  const update = async (): Promise<void> => {
    try {
      for (const isolator of isolators) {
        if (isRunning()) await isolator.update?.(container.id, resources, limits)
      }
      Object.assign(container, { resources, limits })
    } catch (error) {
      if (isRunning()) throw error
    }
  }
  const updated = container.updated?.then(update, update) ?? update()
  container.updated = updated
  return updated
}

/** Has the isolators add to `statistics`, in order. An exiting container may have lost its cgroups. */
export async function measure(
  isolators: readonly Isolator[],
  id: string,
  pid: number,
  statistics: ContainerStatistics,
  failed?: (error: unknown) => void,
): Promise<ContainerStatistics> {
  for (const isolator of isolators) {
    try {
      if (isolator.usage) await isolator.usage(id, pid, statistics)
    } catch (error) {
      failed?.(error)
    }
  }
  return statistics
}
