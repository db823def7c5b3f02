// An operator of services with volumes. Besides all that other operators do, this one renames and
// resizes services and destroys volumes, and tells the data judge what each request permits.

import type { Change } from './possible-states.ts'
import type { DataChecker, DataRequest } from './data-checker.ts'
import type { Answer } from './scheduler-group.ts'
import {
  type Act,
  type Apps,
  FAILING_CMD,
  ServiceOperator,
  type ServiceOptions,
} from './service-operator.ts'

const GROUP = '/data'
/** Two ids of one service: only one of them can exist at a time. */
const DATABASE = ['/data/db', '/data/store'] as const
/** Its volume has no `persistent.name`. */
const QUEUE = '/data/queue'
const MAX_REPLICAS = 3

/** By app id and container path: the full name of the volume. */
const NAMES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  [DATABASE[0]]: { tables: '/data/tables', wal: '/data/wal' },
  [DATABASE[1]]: { tables: '/data/tables', wal: '/data/wal' },
  [QUEUE]: { spool: `${QUEUE}:spool` },
}

export const volumeName = (app: string, containerPath: string): string =>
  NAMES[app]![containerPath]!
const namesOf = (app: string): string[] => Object.values(NAMES[app]!)
export const ALL_NAMES = [...new Set(Object.keys(NAMES).flatMap(namesOf))]

interface ShownVolume {
  readonly id: string
  readonly replica: number | null
  readonly state: string
  readonly agentId: string
}

export class DataOperator extends ServiceOperator {
  readonly #judge: DataChecker
  /** What the next request that is sent permits. */
  #permits: DataRequest | undefined

  readonly #common: object

  /** `common`: fields of all definitions. */
  constructor(options: ServiceOptions, judge: DataChecker, common: object = {}) {
    super(options, Object.keys(NAMES), GROUP)
    this.#common = common
    this.#judge = judge
  }

  protected override readonly maxInstances = MAX_REPLICAS
  /** A failing deployment stays until the operator acts, so the number of replicas is known. */
  protected override readonly failing = { cmd: FAILING_CMD }
  protected override readonly rollsBackItself = false

  protected override acts(chosen: string): readonly Act[] {
    const [apps = {}] = this.belief.possible
    // Now and then the operator tries to give a volume to a second app.
    const isKept = chosen === QUEUE || this.chance(0.1)
    const id = isKept ? chosen : (DATABASE.find(it => it in apps) ?? chosen)
    if (!(id in apps) && this.chance(0.7)) return [() => this.putGroup()]
    if (this.chance(0.12)) return this.#destructive(id)
    const often = [() => this.scale(id), () => this.kill(id), () => this.putGroup()]
    return [
      ...often,
      ...often,
      () => this.scale(id),
      () => this.put(id),
      () => this.#resize(id),
      () => this.restart(id),
      () => this.break(id),
      () => this.cancel(),
      () => this.cancel(),
      () => this.goBack(id),
      () => (this.chance(0.7) ? this.remove(id, '?wipe=false') : this.removeGroup('wipe=false')),
    ]
  }

  #destructive(id: string): readonly Act[] {
    const deleting = (volumes: readonly string[], act: Act) => () => {
      this.#permits = { effect: 'delete', volumes }
      return act()
    }
    return [
      deleting(namesOf(id), () => this.remove(id)),
      deleting(namesOf(QUEUE), () => this.removeGroup()),
      deleting(ALL_NAMES, () => this.removeGroup('wipe=true')),
      () => this.#wipe(id),
      () => this.#destroySome(),
      () => this.#destroySome(),
    ]
  }

  /** A rename is a group that has the other id of the database. */
  protected override groupMembers(): readonly string[] {
    return [this.one(DATABASE), QUEUE].filter(() => this.chance(0.85))
  }

  protected override fields(id: string): object {
    const volumes = Object.keys(NAMES[id]!).map(containerPath => ({
      containerPath,
      mode: 'RW',
      persistent: { size: this.one([10, 20, 40]), ...(id !== QUEUE && { name: containerPath }) },
    }))
    return {
      mem: this.one([32, 48, 64]),
      portDefinitions: Array.from({ length: this.o.random.integer(3) }, () => ({ port: 0 })),
      container: { type: 'MESOS', volumes },
      backoffSeconds: 3,
      ...this.#common,
    }
  }

  async #resize(id: string): Promise<void> {
    if (!this.exists(id)) return
    await this.deploy('PUT', `/v2/apps${id}${this.force()}`, this.fields(id), apps => [apps])
  }

  /** The judge knows the volumes only of a task that has started. */
  protected override async killTask(id: string, taskId: string, isScaling: boolean): Promise<void> {
    const volumes = this.#judge.volumesOf(taskId)
    if (volumes.length === 0) return
    if (isScaling) this.#permits = { effect: 'renumber', volumes }
    await super.killTask(id, taskId, isScaling)
  }

  async #wipe(id: string): Promise<void> {
    const taskId = await this.someTask(id)
    const volumes = this.#judge.volumesOf(taskId ?? '')
    if (volumes.length === 0) return
    this.#permits = { effect: 'delete', volumes }
    await this.change('DELETE', `/v2/apps${id}/tasks/${taskId}?wipe=true`, undefined, it => [it])
  }

  async #volumes(): Promise<readonly ShownVolume[] | undefined> {
    return (await this.o.group.get<{ readonly volumes: ShownVolume[] }>('/v2/volumes'))?.volumes
  }

  async #destroySome(): Promise<void> {
    const volumes = await this.#volumes()
    if (volumes?.length) await this.#destroy(this.one(volumes).id)
  }

  /**
   * A volume whose creation was confirmed late has no replica. An agent that has got a new id never
   * confirms a destruction, so that record needs `force`. Resolves to all volumes that were shown.
   */
  async destroyUnattached(isLost = (_agentId: string) => false): Promise<string[]> {
    const volumes = await this.#volumes()
    for (const { id, replica, state, agentId } of volumes ?? []) {
      if (replica === null && state === 'available') await this.#destroy(id)
      else if (state === 'destroying' && isLost(agentId)) await this.#destroy(id, '?force=true')
    }
    return volumes?.map(volume => JSON.stringify(volume)) ?? ['nobody shows the volumes']
  }

  async #destroy(id: string, query = ''): Promise<void> {
    this.#permits = { effect: 'delete', volumes: [id] }
    await this.change('DELETE', `/v2/volumes/${encodeURIComponent(id)}${query}`, undefined, it => [
      it,
    ])
  }

  /** Starts every replica that may have data, so that the judge sees on which volume it runs. */
  bringBackAll(): Promise<boolean> {
    return this.putGroup([this.one(DATABASE), QUEUE], { instances: MAX_REPLICAS, isForced: true })
  }

  protected override seenRunning(taskIds: readonly string[], sinceMs: number): void {
    this.#judge.serving(taskIds, sinceMs)
  }

  protected override async send(
    method: string,
    path: string,
    body: unknown,
    change: Change<Apps>,
  ): Promise<{ readonly answer: Answer; readonly untilMs: number }> {
    const close = this.#permits && this.#judge.request(this.#permits)
    this.#permits = undefined
    this.#limit(this.belief.possibleDuring(change), name => this.#judge.limitOf(name))
    const sent = await super.send(method, path, body, change)
    close?.(sent.untilMs)
    return sent
  }

  /** An app keeps its former number of instances until a deployment reaches its step. */
  protected override seenDeployed(): void {
    this.#limit(this.belief.possible, () => 0)
  }

  #limit(states: readonly Apps[], atLeast: (name: string) => number): void {
    for (const name of ALL_NAMES) {
      const counts = states
        .flatMap(apps => Object.entries(apps))
        .filter(([id]) => namesOf(id).includes(name))
        .map(([, { instances = MAX_REPLICAS }]) => instances)
      this.#judge.limit(name, Math.max(atLeast(name), ...new Set(counts)), this.o.clock.now())
    }
  }
}
