// Inputs and result of a change of the tree.

import type { ReadOptions, Warning } from '../definition/options.ts'
import type { App, AppId, Tree, Version } from '../model/app.ts'
import type { Site } from '../model/site.ts'
import type { Range } from './service-ports.ts'

export interface EditContext extends Omit<ReadOptions, 'group'> {
  /** The version that the change makes. It is later than the tree's current version. */
  readonly now: Version
  /** Versions of apps and trees that are still stored, for rollbacks. */
  readonly past?: {
    readonly app: (id: AppId, version: Version) => App | undefined
    readonly tree: (version: Version) => Tree | undefined
  }
  /** The definitions that the app's instances run, the newest first. */
  readonly running?: (id: AppId) => readonly App[]
  /** Where the app's instances of this version run. */
  readonly sites?: (id: AppId, version: Version) => readonly Site[]
  /** Range from which service ports are assigned; 10000 to 20000 if absent. */
  readonly servicePorts?: Range
  /**
   * Upper bound of the number of agents that can run the app. If it is given, more upgrades that
   * could never finish are refused.
   */
  readonly agents?: (app: App) => number
}

export interface Change {
  /** The new tree; the same object as the given tree if nothing differs. */
  readonly tree: Tree
  /** Apps that the change named, whether they differ or not. Removed apps are left out. */
  readonly ids: readonly AppId[]
  readonly warnings: readonly Warning[]
  /** `EditContext.agents` was absent, and could change the result. */
  readonly needsAgents: boolean
}
