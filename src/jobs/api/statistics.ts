// Statistics of run durations.

const PERCENTILES: Readonly<Record<string, number>> = {
  '75thPercentile': 0.75,
  '95thPercentile': 0.95,
  '98thPercentile': 0.98,
  '99thPercentile': 0.99,
  median: 0.5,
}

/** Undefined for an unknown `name`. `sorted` is in ascending order. */
export function statistic(name: string, sorted: readonly number[]): number | undefined {
  if (name === 'mean') return sorted.reduce((sum, ms) => sum + ms, 0) / Math.max(1, sorted.length)
  const share = Object.hasOwn(PERCENTILES, name) ? PERCENTILES[name] : undefined
  if (share === undefined) return undefined
  return sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? 0
}

export function histogram(sorted: readonly number[]): object {
  const names = [...Object.keys(PERCENTILES), 'mean']
  const numbers = names.map(name => [name, statistic(name, sorted)])
  return { ...Object.fromEntries(numbers), count: sorted.length }
}
