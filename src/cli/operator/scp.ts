// mesos scp: copies files of this machine to all agents.

import { spawn } from 'node:child_process'
import { messageOf, UserError } from '../../base/errors.ts'
import { defineFlags, flag } from '../../base/flags.ts'
import { listAgents } from '../client/agents.ts'
import { clientFlags } from '../client/client-flags.ts'
import { findLeader } from '../client/caller.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { clean } from '../shell/table.ts'

const flags = defineFlags({
  ...clientFlags,
  ...jsonFlag,
  at_once: flag.integer({
    min: 1,
    max: 256,
    default: 16,
    help: 'Number of agents to copy to concurrently.',
  }),
})

export const scpCommand: Command<typeof flags> = {
  name: 'mesos scp',
  summary:
    'Copy local files to a directory on every agent with scp(1), which must not prompt for a password. Exits with 1 if any copy fails.',
  flags,
  positionals: [
    {
      name: 'FILE… DIRECTORY',
      required: true,
      rest: true,
      help: 'Local files and directories, followed by the target directory on the agents.',
    },
  ],
  examples: ['mesos scp app.conf /etc/app'],
  check: (_, positional) =>
    positional.length < 2 ? ['Specify at least one file and a target directory.'] : [],
  run: async (values, { positional }) => {
    const agents = await listAgents(await findLeader(values))
    const hosts = [...new Set(agents.map(({ hostname }) => hostname))]
    if (hosts.length === 0) throw new UserError('not_found', 'The cluster has no agents.')
    const [files, directory] = [positional.slice(0, -1), positional.at(-1)!]
    const waiting = hosts.values()
    let failed = 0
    const copy = async (): Promise<void> => {
      for (const host of waiting) {
        const why = await scp(files, host, directory)
        if (why !== undefined) failed++
        const done = { hostname: host, uploaded: why === undefined, ...(why && { why }) }
        show(values.json, done, () => `${clean(`${host}: ${why ?? 'uploaded'}`)}\n`)
      }
    }
    await Promise.all(Array.from({ length: values.at_once }, copy))
    const all = hosts.length
    if (!values.json) {
      process.stdout.write(
        `----- ${all - failed} uploaded, ${failed} failed of total ${all} agents\n`,
      )
    }
    return failed > 0 ? 1 : 0
  },
}

/** Resolves with the reason if the files could not be copied. */
function scp(files: readonly string[], host: string, to: string): Promise<string | undefined> {
  // `--`: agents choose their own host names, and scp must not take one for an option.
  const child = spawn('scp', ['-Bpr', '--', ...files, `${host}:${to}`], {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  let stderr = ''
  child.stderr
    .setEncoding('utf8')
    .on('data', (text: string) => (stderr = (stderr + text).slice(-1_000)))
  return new Promise(resolve => {
    child.once('error', error => resolve(`failed: ${messageOf(error)}`))
    child.once('close', code => {
      resolve(
        code === 0
          ? undefined
          : `failed: ${stderr.trim().split('\n').at(-1) || `scp exited with ${code}`}`,
      )
    })
  })
}
