// Removes undefined fields from objects.

type Present<T> = {
  [K in keyof T as undefined extends T[K] ? never : K]: T[K]
} & { [K in keyof T as undefined extends T[K] ? K : never]?: Exclude<T[K], undefined> }

/** The object without fields that are `undefined`. */
export function present<T extends object>(object: T): Present<T> {
  const found: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(object)) if (value !== undefined) found[name] = value
  return found as Present<T>
}
