// Removes undefined fields from objects.

type Defined<T> = {
  [K in keyof T as undefined extends T[K] ? never : K]: T[K]
} & { [K in keyof T as undefined extends T[K] ? K : never]?: Exclude<T[K], undefined> }

/** The object without fields that are `undefined`. */
export function omitUndefined<T extends object>(object: T): Defined<T> {
  const found: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(object)) if (value !== undefined) found[name] = value
  return found as Defined<T>
}
