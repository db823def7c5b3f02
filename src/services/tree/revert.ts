// The rollback of a deployment.

import { isDeepStrictEqual } from 'node:util'
import type { Tree } from '../model/app.ts'
import type { Deployment } from '../model/deployment.ts'
import { Edit } from './edit.ts'
import type { Change, EditContext } from './change.ts'

/** The part of a deployment that `revert` needs for groups. Empty if no group loses a setting. */
export function changedGroups(before: Tree, after: Tree): Pick<Deployment, 'groupsBefore'> {
  const changed = [...before.groups.values()].flatMap(({ id, dependencies, enforceRole }) => {
    const now = after.groups.get(id) ?? { dependencies: [], enforceRole: false }
    const isSame =
      now.enforceRole === enforceRole && isDeepStrictEqual(now.dependencies, dependencies)
    return isSame ? [] : [[id, { dependencies, enforceRole }] as const]
  })
  return changed.length === 0 ? {} : { groupsBefore: Object.fromEntries(changed) }
}

/**
 * Restores the apps and groups that the deployment changed to their earlier definitions, in the
 * current tree. All others stay. Throws `Invalid` if these definitions do not fit with later
 * changes, for example because dependencies would form a cycle.
 */
export function revert(
  tree: Tree,
  { before, groupsBefore = {} }: Pick<Deployment, 'before' | 'groupsBefore'>,
  context: EditContext,
): Change {
  const edit = new Edit(tree, context)
  // An app may have taken the id of a group, or a group the id of an app.
  for (const [id, app] of Object.entries(before)) if (!app) edit.removeApp(id)
  for (const app of Object.values(before)) if (app) edit.restore(app)
  for (const [id, settings] of Object.entries(groupsBefore)) {
    if (edit.groups.has(id)) edit.putGroup(id, settings)
  }
  return edit.done()
}
