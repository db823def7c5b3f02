// `extends`: a service inherits the settings of another service, in this file or in another file.
// Its own settings win.

import { messageOf } from '../base/errors.ts'
import type { Field } from './fields.ts'
import type { Notes, Location } from './notes.ts'
import { type Entry, type Node, YamlError, readTree } from './tree.ts'

type Services = ReadonlyMap<string, Entry>

/** A file with services. */
interface Source {
  readonly services: Services
  /** Empty for the main file, to whose lines the notes refer. */
  readonly path: string
}

export interface FileAccess {
  readonly readFile: (path: string) => string | undefined
  /** Substitutes variables in a text; errors are reported at `place`. */
  readonly expand: (text: string, place: Location) => string
  readonly notes: Notes
}

/** Longest chain of `extends`; no real file has a longer one. */
const MAX_DEPTH = 20
/**
 * Limit on the number of copied values: a few lines that extend a large service could stand for
 * billions.
 */
const MAX_VALUES = 100_000

/** Lists that are replaced as a whole. */
const REPLACED_LISTS = new Set(['command', 'entrypoint', 'test'])
/** `name: value`, or a list of `name=value`. */
const PAIRS = new Set(['environment', 'labels', 'sysctls', 'storage_opt', 'depends_on', 'networks'])
/** A text or a list of texts. */
const TEXTS = new Set(['env_file', 'dns', 'dns_search', 'tmpfs', 'profiles'])

export class Extender {
  readonly #access: FileAccess
  readonly #own: Source
  readonly #files = new Map<string, Source | undefined>()
  #copied = 0

  constructor(services: Node, access: FileAccess) {
    this.#access = access
    this.#own = { services: entriesOf(services), path: '' }
  }

  /** The service merged with everything that it inherits. */
  resolve(field: Field): Field {
    const { node } = field
    if (node.kind !== 'map' || !node.entries.has('extends')) return field
    return { ...field, node: this.#resolve(node, this.#own, field, 0) }
  }

  #resolve(node: Node, source: Source, place: Location, depth: number): Node {
    if (node.kind !== 'map') return node
    const own = new Map(node.entries)
    const clause = own.get('extends')
    own.delete('extends')
    const files = own.get('env_file')
    if (files) own.set('env_file', { ...files, value: withResolvedPaths(files.value, source.path) })
    const rest: Node = { ...node, entries: own }
    if (!clause) return rest
    const at = depth === 0 ? { line: clause.line, path: `${place.path}.extends` } : place
    if (depth === MAX_DEPTH) {
      this.#access.notes.error(at, 'is circular, or has a chain of more than 20 services')
      return rest
    }
    const { name, file } = parseExtends(clause.value)
    const from = file === undefined ? source : this.#file(resolvePath(source.path, file), at)
    const base = from?.services.get(name)?.value
    if (!base) {
      if (from)
        this.#access.notes.error(
          at,
          `refers to service '${name.slice(0, 60)}', which does not exist`,
        )
      return rest
    }
    const found = this.#resolve(base, from, at, depth + 1)
    const isForeign = from.path !== '' && source.path === ''
    return this.#merge('', isForeign ? this.#withLine(found, at.line) : found, rest)
  }

  #file(path: string, place: Location): Source | undefined {
    if (this.#files.has(path)) return this.#files.get(path)
    const { readFile, expand, notes } = this.#access
    const text = readFile(path)
    let source: Source | undefined
    if (text === undefined) {
      notes.error(place, `refers to '${path.slice(0, 200)}', which cannot be read`)
    } else {
      try {
        const root = readTree(text, value => expand(value, place))
        source = { services: entriesOf(entriesOf(root).get('services')?.value), path }
      } catch (error) {
        if (!(error instanceof YamlError)) throw error
        notes.error(
          place,
          `refers to invalid YAML at ${path.slice(0, 200)}:${error.line}: ${messageOf(error)}`,
        )
      }
    }
    this.#files.set(path, source)
    return source
  }

  #merge(key: string, base: Node, own: Node): Node {
    if (own.kind === 'nothing') return base
    if (REPLACED_LISTS.has(key) || base.kind === 'nothing') return own
    const [first, second] = [normalize(key, base), normalize(key, own)]
    if (first.kind === 'list' && second.kind === 'list') {
      const targets = new Set(second.items.map(item => targetOf(key, item)))
      const inherited = first.items.filter(item => !targets.has(targetOf(key, item)))
      this.#count(inherited.length)
      return { ...second, items: [...inherited, ...second.items] }
    }
    if (first.kind !== 'map' || second.kind !== 'map') return own
    const entries = new Map(first.entries)
    this.#count(entries.size)
    for (const [name, entry] of second.entries) {
      const before = entries.get(name)
      const value = before ? this.#merge(name, before.value, entry.value) : entry.value
      entries.set(name, { ...entry, value })
    }
    return { ...second, entries }
  }

  /** Gives a value from another file the line of this file that refers to it. */
  #withLine(node: Node, line: number): Node {
    this.#count(1)
    if (node.kind === 'list') {
      return { ...node, line, items: node.items.map(item => this.#withLine(item, line)) }
    }
    if (node.kind !== 'map') return { ...node, line }
    const entries = [...node.entries].map(
      ([name, { value }]) => [name, { line, value: this.#withLine(value, line) }] as const,
    )
    return { ...node, line, entries: new Map(entries) }
  }

  #count(values: number): void {
    this.#copied += values
    if (this.#copied > MAX_VALUES) {
      throw new YamlError(
        1,
        `the file has more than ${MAX_VALUES} values after 'extends' is resolved`,
      )
    }
  }
}

const entriesOf = (node: Node | undefined): Services =>
  node?.kind === 'map' ? node.entries : new Map<string, Entry>()

const textIn = (node: Node | undefined): string | undefined =>
  node?.kind === 'text' ? node.text : undefined

function parseExtends(node: Node): { readonly name: string; readonly file?: string } {
  const entries = entriesOf(node)
  const file = textIn(entries.get('file')?.value)
  return {
    name: textIn(node) ?? textIn(entries.get('service')?.value) ?? '',
    ...(file !== undefined && { file }),
  }
}

/** Resolves a path in the file `from` relative to the main file. */
const resolvePath = (from: string, path: string): string =>
  path.startsWith('/') ? path : from.slice(0, from.lastIndexOf('/') + 1) + path

/** Makes the paths in an `env_file` of the file `from` relative to the file that is deployed. */
function withResolvedPaths(node: Node, from: string): Node {
  if (from === '') return node
  if (node.kind === 'text') return { ...node, text: resolvePath(from, node.text) }
  if (node.kind === 'list')
    return { ...node, items: node.items.map(item => withResolvedPaths(item, from)) }
  const path = entriesOf(node).get('path')
  if (node.kind !== 'map' || !path) return node
  const moved = { ...path, value: withResolvedPaths(path.value, from) }
  return { ...node, entries: new Map(node.entries).set('path', moved) }
}

/** Normalizes a value, so that two values of the key can be merged. */
function normalize(key: string, node: Node): Node {
  if (TEXTS.has(key) && node.kind === 'text')
    return { kind: 'list', line: node.line, items: [node] }
  if (!PAIRS.has(key) || node.kind !== 'list') return node
  const entries = node.items.flatMap(item => {
    const { line } = item
    const text = textIn(item)
    if (text === undefined) return []
    const at = text.indexOf('=')
    const value: Node =
      at === -1 ? { kind: 'nothing', line } : { kind: 'text', line, text: text.slice(at + 1) }
    return [[at === -1 ? text : text.slice(0, at), { line, value }] as const]
  })
  return { kind: 'map', line: node.line, entries: new Map(entries) }
}

/**
 * The identity of a list item in a merge: mounts with the same target are the same item, and so are
 * equal texts.
 */
function targetOf(key: string, item: Node): unknown {
  const text = textIn(item)
  if (text === undefined) return textIn(entriesOf(item).get('target')?.value) ?? item
  const [first, second] = text.split(':')
  return key === 'volumes' ? (second ?? first) : text
}
