// Jobs that follow others. Pure.
//
// An edge keeps the successes of a parent that its child has not used yet, each with the roots it came from. A child starts when every
// parent has a success, and these agree about the run of each root that they have in common. So a job at the end of a diamond never
// mixes yesterday's left side with today's right side.

import type { Job } from '../definition/job.ts'
import { BadRequest } from '../definition/fields.ts'
import type { Roots } from './run.ts'

type Jobs = ReadonlyMap<string, Job>

/** A parent's unused successes, the oldest first. */
export type Edge = readonly Roots[]

/** Limit of an edge's length. More successes pile up only if another parent fails again and again. */
const MAX_SUCCESSES = 100

export const edgeKey = (parent: string, child: string): string => `${parent} ${child}`

/** Throws a `BadRequest` if a job cannot have these parents. */
export function checkParents(job: Job, jobs: Jobs): void {
  const missing = (job.parents ?? []).filter(name => !jobs.has(name) && name !== job.name)
  if (missing.length > 0) {
    throw new BadRequest(`'${job.name}' has parents that do not exist: ${missing.join(', ')}`)
  }
  const seen = new Set<string>()
  const left = [...(job.parents ?? [])]
  for (let name = left.pop(); name !== undefined; name = left.pop()) {
    if (name === job.name) throw new BadRequest(`'${job.name}' would be its own ancestor`)
    if (seen.has(name)) continue
    seen.add(name)
    left.push(...(jobs.get(name)?.parents ?? []))
  }
}

export const withSuccess = (edge: Edge, roots: Roots): Edge =>
  [...edge, roots].slice(-MAX_SUCCESSES)

export interface Start {
  readonly roots: Roots
  /** The edges of the child after its start, in the order of its parents. */
  readonly edges: readonly Edge[]
}

/** Whether a child starts, now that a parent has succeeded. `edges` are in the order of its parents; `parent` is an index. */
export function startOf(edges: readonly Edge[], parent: number): Start | undefined {
  let roots = edges[parent]?.at(-1)
  if (!roots) return undefined
  const rest: Edge[] = []
  for (const [index, edge] of edges.entries()) {
    const agreed: Roots = roots
    const at =
      index === parent ? edge.length - 1 : edge.findLastIndex(other => agree(other, agreed))
    if (at === -1) return undefined
    roots = { ...roots, ...edge[at] }
    rest.push(edge.slice(at + 1))
  }
  return { roots, edges: rest }
}

const agree = (a: Roots, b: Roots): boolean =>
  Object.entries(a).every(([name, dueMs]) => !Object.hasOwn(b, name) || b[name] === dueMs)

/** The children of a job that is removed: they take over its parents, or its schedule if they have no other parent. */
export function adopted(removed: Job, children: readonly Job[]): Job[] {
  return children.map(child => {
    const { parents = [], ...rest } = child
    const others = parents.filter(name => name !== removed.name)
    const all = [...new Set([...others, ...(removed.parents ?? [])])]
    if (all.length > 0) return { ...rest, parents: all }
    const { schedule, scheduleTimeZone } = removed
    return { ...rest, scheduleTimeZone, ...(schedule !== undefined && { schedule }) }
  })
}
