// Formats an age in a single unit, such as `3 d`.

const UNITS = [
  ['d', 86_400],
  ['h', 3_600],
  ['min', 60],
] as const

/** `sinceSeconds` and `nowSeconds`: since the epoch. Clocks of machines may differ, so a negative age is shown as 0 s. */
export function ageText(sinceSeconds: number, nowSeconds: number): string {
  const age = Math.max(0, nowSeconds - sinceSeconds)
  const [name, size] = UNITS.find(([, each]) => age >= each) ?? ['s', 1]
  return `${Math.floor(age / size)} ${name}`
}
