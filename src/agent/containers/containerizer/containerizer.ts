// The Mesos containerizer. A launcher starts and kills containers; isolators configure and monitor
// them. It runs in the turns of the actor in containerizer-actor.ts.
//
//   launch   fetch URIs ─▶ provision the image ─▶ create cgroups ─▶ isolators prepare, in order ─▶
//            start the first process
//   running  poll isolators for exceeded limits and for resource usage
//   exit     poll the limits once more ─▶ kill remaining processes, remove cgroups ─▶
//            isolators clean up, in reverse order

import type { Clock } from '../../../actors/clock.ts'
import { messageOf, UserError } from '../../../base/errors.ts'
import type { Logger } from '../../../base/log.ts'
import type { Image } from '../../../messages/volume.ts'
import type { Account, Accounts } from '../../machine/accounts.ts'
import { machinePaths } from '../../machine/disk/machine-paths.ts'
import { copyDirectory } from '../images/copy-directory.ts'
import type { ImageProvisioner } from '../images/provisioner.ts'
import { type Isolator, measure, resize } from '../isolators/isolator.ts'
import { runAs } from '../isolators/privileges.ts'
import type { Launcher } from '../launchers/launcher.ts'
import type { ContainerLogger } from '../logger/container-logger.ts'
import type { Amounts, ContainerConfig } from '../spec/container.ts'
import { commandEnvironment } from '../spec/environment.ts'
import { emptyPlan, type LaunchPlan } from '../spec/launch-plan.ts'
import type { Resume } from '../spec/local-actor.ts'
import type { PersistentVolume } from '../spec/persistent-volumes.ts'
import type {
  ExecSpec,
  JoinedProcess,
  JoinSpec,
  KillSignal,
  RecoverableContainer,
  LaunchedProcess,
  LaunchSpec,
  Processes,
  SandboxFetch,
} from '../spec/processes.ts'
import type { Input, WindowSize } from '../spec/program-io.ts'
import type { ContainerStatistics } from '../spec/usage.ts'
import type { CopyFromImage, VolumeExposure, VolumeUse } from '../spec/volume-use.ts'
import { persistentMounts } from '../spec/volumes.ts'
import {
  type RunningContainer,
  ContainerExec,
  type ContainerExecOptions,
} from './container-exec.ts'
import { amountsInside, killWithHost, type Host, isLimitedByHost } from './host-container.ts'
import { LastUsage } from './last-usage.ts'
import { addVolumes } from './add-volumes.ts'
import { LimitWatch, type Watched } from './limit-watch.ts'

/** Default size of a terminal, until a client sets another. */
const DEFAULT_WINDOW: WindowSize = { rows: 24, columns: 80 }

const MB = 2 ** 20
const NO_RESOURCES: Amounts = { cpus: 0, memMb: 0 }
const cancelled = () => new UserError('unavailable', 'The launch was cancelled.')

interface Container extends RunningContainer, Watched {
  readonly volumes: ContainerConfig['volumes']
  resources: Amounts
  limits: Partial<Amounts>
}

export interface ContainerizerOptions {
  readonly launcher: Launcher
  /** The same logger that the launcher has. */
  readonly logger: ContainerLogger
  /** The isolators, in the order in which they prepare a container. */
  readonly isolators: readonly Isolator[]
  readonly accounts: Accounts
  readonly volumes: VolumeUse
  readonly exposure: VolumeExposure
  /** Path of setpriv(1); absent: all containers run under the agent's account. */
  readonly setpriv?: string
  readonly run: ContainerExecOptions['run']
  /** Whether the CPU request is also the limit if no limit is given: `--cgroups_enable_cfs`. */
  readonly isCpuBounded?: boolean
  /** Detects idle containers for `LastUsage`; absent: containers are measured each time. */
  readonly activity?: (containerId: string) => Promise<string>
  /** Makes root file systems of images, and removes them; absent: the agent provides no images. */
  readonly provisioner?: ImageProvisioner
  /** Fills sandboxes; absent: nothing is fetched. */
  readonly fetch?: SandboxFetch
  readonly destroyErrors?: { increment(): void }
  /** Everything is awaited through this, so that state changes only in turns of the actor. */
  readonly resume: Resume
  readonly clock: Clock
  readonly log: Logger
}

export class Containerizer implements Processes {
  readonly #o: ContainerizerOptions
  readonly #limits: LimitWatch
  readonly #exec: ContainerExec
  readonly #lastUsage: LastUsage
  readonly #containers = new Map<string, Container>()
  #refreshing: Promise<unknown> | undefined
  /** Launches that have not started a process yet, by container id. */
  readonly #launching = new Map<string, AbortController>()

  constructor(options: ContainerizerOptions) {
    this.#o = options
    const { launcher, isolators, run, activity, resume, clock, log } = options
    const containers = this.#containers
    this.#exec = new ContainerExec({ launcher, clock, resume, run, containers })
    this.#limits = new LimitWatch({ isolators, containers, launcher, resume, clock, log })
    this.#lastUsage = new LastUsage(clock, activity)
  }

  async launch(spec: LaunchSpec): Promise<LaunchedProcess> {
    const { accounts, launcher, resume } = this.#o
    // Created before anything is awaited, so that `abandon` finds it.
    const stop = new AbortController()
    this.#launching.set(spec.containerId, stop)
    try {
      const account =
        spec.user === undefined
          ? undefined
          : await this.#step(spec, 'looking up the user', accounts.find(spec.user))
      this.#o.volumes.begin(spec, account, this.#o.exposure)
      if (account) await resume(accounts.give(account, spec))
      const host = spec.inside === undefined ? undefined : this.#containers.get(spec.inside)
      const config = containerConfig(spec, account, host)
      const plan = emptyPlan()
      const { tty_info: tty } = spec.container ?? {}
      if (tty) plan.terminal = tty.window_size ?? DEFAULT_WINDOW
      const process = await this.#start(spec, config, plan, stop.signal)
      if (host)
        killWithHost(host, process, { launcher, isRunning: this.#containers.get(host.id) === host })
      return this.#watch(config, process, plan)
    } catch (error) {
      this.#o.volumes.end(spec.containerId)
      throw error
    } finally {
      this.#launching.delete(spec.containerId)
    }
  }

  /** Awaits a step that may hang. `mesos actors` shows it meanwhile. */
  #step<T>({ containerId }: { containerId: string }, step: string, work: Promise<T>): Promise<T> {
    return this.#o.resume(work, `container ${containerId}: ${step}`)
  }

  /** Lets the isolators complete the plan, and the launcher execute it. */
  async #start(
    spec: LaunchSpec,
    config: ContainerConfig,
    plan: LaunchPlan,
    stop: AbortSignal,
  ): Promise<LaunchedProcess> {
    const { launcher, isolators, fetch, resume } = this.#o
    try {
      if (fetch) await resume(fetch(spec, stop))
      // `abandon` stops the provisioner only if provisioning has already begun.
      if (stop.aborted) throw cancelled()
      const image = spec.container?.mesos?.image
      const provisioned = image ? await this.#provision(config, image) : config
      if (spec.volumes ?? spec.parent?.volumes) await this.#seedVolumes(spec, provisioned, stop)
      const creating = launcher.prepare?.(spec)
      if (creating) await this.#step(spec, 'creating cgroups', creating)
      this.#addVolumes(provisioned, plan)
      for (const isolator of isolators) {
        if (isLimitedByHost(isolator, spec)) continue
        const preparing = isolator.prepare(provisioned, plan, stop)
        if (preparing) await this.#step(spec, `preparing ${isolator.name}`, preparing)
        if (stop.aborted) throw cancelled()
      }
      if (config.account) runAs(plan, this.#setpriv(), config.account)
      return await this.#step(spec, 'starting', launcher.launch(applyPlan(spec, plan), plan))
    } catch (error) {
      await this.#cleanUp(spec.containerId)
      throw error
    }
  }

  async #seedVolumes(spec: LaunchSpec, config: ContainerConfig, stop: AbortSignal): Promise<void> {
    const { account, rootfs, overlay } = config
    const copy: CopyFromImage | undefined =
      rootfs === undefined
        ? undefined
        : (path, target) => copyDirectory({ rootfs, overlay }, path, target)
    await this.#step(spec, 'seeding volumes', this.#o.volumes.seed(spec, account, copy))
    if (stop.aborted) throw cancelled()
  }

  #addVolumes(config: ContainerConfig, plan: LaunchPlan): void {
    if (!config.volumes || this.#o.exposure === 'links') return
    plan.namespaces.add('mount')
    plan.mounts.push(...persistentMounts(config, machinePaths))
  }

  async #provision(config: ContainerConfig, image: Image): Promise<ContainerConfig> {
    const { provisioner, resume } = this.#o
    if (!provisioner)
      throw new UserError(
        'not_implemented',
        'this agent does not support container images; see --image_providers',
      )
    return { ...config, ...(await resume(provisioner.provision(config.containerId, image))) }
  }

  #setpriv(): string {
    const { setpriv } = this.#o
    if (setpriv !== undefined) return setpriv
    throw new UserError(
      'not_found',
      'cannot switch the user: setpriv(1) is missing or too old; install util-linux 2.23 or newer',
    )
  }

  abandon(containerId: string): void {
    this.#launching.get(containerId)?.abort()
    this.#o.provisioner?.abandon(containerId)
  }

  async recover(
    recoverable: readonly RecoverableContainer[],
  ): Promise<ReadonlyMap<string, LaunchedProcess>> {
    const byId = new Map(recoverable.map(one => [one.containerId, one]))
    const { launcher, provisioner, resume } = this.#o
    const found = new Map<string, LaunchedProcess>()
    const left = await resume(launcher.recover(new Set(byId.keys())))
    const roots = provisioner && (await resume(provisioner.recover(new Set(left.keys()))))
    for (const [id, process] of left) {
      const { cwd, resources, limits, container: info, user, command, volumes } = byId.get(id)!
      this.#o.volumes.recover(id, volumes)
      const config = {
        containerId: id,
        resources: resources ?? NO_RESOURCES,
        limits: limits ?? {},
        info,
        sandbox: cwd,
        ...roots?.get(id),
        ...(command && { command }),
        ...(volumes && { volumes }),
      }
      found.set(id, this.#watch(config, process, await this.#recoverPlan(config, user)))
    }
    for (const isolator of this.#o.isolators) await this.#after(isolator.recovered?.())
    return found
  }

  /** Rebuilds the plan of a recovered container, as far as `exec` and `join` need it. */
  async #recoverPlan(config: ContainerConfig, user: string | undefined): Promise<LaunchPlan> {
    const { accounts, isolators, resume, log } = this.#o
    const plan = emptyPlan()
    try {
      this.#addVolumes(config, plan)
      // Isolators with controllers are skipped: the container's limits are already set. The other isolators only add to the plan.
      for (const isolator of isolators) {
        if (isolator.replan) await this.#after(isolator.replan(config, plan))
        else if (!isolator.controllers) await this.#after(isolator.prepare(config, plan))
      }
      if (user !== undefined) runAs(plan, this.#setpriv(), await resume(accounts.find(user)))
      return plan
    } catch (error) {
      const fields = { container_id: config.containerId, error: messageOf(error) }
      log.warn(fields, 'cannot exec in a recovered container')
      return { ...plan, isClosed: true }
    }
  }

  exec(spec: ExecSpec, stop: AbortSignal): Promise<number> {
    return this.#exec.exec(spec, stop)
  }

  join(spec: JoinSpec): Promise<JoinedProcess> {
    return this.#exec.join(spec)
  }

  async pids(containerId: string): Promise<readonly number[]> {
    const container = this.#containers.get(containerId)
    return (container && (await this.#o.launcher.pids?.(containerId, container.pid))) ?? []
  }

  input(containerId: string): Input | undefined {
    return this.#containers.has(containerId) ? this.#o.launcher.input(containerId) : undefined
  }

  /** Watches a running container, and cleans up after it has ended. */
  #watch(config: ContainerConfig, process: LaunchedProcess, plan: LaunchPlan): LaunchedProcess {
    const { launcher, logger, resume } = this.#o
    const { containerId: id, resources, limits, sandbox: cwd, command } = config
    const { pid } = process
    const entered = { id, pid, plan, cwd, command, joined: new Set<number>() }
    const { volumes } = config
    const container: Container = { ...entered, resources, limits, volumes, limitation: undefined }
    this.#containers.set(id, container)
    this.#limits.begin()
    const ended = async (): Promise<number> => {
      const waitStatus = await resume(process.exited)
      this.#containers.delete(id)
      this.#lastUsage.drop(id)
      for (const other of container.joined) launcher.killTree(other, 'SIGKILL')
      // The kernel may have killed a process since the last check of the limits.
      container.limitation ??= await resume(this.#limits.limitationOf(id))
      await this.#cleanUp(id)
      await this.#after(logger.ended?.(id))
      return waitStatus
    }
    return {
      pid,
      ...(plan.network && { presence: { networks: plan.network.infos } }),
      exited: ended(),
      whyNeverRan: () => process.whyNeverRan?.(),
      limitation: () => container.limitation,
    }
  }

  networkEntrance(containerId: string): readonly [string, ...string[]] | undefined {
    return this.#containers.get(containerId)?.plan.network?.entrance
  }

  hold(containerId: string): () => void {
    const releases = this.#o.isolators.flatMap(isolator => isolator.hold?.(containerId) ?? [])
    return () => releases.forEach(release => release())
  }

  forget(containerId: string): void {
    this.#o.launcher.forget(containerId)
  }

  killTree(pid: number, signal: KillSignal): void {
    this.#o.launcher.killTree(pid, signal)
  }

  async update(containerId: string, resources: Amounts, limits: Partial<Amounts>): Promise<void> {
    const container = this.#containers.get(containerId)
    if (!container) return
    const isRunning = (): boolean => this.#containers.get(containerId) === container
    const resizing = resize(this.#o.isolators, container, { resources, limits }, isRunning)
    await this.#step({ containerId }, 'updating resources', resizing)
    this.#lastUsage.expire(containerId)
  }

  addVolumes(containerId: string, volumes: readonly PersistentVolume[]): Promise<void> {
    const tools = { exec: this.#exec, uses: this.#o.volumes }
    return addVolumes(containerId, volumes, this.#containers.get(containerId), tools)
  }

  /** Concurrent calls share one measurement. */
  async refreshUsage(): Promise<void> {
    const { isolators, isCpuBounded = false } = this.#o
    const refresh = (container: Container): Promise<void> =>
      this.#lastUsage.refresh(container.id, () =>
        measure(isolators, container.id, container.pid, limitStatistics(container, isCpuBounded)),
      )
    this.#refreshing ??= Promise.all([...this.#containers.values()].map(refresh)).finally(() => {
      this.#refreshing = undefined
    })
    await this.#refreshing
  }

  usage(containerId: string): ContainerStatistics | undefined {
    const container = this.#containers.get(containerId)
    if (!container) return undefined
    return (
      this.#lastUsage.get(containerId) ?? limitStatistics(container, this.#o.isCpuBounded ?? false)
    )
  }

  /** As `ImageProvisioner.prune`. Does nothing if the agent provides no images. */
  async pruneImages(excluded: readonly Image[]): Promise<void> {
    await this.#o.provisioner?.prune(excluded)
  }

  /** Does not use `resume`, since the actor may have failed. */
  async close(): Promise<void> {
    // Clearing the containers stops the watch of their limits.
    this.#containers.clear()
    for (const stop of this.#launching.values()) stop.abort()
    await this.#o.launcher.close()
    for (const isolator of this.#o.isolators) await isolator.close?.()
    await this.#o.logger.close?.()
    await this.#o.provisioner?.close()
  }

  /** As `resume`, for the result of a method that is optional or may be synchronous. */
  #after(work: void | Promise<void>): void | Promise<void> {
    if (work) return this.#o.resume(work)
  }

  /** Releases all resources of a container. */
  async #cleanUp(id: string): Promise<void> {
    const { launcher, isolators, volumes, provisioner, destroyErrors, log } = this.#o
    if (launcher.release) await this.#step({ containerId: id }, 'destroying', launcher.release(id))
    volumes.end(id)
    const tidy = async (clean: () => void | Promise<void>, failure: string): Promise<void> => {
      try {
        await this.#after(clean())
      } catch (error) {
        destroyErrors?.increment()
        log.warn({ container_id: id, error: messageOf(error) }, failure)
      }
    }
    for (const isolator of isolators.toReversed()) {
      await tidy(() => isolator.cleanup?.(id), `failed to clean up isolator ${isolator.name}`)
    }
    await tidy(() => provisioner?.destroy(id), 'failed to remove root file system')
  }
}

function containerConfig(
  spec: LaunchSpec,
  account: Account | undefined,
  host: (Host & Pick<Container, 'volumes'>) | undefined,
): ContainerConfig {
  const { containerId, container: info, cwd: sandbox, parentSandbox, rootfs, volumes } = spec
  // A container inside a host container sees the volumes in the host's sandbox.
  const parent =
    host?.volumes && spec.parent ? { ...spec.parent, volumes: host.volumes } : spec.parent
  const amounts =
    spec.inside === undefined
      ? { resources: spec.resources ?? NO_RESOURCES, limits: spec.limits ?? {} }
      : amountsInside(spec, host)
  return {
    containerId,
    ...amounts,
    info,
    sandbox,
    ...(parentSandbox !== undefined && { parentSandbox }),
    ...(parent && { parent }),
    ...(volumes && { volumes }),
    ...(rootfs !== undefined && { rootfs }),
    ...(account && { account }),
    ...(spec.command && { command: spec.command }),
  }
}

/** The container's specification with the changes that isolators made to its program and environment. */
function applyPlan(spec: LaunchSpec, { program, env }: LaunchPlan): LaunchSpec {
  const all = { ...spec, env: commandEnvironment({ ...spec.env, ...env }, spec.command) }
  if (!program) return all
  const { argv0: _, ...rest } = all
  return { ...rest, ...program }
}

/** Statistics with a container's requests and limits. Isolators that enforce other values override them. */
function limitStatistics(
  { resources, limits }: Container,
  isCpuBounded: boolean,
): ContainerStatistics {
  const { memMb = resources.memMb } = limits
  const cpus = limits.cpus ?? (isCpuBounded ? resources.cpus : Number.POSITIVE_INFINITY)
  return {
    cpus_soft_limit: resources.cpus,
    ...(Number.isFinite(cpus) && { cpus_limit: cpus }),
    mem_soft_limit_bytes: resources.memMb * MB,
    ...(Number.isFinite(memMb) && { mem_limit_bytes: memMb * MB }),
  }
}
