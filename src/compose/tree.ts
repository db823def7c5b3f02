// Parses YAML into a tree with line numbers. Anchors and merge keys are resolved; scalars stay
// strings.

import {
  type Event,
  EVENT_ID,
  getScalarValue,
  parseEvents,
  SCALAR_STYLE,
  YAMLException,
} from 'js-yaml'

/** A value with its line in the file. An empty value is `nothing`. */
export type Node =
  | { readonly kind: 'nothing'; readonly line: number }
  | { readonly kind: 'text'; readonly line: number; readonly text: string }
  | { readonly kind: 'list'; readonly line: number; readonly items: readonly Node[] }
  | { readonly kind: 'map'; readonly line: number; readonly entries: ReadonlyMap<string, Entry> }

export interface Entry {
  /** The line of the key. */
  readonly line: number
  readonly value: Node
}

/** The text is not valid YAML, or exceeds a limit. */
export class YamlError extends Error {
  readonly line: number

  constructor(line: number, message: string) {
    super(message)
    this.line = line
  }
}

/** No hand-written file is longer. */
const MAX_LENGTH = 1_000_000
/** Limit after alias expansion: a few lines of aliases can expand to billions of values. */
const MAX_VALUES = 100_000
const MERGE = '<<'

/** `change` is applied to each scalar that is not a key. Throws `YamlError`. */
export function readTree(source: string, change: (text: string, line: number) => string): Node {
  if (source.length > MAX_LENGTH)
    throw new YamlError(1, `the file is longer than ${MAX_LENGTH} characters`)
  return new Builder(source, change).build(eventsOf(source))
}

function eventsOf(source: string): readonly Event[] {
  try {
    return parseEvents(source, {})
  } catch (error) {
    if (error instanceof YAMLException)
      throw new YamlError((error.mark?.line ?? 0) + 1, error.reason)
    throw error
  }
}

interface Open {
  readonly line: number
  readonly anchor: string | undefined
  readonly isMap: boolean
  readonly items: Node[]
  readonly entries: Map<string, Entry>
  readonly merged: Node[]
  key: { readonly text: string; readonly line: number } | undefined
}

class Builder {
  readonly #source: string
  readonly #change: (text: string, line: number) => string
  readonly #starts: readonly number[]
  readonly #anchors = new Map<string, Node>()
  readonly #sizes = new WeakMap<Node, number>()
  readonly #open: Open[] = []
  #root: Node | undefined
  #size = 0

  constructor(source: string, change: (text: string, line: number) => string) {
    this.#source = source
    this.#change = change
    const starts = [0]
    for (let at = source.indexOf('\n'); at !== -1; at = source.indexOf('\n', at + 1))
      starts.push(at + 1)
    this.#starts = starts
  }

  build(events: readonly Event[]): Node {
    let line = 1
    let documents = 0
    for (const event of events) {
      if (event.type === EVENT_ID.DOCUMENT) {
        if (++documents > 1) throw new YamlError(line, 'the file has more than one document (---)')
      } else if (event.type === EVENT_ID.POP) this.#close(line)
      else line = this.#take(event)
    }
    return this.#root ?? { kind: 'nothing', line: 1 }
  }

  /** Returns the line of the event. */
  #take(event: Exclude<Event, { type: typeof EVENT_ID.DOCUMENT | typeof EVENT_ID.POP }>): number {
    if (event.type === EVENT_ID.ALIAS) {
      const line = this.#lineAt(event.anchorStart)
      const name = this.#source.slice(event.anchorStart, event.anchorEnd)
      const found = this.#anchors.get(name)
      if (!found)
        throw new YamlError(line, `the anchor '&${name}' is not defined before this alias`)
      this.#count(this.#sizeOf(found), line)
      this.#put(found, line)
      return line
    }
    const { anchorStart, anchorEnd } = event
    const anchor = anchorStart === -1 ? undefined : this.#source.slice(anchorStart, anchorEnd)
    if (event.type !== EVENT_ID.SCALAR) {
      const line = this.#lineAt(event.start)
      const isMap = event.type === EVENT_ID.MAPPING
      this.#open.push({
        line,
        anchor,
        isMap,
        items: [],
        entries: new Map(),
        merged: [],
        key: undefined,
      })
      return line
    }
    const line = this.#lineAt(event.valueStart)
    const text = getScalarValue(this.#source, event)
    const top = this.#open.at(-1)
    if (top?.isMap && !top.key) {
      top.key = { text, line }
      if (anchor !== undefined) this.#anchors.set(anchor, { kind: 'text', line, text })
      return line
    }
    const isNothing = event.style === SCALAR_STYLE.PLAIN && /^(~|null|Null|NULL)?$/.test(text)
    const node: Node = isNothing
      ? { kind: 'nothing', line }
      : { kind: 'text', line, text: this.#change(text, line) }
    this.#finish(node, anchor, line)
    return line
  }

  #close(line: number): void {
    const top = this.#open.pop()
    // The end of the document.
    if (!top) return
    for (const each of top.merged) merge(top.entries, each, top.line)
    const node: Node = top.isMap
      ? { kind: 'map', line: top.line, entries: top.entries }
      : { kind: 'list', line: top.line, items: top.items }
    const values = top.isMap ? [...top.entries.values()].map(({ value }) => value) : top.items
    this.#sizes.set(
      node,
      values.reduce((sum, value) => sum + this.#sizeOf(value), 1),
    )
    this.#finish(node, top.anchor, line)
  }

  #finish(node: Node, anchor: string | undefined, line: number): void {
    if (anchor !== undefined) this.#anchors.set(anchor, node)
    this.#count(1, line)
    this.#put(node, line)
  }

  /** Adds a complete value to its parent. */
  #put(node: Node, line: number): void {
    const top = this.#open.at(-1)
    if (!top) this.#root = node
    else if (!top.isMap) top.items.push(node)
    else if (!top.key) {
      if (node.kind !== 'text') throw new YamlError(line, 'a key must be a string')
      top.key = { text: node.text, line }
    } else {
      const { key } = top
      top.key = undefined
      if (key.text === MERGE) top.merged.push(...(node.kind === 'list' ? node.items : [node]))
      else if (top.entries.has(key.text))
        throw new YamlError(key.line, `duplicate key '${key.text}'`)
      else top.entries.set(key.text, { line: key.line, value: node })
    }
  }

  /** Number of values in a node after alias expansion. */
  #sizeOf(node: Node): number {
    return this.#sizes.get(node) ?? 1
  }

  #count(size: number, line: number): void {
    this.#size += size
    if (this.#size > MAX_VALUES) {
      throw new YamlError(line, `the file has more than ${MAX_VALUES} values after alias expansion`)
    }
  }

  #lineAt(offset: number): number {
    let [low, high] = [0, this.#starts.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.#starts[middle]! <= offset) low = middle + 1
      else high = middle
    }
    return Math.max(1, low)
  }
}

/** Existing keys override merged keys. */
function merge(entries: Map<string, Entry>, node: Node, line: number): void {
  if (node.kind !== 'map') throw new YamlError(line, "'<<' takes a mapping, or a list of them")
  for (const [key, entry] of node.entries) if (!entries.has(key)) entries.set(key, entry)
}

/** Converts a node to JSON, with numbers and booleans. */
export function plainValue(node: Node): unknown {
  switch (node.kind) {
    case 'nothing':
      return null
    case 'text':
      return /^(true|false|-?(0|[1-9]\d{0,14})(\.\d{1,15})?)$/.test(node.text)
        ? JSON.parse(node.text)
        : node.text
    case 'list':
      return node.items.map(plainValue)
    case 'map':
      return Object.fromEntries(
        [...node.entries].map(([name, { value }]) => [name, plainValue(value)]),
      )
  }
}
