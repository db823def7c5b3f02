// For the tests of frameworks: a cluster in this process, under a clock that moves only when the test says so.

import { type Logger, silentLogger } from '../base/log.ts'
import { messageOf } from '../base/errors.ts'
import type { Executor, ExecutorEnvironment } from '../framework/executor.ts'
import type { Scheduler } from '../framework/scheduler.ts'
import type { LaunchSpec } from '../agent/containers/spec/processes.ts'
import type { MasterContext } from '../master/state/context.ts'
import type { Task } from '../messages/task.ts'
import { Cluster, MASTER } from './cluster.ts'
import { startExecutor } from './executor-process.ts'
import { shellProgram, type VirtualProgram } from './virtual-processes.ts'
import type { Cut } from './virtual-network.ts'

export interface SimulationOptions {
  /** Seed of all randomness, such as the latency of messages. The same seed gives the same run. Default 1. */
  readonly seed?: number
  /** How many agents there are. Default 1. */
  readonly agents?: number
  /** Resources of each agent, as in `--resources`. Default `cpus:4;mem:4096;disk:10000;ports:[31000-32000]`. */
  readonly resources?: string
  /** Flags of the master, such as `--agent_ping_timeout=5secs`. */
  readonly masterFlags?: readonly string[]
  /**
   * Effect of a task's command. Nothing is really run: by default the cluster knows `sleep`, `echo`, `exit`, `true` and
   * `false`, with `;` between them, and any other command takes a second and succeeds.
   */
  readonly program?: (command: string) => SimulatedProgram | undefined
  /** Makes the executor of frameworks that bring their own, as `runExecutor` would. */
  readonly executor?: (environment: ExecutorEnvironment) => Executor
  /** Logger of the master, the agents and the schedulers. Default: silent. */
  readonly log?: Logger
}

export interface SimulatedProgram {
  /** How long the program runs. Absent: until it is killed. */
  readonly durationMs?: number
  /** Default 0. */
  readonly exitCode?: number
}

/** A machine of the cluster, with the master or an agent on it. */
export interface SimulatedMachine {
  readonly address: string
  readonly isRunning: boolean
  /** The machine fails, with all that runs on it. Its disk keeps what was written. */
  crash(): void
  /** Starts the machine again after a crash. */
  restart(): void
  /** Cuts the machine off from the rest of the cluster. Its processes keep running. */
  disconnect(): void
  reconnect(): void
}

/**
 * The real master, agents and schedulers, on simulated machines. Time passes only in `advance` and `until`.
 *
 *     const cluster = new SimulatedCluster({ agents: 3 })
 *     const mine = cluster.run(new MyScheduler({ master: cluster.address, framework: { name: 'mine' } }))
 *     await cluster.until(() => cluster.tasks.some(task => task.state === 'TASK_RUNNING'))
 *     cluster.agents[0].crash()
 *     await cluster.until(() => mine.ended === 'teardown')
 *     await cluster.stop()
 */
export class SimulatedCluster {
  /** Where schedulers find the master. */
  readonly address: string = MASTER
  readonly master: SimulatedMachine
  readonly agents: readonly SimulatedMachine[]
  readonly #cluster: Cluster
  readonly #startMs: number
  /** State of the master that was started last. */
  #masterState: MasterContext | undefined
  readonly #schedulers: string[] = []
  #executors = 0
  #isStopping = false
  /** An error that is not part of the test: the next `advance` or `until` rejects with it. */
  #failure: Error | undefined
  /** The last error that was logged by each scheduler's process. */
  readonly #errors = new Map<string, unknown>()

  constructor(options: SimulationOptions = {}) {
    const { seed, agents = 1, resources, masterFlags, log = silentLogger } = options
    const cluster = new Cluster(seed, {
      log: this.#listening(log, ''),
      ...(masterFlags && { masterFlags }),
      inspect: agents => (this.#masterState = agents),
      program: (_, spec) => this.#program(options, spec),
    })
    this.#cluster = cluster
    this.#startMs = cluster.world.clock.now()
    cluster.bootMaster()
    const hosts = Array.from({ length: agents }, () => cluster.startAgent(resources))
    this.master = this.#machine(MASTER, {
      crash: () => cluster.crashMaster(),
      restart: () => cluster.bootMaster(),
      peers: () => [...hosts.map(host => host.address), ...this.#schedulers],
    })
    this.agents = hosts.map(host =>
      this.#machine(host.address, {
        crash: () => cluster.crashMachine(host),
        restart: () => cluster.restartAgent(host),
        peers: () => [MASTER],
      }),
    )
  }

  /** Virtual milliseconds since the cluster was started. */
  get elapsedMs(): number {
    return this.#cluster.world.clock.now() - this.#startMs
  }

  /** All tasks that the master knows, those that have ended included, in the form of the v1 API. */
  get tasks(): readonly Task[] {
    const { frameworks = new Map(), completedFrameworks = [] } = this.#masterState?.state ?? {}
    return [...completedFrameworks, ...frameworks.values()].flatMap(
      ({ completedTasks, unreachableTasks, tasks }) => [
        ...completedTasks,
        ...unreachableTasks.values(),
        // Copied, because the master keeps changing its own record.
        ...[...tasks.values()].map(({ task }) => ({ ...task })),
      ],
    )
  }

  /** Starts a scheduler, in a process of its own. */
  run<T extends Scheduler>(scheduler: T): T {
    const { address, ended } = this.#cluster.run(scheduler)
    this.#schedulers.push(address)
    void ended.then(() => {
      if (scheduler.ended !== undefined || this.#isStopping) return
      this.#failure ??= failureOf('The scheduler', this.#errors.get(address))
    })
    return scheduler
  }

  /** Lets virtual time pass. Rejects if a scheduler fails meanwhile, with its error as `cause`. */
  async advance(ms: number): Promise<void> {
    await this.#cluster.world.advance(ms)
    this.#check()
  }

  /** Lets virtual time pass until `reached` returns true. Rejects if it does not within `limitMs`: ten minutes, by default. */
  async until(reached: () => boolean, limitMs = 600_000): Promise<void> {
    const what = String(reached)
    await this.#cluster.until(() => this.#failed() !== undefined || reached(), what, limitMs)
    this.#check()
  }

  /** Ends all processes of the cluster. */
  async stop(): Promise<void> {
    this.#isStopping = true
    await this.#cluster.world.stop()
    this.#check()
  }

  #check(): void {
    const failure = this.#failed()
    if (failure) throw failure
  }

  #failed(): Error | undefined {
    const { failures, world } = this.#cluster
    const [fatality] = world.fatalities
    if (fatality) this.#failure ??= failureOf(fatality.actor, fatality.error)
    if (failures[0] !== undefined) this.#failure ??= new Error(failures[0])
    return this.#failure
  }

  #machine(address: string, { crash, restart, peers }: Controls): SimulatedMachine {
    const { world } = this.#cluster
    let cut: Cut | undefined
    return {
      address,
      get isRunning() {
        return world.isAlive(address)
      },
      crash,
      restart: () => {
        if (world.isAlive(address)) throw new Error(`${address} is running: crash it first.`)
        restart()
      },
      disconnect: () => {
        cut ??= world.partition([address], peers())
      },
      reconnect: () => {
        cut?.mend()
        cut = undefined
      },
    }
  }

  #program({ program, executor }: SimulationOptions, spec: LaunchSpec): VirtualProgram {
    if (executor && spec.taskId === undefined) {
      const { world } = this.#cluster
      const address = `executor-${++this.#executors}:0`
      return {
        onStart: process => void startExecutor(world, address, process, executor),
        onEnd: () => world.crash(address),
      }
    }
    const [shell, flag, script] = spec.argv
    const isScript = shell === '/bin/sh' && flag === '-c' && script !== undefined
    const told = program?.(isScript ? script : spec.argv.join(' '))
    if (told) return told
    const known = shellProgram(spec)
    return known.exitCode === NOT_FOUND ? { durationMs: 1_000 } : known
  }

  /** Wraps a logger to remember errors, because the error of a failed actor appears only in the log. */
  #listening(log: Logger, host: string): Logger {
    return {
      ...log,
      error: (...[first, message]: readonly [object, string] | readonly [string, undefined?]) => {
        if (typeof first === 'string') return log.error(first)
        if ('error' in first) this.#errors.set(host, first.error)
        log.error(first, message ?? '')
      },
      child: bindings => {
        const own = bindings['host']
        return this.#listening(log.child(bindings), typeof own === 'string' ? own : host)
      },
    }
  }
}

const failureOf = (who: string, cause: unknown): Error =>
  new Error(`${who} failed: ${messageOf(cause)}`, { cause })

/** Controls of a simulated machine. */
interface Controls {
  readonly crash: () => void
  readonly restart: () => void
  /** Addresses that the machine talks to. */
  readonly peers: () => readonly string[]
}

/** Exit code of a shell that does not find the command. */
const NOT_FOUND = 127
