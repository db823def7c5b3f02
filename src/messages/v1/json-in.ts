// JSON values as messages, read as Mesos reads them. `null` counts as absent, unknown fields are left out, numbers and booleans may
// come as text, and a list of one value may come as that value. Values that need no conversion are not copied.

import { isBase64 } from '../../base/base64.ts'
import { UserError } from '../../base/errors.ts'
import { perMessage } from './compiled.ts'
import { MAX_DEPTH } from './depth.ts'
import type { Enum, Field, Message } from './description/grammar.ts'
import { fitting } from './integers.ts'
import { syntaxError } from './json-syntax.ts'

type Fields = Record<string, unknown>

/** State of reading one message. */
interface Progress {
  depth: number
  /** Whether a required field is missing. Mesos says so only if nothing else is wrong. */
  isIncomplete: boolean
}

/** Converts a JSON value to the field's type; undefined if the field is not set. `name` is the field's name, for errors. */
type Fit = (value: unknown, name: string, progress: Progress) => unknown

const misfit = (why: string): UserError => new UserError('invalid_request', why)

/** The value as a message of this type. Throws a `UserError` that names the field that does not fit. */
export function fit(type: Message, value: unknown): object {
  if (!isObject(value)) throw misfit('Expecting a JSON object')
  const progress: Progress = { depth: 0, isIncomplete: false }
  const message = fitterOf(type)(value, '', progress) as Fields
  if (!progress.isIncomplete) return message
  throw misfit(`Missing required fields: ${missingIn(type, message, '').join(', ')}`)
}

const isObject = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

function unexpected(value: unknown, name: string): UserError {
  const kind = Array.isArray(value) ? 'array' : typeof value
  return misfit(`Not expecting a JSON ${kind} for field '${name}'`)
}

const fitterOf = perMessage<Fit>(({ fields }) => {
  const fits = new Map(fields.map(field => [field.name, fieldFitter(field)]))
  const required = fields.filter(field => field.isRequired).map(({ name }) => name)
  return (value, name, progress) => {
    if (!isObject(value)) throw unexpected(value, name)
    if (++progress.depth > MAX_DEPTH) throw misfit(`Field '${name}' is nested too deeply`)
    let hasOthers = false
    for (const key in value) {
      const given = value[key]
      const fitted = given === null ? undefined : fits.get(key)?.(given, key, progress)
      if (fitted === given) continue
      value[key] = fitted
      if (fitted === undefined) hasOthers = true
    }
    const message = hasOthers ? withoutUnset(value) : value
    for (let i = 0; i < required.length; i++) {
      if (message[required[i]!] === undefined) progress.isIncomplete = true
    }
    progress.depth--
    return message
  }
})

const withoutUnset = (message: Fields): Fields =>
  Object.fromEntries(Object.entries(message).filter(([, value]) => value !== undefined))

function fieldFitter({ type, form, isRequired }: Field): Fit {
  const fitOne = fitterFor(type, isRequired)
  if (form === 'one') return fitOne
  if (form === 'map') {
    return (values, name, progress) => {
      if (!isObject(values)) throw unexpected(values, name)
      const entries = Object.entries(values).map(([key, value]) => [
        key,
        value === null ? undefined : fitOne(value, 'value', progress),
      ])
      return Object.fromEntries(entries.filter(([, value]) => value !== undefined))
    }
  }
  return (values, name, progress) => {
    const list = Array.isArray(values) ? (values as unknown[]) : [values]
    let hasUnset = false
    for (let i = 0; i < list.length; i++) {
      const given = list[i]
      const fitted = given === null ? undefined : fitOne(given, name, progress)
      if (fitted === given) continue
      list[i] = fitted
      if (fitted === undefined) hasUnset = true
    }
    return hasUnset ? list.filter(value => value !== undefined) : list
  }
}

/** JSON can contain a lone surrogate (`"\ud800"`). UTF-8 and URLs cannot, so a task with such a name could not be shown. */
const LONE_SURROGATE = /\p{Surrogate}/gu

function fitterFor(type: Field['type'], isRequired: boolean): Fit {
  if (typeof type === 'object')
    return 'numbers' in type ? enumFitter(type, isRequired) : fitterOf(type)
  switch (type) {
    case 'string':
      return (value, name) => {
        if (typeof value === 'string') return value.replace(LONE_SURROGATE, '\ufffd')
        throw unexpected(value, name)
      }
    case 'bytes':
      return fitBytes
    case 'bool':
      return (value, name) =>
        typeof value === 'boolean' ? value : fromText(value, name, 'boolean')
    case 'double':
      return fitNumber
    case 'int32':
    case 'uint32':
    case 'int64':
    case 'uint64': {
      const within = fitting(type)
      return (value, name) => within(fitNumber(value, name))
    }
    case 'Duration':
      // Operators may write durations in more forms than protobuf has; the schema of the operator calls validates them.
      return value => value
  }
}

function enumFitter({ numbers }: Enum, isRequired: boolean): Fit {
  return (value, name) => {
    if (typeof value !== 'string') throw unexpected(value, name)
    if (numbers.has(value)) return value
    if (isRequired) throw misfit(`Failed to find enum for '${value}'`)
    return undefined
  }
}

function fitBytes(value: unknown, name: string): string {
  if (typeof value !== 'string') throw unexpected(value, name)
  if (isBase64(value)) return value
  const wrong = /[^A-Za-z0-9+/=\s]/.exec(value)
  if (wrong) {
    throw misfit(`Failed to base64 decode bytes field '${name}': Invalid character '${wrong[0]}'`)
  }
  // Normalise: whitespace between the characters and missing `=` padding are common.
  return Buffer.from(value, 'base64').toString('base64')
}

const fitNumber = (value: unknown, name: string): number =>
  typeof value === 'number' ? value : (fromText(value, name, 'number') as number)

const NAMED_NUMBERS = new Map([
  ['Infinity', Number.POSITIVE_INFINITY],
  ['-Infinity', Number.NEGATIVE_INFINITY],
  ['NaN', Number.NaN],
])

/** A number or boolean that comes as text. */
function fromText(value: unknown, name: string, kind: 'number' | 'boolean'): unknown {
  if (typeof value !== 'string') throw unexpected(value, name)
  const named = kind === 'number' ? NAMED_NUMBERS.get(value) : undefined
  if (named !== undefined) return named
  const why = `Failed to parse '${value}' as a JSON ${kind} for field '${name}'`
  let read: unknown
  try {
    read = JSON.parse(value)
  } catch {
    throw misfit(`${why}: ${syntaxError(value)}`)
  }
  if (typeof read !== kind) throw misfit(`${why}: Unexpected JSON type parsed`)
  return read
}

/** The paths of all required fields that are missing, as protobuf names them. */
function missingIn(type: Message, message: Fields, path: string): string[] {
  return type.fields.flatMap(field => {
    const value = message[field.name]
    const at = `${path}${field.name}`
    if (value === undefined) return field.isRequired ? [at] : []
    const inner = field.type
    if (typeof inner !== 'object' || 'numbers' in inner) return []
    const below = (part: unknown, where: string): string[] =>
      missingIn(inner, part as Fields, `${where}.`)
    if (field.form === 'one') return below(value, at)
    const parts = Object.values(value as Fields)
    const suffix = field.form === 'map' ? '.value' : ''
    return parts.flatMap((part, i) => below(part, `${at}[${i}]${suffix}`))
  })
}
