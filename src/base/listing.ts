// Searching and sorting of lists in the CLI and the dashboard.

/** A value by which a list is sorted. */
export type SortValue = string | number | undefined

/** The words of a search, each of which a row has to contain. */
export function wordsOf(search: string): readonly string[] {
  return search.toLowerCase().split(/\s+/).filter(Boolean)
}

export interface Order<Row> {
  readonly valueOf: (row: Row) => SortValue
  readonly descending: boolean
}

/** Equal rows keep their order; rows without a value come last in both directions. */
export function sorted<Row>(rows: readonly Row[], { valueOf, descending }: Order<Row>): Row[] {
  return rows
    .map(row => ({ row, key: sortKey(valueOf(row)) }))
    .sort((a, b) => compareKeys(a.key, b.key, descending))
    .map(({ row }) => row)
}

/**
 * Returns a key for natural, case-insensitive order: `task-9` before `task-10`. Each number in a text is prefixed with its length. Making such a key
 * once is far cheaper than looking for numbers at each comparison.
 */
export function sortKey(value: SortValue): SortValue {
  if (typeof value !== 'string') return value
  return value
    .toLowerCase()
    .replace(/0*(\d+)/g, (_, digits: string) => `0${String.fromCharCode(digits.length)}${digits}`)
}

export function compareKeys(a: SortValue, b: SortValue, descending: boolean): number {
  if (a === b) return 0
  if (a === undefined) return 1
  if (b === undefined) return -1
  return a < b === descending ? 1 : -1
}
