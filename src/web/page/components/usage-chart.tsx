// Charts of a task's CPU and memory usage over the last hour. Limits are labelled dashed lines, so
// that nothing depends on colour.

import { useState } from 'preact/hooks'
import type { TaskHistory } from '../../../messages/usage.ts'
import { chartOf, type Point } from '../data/chart.ts'
import { formatBytes, formatCpus, formatDuration } from '../data/format.ts'
import { Ago } from './time.tsx'
import { useQuery } from '../data/use-query.ts'

const width = 400
const height = 72
const everyMs = 5_000

export function Usage({ frameworkId, taskId }: { frameworkId: string; taskId: string }) {
  const query = new URLSearchParams({ framework: frameworkId, task: taskId })
  const { value: history } = useQuery<TaskHistory>(`usage/history?${query}`, everyMs)
  const samples = history?.samples ?? []
  if (!history || samples.length === 0) return null
  const points = (name: 'cpus_used' | 'mem_used') =>
    samples.map(sample => ({ time: sample.time, value: sample[name] }))
  return (
    <section class="charts" aria-label="CPU and memory usage">
      <UsageChart
        title="CPUs"
        points={points('cpus_used')}
        limit={history.cpus_limit ?? history.cpus_requested}
        limitName={history.cpus_limit === undefined ? 'requested' : 'limit'}
        format={formatCpus}
      />
      <UsageChart
        title="Memory"
        points={points('mem_used')}
        limit={history.mem_limit ?? history.mem_requested}
        limitName={history.mem_limit === undefined ? 'requested' : 'limit'}
        format={formatBytes}
      />
    </section>
  )
}

export interface UsageChartProps {
  readonly title: string
  /** The samples. There must be at least one. */
  readonly points: readonly Point[]
  readonly limit: number | undefined
  readonly limitName: string
  readonly format: (value: number) => string
}

export function UsageChart({ title, points, limit, limitName, format }: UsageChartProps) {
  const [place, setPlace] = useState<number | undefined>(undefined)
  const values = points.map(({ value }) => value)
  const last = points.at(-1)!
  const peak = Math.max(...values)
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length
  const chart = chartOf(points, { width, height, limit })
  const shown = chart && place !== undefined ? chart.at(place) : undefined
  const onMove = (event: PointerEvent) => {
    const { left, width: seen } = (event.currentTarget as Element).getBoundingClientRect()
    setPlace(((event.clientX - left) / seen) * width)
  }
  const figures = [
    `now ${format(last.value)}`,
    `mean ${format(mean)}`,
    `peak ${format(peak)}`,
    ...(limit === undefined ? [] : [`${limitName} ${format(limit)}`]),
  ]
  return (
    <figure class="chart boxed">
      <figcaption>
        <strong>{title}</strong> <span>{figures.join(' · ')}</span>
      </figcaption>
      {chart && (
        <>
          <svg
            viewBox={`0 0 ${width} ${height}`}
            preserveAspectRatio="none"
            role="img"
            aria-label={`${title} over time: ${figures.join(', ')}`}
            onPointerMove={onMove}
            onPointerLeave={() => setPlace(undefined)}
          >
            <path class="area" d={chart.area} />
            <path class="line" d={chart.line} />
            {limit !== undefined && (
              <path class="limit" d={`M0 ${chart.y(limit)}L${width} ${chart.y(limit)}`} />
            )}
            {shown && (
              <path
                class="cursor"
                d={`M${chart.x(shown.time)} 0L${chart.x(shown.time)} ${height}`}
              />
            )}
          </svg>
          <p class="scale">
            <Ago atMs={chart.fromTime * 1000} />
            {shown ? (
              <strong>
                {format(shown.value)}, <Ago atMs={shown.time * 1000} />
              </strong>
            ) : (
              <span>{formatDuration((chart.toTime - chart.fromTime) * 1000)}</span>
            )}
            <Ago atMs={chart.toTime * 1000} />
          </p>
        </>
      )}
    </figure>
  )
}
