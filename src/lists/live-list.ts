// A list whose rows are added, changed and removed while clients read pages of it. The results of recent queries stay sorted and filtered, and are
// updated with each change. So a page takes as long in a list of 100,000 rows as in a short one.

import { compareKeys, sortKey, type SortValue } from '../base/listing.ts'
import { SortedList } from '../base/sorted-list.ts'
import { runSteps, type Steps } from '../base/steps.ts'
import type { ListPage } from '../messages/list.ts'
import type { ListKind } from './kinds.ts'
import type { ListQuery } from './query.ts'

export interface AnyRow {
  readonly id: string
  readonly framework_id?: string
  readonly state?: string
}

interface Item<Row> {
  readonly row: Row
  /** Tie-breaker for rows with equal sort values. Computed at the first tie. */
  id?: string
  /** The searchable text of the row. Computed at the first search. */
  text?: string
}

interface Placed<Row> {
  readonly value: SortValue
  readonly item: Item<Row>
}

/** Rows that are looked at in one step. */
const STEP = 128
/** Limit on the cached selections of one list. Each selection makes a change of a row a little slower. */
const MAX_SELECTIONS = 32

export class LiveList<Row extends AnyRow> {
  readonly #kind: ListKind<Row>
  readonly #items = new Map<unknown, Item<Row>>()
  /** Cached selections by filters, search words and order. The most recently used comes last. */
  readonly #selections = new Map<string, Selection<Row>>()
  readonly #counts = new Map<string, number>()
  #version = 0

  constructor(kind: ListKind<Row>) {
    this.#kind = kind
  }

  /** Increases with each change. */
  get version(): number {
    return this.#version
  }

  get size(): number {
    return this.#items.size
  }

  /** Numbers of rows by state. */
  get counts(): Record<string, number> {
    return Object.fromEntries(this.#counts)
  }

  get(key: unknown): Row | undefined {
    return this.#items.get(key)?.row
  }

  /** Adds or replaces the row with this key. An undefined `row` removes it. */
  set(key: unknown, row: Row | undefined): void {
    const before = this.#items.get(key)
    if (!before && !row) return
    this.#version++
    if (before) {
      this.#items.delete(key)
      this.#count(before.row, -1)
      for (const selection of this.#selections.values()) selection.remove(before)
    }
    if (!row) return
    const item = { row }
    this.#items.set(key, item)
    this.#count(row, 1)
    for (const selection of this.#selections.values()) selection.add(item)
  }

  *page(query: ListQuery<Row>, nowMs = 0): Steps<ListPage<Row>> {
    const { offset, limit } = query
    const { all, sorted } = yield* this.#select(query, nowMs)
    const rows = sorted.slice(offset, limit).map(({ item }) => item.row)
    return { total: sorted.size, all, offset, rows }
  }

  /** Counts the rows of the query's result that satisfy `passes`. The query's order must put these rows before all others. */
  *countFirst(query: ListQuery<Row>, passes: (row: Row) => boolean, nowMs = 0): Steps<number> {
    const { sorted } = yield* this.#select(query, nowMs)
    return sorted.countFirst(({ item }) => passes(item.row))
  }

  /** Drops the cached selections that were last used before `beforeMs`. */
  forget(beforeMs: number): void {
    for (const [key, { askedMs }] of this.#selections) {
      if (askedMs < beforeMs) this.#selections.delete(key)
    }
  }

  #count({ state }: Row, by: number): void {
    if (state === undefined) return
    const count = (this.#counts.get(state) ?? 0) + by
    if (count === 0) this.#counts.delete(state)
    else this.#counts.set(state, count)
  }

  *#select(query: ListQuery<Row>, nowMs: number): Steps<Selection<Row>> {
    const key = JSON.stringify([query.filterText, query.sort, query.words])
    let selection = this.#selections.get(key)
    if (!selection) {
      selection = new Selection(this.#kind, query)
      yield* selection.fill(this.#narrowest(query), this.#items.values())
    }
    selection.askedMs = nowMs
    this.#selections.delete(key)
    this.#selections.set(key, selection)
    for (const oldest of this.#selections.keys()) {
      if (this.#selections.size <= MAX_SELECTIONS) break
      this.#selections.delete(oldest)
    }
    return selection
  }

  /** The smallest cached selection that contains all rows of the query. While a user types a search, each letter narrows the last result. */
  #narrowest(query: ListQuery<Row>): Selection<Row> | undefined {
    let narrowest: Selection<Row> | undefined
    for (const other of this.#selections.values()) {
      if (narrowest && narrowest.sorted.size <= other.sorted.size) continue
      if (other.includes(query)) narrowest = other
    }
    return narrowest
  }
}

/** The rows that a query asks for, in its order. */
class Selection<Row extends AnyRow> {
  readonly #kind: ListKind<Row>
  readonly #query: ListQuery<Row>
  readonly sorted: SortedList<Placed<Row>>
  /** Number of rows that match the filters, regardless of the search words. */
  all = 0
  askedMs = 0

  constructor(kind: ListKind<Row>, query: ListQuery<Row>) {
    const { descending } = query.order
    this.#kind = kind
    this.#query = query
    this.sorted = new SortedList((a, b) => {
      return compareKeys(a.value, b.value, descending) || compareItems(a.item, b.item)
    })
  }

  /** `wider`: a selection that contains all rows of this one. If given, it is scanned instead of `items`. */
  *fill(wider: Selection<Row> | undefined, items: Iterable<Item<Row>>): Steps<void> {
    let seen = 0
    for (const item of wider ? wider.#items() : items) {
      this.add(item)
      if (++seen % STEP === 0) yield
    }
    if (wider) this.all = wider.all
  }

  includes({ filterText, words }: ListQuery<Row>): boolean {
    const own = this.#query
    return (
      own.filterText === filterText &&
      own.words.every(word => words.some(longer => longer.includes(word)))
    )
  }

  add(item: Item<Row>): void {
    if (!this.#passes(item.row)) return
    this.all++
    if (this.#isFound(item)) this.sorted.add(this.#placed(item))
  }

  remove(item: Item<Row>): void {
    if (!this.#passes(item.row)) return
    this.all--
    if (this.#isFound(item)) this.sorted.remove(this.#placed(item))
  }

  *#items(): IterableIterator<Item<Row>> {
    for (const { item } of this.sorted) yield item
  }

  #placed(item: Item<Row>): Placed<Row> {
    return { value: sortKey(this.#query.order.valueOf(item.row)), item }
  }

  #passes(row: Row): boolean {
    for (const passes of this.#query.filters) if (!passes(row)) return false
    return true
  }

  #isFound(item: Item<Row>): boolean {
    const text = (): string => (item.text ??= searchText(this.#kind, item.row))
    return this.#query.words.every(word => text().includes(word))
  }
}

function compareItems<Row extends AnyRow>(a: Item<Row>, b: Item<Row>): number {
  if (a === b) return 0
  const [idA, idB] = [idOf(a), idOf(b)]
  if (idA !== idB) return idA < idB ? -1 : 1
  // A framework may use a task's id again. Identical rows are interchangeable.
  const [left, right] = [JSON.stringify(a.row), JSON.stringify(b.row)]
  return left === right ? 0 : left < right ? -1 : 1
}

const idOf = <Row extends AnyRow>(item: Item<Row>): string =>
  (item.id ??= `${String(sortKey(item.row.id))} ${item.row.framework_id ?? ''}`)

/** A row's searchable texts, joined by a character that no search word contains. */
const searchText = <Row>({ texts }: ListKind<Row>, row: Row): string =>
  texts(row).join('\n').toLowerCase()

/** A page of rows that do not change. */
export function pageOfRows<Row extends AnyRow>(
  kind: ListKind<Row>,
  rows: readonly Row[],
  query: ListQuery<Row>,
): ListPage<Row> {
  const list = new LiveList(kind)
  for (const row of rows) list.set(row, row)
  return runSteps(list.page(query))
}
