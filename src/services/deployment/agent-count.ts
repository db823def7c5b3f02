// Reads the number of agents from the metrics of a master.

/** Includes disconnected and unreachable agents. Undefined if the metrics are missing. */
export function agentsIn(metrics: unknown): number | undefined {
  const read = (name: string): unknown =>
    (metrics as Readonly<Record<string, unknown>> | null)?.[`master/${name}`]
  const parts = ['slaves_connected', 'slaves_disconnected', 'slaves_unreachable', 'slaves_expected']
  const counts = parts.map(read)
  return counts.every(count => typeof count === 'number')
    ? counts.reduce((sum, count) => sum + count, 0)
    : undefined
}
