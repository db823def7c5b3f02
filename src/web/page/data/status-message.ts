// Splits the message of a task status into one readable sentence and its details, such as counters.

import { largestIn } from '../../../messages/largest-processes.ts'
import { formatBytes } from './format.ts'

export interface ParsedMessage {
  readonly sentence: string
  /** Counters and lists, line by line; empty if there are none. */
  readonly details: string
}

/** Mesos' format: `Memory limit exceeded: Requested: 64MB Maximum Used: 63MB`. */
const OUT_OF_MEMORY = /^Memory limit exceeded: Requested: (\S+) Maximum Used: (\S+)/

export function parseStatusMessage(message: string): ParsedMessage {
  const [first = '', ...rest] = message.trim().split(/\n\s*\n/)
  const details = rest.join('\n\n').trim()
  const [, limit, peak] = OUT_OF_MEMORY.exec(first) ?? []
  if (limit === undefined || peak === undefined) return { sentence: first, details }
  const largest = largestIn(details)
  const who = largest === undefined ? '' : `; the largest processes were ${largest}`
  const sentence = `Out of memory: the task was killed at ${amount(peak)}, with a limit of ${amount(limit)}${who}.`
  return { sentence, details }
}

const amount = (text: string): string => {
  const megabytes = /^(\d+)MB$/.exec(text)?.[1]
  return megabytes === undefined ? text : formatBytes(Number(megabytes) * 2 ** 20)
}
