// Reads fields of JSON as leniently as Chronos did: numbers and truth values may come as strings, null is absent. Pure.

/** A request that is refused. The message is for the person who sent it. */
export class BadRequest extends Error {}

type Json = Readonly<Record<string, unknown>>

/** A field that nothing has read. `known`: the fields that were read beside it. */
export interface UnknownField {
  readonly path: string
  readonly name: string
  readonly value: unknown
  readonly known: ReadonlySet<string>
}

export class Fields {
  readonly #json: Json
  /** Goes before the name of a field in messages: `container.`. */
  readonly #path: string
  readonly #read = new Set<string>()
  readonly #children: Fields[] = []

  constructor(json: unknown, path = '') {
    if (typeof json !== 'object' || json === null || Array.isArray(json)) {
      throw new BadRequest(
        `${path === '' ? 'the body' : `'${path.slice(0, -1)}'`} has to be a JSON object`,
      )
    }
    this.#json = json as Json
    this.#path = path
  }

  has(name: string): boolean {
    return this.#value(name) !== undefined
  }

  text(name: string, fallback = ''): string {
    const value = this.#value(name) ?? fallback
    if (typeof value === 'string') return value
    if (typeof value === 'number' || typeof value === 'boolean') return String(value)
    return this.#refuse(name, 'text')
  }

  /** A field that may be absent, and is then left out: `{ ...fields.optional('hostPath') }`. */
  optional<N extends string>(name: N): { readonly [K in N]?: string } {
    return this.has(name) ? ({ [name]: this.text(name) } as { [K in N]: string }) : {}
  }

  flag(name: string, fallback = false): boolean {
    const value = this.#value(name) ?? fallback
    if (typeof value === 'boolean') return value
    if (value === 'true' || value === '') return value === 'true'
    return value === 'false' ? false : this.#refuse(name, 'true or false')
  }

  /** A number that is not negative. */
  amount(name: string, fallback = 0): number {
    const given = this.#value(name) ?? fallback
    const value = typeof given === 'string' && given.trim() !== '' ? Number(given) : given
    if (typeof value === 'number' && Number.isFinite(value) && value >= 0) return value
    return this.#refuse(name, 'a number that is not negative')
  }

  count(name: string, fallback = 0): number {
    const value = this.amount(name, fallback)
    return Number.isSafeInteger(value) ? value : this.#refuse(name, 'a whole number')
  }

  /** A whole number that has to be there, and may be negative. */
  status(name: string): number {
    const value = Number(this.text(name) || NaN)
    return Number.isSafeInteger(value) ? value : this.#refuse(name, 'a whole number')
  }

  /** One of these words, case-insensitive. */
  choice<C extends string>(name: string, choices: readonly C[], fallback: C): C {
    const word = this.text(name, fallback).toUpperCase()
    const found = choices.find(choice => choice.toUpperCase() === word)
    return found ?? this.#refuse(name, choices.join(' or '))
  }

  texts(name: string): string[] {
    return this.#list(name).map(value =>
      typeof value === 'string' || typeof value === 'number'
        ? String(value)
        : this.#refuse(name, 'a list of texts'),
    )
  }

  /** Each object in a list, read by `read`. */
  each<T>(name: string, read: (fields: Fields) => T): T[] {
    return this.#list(name).map((value, i) => read(this.#child(value, `${name}[${i}]`)))
  }

  /** A list of lists, such as `constraints`. */
  rows(name: string): string[][] {
    return this.#list(name).map(row =>
      Array.isArray(row) && row.every(item => typeof item !== 'object' || item === null)
        ? row.map(String)
        : this.#refuse(name, 'a list of lists'),
    )
  }

  object(name: string): Fields | undefined {
    return this.has(name) ? this.#child(this.#value(name), name) : undefined
  }

  /** The fields that have not been read so far, here and in the objects that were read. */
  unknown(): UnknownField[] {
    const own = Object.entries(this.#json)
      .filter(([name, value]) => value !== null && !this.#read.has(name))
      .map(([name, value]) => ({ path: this.#path + name, name, value, known: this.#read }))
    return [...own, ...this.#children.flatMap(child => child.unknown())]
  }

  #child(json: unknown, name: string): Fields {
    const child = new Fields(json, `${this.#path}${name}.`)
    this.#children.push(child)
    return child
  }

  #value(name: string): unknown {
    this.#read.add(name)
    const value = Object.hasOwn(this.#json, name) ? this.#json[name] : undefined
    return value ?? undefined
  }

  #list(name: string): readonly unknown[] {
    const value = this.#value(name) ?? []
    return Array.isArray(value) ? value : this.#refuse(name, 'a list')
  }

  #refuse(name: string, expected: string): never {
    throw new BadRequest(`'${this.#path}${name}' has to be ${expected}`)
  }
}
