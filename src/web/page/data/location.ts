// The query in the URL hash: the search, sort order and page of each table. It makes views
// shareable, and lets the Back button restore them.

import { createContext } from 'preact'
import { useCallback, useContext, useEffect, useMemo, useState } from 'preact/hooks'

export interface HashLocation {
  /** `#/agents?agents.sort=-cpus` */
  readonly hash: string
  /** Sets query parameters; undefined removes a parameter. `replace` adds no entry to the browser's history. */
  readonly change: (
    values: Readonly<Record<string, string | undefined>>,
    how: 'push' | 'replace',
  ) => void
}

export const LocationContext = createContext<HashLocation>({ hash: '', change: () => {} })

export const parseQuery = (hash: string): URLSearchParams =>
  new URLSearchParams(hash.split('?').slice(1).join('?'))

export const withoutQuery = (hash: string): string => hash.split('?')[0]!

/** The hash of the same view, with these query parameters changed. */
export function withQuery(
  hash: string,
  values: Readonly<Record<string, string | undefined>>,
): string {
  const query = parseQuery(hash)
  for (const [name, value] of Object.entries(values)) {
    if (value === undefined || value === '') query.delete(name)
    else query.set(name, value)
  }
  const view = withoutQuery(hash) || '#/'
  return query.size > 0 ? `${view}?${query}` : view
}

/** The current location, updated whenever the hash changes. For the root component only. */
export function useLocation(): HashLocation {
  const [hash, setHash] = useState(location.hash)
  useEffect(() => {
    const follow = () => setHash(location.hash)
    window.addEventListener('hashchange', follow)
    return () => window.removeEventListener('hashchange', follow)
  }, [])
  const change = useCallback<HashLocation['change']>((values, how) => {
    const to = withQuery(location.hash, values)
    if (to === location.hash) return
    history[how === 'push' ? 'pushState' : 'replaceState'](history.state, '', location.search + to)
    setHash(to)
  }, [])
  return useMemo(() => ({ hash, change }), [hash, change])
}

export interface Sort {
  /** The column's `sort`, or else its title. */
  readonly title: string
  readonly descending: boolean
}

/** The user's search, sort order and page for one table. */
export interface TableSettings {
  readonly search: string
  readonly sort: Sort
  /** Page number, from 0. */
  readonly page: number
}

export interface TableControls extends TableSettings {
  readonly onSearch: (search: string) => void
  readonly onSort: (sort: Sort) => void
  /** Use `replace` for automatic page changes: it adds no entry to the browser's history. */
  readonly onPage: (page: number, how?: 'push' | 'replace') => void
}

/**
 * Parses the settings of the table `name` from a URL hash. `sorts` lists its valid sort keys. URLs
 * may be mistyped or outdated, so an invalid sort key or page falls back to the default.
 */
export function parseTableSettings(
  hash: string,
  name: string,
  defaultSort: Sort,
  sorts: readonly string[],
): TableSettings {
  const query = parseQuery(hash)
  const sort = query.get(`${name}.sort`) ?? ''
  const title = sort.replace(/^-/, '')
  const page = query.get(`${name}.page`) ?? ''
  return {
    search: query.get(`${name}.search`) ?? '',
    sort: sorts.includes(title) ? { title, descending: sort.startsWith('-') } : defaultSort,
    page: /^[1-9]\d{0,8}$/.test(page) ? Number(page) - 1 : 0,
  }
}

/** The first word of the title is the prefix of the table's query parameters. */
export function useTableControls(
  title: string,
  defaultSort: Sort,
  sorts: readonly string[],
): TableControls {
  const { hash, change } = useContext(LocationContext)
  const name = title.split(' ')[0]!.toLowerCase()
  return {
    ...parseTableSettings(hash, name, defaultSort, sorts),
    onSearch: search =>
      change({ [`${name}.search`]: search, [`${name}.page`]: undefined }, 'replace'),
    onSort: to =>
      change(
        {
          [`${name}.sort`]: `${to.descending ? '-' : ''}${to.title}`,
          [`${name}.page`]: undefined,
        },
        'push',
      ),
    onPage: (to, how = 'push') =>
      change({ [`${name}.page`]: to === 0 ? undefined : String(to + 1) }, how),
  }
}
