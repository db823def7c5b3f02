// Typed readers for the values of a Compose file. A value of the wrong type is reported with its
// line.

import { nearest } from '../base/nearest.ts'
import type { Notes, Location } from './notes.ts'
import type { Entry, Node } from './tree.ts'
import { mebibytes, parseSeconds } from './units.ts'

/** A value and its location. */
export interface Field extends Location {
  readonly node: Node
}

export const fieldOf = (parent: Location, name: string, { line, value }: Entry): Field => ({
  line,
  path: parent.path === '' ? name : `${parent.path}.${name}`,
  node: value,
})

/** Values by name. Null: the name has no value. */
export type Pairs = ReadonlyMap<string, { readonly text: string | null; readonly place: Location }>

export class Reader {
  readonly notes: Notes

  constructor(notes: Notes) {
    this.notes = notes
  }

  text(field: Field): string | undefined {
    if (field.node.kind === 'text') return field.node.text
    if (field.node.kind !== 'nothing') this.notes.error(field, 'must be a string')
    return undefined
  }

  /** Parses a string with `read`, and reports it if that fails. */
  #read<T>(field: Field, read: (text: string) => T | undefined, expected: string): T | undefined {
    const text = this.text(field)
    if (text === undefined) return undefined
    const found = read(text)
    if (found === undefined)
      this.notes.error(field, `must be ${expected}, not '${text.slice(0, 60)}'`)
    return found
  }

  oneOf<const W extends string>(field: Field, ...words: readonly W[]): W | undefined {
    return this.#read(
      field,
      text => words.find(word => word === text),
      `one of ${words.join(', ')}`,
    )
  }

  boolean(field: Field): boolean | undefined {
    const known: Readonly<Record<string, boolean>> = {
      true: true,
      yes: true,
      on: true,
      false: false,
      no: false,
      off: false,
    }
    return this.#read(
      field,
      text => (Object.hasOwn(known, text.toLowerCase()) ? known[text.toLowerCase()] : undefined),
      'true or false',
    )
  }

  number(field: Field): number | undefined {
    return this.#read(
      field,
      text => (/^\d{1,12}(\.\d+)?$/.test(text) ? Number(text) : undefined),
      'a number',
    )
  }

  integer(field: Field): number | undefined {
    return this.#read(
      field,
      text => (/^\d{1,9}$/.test(text) ? Number(text) : undefined),
      'an integer',
    )
  }

  seconds(field: Field): number | undefined {
    return this.#read(field, parseSeconds, "a duration such as '30s' or '1m30s'")
  }

  mebibytes(field: Field): number | undefined {
    return this.#read(field, mebibytes, "a size such as '512m' or '1g'")
  }

  /** The entries of a mapping. */
  map(field: Field): ReadonlyMap<string, Field> {
    const { node } = field
    if (node.kind === 'map') {
      return new Map([...node.entries].map(([name, entry]) => [name, fieldOf(field, name, entry)]))
    }
    if (node.kind !== 'nothing') this.notes.error(field, 'must be a mapping (name: value)')
    return new Map()
  }

  /** The items of a list; a single value is a list of one. */
  list(field: Field): readonly Field[] {
    const { node } = field
    if (node.kind === 'nothing') return []
    if (node.kind !== 'list') return [field]
    return node.items.map((item, i) => ({
      line: item.line,
      path: `${field.path}[${i}]`,
      node: item,
    }))
  }

  texts(field: Field): readonly string[] {
    return this.list(field).flatMap(item => this.text(item) ?? [])
  }

  /** `name: value` or a list of `name=value`. */
  pairs(field: Field, separator: RegExp = /=/): Pairs {
    if (field.node.kind === 'map') {
      const named = [...this.map(field)].map(
        ([name, value]) => [name, { text: this.text(value) ?? null, place: value }] as const,
      )
      return new Map(named)
    }
    const items = this.list(field).flatMap(place => {
      const text = this.text(place)
      if (text === undefined) return []
      const at = text.search(separator)
      const name = at === -1 ? text : text.slice(0, at)
      return [[name, { text: at === -1 ? null : text.slice(at + 1), place }] as const]
    })
    return new Map(items)
  }

  /** Passes each entry of a mapping to the reader for its key. Keys with `x-` are extensions. */
  each(field: Field, readers: Readonly<Record<string, (field: Field) => void>>): void {
    for (const [name, value] of this.map(field)) {
      if (Object.hasOwn(readers, name)) readers[name]!(value)
      else if (!name.startsWith('x-')) this.#unknown(value, name, Object.keys(readers))
    }
  }

  #unknown(place: Location, name: string, known: readonly string[]): void {
    if (this.notes.isFull) return
    const guess = name.length < 60 ? nearest(name, known) : undefined
    const advice = guess === undefined ? '' : `; did you mean '${guess}'?`
    this.notes.error(place, `is an unknown key${advice}`)
  }
}
