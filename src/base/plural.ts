/** A count with its noun: `1 task`, `2 tasks`. Pass `many` for an irregular plural. */
export function plural(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`
}
