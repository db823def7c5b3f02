// Messages as JSON, as Mesos prints them: only fields of the description are printed. Fields with a default are always printed; other fields only if
// they are set, and lists only if they are not empty.

import { perMessage } from './compiled.ts'
import type { Field, Message } from './description/grammar.ts'
import { fitting } from './integers.ts'

type Print = (value: never) => string

/** The JSON text of a message. */
export function print(type: Message, value: object): string {
  return printerOf(type)(value as never)
}

/** Matches text that needs no escaping in JSON. */
const PLAIN = /^[ !#-[\]-~]*$/
const quoted = (text: string): string => (PLAIN.test(text) ? `"${text}"` : JSON.stringify(text))

/** JSON has no Infinity or NaN; protobuf's readers accept them as strings. */
const printNumber = (value: number): string => (Number.isFinite(value) ? `${value}` : `"${value}"`)

const printerOf = perMessage<Print>(({ fields }) => {
  const names = fields.map(({ name }) => name)
  const heads = names.map(name => `"${name}":`)
  const prints = fields.map(fieldPrinter)
  const unset = fields.map(({ fallback = '' }) => fallback)
  return (message: Readonly<Record<string, unknown>>) => {
    let text = '{'
    for (let i = 0; i < names.length; i++) {
      const value = message[names[i]!]
      const printed = value === undefined || value === null ? '' : prints[i]!(value as never)
      const shown = printed === '' ? unset[i]! : printed
      // Only appended to, and never sliced: V8 then copies the string just once, when it is read.
      if (shown !== '') text += (text === '{' ? '' : ',') + heads[i]! + shown
    }
    return `${text}}`
  }
})

/** An empty list is printed as nothing, like a field that is not set. */
function fieldPrinter({ type, form }: Field): Print {
  const print = printerFor(type)
  if (form === 'one') return print
  if (form === 'map') {
    return (values: Readonly<Record<string, never>>) =>
      `{${Object.keys(values)
        .map(key => `${quoted(key)}:${print(values[key]!)}`)
        .join(',')}}`
  }
  return (values: readonly never[]) => {
    if (values.length === 0) return ''
    let text = `[${print(values[0]!)}`
    for (let i = 1; i < values.length; i++) text += `,${print(values[i]!)}`
    return `${text}]`
  }
}

function printerFor(type: Field['type']): Print {
  if (typeof type === 'object') return 'numbers' in type ? quoted : printerOf(type)
  switch (type) {
    case 'string':
    case 'bytes':
      return quoted
    case 'bool':
      return value => (value ? 'true' : 'false')
    case 'double':
      return printNumber
    case 'int32':
    case 'uint32':
    case 'int64':
    case 'uint64': {
      const within = fitting(type)
      return value => `${within(value)}`
    }
    case 'Duration':
      return (value: object) => JSON.stringify(value)
  }
}
