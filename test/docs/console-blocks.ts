// Reads the ```console blocks of a manual page as commands with their expected output.

import { readFileSync } from 'node:fs'

export interface Step {
  /** The host on which the command runs. Undefined: the operator's workstation. */
  readonly host: string | undefined
  readonly command: string
  /** Lines of output, in which `…` matches anything. */
  readonly output: readonly string[]
}

const PROMPT = /^(?:\$|(\S+)#) (.+)$/

/** The steps of each `##` section, by heading. */
export function readSections(path: string): Map<string, Step[]> {
  const [, ...sections] = readFileSync(path, 'utf8').split(/^## /m)
  return new Map(
    sections.map(section => {
      const blocks = [...section.matchAll(/^```console\n([^]*?)^```$/gm)].map(([, text]) => text!)
      return [section.slice(0, section.indexOf('\n')), blocks.flatMap(parseSteps)]
    }),
  )
}

function parseSteps(block: string): Step[] {
  const steps: (Step & { output: string[] })[] = []
  for (const line of block
    .replaceAll(/\\\n\s*/g, '')
    .trimEnd()
    .split('\n')) {
    const prompt = PROMPT.exec(line)
    if (prompt) steps.push({ host: prompt[1], command: prompt[2]!, output: [] })
    else steps.at(-1)!.output.push(line)
  }
  return steps
}

/** A line that is only `…` matches any number of lines. The amount of white space is ignored. */
export function outputPattern(output: readonly string[]): RegExp {
  const lines = output.map(line => {
    if (line === '…') return '(?:.*\\n)*'
    const words = line.trim().split(/\s+/)
    return ` *${words.map(word => word.split('…').map(escape).join('.*')).join('[ \\t]+')} *\\n`
  })
  return new RegExp(`^${lines.join('')}$`)
}

const escape = (text: string): string => text.replace(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`)

/** Splits a command line. Only single quotes are supported. */
export const splitWords = (line: string): string[] =>
  (line.match(/(?:[^\s']|'[^']*')+/g) ?? []).map(word => word.replaceAll("'", ''))
