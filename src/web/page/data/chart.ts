// Computes the SVG coordinates of a line chart over time. Pure.

export interface Point {
  /** Seconds since the epoch. */
  readonly time: number
  readonly value: number
}

export interface Chart {
  /** The line as an SVG path, within the given width and height. */
  readonly line: string
  /** The area below the line, as an SVG path to fill. */
  readonly area: string
  readonly top: number
  readonly fromTime: number
  readonly toTime: number
  /** The y coordinate of a value. */
  y(value: number): number
  /** The point nearest to an x coordinate. */
  at(x: number): Point
  x(time: number): number
}

/** Undefined with fewer than two points. The scale is chosen so that `limit` is visible too. */
export function chartOf(
  points: readonly Point[],
  { width, height, limit = 0 }: { width: number; height: number; limit?: number | undefined },
): Chart | undefined {
  const [first] = points
  const last = points.at(-1)
  if (!first || !last || last.time <= first.time) return undefined
  const most = points.reduce((max, { value }) => Math.max(max, value), 0)
  const top = Math.max(most, limit) * 1.08 || 1
  const x = (time: number) => round(((time - first.time) / (last.time - first.time)) * width)
  const y = (value: number) => round(height - (value / top) * height)
  const line = points.map(({ time, value }, i) => `${i === 0 ? 'M' : 'L'}${x(time)} ${y(value)}`)
  return {
    line: line.join(''),
    area: `${line.join('')}L${width} ${height}L0 ${height}Z`,
    top,
    fromTime: first.time,
    toTime: last.time,
    x,
    y,
    at(place) {
      const distance = ({ time }: Point) => Math.abs(x(time) - place)
      return points.reduce((best, point) => (distance(point) < distance(best) ? point : best))
    },
  }
}

const round = (value: number): number => Math.round(value * 10) / 10
