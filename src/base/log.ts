// The interface of all logs, and two logs for tests: one that drops everything, and one that keeps its records.

export type LogLevel = 'debug' | 'info' | 'warn' | 'error'

/** The levels in order. `silent` is only a threshold, which lets nothing through. */
export const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const
export type LogThreshold = (typeof LOG_LEVELS)[number]

/** Logs structured fields and a message. An `Error` may replace the fields. */
export interface LogMethod {
  (fields: object, message: string): void
  (message: string): void
}

/** A structured log. `createLogger` in logger.ts makes the log of a real process. */
export interface Logger {
  readonly debug: LogMethod
  readonly info: LogMethod
  readonly warn: LogMethod
  readonly error: LogMethod
  /** Records below this level are dropped. Code can look at it before it computes expensive fields. */
  readonly level: LogThreshold
  /** Changes the level of the whole log, from the next record on. Absent: the level is fixed. */
  setLevel?(level: LogThreshold): void
  /** Returns a log that adds `bindings` to each record. `actor` names the actor that logs. */
  child(bindings: LogBindings): Logger
}

/** A field of several lines. In a text log they are below the record, indented; in JSON they are a list. */
export class LogLines {
  readonly lines: readonly string[]

  constructor(lines: readonly string[]) {
    this.lines = lines
  }

  toJSON(): readonly string[] {
    return this.lines
  }
}

export interface LogBindings {
  readonly actor?: string
  readonly [field: string]: unknown
}

export function logs(threshold: LogThreshold, level: LogLevel): boolean {
  return LOG_LEVELS.indexOf(level) >= LOG_LEVELS.indexOf(threshold)
}

const nothing: LogMethod = () => {}

/** A log that drops everything. */
export const silentLogger: Logger = {
  debug: nothing,
  info: nothing,
  warn: nothing,
  error: nothing,
  level: 'silent',
  child: () => silentLogger,
}

export interface LogRecord {
  readonly level: LogLevel
  readonly message: string
  /** The bindings of the log that was used, then the fields of the record. */
  readonly fields: Readonly<Record<string, unknown>>
}

/** A log that keeps its records, and those of its children, in `records`, for tests. */
export interface CollectingLogger extends Logger {
  readonly records: readonly LogRecord[]
  /** The messages at `level`, or all messages. */
  messages(level?: LogLevel): readonly string[]
}

export function collectingLogger(level: LogThreshold = 'debug'): CollectingLogger {
  const records: LogRecord[] = []
  const make = (bindings: Readonly<Record<string, unknown>>): Logger => {
    const method = (at: LogLevel): LogMethod => {
      if (!logs(level, at)) return nothing
      return (...[first, second]: readonly [object, string] | readonly [string, undefined?]) => {
        const fields = { ...bindings, ...fieldsOf(first) }
        records.push({ level: at, message: second ?? first, fields })
      }
    }
    return {
      debug: method('debug'),
      info: method('info'),
      warn: method('warn'),
      error: method('error'),
      level,
      child: more => make({ ...bindings, ...more }),
    }
  }
  return {
    ...make({}),
    records,
    messages: at => records.filter(r => at === undefined || r.level === at).map(r => r.message),
  }
}

/** The fields in the first argument of a log call. An `Error` becomes the field `err`. */
export function fieldsOf(first: object | string): Readonly<Record<string, unknown>> {
  if (typeof first === 'string') return {}
  return first instanceof Error ? { err: first } : (first as Readonly<Record<string, unknown>>)
}

/** Fields that say how many equal records were left out since the last one. Empty if there were none. */
export interface Repeats {
  readonly suppressed?: number
}

/**
 * Rate-limits a repetitive log line. The returned function calls `write` at most once per
 * `everyMs`, with the number of calls suppressed in between:
 *
 *     const limited = rateLimited(() => clock.now(), seconds(30))
 *     limited(repeats => log.warn({ master, ...repeats }, 'no response from the master'))
 */
export function rateLimited(
  clockNow: () => number,
  everyMs: number,
): (write: (repeats: Repeats) => void) => void {
  let lastAt = Number.NEGATIVE_INFINITY
  let suppressed = 0
  return write => {
    const now = clockNow()
    if (now - lastAt < everyMs) {
      suppressed++
      return
    }
    const repeats = suppressed === 0 ? {} : { suppressed }
    lastAt = now
    suppressed = 0
    write(repeats)
  }
}
