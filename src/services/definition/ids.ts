// Ids of apps and groups: paths in one tree.

const SEGMENT = /^[a-z0-9]+(-+[a-z0-9]+)*(\.[a-z0-9]+(-+[a-z0-9]+)*)*$/
/**
 * Maximum length of an id. Task ids contain the id, and name directories: with their other parts
 * they must stay below 255 characters.
 */
const MAX_ID_LENGTH = 190
/** The routes of the API use these as the last part of a path. */
const RESERVED = new Set(['restart', 'tasks', 'versions'])

/** An absolute id for one that may be relative to a group, and may have `.` and `..`. */
export function resolveId(id: string, group = '/'): string {
  const found: string[] = []
  for (const part of (id.startsWith('/') ? id : `${group}/${id}`).split('/')) {
    if (part === '..') found.pop()
    else if (part !== '' && part !== '.') found.push(part)
  }
  return `/${found.join('/')}`
}

/** Validates an absolute id. Returns the problem, if any. */
export function idProblem(id: string): string | undefined {
  if (id.length > MAX_ID_LENGTH) return `must not be longer than ${MAX_ID_LENGTH} characters`
  const parts = id.slice(1).split('/')
  const wrong = parts.find(part => !SEGMENT.test(part))
  if (wrong !== undefined) {
    return `may have only lower-case letters, digits, inner hyphens and dots between its slashes, not ${JSON.stringify(wrong)}`
  }
  const last = parts.at(-1)!
  return RESERVED.has(last) ? `must not end with /${last}: the API uses that name` : undefined
}

/** `/shop` for `/shop/web`; undefined for the root. */
export function parentOf(id: string): string | undefined {
  return id === '/' ? undefined : id.slice(0, id.lastIndexOf('/')) || '/'
}

/** The ancestor groups of an id, from its parent to the root. */
export function ancestorGroups(id: string): readonly string[] {
  const found: string[] = []
  for (let at = parentOf(id); at !== undefined; at = parentOf(at)) found.push(at)
  return found
}

/** Whether the id is the group or one of its descendants. */
export const isWithin = (id: string, group: string): boolean =>
  group === '/' || id === group || id.startsWith(`${group}/`)
