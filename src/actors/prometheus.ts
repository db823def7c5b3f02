// Metrics as text for Prometheus (exposition format 0.0.4). Names follow its conventions: `_total` at the end of counters and of nothing
// else, seconds and bytes, and whatever can be added up is one metric with labels. Version 0.1.0 gave Prometheus the metrics' own names and
// units. Collectors and dashboards depend on them, so they are in the text as well.

import type { Steps } from '../base/steps.ts'

/** Facts about a metric that Prometheus gets beside the value. */
export interface Description {
  /** The meaning of the metric, in a sentence. */
  readonly help: string
  /** The name for Prometheus, without `_total`. Several metrics with different labels share one. Default: the metric's own name. */
  readonly name?: string
  readonly labels?: Readonly<Record<string, string>>
  /** The unit of the metric's own value. Prometheus gets bytes. */
  readonly unit?: 'megabytes'
  /** Export the gauge as a counter, because it only increases. */
  readonly counts?: boolean
}

/** A string is the help text. Null: the metric is a sum that Prometheus can compute itself, so it is exported only under its own name. */
export type About = string | Description | null

export interface TimingSample {
  readonly count: number
  readonly sumMs: number
  /** Share of the measurements, and the value in milliseconds below which it lies. */
  readonly quantiles: readonly (readonly [share: number, ms: number])[]
}

export interface Sample {
  /** The metric's own name, such as `master/tasks_finished`. */
  readonly name: string
  readonly kind: 'counter' | 'gauge'
  readonly value: number | TimingSample
  readonly about: About | undefined
  /** Whether the name is the same in every cluster: it contains no role or framework. */
  readonly isFixed: boolean
}

interface Family {
  readonly type: 'counter' | 'gauge' | 'summary' | 'untyped'
  readonly help: string
  /** The lines of each series, by its labels. */
  readonly series: Map<string, readonly string[]>
}

const BYTES_PER_MEGABYTE = 2 ** 20

/**
 * With `allNames`, timings (whose names end with `_ms`) and metrics without a fixed name are exported under their own names too. Prometheus
 * accepts such names, but `promtool check metrics` objects to them.
 */
export function* prometheusText(samples: readonly Sample[], allNames = false): Steps<string> {
  const families = new Map<string, Family>()
  for (const { name, kind, value, about } of samples) {
    yield
    if (about === null) continue
    const how: Description = typeof about === 'object' ? about : { help: about ?? name }
    const isTiming = typeof value === 'object'
    const type = isTiming ? 'summary' : how.counts ? 'counter' : kind
    const id = familyName(how.name ?? name, type, how.unit)
    let family = families.get(id)
    if (!family) families.set(id, (family = { type, help: how.help, series: new Map() }))
    const text = Object.entries(how.labels ?? {})
      .map(([label, content]) => `${label}="${escape(content).replaceAll('"', '\\"')}"`)
      .join()
    // Two names may map to the same series, and Prometheus rejects a whole scrape with a duplicate.
    if (family.type !== type || family.series.has(text)) continue
    const factor = how.unit === undefined ? 1 : BYTES_PER_MEGABYTE
    family.series.set(
      text,
      isTiming ? summary(id, text, value) : [`${id}${braces(text)} ${value * factor}`],
    )
  }
  for (const { name, value, isFixed } of samples) {
    yield
    const isTiming = typeof value === 'object'
    const id = plainName(name)
    if (families.has(id) || (!allNames && (isTiming || !isFixed))) continue
    families.set(id, {
      type: isTiming ? 'summary' : 'untyped',
      help: `The same as ${name} at /metrics/snapshot.`,
      series: new Map([['', isTiming ? summary(id, '', value, 1) : [`${id} ${value}`]]]),
    })
  }
  let text = ''
  for (const [id, { type, help, series }] of [...families].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const lines = [...series.values()].flat().join('\n')
    text += `# HELP ${id} ${escape(help)}\n# TYPE ${id} ${type}\n${lines}\n`
    yield
  }
  return text
}

const plainName = (name: string): string =>
  name.replaceAll(/[^a-zA-Z0-9_:]/g, '_').replace(/^(?=\d)/, '_')

function familyName(name: string, type: Family['type'], unit: Description['unit']): string {
  const plain = plainName(name).replace(/_total$/, '')
  if (type === 'counter') return `${plain}_total`
  if (type === 'summary') return `${plain.replace(/_ms$/, '')}_seconds`
  return unit === undefined ? plain : `${plain}_bytes`
}

function summary(
  id: string,
  labels: string,
  { count, sumMs, quantiles }: TimingSample,
  unitMs = 1000,
): string[] {
  const quantile = (share: number): string => [labels, `quantile="${share}"`].filter(Boolean).join()
  return [
    ...quantiles.map(([share, ms]) => `${id}${braces(quantile(share))} ${ms / unitMs}`),
    `${id}_sum${braces(labels)} ${sumMs / unitMs}`,
    `${id}_count${braces(labels)} ${count}`,
  ]
}

const braces = (labels: string): string => (labels === '' ? '' : `{${labels}}`)

const escape = (text: string): string => text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')
