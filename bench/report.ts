// Prints results as a table for people, or as one JSON object for each row for programs.

import type { Measured } from './harness.ts'
import { reaches } from './harness.ts'

const COLUMNS = ['name', 'ours', 'baseline', 'ratio', 'goal', 'runs', 'min', 'max'] as const

/** A row as JSON. Its keys are released, so the baseline keeps the name `yardstick` here. */
export function jsonLine({ row, figure }: Measured): string {
  return JSON.stringify({
    name: row.name,
    ours: rounded(row.ours),
    yardstick: rounded(row.baseline),
    ratio: rounded(row.ratio),
    goal: row.goal,
    runs: row.runs,
    min: rounded(row.min),
    max: rounded(row.max),
    unit: figure.unit,
    yardstick_unit: figure.baseline.unit ?? figure.unit,
    yardstick_is: figure.baseline.what,
  })
}

/** The table, followed by the baseline of each row and by the goals that were missed. */
export function tableText(all: readonly Measured[]): string {
  const cells = [
    [...COLUMNS],
    ...all.map(({ row, figure }) => [
      row.name,
      `${amount(row.ours)} ${figure.unit}`,
      `${amount(row.baseline)} ${figure.baseline.unit ?? figure.unit}`,
      amount(row.ratio),
      row.goal,
      String(row.runs),
      amount(row.min),
      amount(row.max),
    ]),
  ]
  const widths = COLUMNS.map((_, column) => Math.max(...cells.map(line => line[column]!.length)))
  const lines = cells.map(line =>
    line
      .map((cell, column) => cell.padEnd(widths[column]!))
      .join('  ')
      .trimEnd(),
  )
  const baselines = all.map(({ row, figure }) => `${row.name} baseline: ${figure.baseline.what}`)
  const missed = all
    .filter(({ row, figure }) => !reaches(row.ratio, figure.goal))
    .map(({ row }) => `goal missed: ${row.name}, ratio ${amount(row.ratio)}, goal ${row.goal}`)
  return [...lines, '', ...baselines, ...missed].join('\n')
}

/** Rounds to five digits. The measurements are less exact than that. */
function rounded(value: number): number {
  return Number(value.toPrecision(5))
}

/** Three digits, without an exponent, with a comma between thousands. */
export function amount(value: number): string {
  return Number(value.toPrecision(3)).toLocaleString('en-US', { maximumFractionDigits: 6 })
}
