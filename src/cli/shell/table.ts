// Formats text tables. Pure.

/** Each column is two blanks wider than its longest cell. */
export function table(rows: readonly (readonly string[])[]): string {
  const widths: number[] = []
  for (const row of rows) {
    for (let i = 0; i < row.length; i++) widths[i] = Math.max(widths[i] ?? 0, row[i]!.length)
  }
  // `clean` keeps the length, so one call for the whole padded line is enough.
  const lineOf = (row: readonly string[]): string =>
    clean(row.map((cell, i) => cell.padEnd(widths[i]! + 2)).join('')).trimEnd()
  return rows.map(row => `${lineOf(row)}\n`).join('')
}

/** Replaces control characters by question marks, since untrusted names could otherwise move the terminal's cursor. */
export const clean = (text: string): string => text.replaceAll(/\p{Cc}/gu, '?')

/** As `clean`, for text of several lines. */
export const cleanLines = (text: string): string => text.replaceAll(/(?!\n)\p{Cc}/gu, '?')
