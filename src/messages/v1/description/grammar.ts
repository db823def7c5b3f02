// Reads the description of the v1 messages: the one place that knows field numbers, types and defaults.
//
//   TaskInfo: name! task_id:TaskID! resources=4:Resource* limits=15:Value.Scalar{}
//     .Kind = UNKNOWN SHORT LONG=5
//
// A message has fields, an enum has names. Unless a number is given, it is the previous number plus 1: the first
// field has 1, the first name 0. A field without a type is a string, or has the type that `Name<type>` gives. `!` is required,
// `*` a list, `+` a list that JSON shows even when it is empty, `{}` a map with string keys. `(x)` is a default, which JSON shows
// when the field is not set. `~` marks our own extension, which exists only in JSON. A
// type with a dot in front is looked up in this message, then in the messages around it. Continuation lines are indented by four spaces, and lines
// that begin a nested message by two.

import { assert } from '../../../base/assert.ts'

export type Scalar =
  | 'string'
  | 'bytes'
  | 'bool'
  | 'double'
  | 'int32'
  | 'uint32'
  | 'int64'
  | 'uint64'
  /** `google.protobuf.Duration`, in memory a DurationInfo. */
  | 'Duration'

export interface Field {
  readonly name: string
  /** Absent for a field that only JSON has. */
  readonly number: number | undefined
  readonly type: Scalar | Message | Enum
  readonly form: 'one' | 'list' | 'map'
  readonly isRequired: boolean
  /** The field's value in JSON when it is not set, as JSON. */
  readonly fallback: string | undefined
}

export interface Message {
  readonly name: string
  readonly fields: readonly Field[]
}

export interface Enum {
  readonly name: string
  readonly numbers: ReadonlyMap<string, number>
}

const SCALARS: ReadonlySet<string> = new Set<Scalar>([
  'string',
  'bytes',
  'bool',
  'double',
  'int32',
  'uint32',
  'int64',
  'uint64',
  'Duration',
])
const isScalar = (name: string): name is Scalar => SCALARS.has(name)

const HEAD = /^((?: {2})*)([\w.]+)(?:<(\w+)>)?(:| =)(?: |$)/
const FIELD = /^(\w+)(~)?(?:=(\d+))?(?::([\w.]+))?(\{\})?(?:\((.*)\))?([!*+])?$/

/** All types of a description, by their full names. The fields of a type are parsed on first access, because a process uses few of the types. */
export function parseDescription(text: string): ReadonlyMap<string, Message | Enum> {
  const types = new Map<string, Message | Enum>()
  const around: string[] = []
  for (const line of text.replace(/\n +(?=[^.\s])/g, ' ').split('\n')) {
    const head = HEAD.exec(line)
    if (!head) {
      assert(line === '', `the description has an invalid line: ${line}`)
      continue
    }
    const [all, indent, short, fieldType = 'string', kind] = head
    around.length = indent!.length / 2
    const name = short!.startsWith('.') ? `${around.at(-1)}${short}` : short!
    around.push(name)
    const words = (): string[] => line.slice(all.length).split(/ +/).filter(Boolean)
    let fields: readonly Field[] | undefined
    let numbers: ReadonlyMap<string, number> | undefined
    types.set(
      name,
      kind === ':'
        ? {
            name,
            get fields() {
              return (fields ??= parseFields(words(), fieldType, type => find(types, name, type)))
            },
          }
        : {
            name,
            get numbers() {
              return (numbers ??= numbered(words()))
            },
          },
    )
  }
  return types
}

function find(
  types: ReadonlyMap<string, Message | Enum>,
  from: string,
  type: string,
): Scalar | Message | Enum {
  if (isScalar(type)) return type
  let found = type.startsWith('.') ? undefined : types.get(type)
  for (
    let scope = from;
    !found && scope !== '';
    scope = scope.slice(0, Math.max(0, scope.lastIndexOf('.')))
  ) {
    found = types.get(`${scope}${type}`)
  }
  assert(found, `the description of ${from} names an unknown type: ${type}`)
  return found
}

function parseFields(
  words: readonly string[],
  usual: string,
  typeOf: (name: string) => Field['type'],
): Field[] {
  let next = 1
  return words.map(word => {
    const parts = FIELD.exec(word)
    assert(parts, `the description has an invalid field: ${word}`)
    const [, name, onlyJson, given, typeName = usual, map, fallback, mark] = parts
    const number = onlyJson ? undefined : Number(given ?? next)
    if (number !== undefined) next = number + 1
    const type = typeOf(typeName)
    const isQuoted = type === 'string' || typeof type === 'object'
    return {
      name: name!,
      number,
      type,
      form: map ? 'map' : mark === '*' || mark === '+' ? 'list' : 'one',
      isRequired: mark === '!',
      fallback:
        mark === '+' ? '[]' : fallback !== undefined && isQuoted ? `"${fallback}"` : fallback,
    }
  })
}

function numbered(words: readonly string[]): ReadonlyMap<string, number> {
  let next = 0
  return new Map(
    words.map(word => {
      const [name, given] = word.split('=')
      const number = Number(given ?? next)
      next = number + 1
      return [name!, number]
    }),
  )
}
