// Resolves a partial id or name to one object. Pure.

import { UserError } from '../../base/errors.ts'

/** How to identify one kind of object, such as tasks or agents. */
export interface Naming<T> {
  /** The singular noun for messages: `agent`. */
  readonly kind: string
  /** A unique id. */
  readonly idOf: (item: T) => string
  /** Names, host names and addresses. */
  readonly namesOf: (item: T) => readonly string[]
  /** Whether `query` is another full name of the object. Ids and names take precedence. */
  readonly isAlias?: (query: string, item: T) => boolean
  /** Live objects are preferred among several matches. Default: all are alive. */
  readonly isAlive?: (item: T) => boolean
  /** If all matches have terminated and the query is their full name, the latest one is chosen. */
  readonly endedAt?: (item: T) => number | undefined
  readonly hint: string
}

const MAX_LISTED = 10

/**
 * The best matches: by full id, full name, alias, id suffix after a `-`, prefix, or substring, in
 * that order.
 */
export function findMatches<T>(
  query: string,
  items: readonly T[],
  naming: Naming<T>,
): readonly T[] {
  const { idOf, namesOf, isAlias } = naming
  const exact = items.filter(item => idOf(item) === query)
  if (exact.length > 0 || query === '') return exact
  const word = query.toLowerCase()
  const entries = items.map(item => ({
    item,
    names: [idOf(item), ...namesOf(item)].map(name => name.toLowerCase()),
  }))
  const where = (test: (names: readonly string[]) => boolean): T[] | undefined => {
    const found = entries.filter(({ names }) => test(names)).map(({ item }) => item)
    return found.length > 0 ? found : undefined
  }
  const named = where(names => names.includes(word))
  if (named) return named
  const partial =
    where(([id]) => id!.endsWith(`-${word}`)) ??
    where(names => names.some(name => name.startsWith(word))) ??
    where(names => names.some(name => name.includes(word))) ??
    []
  const aliased = new Set(items.filter(item => isAlias?.(query, item)))
  // An alias narrows partial matches, but never redirects a query that selects other objects:
  // scripts may rely on it.
  return partial.some(item => aliased.has(item)) ? [...aliased] : [...aliased, ...partial]
}

/** The latest of terminated objects that share a name, if `query` is that name or an alias. */
function latestOf<T>(query: string, ended: readonly T[], naming: Naming<T>): T | undefined {
  const { namesOf, isAlias, endedAt } = naming
  if (!endedAt) return undefined
  const isShared = (word: string): boolean =>
    ended.every(item => namesOf(item).some(name => name.toLowerCase() === word.toLowerCase()))
  const isAliased = ended.every(item => isAlias?.(query, item))
  if (!(isAliased ? namesOf(ended[0]!) : [query]).some(isShared)) return undefined
  const [last] = ended.toSorted((a, b) => (endedAt(b) ?? 0) - (endedAt(a) ?? 0))
  return last !== undefined && endedAt(last) !== undefined ? last : undefined
}

/**
 * The only match of `query`, or undefined. Throws a `UserError` that lists the matches if there are
 * several.
 */
export function resolveOne<T>(
  query: string,
  items: readonly T[],
  naming: Naming<T>,
): T | undefined {
  const { idOf, namesOf, isAlive = () => true } = naming
  // A task's id may be reused. The newest comes first, and wins.
  const oldestFirst = findMatches(query, items, naming).toReversed()
  const found = [...new Map(oldestFirst.map(item => [idOf(item), item])).values()].toReversed()
  const alive = found.filter(isAlive)
  const matches = alive.length > 0 ? alive : found
  if (matches.length <= 1) return matches[0]
  const latest = alive.length === 0 ? latestOf(query, found, naming) : undefined
  if (latest !== undefined) return latest
  const lines = matches.slice(0, MAX_LISTED).map(item => {
    const id = idOf(item)
    const names = namesOf(item).filter(name => !id.includes(name))
    return `  ${[id, ...names.slice(0, 1)].join('  ')}`
  })
  if (matches.length > MAX_LISTED) lines.push(`  and ${matches.length - MAX_LISTED} more`)
  throw new UserError(
    'invalid_value',
    `'${query}' is ambiguous; it matches ${matches.length} ${naming.kind}s:\n${lines.join('\n')}`,
    { hint: naming.hint },
  )
}
