// People who change apps. Each has some of them alone, so it is known what has to run in the end.

import { isDeepStrictEqual } from 'node:util'
import type { Change } from './possible-states.ts'
import { Operator, type OperatorOptions } from './operator.ts'

/** A field is absent after a rollback to a definition that the person cannot predict. */
export interface Wanted {
  readonly cmd?: string
  readonly instances?: number
}
/** By id; absent: there is no such app. */
export type Apps = Readonly<Record<string, Wanted>>

export type Act = () => Promise<unknown>

export interface ServiceOptions extends OperatorOptions {
  /** The command of a task's process; undefined if it has never started. */
  readonly commandOf: (taskId: string) => string | undefined
}

interface ShownApp extends Required<Wanted> {
  readonly id: string
}

export interface AppWithStatus extends ShownApp {
  readonly waitsFor?: string
  readonly deployments: readonly object[]
  readonly status?: { readonly state: string }
  readonly tasks: readonly { readonly id: string }[]
}

interface Deployment {
  readonly id: string
  /** States to which a rollback may lead. */
  readonly back: Change<Apps>
}

const STRATEGIES = [
  {},
  { unreachableStrategy: 'disabled' },
  { unreachableStrategy: { inactiveAfterSeconds: 60, expungeAfterSeconds: 300 } },
] as const
const UPGRADES = [
  {},
  { upgradeStrategy: { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 } },
  { upgradeStrategy: { minimumHealthCapacity: 0.8, maximumOverCapacity: 0.2 } },
  { upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 0.5 } },
] as const
const CHECKS = [
  {},
  {},
  {
    healthChecks: [
      { protocol: 'MESOS_HTTP', path: '/', intervalSeconds: 5, gracePeriodSeconds: 5 },
    ],
  },
  { healthChecks: [{ protocol: 'HTTP', path: '/', intervalSeconds: 5 }, { protocol: 'TCP' }] },
] as const

/** A version that ends soon after its start, each time. */
export const FAILING_CMD = 'work 3 1'

/** Apps of one group, or apps at the top. */
export class ServiceOperator extends Operator<Apps, ServiceOptions> {
  readonly #ids: readonly string[]
  /** The group that belongs to this person as a whole. */
  readonly #groupId: string | undefined
  /** Apps whose deployment may have been stopped half way. */
  readonly #stopped = new Set<string>()
  #last: Deployment | undefined
  /** By deployment id. */
  readonly #rollbacks = new Map<string, Change<Apps>>()
  #hasUnknownDeployment = false
  #commands = 0
  protected readonly maxInstances: number = 5
  /** The change that breaks an app. */
  protected readonly failing: object = {
    cmd: FAILING_CMD,
    labels: { MARATHON_DEPLOYMENT_MAX_FAILURES: '2' },
  }
  /** Whether the deployment of `failing` gives up and is rolled back. */
  protected readonly rollsBackItself: boolean

  constructor(options: ServiceOptions, ids: readonly string[], groupId?: string) {
    super(options, {})
    this.#ids = ids
    this.#groupId = groupId
    this.rollsBackItself = groupId === undefined
  }

  owns(id: string): boolean {
    return this.#ids.includes(id)
  }

  mayBeStopped(id: string): boolean {
    return this.#stopped.has(id)
  }

  protected override async act(): Promise<void> {
    await this.#checkStatus()
    await this.one(this.acts(this.one(this.#ids)))()
  }

  protected acts(id: string): readonly Act[] {
    return [
      () => this.put(id),
      () => this.put(id),
      () => this.scale(id),
      () => this.restart(id),
      () => this.kill(id),
      () => this.kill(id),
      () => this.remove(id),
      () => this.cancel(),
      () => this.goBack(id),
      () => this.change('DELETE', '/v2/leader', undefined, apps => [apps]),
      ...(this.#groupId === undefined
        ? [() => this.break(id)]
        : [() => this.putGroup(), () => this.putGroup(), () => this.removeGroup()]),
    ]
  }

  /** An app that is shown as running has only processes of its definition. */
  async #checkStatus(): Promise<void> {
    const { group, clock, commandOf, problem } = this.o
    const sinceMs = clock.now()
    const path = `/v2/apps?id=${this.#groupId ?? this.one(this.#ids)}&embed=apps.tasks&embed=apps.status&embed=apps.deployments`
    const found = await group.get<{ readonly apps: readonly AppWithStatus[] }>(path)
    if (!found) return
    if (found.apps.every(({ deployments }) => deployments.length === 0)) this.seenDeployed()
    for (const { id, cmd, instances, status, tasks } of found.apps) {
      if (status?.state !== 'running') continue
      const right = tasks.map(task => task.id).filter(taskId => commandOf(taskId) === cmd)
      if (right.length < instances)
        problem(`${id} is shown as running, but ${right.length} of ${instances} tasks run '${cmd}'`)
      else if (tasks.length === instances) this.seenRunning(right, sinceMs)
    }
  }

  /** No deployment works on the apps. */
  protected seenDeployed(): void {}

  /** These tasks were all instances of an app. */
  protected seenRunning(_taskIds: readonly string[], _sinceMs: number): void {}

  /** The fields of a definition, apart from its command and its number of instances. */
  protected fields(_id: string): object {
    return {
      ...this.one(STRATEGIES),
      ...this.one(UPGRADES),
      ...this.one(CHECKS),
      ...(this.chance(0.2) && { taskKillGracePeriodSeconds: 3 }),
    }
  }

  #definition(id: string, instances = this.o.random.integer(this.maxInstances + 1)) {
    const wanted = { cmd: `serve ${++this.#commands}`, instances }
    return {
      id,
      wanted,
      body: { id, cpus: 0.05, mem: 16, labels: {}, ...this.fields(id), ...wanted },
    }
  }

  protected force(): string {
    return this.chance(0.5) ? '?force=true' : ''
  }

  protected exists(id: string): boolean {
    return this.belief.possible.every(apps => id in apps)
  }

  /** Sends a request that begins a deployment. Resolves to whether it was acknowledged. */
  protected async deploy(
    method: string,
    path: string,
    body: unknown,
    change: Change<Apps>,
  ): Promise<boolean> {
    const before = this.belief.possible
    const isForced =
      path.includes('force=true') || (method === 'DELETE' && path.startsWith('/v2/apps'))
    // A forced deployment takes over others, and its rollback undoes them too.
    const ids = this.#ids.filter(
      id => !path.startsWith('/v2/apps') || this.#groupId || path.includes(id),
    )
    const earlier = (apps: Apps) => anyEarlier(apps, ids)
    const orBack: Change<Apps> = apps =>
      change(apps).flatMap(next =>
        this.#mayRollBack(next) ? [next, ...(isForced ? earlier(apps) : [apps])] : [next],
      )
    const answer = await this.change(method, path, body, orBack)
    this.#last = undefined
    this.#hasUnknownDeployment ||= !answer || this.belief.possible.some(it => this.#mayRollBack(it))
    if (!answer) return false
    const { deploymentId: id } = JSON.parse(answer.text || '{}') as { deploymentId?: string }
    if (id === undefined) return true
    // A request for what a running deployment leads to is answered with that deployment. Its
    // rollback is unknown only if the response that first named it was lost, or it is a rollback.
    const isRepeat =
      this.#hasUnknownDeployment &&
      isDeepStrictEqual(before, this.belief.possible) &&
      !path.includes('/restart')
    const previous: Change<Apps> = apps => before.map(old => restored(apps, old, ids))
    const back = this.#rollbacks.get(id) ?? (isForced || isRepeat ? earlier : previous)
    this.#rollbacks.set(id, back)
    this.#last = { id, back }
    return true
  }

  #mayRollBack(apps: Apps): boolean {
    const mayFail = ({ cmd = FAILING_CMD }: Wanted) => cmd === FAILING_CMD
    return this.rollsBackItself && Object.values(apps).some(mayFail)
  }

  protected async put(id: string): Promise<void> {
    const { wanted, body } = this.#definition(id)
    const path = `/v2/apps${id}${this.force()}`
    if (await this.deploy('PUT', path, body, apps => [{ ...apps, [id]: wanted }]))
      this.#redeployed([id])
  }

  #redeployed(ids: readonly string[]): void {
    // A request without an answer may still stop the new deployment.
    if (!this.belief.hasDoubts(this.o.clock.now())) for (const id of ids) this.#stopped.delete(id)
  }

  protected async break(id: string): Promise<void> {
    if (!this.exists(id)) return
    await this.deploy('PUT', `/v2/apps${id}${this.force()}`, this.failing, apps =>
      apps[id] ? [{ ...apps, [id]: { ...apps[id], cmd: FAILING_CMD } }] : [apps],
    )
  }

  protected async scale(id: string): Promise<void> {
    if (!this.exists(id)) return
    const instances = this.o.random.integer(this.maxInstances + 1)
    await this.deploy('PUT', `/v2/apps${id}${this.force()}`, { instances }, apps =>
      apps[id] ? [{ ...apps, [id]: { ...apps[id], instances } }] : [apps],
    )
  }

  protected async restart(id: string): Promise<void> {
    await this.deploy('POST', `/v2/apps${id}/restart${this.force()}`, undefined, apps => [apps])
  }

  protected async remove(id: string, query = ''): Promise<void> {
    await this.deploy('DELETE', `/v2/apps${id}${query}`, undefined, apps => [without(apps, id)])
  }

  protected groupMembers(): readonly string[] {
    return this.#ids.filter(() => this.chance(0.7))
  }

  protected async putGroup(
    ids = this.groupMembers(),
    { instances, isForced }: { readonly instances?: number; readonly isForced?: true } = {},
  ): Promise<boolean> {
    const all = ids.map(id => this.#definition(id, instances))
    const apps = all.map(({ id, body }) => ({
      ...body,
      id: id.slice(id.lastIndexOf('/') + 1),
      ...(id !== ids[0] && { dependencies: [ids[0]] }),
    }))
    const next = Object.fromEntries(all.map(({ id, wanted }) => [id, wanted]))
    const path = `/v2/groups${this.#groupId}${isForced ? '?force=true' : this.force()}`
    const isDone = await this.deploy('PUT', path, { apps }, () => [next])
    if (isDone) this.#redeployed(this.#ids)
    return isDone
  }

  protected async removeGroup(parameter = ''): Promise<void> {
    const query = [this.force().slice(1), parameter].filter(it => it !== '').join('&')
    await this.deploy('DELETE', `/v2/groups${this.#groupId}?${query}`, undefined, () => [{}])
  }

  protected async someTask(id: string): Promise<string | undefined> {
    const found = await this.o.group.get<Pick<AppWithStatus, 'tasks'>>(`/v2/apps${id}/tasks`)
    return found?.tasks.length ? this.one(found.tasks).id : undefined
  }

  protected async kill(id: string): Promise<void> {
    const taskId = await this.someTask(id)
    if (taskId !== undefined) await this.killTask(id, taskId, this.chance(0.3))
  }

  protected async killTask(id: string, taskId: string, isScaling: boolean): Promise<void> {
    const fewer: Change<Apps> = apps => {
      const app = apps[id]
      if (!isScaling || app?.instances === undefined) return [apps]
      // The task may have ended before the request came.
      return [apps, { ...apps, [id]: { ...app, instances: Math.max(0, app.instances - 1) } }]
    }
    const path = `/v2/tasks/delete${isScaling ? '?scale=true&force=true' : ''}`
    await this.deploy('POST', path, { ids: [taskId] }, fewer)
  }

  /** Leads the last change back, or stops it where it is. */
  protected async cancel(): Promise<void> {
    if (!this.#last) return
    const { id, back } = this.#last
    this.#last = undefined
    this.#hasUnknownDeployment = true
    const isForced = this.chance(0.3)
    if (isForced) for (const app of this.#ids) this.#stopped.add(app)
    const path = `/v2/deployments/${id}${isForced ? '?force=true' : ''}`
    await this.change('DELETE', path, undefined, apps =>
      isForced ? [apps] : back(apps).flatMap(old => (this.#mayRollBack(old) ? [old, apps] : [old])),
    )
  }

  protected async goBack(id: string): Promise<void> {
    const path = `/v2/apps${id}/versions`
    const found = await this.o.group.get<{ readonly versions: readonly string[] }>(path)
    if (!found || found.versions.length === 0) return
    const version = this.one(found.versions)
    const past = await this.o.group.get<ShownApp>(`${path}/${version}`)
    if (!past) return
    const { cmd, instances } = past
    await this.deploy('PUT', `/v2/apps${id}${this.force()}`, { version }, apps => [
      { ...apps, [id]: { cmd, instances } },
    ])
  }

  /**
   * Forces a working version on top of a failing one, and finishes a deployment that was stopped.
   * Resolves to whether the app needed that.
   */
  async repair({ id, cmd }: ShownApp): Promise<boolean> {
    if (cmd !== FAILING_CMD && !this.#stopped.has(id)) return false
    const fixed = cmd === FAILING_CMD ? `serve ${++this.#commands}` : cmd
    const path = `/v2/apps${id}?force=true`
    const fix: Change<Apps> = apps => [{ ...apps, [id]: { ...apps[id], cmd: fixed } }]
    if (await this.deploy('PUT', path, { cmd: fixed, labels: {} }, fix)) this.#stopped.delete(id)
    return true
  }

  /** Compares what is there with what was acknowledged, and goes on from there. */
  check(shown: readonly ShownApp[]): void {
    const own = shown.filter(({ id }) => this.owns(id))
    const matches = (apps: Apps): boolean =>
      Object.keys(apps).length === own.length &&
      own.every(({ id, cmd, instances }) => {
        const app = apps[id]
        return app && (app.cmd ?? cmd) === cmd && (app.instances ?? instances) === instances
      })
    const apps = Object.fromEntries(own.map(({ id, cmd, instances }) => [id, { cmd, instances }]))
    if (this.belief.possible.some(matches))
      return this.belief.confirm(() => [apps], this.o.clock.now())
    this.o.problem(
      `acknowledged was ${JSON.stringify(this.belief.possible)}, and there is ${JSON.stringify(apps)}`,
    )
  }
}

const without = (apps: Apps, gone: string): Apps =>
  Object.fromEntries(Object.entries(apps).filter(([id]) => id !== gone))

/** `apps` with the apps `ids` as they are in `old`. */
const restored = (apps: Apps, old: Apps, ids: readonly string[]): Apps =>
  Object.fromEntries([
    ...Object.entries(apps).filter(([id]) => !ids.includes(id)),
    ...Object.entries(old).filter(([id]) => ids.includes(id)),
  ])

/** The states in which each of these apps is absent, or has any definition. */
const anyEarlier = (apps: Apps, ids: readonly string[]): readonly Apps[] =>
  ids.reduce<readonly Apps[]>(
    (states, id) => states.flatMap(state => [without(state, id), { ...state, [id]: {} }]),
    [apps],
  )
