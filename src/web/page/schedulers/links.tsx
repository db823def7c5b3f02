// URL hashes of a scheduler's page (`#/NAME`), and links to the cluster's dashboard.

import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import { withoutQuery } from '../data/location.ts'
import { shortId } from '../data/format.ts'
import { decode, frameworkHref, taskHref } from '../data/routes.ts'

/** The name is encoded, since it may contain slashes and is untrusted text. */
export const hrefOf = (name: string): string => `#/${encodeURIComponent(name)}`

/** The job or service name in a URL hash. Empty for the list view. */
export const nameIn = (hash: string): string => decode(withoutQuery(hash).replace(/^#?\/?/, ''))

/** Both fields are missing until the scheduler has registered with a master. */
export interface Cluster {
  /** Address of the leading master's dashboard: `http://10.0.0.1:5050/`. */
  readonly dashboard?: string | null | undefined
  readonly frameworkId?: string | null | undefined
}

export const ClusterContext = createContext<Cluster>({})

export function ClusterLink() {
  const { dashboard, frameworkId } = useContext(ClusterContext)
  if (!dashboard) return null
  return <a href={dashboard + (frameworkId ? frameworkHref(frameworkId) : '')}>Cluster</a>
}

/** Links to the task's page in the dashboard, which shows the task's output. */
export function TaskLink({ id }: { readonly id: string }) {
  const { dashboard, frameworkId } = useContext(ClusterContext)
  const text = (
    <span class="id" title={id}>
      {shortId(id)}
    </span>
  )
  if (!dashboard || !frameworkId) return text
  return <a href={dashboard + taskHref(frameworkId, id)}>{text}</a>
}
