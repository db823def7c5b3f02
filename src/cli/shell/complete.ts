// Words that may come next on a command line of `mesos`. Pure.

import type { CommandHelp } from '../../base/flags-help.ts'

/** Kinds of names that have to be fetched from a master or a scheduler. */
export type List = 'agents' | 'frameworks' | 'tasks' | 'roles' | 'services' | 'jobs'

export interface Next {
  /** The beginning of each word, such as `--agent=`. */
  readonly prefix: string
  readonly words: readonly string[]
  readonly list?: List | undefined
}

/** Maps the name of an argument or flag to the list that completes its value. */
const LIST_OF: Readonly<Record<string, List>> = {
  agent: 'agents',
  host: 'agents',
  framework: 'frameworks',
  task: 'tasks',
  role: 'roles',
  service: 'services',
  job: 'jobs',
}

const listOf = (name: string): List | undefined => LIST_OF[name.toLowerCase()]

/** Completes the name of a command. `before`: the words between `mesos` and the cursor. Undefined if a command is there already. */
export function nextName(names: readonly string[], before: readonly string[]): Next | undefined {
  const typed = before[0] === 'help' ? before.slice(1) : before
  const isNamed = names.some(name => name === typed.slice(0, name.split(' ').length).join(' '))
  const start = typed.map(word => `${word} `).join('')
  const rest = names.filter(name => name.startsWith(start)).map(name => name.slice(start.length))
  if (rest.length === 0 || (isNamed && typed.length > 0 && rest.every(name => name === ''))) {
    return undefined
  }
  const words = [...new Set(rest.map(name => name.split(' ')[0]!))]
  return { prefix: '', words: before.length === 0 ? [...words, 'help'] : words }
}

/** Completes a flag or an argument. `before`: the words between the command's name and the cursor. */
export function nextArgument(
  { flags, positionals = [] }: CommandHelp,
  before: readonly string[],
  current: string,
): Next {
  const given = /^--([a-z_]+)=/.exec(current)
  if (given) return { prefix: given[0], words: [], list: listOf(given[1]!) }
  const name = /^--([a-z_]+)$/.exec(before.at(-1) ?? '')?.[1]
  const flag = name === undefined ? undefined : flags[name]
  if (flag && flag.type !== 'boolean') return { prefix: '', words: [], list: listOf(name!) }
  if (current.startsWith('-')) {
    const words = Object.entries(flags).map(([each, { type }]) =>
      type === 'boolean' ? `--${each}` : `--${each}=`,
    )
    return { prefix: '', words: [...words, '--help'] }
  }
  const isValue = (i: number): boolean => {
    const flagName = /^--([a-z_]+)$/.exec(before[i - 1] ?? '')?.[1]
    const { type } = (flagName === undefined ? undefined : flags[flagName]) ?? {}
    return type !== undefined && type !== 'boolean'
  }
  const position = before.filter((word, i) => !word.startsWith('-') && !isValue(i)).length
  const argument =
    positionals[position] ?? (positionals.at(-1)?.rest ? positionals.at(-1) : undefined)
  return { prefix: '', words: argument?.values ?? [], list: listOf(argument?.name ?? '') }
}

/** Shells evaluate the candidates, and a framework can give its tasks any id. So words with other characters than these are left out. */
export const isSafe = (word: string): boolean => /^[\w.:@%+,/=-]+$/.test(word)
