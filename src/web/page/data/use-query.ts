// The hook through which components poll the server. A component re-renders when the response
// changes.

import { createContext } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import { type QueryResult, type QueryCache, EMPTY_RESULT } from './query-cache.ts'

/** Provided by the root component. */
export const QueryCacheContext = createContext<QueryCache | undefined>(undefined)

/**
 * Polls `GET path` while the page is visible. `path` is relative to the page
 * (`list/tasks?limit=50`); undefined disables the query. After `path` changes, `value` is undefined
 * until the first response.
 */
export function useQuery<T>(path: string | undefined, everyMs = 1000): QueryResult<T> {
  const cache = useQueryCache()
  const [, rerender] = useState<QueryResult | undefined>(undefined)
  useEffect(
    () => (path === undefined ? undefined : cache.watch(path, everyMs, rerender)),
    [cache, path, everyMs],
  )
  return (path === undefined ? EMPTY_RESULT : cache.get(path)) as QueryResult<T>
}

/** For actions that need to `refresh()` the data that they changed. */
export function useQueryCache(): QueryCache {
  const cache = useContext(QueryCacheContext)
  if (!cache)
    throw new Error('This component must be rendered inside the cache’s context provider.')
  return cache
}
