// Functions that are made once for a type and then used for every message of that type.

import type { Message } from './description/grammar.ts'

/**
 * Caches one function per message type. `make` builds the function at its first call, because a process uses only a few of the types. Building lazily
 * also allows recursive types.
 */
export function perMessage<F extends (...args: never[]) => unknown>(
  make: (type: Message) => F,
): (type: Message) => F {
  const known = new Map<Message, F>()
  return type => {
    const found = known.get(type)
    if (found) return found
    let made: F | undefined
    const later = ((...args: never[]) => {
      made ??= make(type)
      return made(...args)
    }) as F
    known.set(type, later)
    return later
  }
}
