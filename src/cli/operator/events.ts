// mesos events: streams the events of the cluster.

import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import { defineFlags, flag } from '../../base/flags.ts'
import { findLeader } from '../client/caller.ts'
import { clientFlags } from '../client/client-flags.ts'
import { followEvents } from '../client/event-stream.ts'
import type { Command } from '../shell/main.ts'
import { isInteractive, jsonFlag } from '../shell/output.ts'
import { clockText } from '../shell/time.ts'
import { EventLines, MasterEvent } from './events-text.ts'

const flags = defineFlags({
  ...clientFlags,
  ...jsonFlag,
  once: flag.boolean({
    help: 'Exit when the connection closes, instead of reconnecting to the next leader.',
    default: false,
  }),
})

const RETRY_MS = 1_000

export const eventsCommand: Command<typeof flags> = {
  name: 'mesos events',
  summary:
    'Stream the events of the cluster, one per line, until Ctrl-C. Reconnects after a master failover.',
  flags,
  positionals: [
    { name: 'WORDS', rest: true, help: 'Print only events that contain all these words.' },
  ],
  examples: ['mesos events', 'mesos events web TASK_FAILED', 'mesos events --json'],
  run: async (given, { positional: words }) => {
    const lines = new EventLines()
    const print = (event: MasterEvent): void => {
      const line = lines.take(event)
      if (line === undefined) return
      const text = given.json ? JSON.stringify(event) : line
      const [searched, filters] = [text.toLowerCase(), words.map(word => word.toLowerCase())]
      if (!filters.every(word => searched.includes(word))) return
      process.stdout.write(`${given.json ? text : `${clockText(Date.now())}  ${coloured(text)}`}\n`)
    }
    for (let isFirst = true; ; isFirst = false) {
      try {
        const leader = await findLeader(given)
        await followEvents(
          leader,
          event => print(v.parse(MasterEvent, event)),
          () => {
            const again = isFirst ? 'Waiting for events from' : 'Reconnected to'
            if (isInteractive(process.stderr)) process.stderr.write(`${again} ${leader.address}.\n`)
          },
        )
        if (given.once) return 0
        process.stderr.write('The master closed the connection. Reconnecting.\n')
      } catch (error) {
        const isTransient = error instanceof UserError && !FATAL_CODES.has(error.code)
        if (isFirst || given.once || !isTransient) throw error
      }
      await new Promise(resolve => setTimeout(resolve, RETRY_MS))
    }
  },
}

/** Errors that a retry does not fix. */
const FATAL_CODES = new Set(['unauthenticated', 'invalid_value', 'invalid_flags'])

const [RED, GREEN, PLAIN] = ['\u001B[31m', '\u001B[32m', '\u001B[39m']

function coloured(line: string): string {
  if (!isInteractive()) return line
  return line
    .replace(/TASK_(FAILED|ERROR|LOST|GONE\w*|DROPPED|UNREACHABLE)/, `${RED}$&${PLAIN}`)
    .replace(/TASK_(RUNNING|FINISHED)/, `${GREEN}$&${PLAIN}`)
}
