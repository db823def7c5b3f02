// The kinds of workers, by the label that builds ask for.

import { readFileSync } from 'node:fs'
import type { StaffingRules } from './staffing.ts'

export interface Kind {
  readonly cpus: number
  /** In MB. */
  readonly mem: number
  /** Each build gets a fresh worker. */
  readonly once: boolean
  readonly rules: StaffingRules
}

export type Kinds = ReadonlyMap<string, Kind>

const DEFAULTS = { cpus: 0.5, mem: 128, most: 20, idle: 60, start: 60, once: false }

/** Reads `{ "LABEL": { "cpus": 2, … } }`; times are in seconds. Throws if the file is invalid. */
export function kindsIn(file: string | undefined): Kinds {
  const given = file === undefined ? { default: {} } : fieldsOf(parse(file), file)
  return new Map(Object.entries(given).map(([label, it]) => [label, kind(label, it)]))
}

function parse(file: string): unknown {
  const text = readFileSync(file, 'utf8')
  try {
    return JSON.parse(text)
  } catch (error) {
    throw new Error(`${file} is not valid JSON: ${String(error)}`, { cause: error })
  }
}

function kind(label: string, given: unknown): Kind {
  if (!/^[a-z0-9-]{1,40}$/.test(label)) {
    throw new Error(`'${label}' is not a valid label: use lowercase letters, digits and hyphens`)
  }
  const fields = fieldsOf(given, label)
  for (const [name, value] of Object.entries(fields)) {
    if (!Object.hasOwn(DEFAULTS, name)) throw new Error(`${label}: unknown field '${name}'`)
    const isValid =
      name === 'once' ? typeof value === 'boolean' : typeof value === 'number' && value > 0
    if (!isValid) throw new Error(`${label}: ${name} cannot be ${JSON.stringify(value)}`)
  }
  const { cpus, mem, most, idle, start, once } = { ...DEFAULTS, ...fields }
  return { cpus, mem, once, rules: { most, idleMs: idle * 1_000, startMs: start * 1_000 } }
}

function fieldsOf(value: unknown, what: string): object {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value
  throw new Error(`${what}: expected an object in braces`)
}
