// Filters, sorts and pages table rows.

import { sorted, type SortValue, wordsOf } from '../../../base/listing.ts'

export type { SortValue }

export const pageSize = 50

/** Keeps the rows whose text holds every word of `query`, in any order and case. */
export function filterRows<Row>(
  rows: readonly Row[],
  query: string,
  textOf: (row: Row) => string,
): readonly Row[] {
  const words = wordsOf(query)
  if (words.length === 0) return rows
  return rows.filter(row => {
    const text = textOf(row).toLowerCase()
    return words.every(word => text.includes(word))
  })
}

/**
 * A sorted copy: equal rows keep their order, rows without a value come last in both directions.
 */
export const sortRows = <Row>(
  rows: readonly Row[],
  valueOf: (row: Row) => SortValue,
  descending: boolean,
): readonly Row[] => sorted(rows, { valueOf, descending })

export interface Page<Row> {
  readonly rows: readonly Row[]
  /** Page number, from 0. */
  readonly page: number
  readonly pages: number
  /** Positions from 1 of the first and last row shown; both 0 when there is none. */
  readonly first: number
  readonly last: number
  readonly total: number
}

/** The requested page, or the last page if there are fewer. */
export function pageOf<Row>(
  rows: readonly Row[],
  requested: number,
  size: number = pageSize,
): Page<Row> {
  const page = Math.min(Math.max(0, requested), lastPage(rows.length, size))
  return toPage(rows.slice(page * size, (page + 1) * size), page * size, rows.length, size)
}

export const lastPage = (total: number, size: number = pageSize): number =>
  Math.max(1, Math.ceil(total / size)) - 1

/** Builds a `Page` from rows that were already sliced, for example by the master. */
export function toPage<Row>(
  rows: readonly Row[],
  offset: number,
  total: number,
  size: number = pageSize,
): Page<Row> {
  return {
    rows,
    page: Math.floor(offset / size),
    pages: lastPage(total, size) + 1,
    first: rows.length === 0 ? 0 : offset + 1,
    last: rows.length === 0 ? 0 : offset + rows.length,
    total,
  }
}
