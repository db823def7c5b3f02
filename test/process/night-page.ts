// docs/operating/incidents.md as a script: each night's commands, with the answers that the page shows.

import { readFileSync } from 'node:fs'

export interface Step {
  /** The machine on which it is typed; undefined: the operator's own. */
  readonly machine: string | undefined
  readonly typed: string
  /** Lines of the answer, in which `…` stands for anything. */
  readonly answer: readonly string[]
}

const PROMPT = /^(?:\$|(\S+)#) (.+)$/

/** The nights of the page, by their headings. */
export function readNights(
  page = readFileSync('docs/operating/incidents.md', 'utf8'),
): Map<string, Step[]> {
  const [, ...parts] = page.split(/^## /m)
  return new Map(
    parts.map(part => {
      const blocks = [...part.matchAll(/^```console\n([^]*?)^```$/gm)].map(([, text]) => text!)
      return [part.slice(0, part.indexOf('\n')), blocks.flatMap(stepsIn)]
    }),
  )
}

function stepsIn(block: string): Step[] {
  const steps: (Step & { answer: string[] })[] = []
  for (const line of block.trimEnd().split('\n')) {
    const prompt = PROMPT.exec(line)
    if (prompt) steps.push({ machine: prompt[1], typed: prompt[2]!, answer: [] })
    else steps.at(-1)!.answer.push(line)
  }
  return steps
}

/** Matches an answer as the page shows it. A line that is only `…` stands for any lines, or none. Blanks may be more or fewer. */
export function patternOf(answer: readonly string[]): RegExp {
  const lines = answer.map(line => {
    if (line === '…') return '(?:.*\\n)*'
    const words = line.trim().split(/\s+/)
    return ` *${words.map(word => word.split('…').map(escape).join('.*')).join('[ \\t]+')} *\\n`
  })
  return new RegExp(`^${lines.join('')}$`)
}

const escape = (text: string): string => text.replace(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`)

/** The words of a command line, in which only '…' quotes. */
export const wordsIn = (line: string): string[] =>
  (line.match(/(?:[^\s']|'[^']*')+/g) ?? []).map(word => word.replaceAll("'", ''))
