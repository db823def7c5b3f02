// The dependency graph of jobs, as Graphviz DOT and as CSV.

import type { ApiContext } from './context.ts'
import { stateOf, statusOf } from './views.ts'

export function graphDot({ jobState }: ApiContext): string {
  const jobs = [...jobState.jobs.values()]
  const nodes = jobs.map(({ name }) => `  "${name}"`)
  const links = jobs.flatMap(({ name, parents = [] }) =>
    parents.map(parent => `  "${parent}" -> "${name}"`),
  )
  return `digraph G {\n${[...nodes, ...links].join('\n')}\n}\n`
}

export function graphCsv(context: ApiContext): string {
  const jobs = [...context.jobState.jobs.values()]
  const nodes = jobs.map(job => `node,${job.name},${statusOf(job)},${stateOf(context, job)}`)
  const links = jobs.flatMap(({ name, parents = [] }) =>
    parents.map(parent => `link,${parent},${name}`),
  )
  return [...nodes, ...links].map(line => `${line}\n`).join('')
}
