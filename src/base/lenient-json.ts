// The kinds of fields in definitions, as schemas. Their messages say what would be right. Numbers may come as text and text as numbers,
// because definitions are often made from templates.

import * as v from 'valibot'

type Schema = v.GenericSchema<unknown, unknown>

/** The beginning of a value, for messages. */
export function quoted(value: unknown): string {
  if (value === null || typeof value === 'number' || typeof value === 'boolean') return `${value}`
  if (Array.isArray(value)) return 'a list'
  if (typeof value !== 'string') return 'an object'
  return JSON.stringify(value.length > 60 ? `${value.slice(0, 60)}…` : value)
}

function leaf<T>(
  expected: string,
  read: (value: unknown) => T | undefined,
): v.GenericSchema<unknown, T> {
  return v.pipe(
    v.unknown(),
    v.rawTransform<unknown, T>(({ dataset, addIssue, NEVER }) => {
      const found = read(dataset.value)
      if (found !== undefined) return found
      addIssue({ message: `must be ${expected}, not ${quoted(dataset.value)}` })
      return NEVER
    }),
  )
}

export const text = leaf('text', value =>
  typeof value === 'string'
    ? value
    : typeof value === 'number' || typeof value === 'boolean'
      ? `${value}`
      : undefined,
)

export const flag = leaf('true or false', value =>
  typeof value === 'boolean'
    ? value
    : value === 'true'
      ? true
      : value === 'false'
        ? false
        : undefined,
)

function toNumber(value: unknown): number {
  if (typeof value === 'number') return value
  return typeof value === 'string' && value.trim() !== '' ? Number(value) : Number.NaN
}

/** A number that may have a fraction. */
export const amount = (min = 0, max = Number.MAX_SAFE_INTEGER): v.GenericSchema<unknown, number> =>
  leaf(`a number ${interval(min, max)}`, value => {
    const found = toNumber(value)
    return found >= min && found <= max ? found : undefined
  })

const GREATEST = 2 ** 31 - 1

export const whole = (min = 0, max = GREATEST): v.GenericSchema<unknown, number> =>
  leaf(`a whole number ${interval(min, max)}`, value => {
    const found = toNumber(value)
    return Number.isInteger(found) && found >= min && found <= max ? found : undefined
  })

const interval = (min: number, max: number): string =>
  max >= GREATEST ? `from ${min}` : `from ${min} to ${max}`

/** A limit on a resource. */
export const limit = leaf('a number from 0, or "unlimited"', value => {
  if (value === 'unlimited') return value
  const found = toNumber(value)
  return found >= 0 && found <= Number.MAX_SAFE_INTEGER ? found : undefined
})

export const port = whole(0, 65_535)

/** One of the given words, case-insensitive. */
export const word = <const W extends string>(
  ...words: readonly W[]
): v.GenericSchema<unknown, W> => {
  const known = new Map(words.map(name => [name.toLowerCase(), name]))
  const list = words.map(name => `"${name}"`).join(words.length === 2 ? ' or ' : ', ')
  return leaf(words.length > 2 ? `one of ${list}` : list, value =>
    typeof value === 'string' ? known.get(value.toLowerCase()) : undefined,
  )
}

export const list = <const S extends Schema>(
  item: S,
): v.ArraySchema<S, v.ErrorMessage<v.ArrayIssue>> =>
  v.array(item, ({ input }) => `must be a list, not ${quoted(input)}`)

export const map = <const S extends Schema>(
  value: S,
): v.RecordSchema<v.StringSchema<undefined>, S, v.ErrorMessage<v.RecordIssue>> =>
  v.record(v.string(), value, ({ input }) => `must be an object, not ${quoted(input)}`)

type Optional<E extends v.ObjectEntries> = {
  readonly [K in keyof E]: v.OptionalSchema<E[K], undefined>
}
export type Fields<E extends v.ObjectEntries> = v.ObjectSchema<
  Optional<E>,
  v.ErrorMessage<v.ObjectIssue>
>

/** An object with these fields, each of which may be absent. */
export function fields<const E extends v.ObjectEntries>(entries: E): Fields<E> {
  const optional = Object.fromEntries(
    Object.entries(entries).map(([name, schema]) => [name, v.optional(schema)]),
  )
  return v.object(
    optional as unknown as Optional<E>,
    ({ input }) => `must be an object, not ${quoted(input)}`,
  )
}

/** Text or an object. The schema is chosen by the type of the value, so each form has its own error message. */
export const textOr = <T, const S extends Schema>(
  schema: v.GenericSchema<unknown, T>,
  object: S,
): v.LazySchema<v.GenericSchema<unknown, T | v.InferOutput<S>>> =>
  v.lazy(
    value =>
      (typeof value === 'object' ? object : schema) as v.GenericSchema<
        unknown,
        T | v.InferOutput<S>
      >,
  )
