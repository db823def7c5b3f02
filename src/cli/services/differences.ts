// Differences between two definitions of an app, in words. Pure.

import { isDeepStrictEqual } from 'node:util'

type Json = Readonly<Record<string, unknown>>

/** Fields that are not compared: they are derived from other fields, or describe the app's current state. */
const NO_CHANGES = new Set([
  'deployments',
  'lastTaskFailure',
  'portTable',
  'ports',
  'readinessCheckResults',
  'status',
  'tasks',
  'tasksHealthy',
  'tasksRunning',
  'tasksStaged',
  'tasksUnhealthy',
  'uris',
  'version',
  'versionInfo',
  'waitsFor',
])
/** Values of variables may be secrets, and so are not shown. */
const HIDDEN = new Set(['env', 'secrets'])
const DEEPEST = 3
const LONGEST = 40

const isObject = (value: unknown): value is Json =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** One text per change: `instances 2 → 3`, `container.docker.image web:1 → web:2`, `env.MODE`. */
export function changesBetween(before: Json, after: Json): string[] {
  const names = [...new Set([...Object.keys(before), ...Object.keys(after)])]
  return names
    .filter(name => !NO_CHANGES.has(name))
    .flatMap(name => changes(name, before[name], after[name], 1, HIDDEN.has(name)))
}

function changes(
  path: string,
  before: unknown,
  after: unknown,
  depth: number,
  isHidden: boolean,
): string[] {
  if (isDeepStrictEqual(before, after)) return []
  if (isObject(before) && isObject(after) && depth < DEEPEST) {
    const names = [...new Set([...Object.keys(before), ...Object.keys(after)])]
    return names.flatMap(name =>
      changes(`${path}.${name}`, before[name], after[name], depth + 1, isHidden),
    )
  }
  const [old, now] = [textOf(before), textOf(after)]
  return [isHidden || old === undefined || now === undefined ? path : `${path} ${old} → ${now}`]
}

/** Undefined if the value is too long, or is not a string, number, boolean or list of words. */
function textOf(value: unknown): string | undefined {
  if (value === undefined) return '-'
  const isWords = Array.isArray(value) && value.every(word => typeof word === 'string')
  if (isWords && value.length > 0) return textOf(value.join(' '))
  const isPlain = ['string', 'number', 'boolean'].includes(typeof value)
  const text = isPlain ? `${value as string | number | boolean}` : undefined
  return text !== undefined && text.length <= LONGEST ? text : undefined
}
