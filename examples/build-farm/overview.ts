// The response to `curl FARM/`: the workers and the latest builds.

import type { Build } from './builds.ts'
import type { FarmWorker } from './farm.ts'

const SHOWN = 20

export function overview(
  builds: readonly Build[],
  workers: readonly FarmWorker[],
  nowMs: number,
): string {
  const states = count(workers.map(({ state }) => state))
  const rows = builds
    .slice(-SHOWN)
    .map(build => [
      String(build.id),
      build.state,
      build.label,
      age(build, nowMs),
      firstLine(build.command),
    ])
  const older =
    builds.length > SHOWN ? [`and ${builds.length - SHOWN} older ones: GET /builds`] : []
  return [`workers: ${states || 'none'}`, '', ...table([HEADER, ...rows]), ...older].join('\n')
}

const HEADER = ['build', 'state', 'worker', 'since', 'command']

/** `3 busy, 1 idle` */
function count(states: readonly string[]): string {
  const kinds = [...new Set(states)].sort()
  return kinds.map(it => `${states.filter(state => state === it).length} ${it}`).join(', ')
}

function age({ postedMs, startedMs, endedMs }: Build, nowMs: number): string {
  return `${Math.round((nowMs - (endedMs ?? startedMs ?? postedMs)) / 1_000)} s`
}

function firstLine(command: string): string {
  const [line = ''] = command.trim().split('\n')
  return line.length > 60 ? `${line.slice(0, 57)}...` : line
}

function table(rows: readonly (readonly string[])[]): string[] {
  const widths = HEADER.map((_, i) => Math.max(...rows.map(row => row[i]?.length ?? 0)))
  return rows.map(row =>
    row
      .map((cell, i) => cell.padEnd(widths[i] ?? 0))
      .join('  ')
      .trimEnd(),
  )
}
