// Flags of Mesos that this program does not have. Irrelevant flags are ignored, so that start scripts of Mesos keep working. All others are refused
// with an explanation before anything starts.

/** How the program treats an unsupported flag. */
export interface UnsupportedFlag {
  /** Why the flag has no effect here, and what takes its place: one or more sentences. */
  readonly why: string
  /** Whether the program refuses to start with this flag, because its user would rely on the flag's effect. */
  readonly isRefused: boolean
  /** Values that match this program's behaviour, and so cause neither a warning nor an error. */
  readonly usual: readonly string[]
}

/** By name, in snake_case. */
export type UnsupportedFlags = ReadonlyMap<string, UnsupportedFlag>

/** A value that was given for a foreign flag. */
export interface UnsupportedValue {
  readonly name: string
  readonly text: string
  /** Where the value was given, for messages; as in `Given` of flags.ts. */
  readonly origin: string
}

/** `names` is space-separated, because a flag often has a deprecated name too. */
export function unsupportedFlags(
  list: readonly (readonly [
    names: string,
    how: 'ignored' | 'refused',
    why: string,
    ...usual: readonly string[],
  ])[],
): UnsupportedFlags {
  return new Map(
    list.flatMap(([names, how, why, ...usual]) => {
      const flag = { why, isRefused: how === 'refused', usual }
      return names.split(' ').map(name => [name, flag] as const)
    }),
  )
}

/** Errors for the values that are refused, and warnings for those without effect. */
export function checkUnsupported(
  known: UnsupportedFlags,
  given: readonly UnsupportedValue[],
): { readonly errors: readonly string[]; readonly warnings: readonly string[] } {
  const errors: string[] = []
  const warnings: string[] = []
  for (const { name, text, origin } of given) {
    const { why, isRefused, usual } = known.get(name)!
    if (usual.includes(text)) continue
    if (isRefused) errors.push(`${origin}: ${why}`)
    else warnings.push(`${origin} has no effect here. ${why}`)
  }
  return { errors, warnings }
}

/**
 * Parses an argument as an unsupported flag; undefined if it is not one. `isNext`: the next
 * argument is its value.
 */
export function parseUnsupported(
  known: UnsupportedFlags,
  word: string,
  next: string | undefined,
): (UnsupportedValue & { readonly isNext: boolean }) | undefined {
  const [, no = '', key = '', value] = /^--(no-)?([^=]*)(?:=(.*))?$/s.exec(word) ?? []
  if (!known.has(key)) return undefined
  const isNext =
    no === '' && value === undefined && next !== undefined && next !== '' && !next.startsWith('-')
  const text = value ?? (isNext ? next : String(no === ''))
  return { name: key, text, origin: `Flag '--${no}${key}'`, isNext }
}
