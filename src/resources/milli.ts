// Scalars as integer thousandths. Mesos also counts three decimals (docs/attributes-resources.md). Sums of whole numbers
// are exact; with fractions, tasks of 0.1 and 0.2 cpus would not fit into an offer of 0.3.

/** A number of units as thousandths, rounded. */
export function toMilli(value: number): number {
  return Math.round(value * 1000)
}

/** Thousandths as a number of units. */
export function fromMilli(milli: number): number {
  return milli / 1000
}
