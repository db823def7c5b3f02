// The JSON of groups, nested as in GET /v2/groups.

import { isWithin } from '../definition/ids.ts'
import { showApp } from '../definition/show.ts'
import type { App, Group, Tree } from '../model/app.ts'
import { groupOf } from './edit.ts'

export interface ShowGroupOptions {
  /** May add counts and tasks to an app. */
  readonly show?: (app: App) => Readonly<Record<string, unknown>>
  /** Whether groups list their apps and their subgroups. Both default to true. */
  readonly apps?: boolean
  readonly groups?: boolean
}

type Shown = Record<string, unknown>

/** Undefined if there is no such group. */
export function showGroup(
  { apps, groups }: Tree,
  id: string,
  { show = showApp, apps: hasApps = true, groups: hasGroups = true }: ShowGroupOptions = {},
): Readonly<Shown> | undefined {
  const root = groups.get(id)
  if (!root) return undefined
  const lists = new Map<string, { readonly apps: unknown[]; readonly groups: unknown[] }>()
  const shown = (group: Group): Shown => {
    const list = { apps: [], groups: [] }
    lists.set(group.id, list)
    const { dependencies, enforceRole, version } = group
    return {
      id: group.id,
      ...(hasApps ? { apps: list.apps } : {}),
      ...(hasGroups ? { groups: list.groups } : {}),
      dependencies,
      enforceRole,
      version,
    }
  }
  const top = shown(root)
  if (hasGroups) {
    // A parent's id sorts before those of its children.
    const below = [...groups.values()].filter(group => group !== root && isWithin(group.id, id))
    for (const group of below.toSorted((a, b) => (a.id < b.id ? -1 : 1))) {
      lists.get(groupOf(group.id))!.groups.push(shown(group))
    }
  }
  if (hasApps) for (const app of apps.values()) lists.get(groupOf(app.id))?.apps.push(show(app))
  return top
}
