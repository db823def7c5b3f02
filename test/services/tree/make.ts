// Trees for tests.

import { emptyTree } from '../../../src/services/tree/edit.ts'
import { putGroup } from '../../../src/services/tree/groups.ts'
import type { EditContext } from '../../../src/services/tree/change.ts'
import { RequestError } from '../../../src/services/definition/request-error.ts'
import type { Tree } from '../../../src/services/model/app.ts'

export const at = (now: string, others: Partial<EditContext> = {}): EditContext => ({
  role: '*',
  now,
  ...others,
})

/** A tree of version `v1` with what a group's definition says. */
export const treeOf = (json: object, terms: Partial<EditContext> = {}): Tree =>
  putGroup(emptyTree('v0'), '/', json, at('v1', terms)).tree

/** The status and the wrong places of a change that is refused. */
export function refusal(change: () => unknown): readonly [status: number, ...paths: string[]] {
  try {
    change()
  } catch (error) {
    if (!(error instanceof RequestError)) throw error
    return [error.status, ...(error.details ?? []).map(({ path }) => path)]
  }
  throw new Error('was not refused')
}
