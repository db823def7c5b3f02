// Resolves a partial id or name to one object. Pure.

import { UserError } from '../../base/errors.ts'

/** How to identify one kind of object, such as tasks or agents. */
export interface Naming<T> {
  /** The singular noun for messages: `agent`. */
  readonly kind: string
  /** A unique id. */
  readonly idOf: (thing: T) => string
  /** Names, host names and addresses. */
  readonly namesOf: (thing: T) => readonly string[]
  /** Live objects are preferred among several matches. */
  readonly isAlive: (thing: T) => boolean
  /** If all matches have exactly the given name and have terminated, the latest one is chosen. */
  readonly endedAt?: (thing: T) => number | undefined
  readonly hint: string
}

const SHOWN = 10

const keyed =
  <T>({ idOf }: Naming<T>) =>
  (thing: T) =>
    [idOf(thing), thing] as const

/**
 * The best matches: by full id, full name, id suffix after a `-`, prefix, or substring, in that
 * order.
 */
export function matching<T>(said: string, things: readonly T[], naming: Naming<T>): readonly T[] {
  const { idOf, namesOf } = naming
  const exact = things.filter(thing => idOf(thing) === said)
  if (exact.length > 0 || said === '') return exact
  const word = said.toLowerCase()
  const words = things.map(thing => ({
    thing,
    id: idOf(thing).toLowerCase(),
    names: namesOf(thing).map(name => name.toLowerCase()),
  }))
  type Words = (typeof words)[number]
  const ways: readonly ((words: Words) => boolean)[] = [
    ({ id, names }) => id === word || names.includes(word),
    ({ id }) => id.endsWith(`-${word}`),
    ({ id, names }) => [id, ...names].some(name => name.startsWith(word)),
    ({ id, names }) => [id, ...names].some(name => name.includes(word)),
  ]
  for (const fits of ways) {
    const found = words.filter(fits)
    if (found.length > 0) return found.map(({ thing }) => thing)
  }
  return []
}

function lastOf<T>(
  said: string,
  ended: readonly T[],
  { namesOf, endedAt }: Naming<T>,
): T | undefined {
  const word = said.toLowerCase()
  if (!endedAt || !ended.every(each => namesOf(each).some(name => name.toLowerCase() === word))) {
    return undefined
  }
  const [last] = ended.toSorted((a, b) => (endedAt(b) ?? 0) - (endedAt(a) ?? 0))
  return last !== undefined && endedAt(last) !== undefined ? last : undefined
}

/**
 * The only match of `query`, or undefined. Throws a `UserError` that lists the matches if there are
 * several.
 */
export function chosen<T>(said: string, things: readonly T[], naming: Naming<T>): T | undefined {
  // A task's id may be used again. The newest comes first.
  const found = [
    ...new Map(matching(said, things, naming).toReversed().map(keyed(naming))).values(),
  ].toReversed()
  const alive = found.filter(naming.isAlive)
  const [one, ...others] = alive.length > 0 ? alive : found
  if (one === undefined || others.length === 0) return one
  const last = alive.length === 0 ? lastOf(said, found, naming) : undefined
  if (last !== undefined) return last
  const lines = [one, ...others].slice(0, SHOWN).map(thing => {
    const id = naming.idOf(thing)
    const names = naming.namesOf(thing).filter(name => !id.includes(name))
    return `  ${[id, ...names.slice(0, 1)].join('  ')}`
  })
  if (others.length >= SHOWN) lines.push(`  and ${others.length + 1 - SHOWN} more`)
  throw new UserError(
    'invalid_value',
    `'${said}' is ambiguous; it matches ${others.length + 1} ${naming.kind}s:\n${lines.join('\n')}`,
    { hint: naming.hint },
  )
}
