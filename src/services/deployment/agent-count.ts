// How many agents there are, from the metrics of a master.

/** The number of agents, including those that are away and may come back. Undefined if the master does not say. */
export function agentsIn(metrics: unknown): number | undefined {
  const read = (name: string): unknown =>
    (metrics as Readonly<Record<string, unknown>> | null)?.[`master/${name}`]
  const parts = ['slaves_connected', 'slaves_disconnected', 'slaves_unreachable', 'slaves_expected']
  const counts = parts.map(read)
  return counts.every(count => typeof count === 'number')
    ? counts.reduce((sum, count) => sum + count, 0)
    : undefined
}
