// The findings of `mesos doctor`, and their text. Pure.

import { clean } from '../shell/table.ts'

export interface Finding {
  /** `note`: nothing is wrong now, but it may surprise somebody. */
  readonly level: 'wrong' | 'note'
  /** The affected process, agent, framework or machine, by a name that commands accept. */
  readonly where: string
  readonly what: string
  readonly todo: string
}

type FindingFactory = (where: string, what: string, todo: string) => Finding
export const problem: FindingFactory = (where, what, todo) => ({
  level: 'wrong',
  where,
  what,
  todo,
})
export const note: FindingFactory = (where, what, todo) => ({ level: 'note', where, what, todo })

const MAX_NAMES = 3

/** One line per problem, shared by all subjects that have it. */
export function findingsText(findings: readonly Finding[]): string {
  const groups = new Map<string, Finding[]>()
  for (const finding of findings) {
    const { level, what, todo } = finding
    const key = JSON.stringify([level, what, todo])
    groups.set(key, [...(groups.get(key) ?? []), finding])
  }
  return [...groups.values()]
    .toSorted((a, b) => rank(a) - rank(b))
    .map(group => {
      const { level, what, todo } = group[0]!
      const names = group.slice(0, MAX_NAMES).map(({ where }) => where)
      const more = group.length > MAX_NAMES ? ` and ${group.length - MAX_NAMES} more` : ''
      const mark = level === 'note' ? 'note: ' : ''
      return `${clean(`${mark}${names.join(', ')}${more}: ${what}. ${todo}`)}\n`
    })
    .join('')
}

const rank = ([first]: readonly Finding[]): number => (first?.level === 'note' ? 1 : 0)

const UNITS = [
  ['days', 86_400_000],
  ['hours', 3_600_000],
  ['minutes', 60_000],
] as const

/** `11 days`, `90 seconds`. */
export function spanText(ms: number): string {
  const [name, size] = UNITS.find(([, each]) => ms >= 2 * each) ?? ['seconds', 1_000]
  return `${Math.round(ms / size)} ${name}`
}
