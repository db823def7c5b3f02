// The rollback of a deployment.

import type { Tree } from '../model/app.ts'
import type { Deployment } from '../model/deployment.ts'
import { Edit } from './edit.ts'
import type { Change, Terms } from './terms.ts'

/** Restores the apps that the deployment changed to their earlier definitions, in the current tree. All other apps stay. */
export function revert(tree: Tree, { before }: Pick<Deployment, 'before'>, terms: Terms): Change {
  const edit = new Edit(tree, terms)
  // An app may have taken the id of a group, or a group the id of an app.
  for (const [id, app] of Object.entries(before)) if (!app) edit.removeApp(id)
  for (const app of Object.values(before)) if (app) edit.restore(app)
  return edit.done()
}
