// The flight recorder of an actor: a short record of its last events, which is always on.

/** An event, or several equal ones in a row. Messages of one name in a row are one entry, whoever sent them. */
export interface FlightEntry {
  readonly type: FlightType
  /** The name of the message or the timer, the path of a request, or the pid of the linked actor that ended. */
  readonly name: string
  /**
   * The sender of the message (the first sender, if there were several), the method of a request, or why the linked actor ended.
   * Empty if there is none.
   */
  readonly from: string
  readonly count: number
  /** When the first and the last of these events were served, in milliseconds since the Unix epoch. */
  readonly firstMs: number
  readonly lastMs: number
}

/** `ask` is a message that is answered. `resume` is the result of something that a handler awaited. */
export type FlightType = 'message' | 'ask' | 'dispatch' | 'resume' | 'http' | 'exited' | 'terminate'

/** This many entries are kept besides the latest. With 48 bytes each, the record of an actor stays below 2 KiB. */
const MAX_OLDER_ENTRIES = 31
/** Number of fields per entry in the array of older entries. */
const STRIDE = 6
/** Longer names are cut, since a client may send a path of any length. */
const MAX_NAME_LENGTH = 200

/**
 * A recorder is made at an actor's second event (the first is always `initialize`), and is small as long as there are
 * few entries. It is called only when an event differs from the one before. Equal events in a row are counted by the
 * caller, as `repeats` (how many came after the first one), because a call for each would be too slow at thirty million
 * messages a second. Names and pids are kept, but no bodies.
 *
 * The time of an event is the time at which the runtime's current run of turns began, in milliseconds since `startMs`.
 * So times are small integers, and the clock is not read for each event.
 */
export class FlightRecorder {
  #type: FlightType
  #name: string
  #from: string
  #first: number
  #last: number
  /** The value of `repeats` at the end of the last run of turns. */
  #marked = 0
  /** A ring of `MAX_OLDER_ENTRIES` entries with `STRIDE` fields each. Once it is full, the oldest entry is at `#oldest`. */
  #older: (string | number)[] | undefined
  #oldest = 0

  constructor(type: FlightType, name: string, from: string, now: number) {
    this.#type = type
    this.#name = truncate(name)
    this.#from = from
    this.#first = now
    this.#last = now
  }

  /** Whether an event equals the latest one. */
  isOneMore(type: FlightType, name: string, from: string): boolean {
    return this.#name === name && this.#from === from && this.#type === type
  }

  /** Notes an event that differs from the latest one. `repeats` is the count of the latest one. */
  note(type: FlightType, name: string, from: string, now: number, repeats: number): void {
    this.#push(now, repeats)
    this.#type = type
    this.#name = truncate(name)
    this.#from = from
    this.#first = now
    this.#last = now
    this.#marked = 0
  }

  /** Called at the end of the run of turns that began at `now`. */
  mark(now: number, repeats: number): void {
    if (repeats === this.#marked) return
    this.#marked = repeats
    this.#last = now
  }

  #push(now: number, repeats: number): void {
    this.mark(now, repeats)
    const older = (this.#older ??= [])
    if (older.length < MAX_OLDER_ENTRIES * STRIDE) {
      older.push(this.#type, this.#name, this.#from, repeats + 1, this.#first, this.#last)
      return
    }
    let at = this.#oldest * STRIDE
    older[at++] = this.#type
    older[at++] = this.#name
    older[at++] = this.#from
    older[at++] = repeats + 1
    older[at++] = this.#first
    older[at] = this.#last
    this.#oldest = (this.#oldest + 1) % MAX_OLDER_ENTRIES
  }

  /** All entries, oldest first. `now` is when the current or last run of turns began. */
  entries(startMs: number, now: number, repeats: number): FlightEntry[] {
    this.mark(now, repeats)
    const entries: FlightEntry[] = []
    const older = this.#older ?? []
    for (let i = 0; i < older.length; i += STRIDE) {
      const at = (this.#oldest * STRIDE + i) % older.length
      entries.push({
        type: older[at] as FlightType,
        name: older[at + 1] as string,
        from: older[at + 2] as string,
        count: older[at + 3] as number,
        firstMs: startMs + (older[at + 4] as number),
        lastMs: startMs + (older[at + 5] as number),
      })
    }
    entries.push({
      type: this.#type,
      name: this.#name,
      from: this.#from,
      count: repeats + 1,
      firstMs: startMs + this.#first,
      lastMs: startMs + this.#last,
    })
    return entries
  }
}

/** Cuts a long name. The result is a copy, since a slice would keep the whole text in memory. */
function truncate(name: string): string {
  if (name.length <= MAX_NAME_LENGTH) return name
  return Buffer.from(`${name.slice(0, MAX_NAME_LENGTH)}…`).toString()
}

/**
 * An entry as a line of a failure report:
 * `12:03:04.123 message test.chat/note from probe(1)@10.0.0.1:5051 (the first), 3 times since 12:03:04.001`.
 */
export function flightText({ type, name, from, count, firstMs, lastMs }: FlightEntry): string {
  const times = count === 1 ? '' : `, ${count} times since ${clockText(firstMs)}`
  const what = { http: `${from} ${name}`, exited: `${name} ${from}` }[type as string]
  const others = count === 1 ? '' : ' (the first)'
  const description = what ?? (from === '' ? name : `${name} from ${from}${others}`)
  return `${clockText(lastMs)} ${type} ${description}${times}`
}

/** The time of day in UTC. */
const clockText = (ms: number): string => new Date(ms).toISOString().slice(11, 23)

/** An entry as `/__processes__` shows it. `type` is one of the five types that libprocess has. */
export interface ShownEntry {
  readonly type: string
  readonly name: string
  readonly from?: string
  readonly count: number
  /** When the first and the last event were served, as ISO 8601. */
  readonly first: string
  readonly last: string
}

const TYPES: Readonly<Record<FlightType, string>> = {
  message: 'MESSAGE',
  ask: 'MESSAGE',
  dispatch: 'DISPATCH',
  resume: 'DISPATCH',
  http: 'HTTP',
  exited: 'EXITED',
  terminate: 'TERMINATE',
}

export function shown({ type, name, from, count, firstMs, lastMs }: FlightEntry): ShownEntry {
  return {
    type: TYPES[type],
    name,
    ...(from !== '' && { from }),
    count,
    first: new Date(firstMs).toISOString(),
    last: new Date(lastMs).toISOString(),
  }
}
