// SVG charts of a cluster's day: usage by team as stacked areas, and waiting builds. Pure.
//
// Teams differ by pattern as well as by colour. The colours are Okabe and Ito's, for colour-blind
// readers.

import type { Side } from '../comparison.ts'
import type { Team } from '../load.ts'

export const WIDTH = 600
const HEIGHT = 200

/** From bottom to top; the most stable comes first. */
export const LAYERS: readonly Team[] = ['services', 'builds', 'batch']

const NAMES: Readonly<Record<Team, string>> = {
  services: 'web services',
  builds: 'build farm',
  batch: 'batch jobs',
}

/** Used by the charts of the whole page. */
export const PATTERNS = `<svg class="visually-hidden" aria-hidden="true" width="0" height="0"><defs>
<pattern id="services" width="8" height="8" patternUnits="userSpaceOnUse"><rect width="8" height="8" class="services"/></pattern>
<pattern id="builds" width="8" height="8" patternUnits="userSpaceOnUse" patternTransform="rotate(45)"><rect width="8" height="8" class="builds"/><rect width="2" height="8" class="ink"/></pattern>
<pattern id="batch" width="8" height="8" patternUnits="userSpaceOnUse"><rect width="8" height="8" class="batch"/><circle cx="4" cy="4" r="1.3" class="ink"/></pattern>
</defs></svg>`

export const LEGEND = `<ul class="legend">${LAYERS.toReversed()
  .map(
    team =>
      `<li><svg width="22" height="14" aria-hidden="true"><rect width="22" height="14" fill="url(#${team})"/></svg> ${NAMES[team]}</li>`,
  )
  .join('')}</ul>`

/** Each team's share of the CPUs. */
export function useChart({ capacity, samples }: Side, dayMs: number): string {
  const x = (atMs: number) => round((atMs / dayMs) * WIDTH)
  const y = (cpus: number) => round(HEIGHT * (1 - cpus / capacity.cpus))
  const ground = samples.map(() => 0)
  const areas = LAYERS.map(team => {
    const lower = samples.map(({ atMs }, i) => `${x(atMs)} ${y(ground[i]!)}`)
    samples.forEach(({ used }, i) => (ground[i]! += used[team].cpus))
    const upper = samples.map(({ atMs }, i) => `${x(atMs)} ${y(ground[i]!)}`)
    const outline = [...upper, ...lower.toReversed()]
    return outline.length > 2 ? `<polygon points="${outline.join(' ')}" fill="url(#${team})"/>` : ''
  })
  const last = samples.at(-1)
  const now = last
    ? LAYERS.map(team => `${NAMES[team]} ${percentOf(last.used[team].cpus, capacity.cpus)}`)
    : []
  return picture(`CPUs in use, now: ${now.join(', ')}`, areas.join(''), '100 %')
}

const percentOf = (part: number, whole: number): string => `${Math.round((part / whole) * 100)} %`

/** `most`: the height of the picture, which both sides have in common. */
export function waitingChart({ samples }: Side, dayMs: number, most: number): string {
  const points = samples.map(
    ({ atMs, waiting }) =>
      `${round((atMs / dayMs) * WIDTH)} ${round(HEIGHT * (1 - waiting.builds / most))}`,
  )
  const line = points.length > 1 ? `<path class="waiting" d="M${points.join('L')}"/>` : ''
  const now = samples.at(-1)?.waiting.builds ?? 0
  return picture(`Waiting builds, now: ${now}`, line, String(most))
}

export const mostWaiting = (sides: readonly Side[]): number =>
  Math.max(10, ...sides.flatMap(({ samples }) => samples.map(({ waiting }) => waiting.builds)))

function picture(title: string, inside: string, top: string): string {
  const hours = [6, 12, 18].map(
    hour => `<path class="grid" d="M${(hour / 24) * WIDTH} 0V${HEIGHT}"/>`,
  )
  return `<figure class="chart boxed"><figcaption><strong>${title}</strong></figcaption>
<p class="scale"><span>${top}</span></p>
<svg viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" role="img" aria-label="${title}">${inside}${hours.join('')}</svg>
<p class="scale"><span>0:00</span><span>6:00</span><span>12:00</span><span>18:00</span><span>24:00</span></p></figure>`
}

const round = (value: number): number => Math.round(value * 10) / 10
