// The plan for a change of a group: fetched by a dry run, and shown before anything happens.

import * as v from 'valibot'
import { ON_EVERY_AGENT } from '../../services/model/app.ts'
import type { Server } from '../client/caller.ts'
import { answerOf } from '../client/http-answer.ts'
import { clean } from '../shell/table.ts'
import { App, NO_MARATHON, refused } from './api.ts'
import { understood } from '../client/http-answer.ts'
import { changesBetween } from './differences.ts'
import { programOf } from './list.ts'

/** One service in a plan. */
export interface Step {
  readonly id: string
  readonly action: 'start' | 'replace' | 'scale' | 'change' | 'stop'
  readonly before?: App
  readonly after?: App
  readonly changes: readonly string[]
}

const Group = v.object({
  apps: v.array(App),
  groups: v.lazy((): v.GenericSchema<unknown, readonly unknown[]> => v.array(v.unknown())),
})

/** The apps of a group and of its subgroups, by id; none if there is no such group. */
export async function appsOf(
  server: Server,
  group: string,
  version?: string,
): Promise<ReadonlyMap<string, App>> {
  // Without the slash, a group that is called `apps` would mean the list of its parent's apps.
  const path = version === undefined ? '/' : `/versions/${version}`
  const answer = await answerOf(server, `/v2/groups${group}${path}`)
  if (answer.status === 404) return new Map()
  if (answer.status >= 400) throw refused(server, answer)
  const apps: App[] = []
  const add = (found: unknown): void => {
    const { apps: own, groups } = v.parse(Group, found)
    apps.push(...own)
    for (const each of groups) add(each)
  }
  add(understood(server, answer, v.looseObject({}), NO_MARATHON))
  return new Map(apps.map(app => [app.id, app]))
}

const Planned = v.object({
  steps: v.array(v.object({ actions: v.array(v.object({ action: v.string(), app: v.string() })) })),
  apps: v.array(App),
})

/** Effects of a PUT of `body`, in the order in which they would happen. */
export async function planOf(
  server: Server,
  group: string,
  body: object,
  present: ReadonlyMap<string, App>,
): Promise<readonly Step[]> {
  const answer = await answerOf(server, `/v2/groups${group}?dryRun=true`, {
    method: 'PUT',
    call: body,
  })
  if (answer.status >= 400) throw refused(server, answer)
  const { steps, apps } = understood(server, answer, Planned, NO_MARATHON)
  const next = new Map(apps.map(app => [app.id, app]))
  const actions = steps
    .flatMap(step => step.actions)
    .filter(({ action }) => action !== 'StartApplication')
  return actions.map(({ action, app: id }) => {
    const [before, after] = [present.get(id), next.get(id)]
    return {
      id,
      action: kindOf(action, before, after),
      ...(before && { before }),
      ...(after && { after }),
      changes: before && after ? changesBetween(before, after) : [],
    }
  })
}

function kindOf(action: string, before: App | undefined, after: App | undefined): Step['action'] {
  if (!after) return 'stop'
  if (!before) return 'start'
  if (action === 'RestartApplication') return 'replace'
  return before.instances === after.instances ? 'change' : 'scale'
}

/** The plan for programs, without definitions: variables may have secrets. */
export const planJson = (steps: readonly Step[]): readonly object[] =>
  steps.map(({ id, action, changes }) => ({ id, action, changes }))

const SIGNS = { start: '+', replace: '~', scale: '~', change: '~', stop: '-' } as const

/** The plan for people: a line for each service, and the changes below it. */
export function planText(steps: readonly Step[]): string {
  const lines = steps.flatMap(step => [
    `${SIGNS[step.action]} ${step.id}: ${sentence(step)}`,
    ...step.changes.map(change => `    ${change}`),
  ])
  return lines.map(line => `${clean(line)}\n`).join('')
}

const instances = (count: number): string => `${count} ${count === 1 ? 'instance' : 'instances'}`

function sentence({ action, before, after }: Step): string {
  if (!after) return `stops, with its ${instances(before?.instances ?? 0)}`
  switch (action) {
    case 'start':
      return isEverywhere(after)
        ? `starts an instance of ${programOf(after)} on every agent`
        : `starts ${instances(after.instances)} of ${programOf(after)}`
    case 'replace':
      return hasGap(after)
        ? 'is replaced, old instances before new ones'
        : 'is replaced, new instances before old ones'
    case 'scale':
      return `gets ${instances(after.instances)}, and has ${before?.instances ?? 0}`
    default:
      return 'changes while it runs on'
  }
}

const Strategy = v.object({ upgradeStrategy: v.object({ minimumHealthCapacity: v.number() }) })

const Everywhere = v.object({ labels: v.object({ [ON_EVERY_AGENT]: v.literal('true') }) })

const isEverywhere = (app: App): boolean => v.is(Everywhere, app)

/** Whether old instances may be stopped before their replacements run. */
function hasGap(app: App): boolean {
  const { success, output } = v.safeParse(Strategy, app)
  return success && output.upgradeStrategy.minimumHealthCapacity < 1
}

/** The steps in one clause, for the confirmation prompt. */
export function summary(steps: readonly Step[]): string {
  const words = {
    start: 'starts',
    replace: 'replaces',
    scale: 'scales',
    change: 'changes',
    stop: 'stops',
  } as const
  const kinds = Object.entries(words).flatMap(([action, word]) => {
    const count = steps.filter(step => step.action === action).length
    return count === 0 ? [] : [`${word} ${count} ${count === 1 ? 'service' : 'services'}`]
  })
  return kinds.join(', ')
}
