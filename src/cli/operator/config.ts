// mesos config and mesos config show: which master and principal commands use, and where each setting comes from.

import { UserError } from '../../base/errors.ts'
import { defineFlags } from '../../base/flags.ts'
import { hidePassword } from '../../zookeeper/url.ts'
import { masterFlag } from '../client/master-flag.ts'
import { configPath, loadConfig, readText } from '../client/settings.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { table } from '../shell/table.ts'

const flags = defineFlags(jsonFlag)

export const showCommand: Command<typeof flags> = {
  name: 'mesos config show',
  summary: 'Print the configuration file, with secrets hidden.',
  flags,
  examples: ['mesos config show'],
  run: async ({ json }) => {
    const path = configPath()
    const text = readText(path)
    if (text === undefined) {
      throw new UserError(
        'path_missing',
        `Unable to show the config file, '${path}' does not exist.`,
        { hint: 'Create it with two lines: [master] and address = "127.0.0.1:5050".' },
      )
    }
    const shown = text.replaceAll(/^(\s*["']?secret["']?\s*=\s*).*$/gm, '$1"(hidden)"')
    const value = json && (await import('smol-toml')).parse(shown)
    show(json, value, () => `${shown.trimEnd()}\n`)
    return 0
  },
}

export const configCommand: Command<typeof flags> = {
  name: 'mesos config',
  summary:
    'Print the master, principal and schedulers that commands use, and the source of each setting: environment, configuration file or default.',
  flags,
  examples: ['mesos config'],
  run: async ({ json }) => {
    const path = configPath()
    const { env } = process
    const config = (await loadConfig(env)) ?? {}
    const setting = (
      name: string,
      variable: string,
      configured: string | undefined,
      other: string,
    ) => {
      const value = env[variable] ?? configured ?? other
      const from =
        env[variable] !== undefined ? variable : configured !== undefined ? path : 'default'
      return { name, value, from }
    }
    const rows = [
      setting('master', 'MESOS_MASTER', config.master, String(masterFlag.default)),
      setting('principal', 'MESOS_PRINCIPAL', config.credentials?.principal, '-'),
      // By default the schedulers are discovered through the master.
      setting('marathon', 'MESOS_MARATHON', config.marathon, ''),
      setting('chronos', 'MESOS_CHRONOS', config.chronos, ''),
    ]
      .filter(({ value }) => value !== '')
      .map(row => ({ ...row, value: hidePassword(row.value) }))
    show(json, rows, () =>
      table([['SETTING', 'VALUE', 'FROM'], ...rows.map(row => [row.name, row.value, row.from])]),
    )
    return 0
  },
}
