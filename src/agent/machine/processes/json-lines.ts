// Messages between an agent and its helpers (helper-program.ts): each is one line of JSON.

import { StringDecoder } from 'node:string_decoder'

/** Returns a function that takes a stream's chunks, and calls `act` with each complete line, without the line's end. */
export function lineReader(act: (line: string) => void): (bytes: Buffer) => void {
  // A character's bytes may be split between two chunks.
  const decoder = new StringDecoder('utf8')
  let rest = ''
  return bytes => {
    const lines = (rest + decoder.write(bytes)).split('\n')
    rest = lines.pop()!
    for (const line of lines) act(line)
  }
}

export const jsonLine = (value: unknown): string => `${JSON.stringify(value)}\n`
