// Changes of the desired state. Each one becomes a deployment, which locks its apps until it ends.

import { Invalid } from '../definition/invalid.ts'
import type { Warning } from '../definition/options.ts'
import type { App, AppId, Tree, Version } from '../model/app.ts'
import type { Action, Deployment } from '../model/deployment.ts'
import { type Instance, isCurrent } from '../model/instance.ts'
import { affected, plan } from '../tree/plan.ts'
import { changedGroups, revert } from '../tree/revert.ts'
import type { Change, Terms } from '../tree/terms.ts'
import { keptFrom, type Progress } from '../reconcile/advance.ts'
import { locking } from '../reconcile/records.ts'
import type { ServiceState } from '../state/state.ts'
import { checkChanges } from '../state/check-events.ts'
import { deploymentEvents, type ServiceEvent } from '../state/events.ts'
import type { Settings } from '../state/settings.ts'

/** Another deployment works on the same apps. */
export class Locked extends Error {
  override readonly name = 'Locked'
  readonly deployments: readonly Deployment[]

  constructor(deployments: readonly Deployment[]) {
    super(
      'App is locked by one or more deployments. Override with the option "force=true". View details at "/v2/deployments/<DEPLOYMENT_ID>".',
    )
    this.deployments = deployments
  }
}

export interface Begun {
  readonly version: Version
  readonly deploymentId: string
  readonly warnings: readonly Warning[]
  readonly events: readonly ServiceEvent[]
  /** The apps that the deployment changes, followed by the apps of the deployments that it has replaced, which no deployment handles any more. */
  readonly apps: readonly AppId[]
}

export interface ChangeTerms {
  readonly nowMs: number
  /** Id of the deployment. */
  readonly id: string
  /** Stops deployments that lock the apps, at whatever step they are. */
  readonly force: boolean
  readonly rollbackOf?: string
  /** A deployment that has just ended without reaching all of its apps. */
  readonly failed?: Deployment
}

export class Changes {
  readonly #books: ServiceState
  readonly #settings: Settings

  constructor(books: ServiceState, settings: Settings) {
    this.#books = books
    this.#settings = settings
  }

  /** Starts a deployment for a change of the current tree. Throws `Invalid` or `Locked`, and then nothing has changed. */
  begin(
    { tree, warnings, ids }: Omit<Change, 'needsAgents'>,
    { nowMs, id, force, rollbackOf, failed }: ChangeTerms,
  ): Begun {
    const books = this.#books
    const before = books.tree
    const halfDone = ids.flatMap(app => this.#halfDone(app, tree))
    if (tree === before && halfDone.length === 0)
      return { version: before.version, deploymentId: id, warnings, events: [], apps: [] }
    const differing = affected(before, tree)
    const same = Object.fromEntries(halfDone.map(app => [app.id, app]))
    const from = { ...differing.before, ...same }
    const to = { ...differing.after, ...same }
    const apps = Object.keys(to)
    const rivals = locking(books.deployments.values(), apps)
    if (rivals.length > 0 && !force) throw new Locked(rivals)
    if (books.deployments.size - rivals.length >= this.#settings.maxRunningDeployments)
      throw new Invalid(
        403,
        `${books.deployments.size} deployments are running, and no more are allowed at once (--max_running_deployments).`,
      )
    const deployment: Deployment = {
      id,
      version: tree.version,
      steps: [...plan(before, tree), ...restarts(halfDone)],
      currentStep: 0,
      startedAtMs: nowMs,
      before: from,
      ...changedGroups(before, tree),
      after: to,
      ...keptFrom(failed ? [...rivals, failed] : rivals, apps),
      ...(rollbackOf !== undefined && { rollbackOf }),
    }
    const events = rivals.flatMap(rival => this.#stop(rival, `replaced by deployment ${id}`))
    books.plant(tree)
    if (apps.length > 0) {
      books.putDeployment(deployment)
      events.push(...deploymentEvents(deployment, 'info'), ...checkChanges(deployment))
    }
    const others = rivals.flatMap(rival => Object.keys(rival.after))
    const all = [...new Set([...apps, ...others])]
    return { version: tree.version, deploymentId: id, warnings, events, apps: all }
  }

  /** Returns the app if it is unchanged, but an upgrade to it was stopped, and instances of older versions are left. */
  #halfDone(id: AppId, { apps }: Tree): readonly App[] {
    const books = this.#books
    const app = apps.get(id)
    if (!app || app !== books.tree.apps.get(id)) return []
    const isOld = (instance: Instance): boolean =>
      instance.goal === 'run' && !isCurrent(app, instance)
    const isLeft = [...books.instancesOf(id).values()].some(isOld)
    return isLeft && locking(books.deployments.values(), [id]).length === 0 ? [app] : []
  }

  /** Starts a new deployment that restores the apps as they were before `deployment`. */
  rollBack(deployment: Deployment, terms: Omit<ChangeTerms, 'force'>): Begun {
    const back = revert(this.#books.tree, deployment, this.terms(terms.nowMs))
    return this.begin(back, { ...terms, force: true })
  }

  /** Replaces these instances of an app without changing its definition. Throws as `begin` does, and then no instance moves. */
  move(id: AppId, instances: readonly Instance[], terms: ChangeTerms): Begun {
    const books = this.#books
    const rivals = locking(books.deployments.values(), [id])
    if (rivals.length > 0 && !terms.force) throw new Locked(rivals)
    const stopped = rivals.flatMap(rival => this.#stop(rival, `replaced by deployment ${terms.id}`))
    for (const instance of instances) {
      const now = books.instances.get(instance.id)
      if (now) books.put({ ...now, moves: true })
    }
    try {
      const { apps, events, ...begun } = this.begin(
        { tree: books.tree, ids: [id], warnings: [] },
        terms,
      )
      const others = rivals.flatMap(rival => Object.keys(rival.after))
      return { ...begun, events: [...stopped, ...events], apps: [...new Set([...apps, ...others])] }
    } catch (error) {
      this.#stay(id)
      throw error
    }
  }

  #stay(id: AppId): void {
    for (const instance of this.#books.instancesOf(id).values()) {
      const { moves, ...rest } = instance
      if (moves) this.#books.put(rest)
    }
  }

  /** As `rollBack`, for a deployment that has failed: apps that are new stay, and are shown as failed. Throws `Invalid`. */
  giveUp(
    { deployment, back }: Pick<Progress, 'deployment' | 'back'>,
    terms: Omit<ChangeTerms, 'force'>,
  ): Begun {
    const after = Object.fromEntries(
      Object.entries(deployment.after).filter(([id]) => Object.hasOwn(back, id)),
    )
    return this.rollBack({ ...deployment, before: back, after }, { ...terms, failed: deployment })
  }

  /** Ends a deployment where it is. What it has done stays. */
  stop(deployment: Deployment): readonly ServiceEvent[] {
    return this.#stop(deployment, 'stopped by request')
  }

  #stop(deployment: Deployment, reason: string): ServiceEvent[] {
    this.#books.removeDeployment(deployment.id)
    for (const id of Object.keys(deployment.after)) this.#stay(id)
    return [...deploymentEvents(deployment, 'failed', reason)]
  }

  terms(nowMs: number): Terms {
    const { role, user, network, features, servicePorts } = this.#settings
    const books = this.#books
    // The machine's clock may have been set back since the last change.
    const laterMs = Math.max(nowMs, Date.parse(books.tree.version) + 1)
    return {
      now: new Date(laterMs).toISOString(),
      role,
      ...(user !== undefined && { user }),
      ...(network !== undefined && { network }),
      features,
      servicePorts,
      past: {
        app: (id, version) => books.version(id, version),
        tree: version => books.pastTree(version),
      },
    }
  }
}

const restarts = (apps: readonly App[]): readonly (readonly Action[])[] =>
  apps.length === 0 ? [] : [apps.map(({ id }) => ({ action: 'RestartApplication', app: id }))]
