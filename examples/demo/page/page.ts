// The page of the demonstration: both sides next to each other, as they are now. Pure: text in, HTML out. All texts are the program's own.

import { type Comparison, rowsOf, type Side, verdictOf } from '../comparison.ts'
import { LEGEND, mostWaiting, PATTERNS, useChart, waitingChart } from './charts.ts'

export const PAGE = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<title>Shared or partitioned</title>
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'">
<link rel="icon" href="data:,">
<link rel="stylesheet" href="page.css">
<link rel="stylesheet" href="details.css">
<link rel="stylesheet" href="demo.css">
</head>
<body>
<header class="top"><div class="bar"><span class="brand">One pool or three partitions</span><span class="freshness"><span id="fresh" class="fresh" role="status">connecting</span></span></div></header>
${PATTERNS}
<main id="view"><p class="note">The clusters are starting.</p></main>
<script type="module" src="demo.js"></script>
</body>
</html>
`

/** Polls once a second. The page keeps its content after the demo has exited. */
export const SCRIPT = `const view = document.querySelector('#view')
const fresh = document.querySelector('#fresh')
let shown = ''
const say = (text, kind) => {
  if (fresh.textContent !== text) fresh.textContent = text
  fresh.className = 'fresh ' + kind
}
const poll = async () => {
  try {
    const answer = await fetch('view')
    const text = await answer.text()
    if (text !== shown) view.innerHTML = shown = text
    say(answer.headers.get('x-state'), 'live')
  } catch {
    say('the demo has exited', '')
  }
  setTimeout(poll, 1000)
}
poll()
`

export const STYLE = `main { max-width: 1400px; margin: 0 auto; padding: 16px 20px; }
main h2 { margin: 4px 0 8px; font-size: 16px; }
.sides { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(440px, 100%), 1fr)); gap: 0 20px; }
.chart svg { height: 170px; margin: 2px 0 4px; background: var(--raised); }
.chart .grid { stroke: var(--line-strong); stroke-dasharray: 2 4; }
.chart .waiting { stroke: var(--text); stroke-width: 2; }
.legend { display: flex; flex-wrap: wrap; gap: 4px 20px; margin-bottom: 12px; }
.legend li { display: flex; align-items: center; gap: 6px; }
.services { fill: #0072b2; }
.builds { fill: #e69f00; }
.batch { fill: #009e73; }
.ink { fill: #000; fill-opacity: 0.45; }
.figures { width: 100%; border-collapse: collapse; background: var(--surface); border: 1px solid var(--line); }
.figures th, .figures td { padding: 7px 10px; border-top: 1px solid var(--line); text-align: left; vertical-align: top; white-space: normal; }
.figures thead th { color: var(--muted); font-weight: 500; }
.figures tbody th { width: 52%; font-weight: 600; }
.figures small { display: block; color: var(--muted); font-size: 12px; font-weight: 400; }
.figures td { font-size: 15px; }
.verdict { margin: 14px 0; font-size: 15px; }
@media (max-width: 600px) { main { padding: 12px; } .figures th, .figures td { padding: 6px; } .figures td { font-size: 13px; } }
`

export function viewOf(comparison: Comparison): string {
  const { shared, partitioned, dayMs } = comparison
  const most = mostWaiting([shared, partitioned])
  const side = (name: string, it: Side): string =>
    `<section aria-label="${name}"><h2>${name}</h2>${useChart(it, dayMs)}${waitingChart(it, dayMs, most)}</section>`
  const rows = rowsOf(comparison).map(
    ({ name, definition, shared: left, partitioned: right }) =>
      `<tr><th scope="row">${name}<small>${definition}</small></th><td>${left}</td><td>${right}</td></tr>`,
  )
  const verdict = verdictOf(comparison)
  return `<h1>${comparison.title}</h1>${LEGEND}<div class="sides">${side('One pool', shared)}${side('Three partitions', partitioned)}</div>
${verdict === undefined ? '' : `<p class="verdict">${verdict}</p>`}
<table class="figures"><thead><tr><th scope="col">Figure</th><th scope="col">One pool</th><th scope="col">Three partitions</th></tr></thead>
<tbody>${rows.join('')}</tbody></table>`
}

/** The displayed time of day, as text. */
export function clockOf({ dayMs, shared }: Comparison): string {
  const minutes = Math.floor(((shared.samples.at(-1)?.atMs ?? 0) / dayMs) * 24 * 60)
  if (minutes >= 24 * 60) return 'the day is over'
  return `${Math.floor(minutes / 60)}:${String(minutes % 60).padStart(2, '0')} on this day`
}
