// The user's configuration file, which supplies values for flags that are not given.

import { readFileSync, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { seconds } from '../../base/duration.ts'
import { codeOf, messageOf, UserError } from '../../base/errors.ts'
import type { Config } from './config.ts'

type Environment = Readonly<Record<string, string | undefined>>

/** Path of the configuration file, the same as in Mesos' own CLI. */
export const configPath = (env: Environment = process.env): string =>
  env['MESOS_CLI_CONFIG'] || join(homedir(), '.mesos', 'config.toml')

/** Content of the file. A command reads it once, before its first request. */
let config: Config = {}

export const requestTimeoutMs = (): number => config.timeoutMs ?? seconds(5)

/**
 * The environment, with unset variables filled in from the configuration file. The file's credentials are used only if neither the environment
 * nor the command line has any.
 */
export async function withConfig(env: Environment, argv: readonly string[]): Promise<Environment> {
  const loaded = await loadConfig(env)
  if (!loaded) return env
  config = loaded
  const { master, marathon, chronos, credentials } = config
  const hasCredentials =
    ['PRINCIPAL', 'SECRET', 'CLUSTER_SECRET'].some(name => env[`MESOS_${name}`] !== undefined) ||
    argv.some(word => /^--(principal|secret|cluster_secret)(=|$)/.test(word))
  return {
    ...(master !== undefined && { MESOS_MASTER: master }),
    ...(marathon !== undefined && { MESOS_MARATHON: marathon }),
    ...(chronos !== undefined && { MESOS_CHRONOS: chronos }),
    ...(!hasCredentials &&
      credentials && {
        MESOS_PRINCIPAL: credentials.principal,
        MESOS_SECRET: credentials.secret,
      }),
    ...env,
  }
}

/** Undefined if there is no file. */
export async function loadConfig(env: Environment): Promise<Config | undefined> {
  const path = configPath(env)
  const text = readText(path, env['MESOS_CLI_CONFIG'] ? 'MESOS_CLI_CONFIG' : undefined)
  if (text === undefined) return undefined
  // The TOML parser is loaded only if the file exists.
  const { readConfig } = await import('./config.ts')
  const read = readConfig(text, path)
  const hasSecret = read.credentials ?? read.agentCredentials
  if (hasSecret && (statSync(path).mode & 0o004) !== 0 && process.stderr.isTTY) {
    process.stderr.write(
      `${path} contains a secret and is world-readable; restrict it with chmod go=.\n`,
    )
  }
  return read
}

/** Undefined if the file does not exist. That is an error if the environment variable `variable` named the file. */
export function readText(path: string, variable?: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    const code = codeOf(error)
    if (variable === undefined && (code === 'ENOENT' || code === 'ENOTDIR')) return undefined
    const reason = code === 'ENOENT' ? 'no such file' : messageOf(error)
    const source = variable === undefined ? '' : ` (set by ${variable})`
    throw new UserError(
      'path_missing',
      `Cannot read the configuration file ${path}${source}: ${reason}.`,
    )
  }
}

/** Credentials for agents, if the file has other ones for them than for masters. The secret may be in a file of its own. */
export function agentCredentials(principal: string | undefined): Config['agentCredentials'] {
  const { credentials, agentCredentials: own } = config
  if (!own || principal !== credentials?.principal) return undefined
  if (!own.secret.startsWith('file://')) return own
  const path = own.secret.slice('file://'.length)
  return { ...own, secret: readFileSync(path, 'utf8').replace(/\r?\n$/, '') }
}
