// Parses JSON by a schema, and reports all type errors and unknown fields.

import * as v from 'valibot'
import { nearest } from '../../base/nearest.ts'
import type { Fields } from '../../base/lenient-json.ts'
import type { Problems } from './problems.ts'

/** Deeper JSON is refused: no definition needs it, and it could exhaust the stack. */
const MAX_DEPTH = 64
/** At most this many unknown fields get a "did you mean" hint. */
const MAX_GUESSES = 20
const MAX_GUESS_LENGTH = 40

/** Read-only fields of responses, which clients send back with a definition. */
const READ_ONLY_FIELDS = new Set([
  'version',
  'versionInfo',
  'deployments',
  'tasks',
  'tasksStaged',
  'tasksRunning',
  'tasksHealthy',
  'tasksUnhealthy',
  'taskStats',
  'lastTaskFailure',
  'readinessCheckResults',
  'storeUrls',
  'waitsFor',
  'portTable',
  'status',
])

/** Fields that have a wrong type are reported, and left out. */
export function parse<const E extends v.ObjectEntries>(
  schema: Fields<E>,
  json: unknown,
  problems: Problems,
): v.InferOutput<Fields<E>> {
  const value = withoutNull(json, '', problems, 0)
  const wrong = new Set<unknown>()
  if (Array.isArray(value)) problems.add('/', 'must be an object, not a list')
  else inspect(schema, value, problems, wrong)
  const found = v.safeParse(schema, value)
  for (const issue of found.issues ?? []) {
    problems.add(pathOf(issue), issue.message)
    wrong.add(issue.path?.[0]?.key)
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) problems.throwIfInvalid()
  if (found.success && wrong.size === 0) return found.output
  for (const field of wrong) problems.skip(field as string)
  const rest = Object.entries(value as object).filter(([name]) => !wrong.has(name))
  return v.parse(schema, Object.fromEntries(rest))
}

const place = (key: string | number): string => (typeof key === 'number' ? `(${key})` : `/${key}`)

const pathOf = (issue: v.BaseIssue<unknown>): string =>
  (issue.path ?? []).map(({ key }) => place(key as string | number)).join('') || '/'

/** Null means the same as an absent field. */
function withoutNull(value: unknown, path: string, problems: Problems, depth: number): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (depth > MAX_DEPTH) {
    problems.add(path, `must not be nested more than ${MAX_DEPTH} levels deep`)
    return undefined
  }
  if (Array.isArray(value)) {
    return value.map((item, i) => withoutNull(item, path + place(i), problems, depth + 1))
  }
  const found: Record<string, unknown> = {}
  for (const [name, field] of Object.entries(value)) {
    if (field === null || field === undefined) continue
    if (name === '__proto__' || name === 'constructor' || name === 'prototype') {
      problems.add(path + place(name), 'is a reserved name')
    } else {
      found[name] = withoutNull(field, path + place(name), problems, depth + 1)
    }
  }
  return found
}

/** The visible parts of a schema; `type` tells which of them are there. */
interface Parts {
  readonly type: string
  readonly entries: Readonly<Record<string, Parts>>
  readonly wrapped: Parts
  readonly item: Parts
  readonly value: Parts
  readonly getter: (value: unknown) => Parts
}

/**
 * Warns of unknown fields, and reports lists in the place of objects, which the schema would
 * accept. An empty list counts as an empty object.
 */
function inspect(schema: unknown, json: unknown, problems: Problems, wrong: Set<unknown>): void {
  let guesses = 0
  const warn = (name: string, path: string, known: readonly string[]): void => {
    const isGuessed = name.length <= MAX_GUESS_LENGTH && guesses++ < MAX_GUESSES
    const guess = isGuessed ? nearest(name, known) : undefined
    const hint = guess === undefined ? '' : `: did you mean ${guess}?`
    problems.warn(path, `is an unknown field, and is ignored${hint}`)
  }
  const visit = (parts: Parts, value: unknown, path: string, top: string): void => {
    if (parts.type === 'optional') return visit(parts.wrapped, value, path, top)
    if (parts.type === 'lazy') return visit(parts.getter(value), value, path, top)
    if (typeof value !== 'object' || value === null) return
    if (parts.type === 'array') {
      if (!Array.isArray(value)) return
      for (const [i, item] of value.entries()) visit(parts.item, item, path + place(i), top)
    } else if (parts.type === 'object' || parts.type === 'record') {
      if (Array.isArray(value) && value.length > 0) {
        problems.add(path, 'must be an object, not a list')
        wrong.add(top)
        return
      }
      for (const [name, field] of Object.entries(value)) {
        const at = path + place(name)
        const known = parts.type === 'record' ? parts.value : own(parts.entries, name)
        if (known) visit(known, field, at, top === '' ? name : top)
        else if (top !== '' || !READ_ONLY_FIELDS.has(name))
          warn(name, at, Object.keys(parts.entries))
      }
    }
  }
  visit(schema as Parts, json, '', '')
}

const own = (entries: Parts['entries'], name: string): Parts | undefined =>
  Object.hasOwn(entries, name) ? entries[name] : undefined
