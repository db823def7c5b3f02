// Other spellings of flags: short options, such as `-f` and `-it`, and hyphens. Pure.

import type { Positional } from '../../base/flags.ts'

/**
 * Expands short options: `-it` is `--interactive --tty`, `-n5` is `--lines=5`, and `-n 5` is `--lines 5`. Words after `--`, and the command
 * line of another program, are left unchanged.
 */
export function withLongNames(
  short: Readonly<Record<string, string>>,
  argv: readonly string[],
  positionals: readonly Positional[] = [],
): string[] {
  const hasCommand = positionals.some(({ isCommand }) => isCommand)
  const isEnd = (word: string): boolean => word === '--' || (hasCommand && !word.startsWith('-'))
  const first = argv.findIndex(isEnd)
  const end = first === -1 ? argv.length : first
  return [...argv.slice(0, end).flatMap(word => longNames(short, word)), ...argv.slice(end)]
}

function longNames(short: Readonly<Record<string, string>>, word: string): readonly string[] {
  const [, letters, value] = /^-([a-zA-Z]+)(\d+)?$/.exec(word) ?? []
  const names = (letters ?? '').split('').map(letter => short[letter])
  if (letters === undefined || names.includes(undefined)) return [word]
  return names.map((name, i) =>
    value !== undefined && i === names.length - 1 ? `--${name}=${value}` : `--${name}`,
  )
}

/** Rewrites `--dry-run` as `--dry_run`, and likewise every other known flag. Words after `--` are left unchanged. */
export function withUnderscores(
  flags: Readonly<Record<string, unknown>>,
  argv: readonly string[],
): string[] {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length
  return argv.map((word, i) => {
    const [match = '', name = ''] = /^--([a-z]+(?:-[a-z]+)+)(?==|$)/.exec(word) ?? []
    const known = name.replaceAll('-', '_')
    return i < end && Object.hasOwn(flags, known) ? `--${known}${word.slice(match.length)}` : word
  })
}
