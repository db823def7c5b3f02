// The actor `containerizer`. The Mesos containerizer, and the Docker containerizer in front of it if
// there is one, run in its turns: requests, timers and the results of I/O come through its mailbox.
// A launch occupies the actor only between its steps, so one that hangs delays no other.
//
//   agent, executors ─▶ containerizer ─┬▶ fetcher       fetcher/fetcher.ts
//                                      └▶ provisioner   images/provisioner.ts

import type { Clock } from '../../../actors/clock.ts'
import type { Runtime } from '../../../actors/runtime/runtime.ts'
import { deferred } from '../../../base/deferred.ts'
import type { Amounts } from '../spec/container.ts'
import { LocalActor, type Resume } from '../spec/local-actor.ts'
import type { PersistentVolume } from '../spec/persistent-volumes.ts'
import type {
  ExecSpec,
  JoinSpec,
  KillSignal,
  RecoverableContainer,
  LaunchSpec,
  Processes,
} from '../spec/processes.ts'

type Closable = Processes & { close(): Promise<void> }
/** Only the simulator omits methods of `Processes`. */
type Implementation = Required<Closable>

/** Brings a containerizer's timers and the results of its I/O into turns of the actor. */
export interface ActorServices {
  readonly clock: Clock
  readonly resume: Resume
}

export class ContainerizerActor extends LocalActor implements Implementation {
  #containers!: Implementation
  readonly #terminated = deferred()

  /** Spawns the actor, and has `start` create the containerizer that runs in it. */
  static async spawn(
    runtime: Pick<Runtime, 'spawn' | 'clock'>,
    start: (services: ActorServices) => Promise<Closable>,
  ): Promise<ContainerizerActor> {
    const { clock } = runtime
    const actor = new ContainerizerActor()
    runtime.spawn(actor, 'containerizer')
    actor.#containers = (await start({
      clock: {
        now: () => clock.now(),
        wall: () => clock.wall(),
        soon: (run, letOthers) => clock.soon(run, letOthers),
        delay: (ms, run) => actor.delay(ms, run),
      },
      resume: (promise, label) => actor.resume(promise, label),
    })) as Implementation
    return actor
  }

  launch(spec: LaunchSpec) {
    return this.request('launch', () =>
      this.resume(this.#containers.launch(spec), `container ${spec.containerId}: launching`),
    )
  }

  abandon(containerId: string): void {
    this.dispatch(() => this.#containers.abandon(containerId), 'abandon')
  }

  killTree(pid: number, signal: KillSignal): void {
    this.dispatch(() => this.#containers.killTree(pid, signal), 'kill')
  }

  recover(recoverable: readonly RecoverableContainer[]) {
    return this.request('recover', () =>
      this.resume(this.#containers.recover(recoverable), 'recovering containers'),
    )
  }

  forget(containerId: string): void {
    this.dispatch(() => this.#containers.forget(containerId), 'forget')
  }

  exec(spec: ExecSpec, stop: AbortSignal) {
    return this.request('exec', () => this.#containers.exec(spec, stop))
  }

  join(spec: JoinSpec) {
    return this.request('join', () => this.#containers.join(spec))
  }

  hold(containerId: string): () => void {
    let release: () => void
    this.dispatch(() => (release = this.#containers.hold(containerId)), 'hold')
    return () => this.dispatch(() => release(), 'release')
  }

  update(containerId: string, resources: Amounts, limits: Partial<Amounts>) {
    return this.request('update', () => this.#containers.update(containerId, resources, limits))
  }

  refreshUsage() {
    return this.request('refresh usage', () =>
      this.resume(this.#containers.refreshUsage(), 'measuring containers'),
    )
  }

  addVolumes(containerId: string, volumes: readonly PersistentVolume[]) {
    return this.request('add volumes', () => this.#containers.addVolumes(containerId, volumes))
  }

  /** Runs after the earlier requests, or after a failure of this actor, which shuts the agent down. */
  async close(): Promise<void> {
    await Promise.race([this.request('close', () => {}), this.#terminated.promise])
    await this.#containers.close()
  }

  protected override finalize(): void {
    this.#terminated.resolve()
  }

  // These queries change no container, so they read the state between two turns.

  pids(containerId: string) {
    return this.#containers.pids(containerId)
  }

  input(containerId: string) {
    return this.#containers.input(containerId)
  }

  networkEntrance(containerId: string) {
    return this.#containers.networkEntrance(containerId)
  }

  usage(containerId: string) {
    return this.#containers.usage(containerId)
  }
}
