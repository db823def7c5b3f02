// `healthcheck`, as a command that the agent runs in the container.

import type { Draft } from './draft.ts'
import type { Field, Reader } from './fields.ts'
import { joinWords } from './units.ts'

export function readHealth(field: Field, reader: Reader): Draft['healthCheck'] {
  let command: string | undefined
  let argv: string[] | undefined
  let isOff = false
  const times = { interval: 30, timeout: 30, retries: 3 }
  let gracePeriodSeconds: number | undefined
  reader.each(field, {
    test: at => {
      const words = reader.texts(at)
      const [kind = '', ...rest] = words
      if (at.node.kind === 'text') command = kind
      else if (kind === 'NONE') isOff = true
      else if (kind === 'CMD-SHELL') command = rest.join(' ')
      else if (kind === 'CMD') [command, argv] = [joinWords(rest), rest]
      else
        reader.notes.error(
          at,
          'must be a string, or a list that starts with CMD, CMD-SHELL or NONE',
        )
    },
    disable: at => (isOff = reader.boolean(at) ?? false),
    // Docker takes its default for 0.
    interval: at => (times.interval = reader.seconds(at) || times.interval),
    timeout: at => (times.timeout = reader.seconds(at) || times.timeout),
    start_period: at => (gracePeriodSeconds = reader.seconds(at)),
    retries: at => (times.retries = reader.integer(at) || times.retries),
    start_interval: at =>
      reader.notes.warn(at, "has no effect: checks start immediately and repeat every 'interval'"),
  })
  if (isOff) return undefined
  if (!command) {
    reader.notes.warn(
      field,
      "has no effect without 'test': the health check of the image is not used",
    )
    return undefined
  }
  return {
    protocol: 'COMMAND',
    // Older schedulers ignore `arguments`, and give `value` to a shell.
    command: { value: command, ...(argv && { arguments: argv }) },
    ...(gracePeriodSeconds !== undefined && { gracePeriodSeconds }),
    intervalSeconds: Math.max(1, times.interval),
    timeoutSeconds: Math.max(1, times.timeout),
    maxConsecutiveFailures: times.retries,
    delaySeconds: 0,
  }
}
