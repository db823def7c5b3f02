// The kinds of command-line flags: what values they expect, how a text is read, and how a value is printed.

import { formatBytes, parseBytes } from './bytes.ts'
import { formatDuration, parseDuration } from './duration.ts'
import { messageOf, UserError } from './errors.ts'

export type FlagType =
  | 'string'
  | 'boolean'
  | 'integer'
  | 'number'
  | 'duration'
  | 'bytes'
  | 'path'
  | 'file'
  | 'choice'
  | 'list'
  | 'json'

/** The options of all flags. `T` is the type of the value. */
export interface FlagOptions<T> {
  /** Purpose of the flag, in a sentence or two. Shown by `--help` and in the documentation. */
  readonly help: string
  readonly default?: T
  /** Describes the default, if it is computed at start. */
  readonly defaultText?: string
  /** The program does not start without this flag. It has no default. */
  readonly required?: boolean
  /** Deprecated names. They work, with a warning. */
  readonly aliases?: readonly string[]
  /** The flag is deprecated. If it is set, this sentence is the warning. */
  readonly deprecated?: string
  /** An example of a value, for help and errors. */
  readonly example?: string
  /** Description of a valid value, as the end of the sentence "expected …". By default the kind of flag decides. */
  readonly expected?: string
  /** The heading under which the help lists the flag. */
  readonly group?: string
  /** The value is never printed: not in `/flags`, not in an error. */
  readonly secret?: boolean
  /** Prints the value without the part that must not be shown. */
  readonly shown?: (value: T) => string
  /** The value of `--name` without a value. If this is set, a value is taken only after `=`, as with booleans. */
  readonly bare?: string
  /** Returns the problem with a value, to follow "Flag '--x': "; undefined if it is valid. */
  readonly validate?: (value: T) => string | undefined
}

/** The definition of a flag. `T` is the type of its value, with `undefined` if the flag may be absent. */
export interface Flag<T> {
  readonly type: FlagType
  readonly help: string
  readonly default: T | undefined
  readonly defaultText: string | undefined
  readonly required: boolean
  readonly aliases: readonly string[]
  readonly deprecated: string | undefined
  readonly example: string
  readonly group: string | undefined
  readonly secret: boolean
  readonly bare: string | undefined
  /** The placeholder for a value in the help, such as PATH or DURATION. */
  readonly placeholder: string
  /** Description of a valid value, as the end of the sentence "expected …". */
  readonly expected: string
  /** Reads a value. Throws a `UserError` if the text is not what is expected. */
  parse(text: string): Exclude<T, undefined>
  /** Prints a value so that `parse` gives the same value again. */
  format(value: Exclude<T, undefined>): string
  /** Formats a value for display, without secrets. */
  show(value: Exclude<T, undefined>): string
}

type Value<T, O> = O extends { readonly default: T } | { readonly required: true }
  ? T
  : T | undefined

interface Kind<T> {
  readonly type: FlagType
  readonly placeholder: string
  readonly expected: string
  readonly example: string
  readonly parse: (text: string) => T
  readonly format: (value: T) => string
}

interface Bounds {
  readonly min?: number
  readonly max?: number
}

/** Makes a definition. `Value` finds out from the type of the options whether the value can be absent. */
function make<T, O extends FlagOptions<T>>(kind: Kind<T>, options: O): Flag<Value<T, O>> {
  const { validate } = options
  const parse = (text: string): T => {
    const value = kind.parse(text)
    const objection = validate?.(value)
    if (objection !== undefined) throw new UserError('invalid_value', objection)
    return value
  }
  return {
    type: kind.type,
    help: options.help,
    default: options.default,
    defaultText: options.defaultText,
    required: options.required ?? false,
    aliases: options.aliases ?? [],
    deprecated: options.deprecated,
    example: options.example ?? kind.example,
    group: options.group,
    secret: options.secret ?? false,
    bare: options.bare,
    placeholder: kind.placeholder,
    expected: options.expected ?? kind.expected,
    parse: parse as Flag<Value<T, O>>['parse'],
    format: kind.format,
    show: options.secret ? () => '<secret>' : (options.shown ?? kind.format),
  }
}

const refuse = (what: string): never => {
  throw new UserError('invalid_value', what)
}

const identity = (text: string): string => text

/** Returns a `parse` that also checks the bounds, and the bounds in words. */
function within(
  bounds: Bounds,
  parse: (text: string) => number,
  format: (value: number) => string,
): { readonly parse: (text: string) => number; readonly words: string } {
  const { min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY } = bounds
  const words =
    bounds.min !== undefined && bounds.max !== undefined
      ? ` from ${format(min)} to ${format(max)}`
      : bounds.min !== undefined
        ? `, at least ${format(min)}`
        : bounds.max !== undefined
          ? `, at most ${format(max)}`
          : ''
  return {
    words,
    parse: text => {
      const value = parse(text)
      if (value < min) refuse(`'${text}' is too small`)
      if (value > max) refuse(`'${text}' is too large`)
      return value
    },
  }
}

function parseInteger(text: string): number {
  if (!/^[+-]?\d+$/.test(text)) refuse(`'${text}' is not an integer`)
  const value = Number(text)
  return Number.isSafeInteger(value) ? value : refuse(`'${text}' is too large`)
}

function parseNumber(text: string): number {
  return /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(text)
    ? Number(text)
    : refuse(`'${text}' is not a number`)
}

function parseBoolean(text: string): boolean {
  if (text === 'true' || text === '1') return true
  return text === 'false' || text === '0' ? false : refuse(`'${text}' is neither true nor false`)
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    return refuse(`invalid JSON: ${messageOf(error)}`)
  }
}

const splitList = (text: string): readonly string[] =>
  text
    .split(',')
    .map(part => part.trim())
    .filter(part => part !== '')

const text = (type: FlagType, placeholder: string, expected: string, example: string) => ({
  type,
  placeholder,
  expected,
  example,
  parse: identity,
  format: identity,
})

const nonEmpty = (kind: Kind<string>): Kind<string> => ({
  ...kind,
  parse: value => (value === '' ? refuse('the value is empty') : value),
})

/** Makes a `validate` from a function that reads a text and throws if it is wrong. */
export function problemWith(
  parse: (text: string) => unknown,
): (text: string) => string | undefined {
  return value => {
    try {
      parse(value)
      return undefined
    } catch (error) {
      return messageOf(error)
    }
  }
}

/** The functions that define a flag, one for each kind. */
export const flag = {
  string: <const O extends FlagOptions<string>>(options: O) =>
    make<string, O>(text('string', 'TEXT', 'text', 'text'), options),

  /** `--name`, `--no-name`, `--name=true|false|1|0`. Never absent: the default is false unless given. */
  boolean: (options: FlagOptions<boolean>): Flag<boolean> =>
    make<boolean, FlagOptions<boolean> & { readonly default: boolean }>(
      {
        type: 'boolean',
        placeholder: '',
        expected: 'true or false',
        example: 'true',
        parse: parseBoolean,
        format: String,
      },
      { default: false, ...options },
    ),

  integer: <const O extends FlagOptions<number> & Bounds>(options: O) => {
    const { parse, words } = within(options, parseInteger, String)
    const example = String(options.default ?? options.min ?? 1)
    return make<number, O>(
      {
        type: 'integer',
        placeholder: 'N',
        expected: `an integer${words}`,
        example,
        parse,
        format: String,
      },
      options,
    )
  },

  number: <const O extends FlagOptions<number> & Bounds>(options: O) => {
    const { parse, words } = within(options, parseNumber, String)
    const example = String(options.default ?? options.min ?? 0.5)
    return make<number, O>(
      {
        type: 'number',
        placeholder: 'NUMBER',
        expected: `a number${words}`,
        example,
        parse,
        format: String,
      },
      options,
    )
  },

  /** The value is in milliseconds, as are `min` and `max`. */
  duration: <const O extends FlagOptions<number> & Bounds>(options: O) => {
    const { parse, words } = within(options, parseDuration, formatDuration)
    const example = formatDuration(options.default ?? options.min ?? 15_000)
    return make<number, O>(
      {
        type: 'duration',
        placeholder: 'DURATION',
        expected: `a duration${words}`,
        example,
        parse,
        format: formatDuration,
      },
      options,
    )
  },

  /** The value is in bytes, as are `min` and `max`. */
  bytes: <const O extends FlagOptions<number> & Bounds>(options: O) => {
    const { parse, words } = within(options, parseBytes, formatBytes)
    const example = formatBytes(options.default ?? options.min ?? 2 ** 20)
    return make<number, O>(
      {
        type: 'bytes',
        placeholder: 'SIZE',
        expected: `a size${words}`,
        example,
        parse,
        format: formatBytes,
      },
      options,
    )
  },

  /** A path. As with all kinds except `file`, the value `file:///x` means that the path is written in the file /x. */
  path: <const O extends FlagOptions<string>>(options: O) =>
    make<string, O>(
      nonEmpty(text('path', 'PATH', 'a path', options.default ?? '/var/lib/mesos')),
      options,
    ),

  /** The path of a file that the program reads later. `/x` and `file:///x` both name the file /x. */
  file: <const O extends FlagOptions<string>>(options: O) =>
    make<string, O>(
      nonEmpty(text('file', 'FILE', 'the path of a file', options.default ?? '/etc/mesos/file')),
      options,
    ),

  /** One of a few words; the value's type is their union. */
  choice: <
    const C extends string,
    const O extends FlagOptions<C> & {
      /** Other words for the choices. */
      readonly spellings?: Readonly<Record<string, C>>
    },
  >(
    choices: readonly C[],
    options: O,
  ) =>
    make<C, O>(
      {
        type: 'choice',
        placeholder: choices.join('|'),
        expected: `one of ${choices.join(', ')}`,
        example: options.default ?? choices[0]!,
        parse: word =>
          choices.find(c => c === word) ??
          new Map(Object.entries(options.spellings ?? {})).get(word) ??
          refuse(`unknown value '${word}'`),
        format: identity,
      },
      options,
    ),

  /** A comma-separated list. Spaces around items are ignored. */
  list: <const O extends FlagOptions<readonly string[]>>(options: O) =>
    make<readonly string[], O>(
      {
        type: 'list',
        placeholder: 'A,B',
        expected: 'a comma-separated list',
        example: options.default?.join(',') ?? 'a,b',
        parse: splitList,
        format: words => words.join(','),
      },
      options,
    ),

  /**
   * JSON, or the absolute path of a file with JSON. `read` turns the parsed JSON into the value, or throws an error
   * that says what is wrong.
   */
  json: <T, const O extends FlagOptions<T>>(
    read: (json: unknown) => T,
    options: O & FlagOptions<T>,
  ) =>
    make<T, O>(
      {
        type: 'json',
        placeholder: 'JSON',
        expected: 'JSON, or the absolute path of a file with JSON',
        example: '{"key":"value"}',
        parse: json => read(parseJson(json)),
        format: value => JSON.stringify(value),
      },
      options,
    ),
}
