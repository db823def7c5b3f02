// Glob matching of file names. Pure.

import { UserError } from '../../../base/errors.ts'

/**
 * Compares as find(1) does: `*` is anything, `?` one character, `[a-z]` one of these, `[!a-z]` none of these. A pattern without a slash is
 * compared with the last part of a path. In a pattern with a slash, only `**` matches across slashes.
 */
export function globMatcher(pattern: string): (path: string) => boolean {
  const source = pattern
    .replace(/^\.?\/+/, '')
    .replaceAll(/\*\*\/?|[*?]|\[!?\]?[^\]]*\]|[^*?[]+|\[/g, expression)
  let compiled: RegExp
  try {
    compiled = new RegExp(`^${source}$`, 's')
  } catch {
    throw new UserError('invalid_value', `'${pattern}' is not a valid glob pattern.`, {
      hint: "Example: '*.log'.",
    })
  }
  const isPath = pattern.includes('/')
  return path => compiled.test(isPath ? path : path.slice(path.lastIndexOf('/') + 1))
}

const WILDCARDS: Readonly<Record<string, string>> = {
  '**/': '(?:.*/)?',
  '**': '.*',
  '*': '[^/]*',
  '?': '[^/]',
}

/** A part of a pattern as a regular expression. */
function expression(part: string): string {
  const wild = WILDCARDS[part]
  if (wild !== undefined) return wild
  const [, not, set] = /^\[(!?)(.+)\]$/s.exec(part) ?? []
  if (set === undefined) return part.replaceAll(/[\\^$.|+(){}[\]]/g, String.raw`\$&`)
  return `[${not && '^'}${set.replaceAll(/[\\^[\]]/g, String.raw`\$&`)}]`
}
