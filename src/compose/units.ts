// Sizes, durations and command lines in the syntax of Compose.

const BYTES: Readonly<Record<string, number>> = { '': 0, b: 0, k: 1, m: 2, g: 3, t: 4 }

/** `512m`, `1.5gb`, `1024` as MiB. Undefined if the text is no size. */
export function mebibytes(text: string): number | undefined {
  const [, digits, unit = ''] = /^(\d+(?:\.\d+)?)\s*([a-z]?)(?:i?b)?$/i.exec(text.trim()) ?? []
  const power = BYTES[unit.toLowerCase()]
  if (digits === undefined || power === undefined) return undefined
  return (Number(digits) * 1024 ** power) / 1024 ** 2
}

const SECONDS: Readonly<Record<string, number>> = {
  us: 1e-6,
  ms: 1e-3,
  s: 1,
  m: 60,
  h: 3_600,
  d: 86_400,
}

/** `1m30s` as seconds. Undefined if the text is no duration. */
export function parseSeconds(text: string): number | undefined {
  const source = text.trim()
  if (source === '0') return 0
  if (!/^(\d+(\.\d+)?(us|ms|s|m|h|d))+$/.test(source)) return undefined
  const parts = [...source.matchAll(/([\d.]+)([a-z]+)/g)]
  return parts.reduce((sum, [, digits, unit]) => sum + Number(digits) * SECONDS[unit!]!, 0)
}

/** Splits a command line into words, with shell quoting. Undefined if a quote is unclosed. */
export function splitWords(text: string): string[] | undefined {
  const words: string[] = []
  const pattern = /\s*((?:'[^']*'|"(?:[^"\\]|\\[^])*"|\\[^]|[^\s'"\\])+)/y
  let at = 0
  for (;;) {
    pattern.lastIndex = at
    const found = pattern.exec(text)
    if (!found) return text.slice(at).trim() === '' ? words : undefined
    at = pattern.lastIndex
    words.push(
      found[1]!.replaceAll(
        /'([^']*)'|"((?:[^"\\]|\\[^])*)"|\\([^])/g,
        (_, single?: string, double?: string, escaped?: string) =>
          single ?? double?.replaceAll(/\\(["\\$`])/g, '$1') ?? escaped ?? '',
      ),
    )
  }
}

/** Quotes and joins words as a shell command line. */
export const joinWords = (words: readonly string[]): string =>
  words
    .map(word => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`))
    .join(' ')
