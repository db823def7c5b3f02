// The coordinates of line charts.

import t from 'tap'
import { chartOf } from '../../../../src/web/page/data/chart.ts'

const size = { width: 100, height: 50 }
const points = [
  { time: 10, value: 0 },
  { time: 15, value: 25 },
  { time: 20, value: 10 },
]

t.test('the chart spans all points, with headroom above the maximum', async t => {
  const chart = chartOf(points, size)!
  t.equal(chart.line, 'M0 50L50 3.7L100 31.5')
  t.equal(chart.area, 'M0 50L50 3.7L100 31.5L100 50L0 50Z')
  t.strictSame([chart.top, chart.fromTime, chart.toTime], [27, 10, 20])
  t.strictSame([chart.x(12.5), chart.y(13.5)], [25, 25])
})

t.test('the scale includes the limit', async t => {
  t.equal(chartOf(points, { ...size, limit: 100 })!.top, 108)
  t.equal(chartOf(points, { ...size, limit: 20 })!.top, 27)
  const idle = points.map(point => ({ ...point, value: 0 }))
  t.equal(chartOf(idle, size)!.line, 'M0 50L50 50L100 50', 'nothing used, no limit')
})

t.test('the nearest point is shown', async t => {
  const chart = chartOf(points, size)!
  t.strictSame(
    [-5, 24, 25, 26, 80, 200].map(place => chart.at(place).time),
    [10, 10, 10, 15, 20, 20],
  )
})

t.test('there is no chart for fewer than two distinct times', async t => {
  t.equal(chartOf([], size), undefined)
  t.equal(chartOf(points.slice(0, 1), size), undefined)
  t.equal(chartOf([points[0]!, points[0]!], size), undefined)
})
