// Parses the CLI's configuration file, in the format of Mesos' own CLI: master addresses and credentials. Pure.

import { parse, TomlError } from 'smol-toml'
import { seconds } from '../../base/duration.ts'
import { messageOf, UserError } from '../../base/errors.ts'
import { nearest } from '../../base/nearest.ts'
import { whyNoMasters } from '../../detector/location.ts'
import { validateSchedulerAddress } from './scheduler-address.ts'

/** A principal with its secret. */
export interface Credentials {
  readonly principal: string
  readonly secret: string
}

export interface Config {
  /** In the form of `--master`. */
  readonly master?: string
  /** `host:port` of the schedulers of services and jobs. */
  readonly marathon?: string
  readonly chronos?: string
  readonly credentials?: Credentials
  /** Separate credentials for requests to agents. */
  readonly agentCredentials?: Credentials
  /** Request timeout. */
  readonly timeoutMs?: number
}

type Table = Readonly<Record<string, unknown>>

/**
 * Throws a `UserError` with file, line and key for an invalid setting. Unknown tables are ignored.
 */
export function readConfig(text: string, path: string): Config {
  const file = new ConfigFile(text, path)
  const master = file.table('master', ['address', 'zookeeper', 'principal', 'secret'])
  const agent = file.table('agent', ['ssl', 'ssl_verify', 'timeout', 'principal', 'secret'])
  for (const key of ['address', 'principal', 'secret', 'zookeeper']) {
    if (key in file.top) throw file.invalid([key], 'belongs in [master].')
  }
  const address = masterAddress(file, master)
  const marathon = addressIn(file, 'marathon')
  const chronos = addressIn(file, 'chronos')
  const credentials = credentialsIn(file, 'master', master)
  const agentCredentials = credentialsIn(file, 'agent', agent)
  const { ssl = false, ssl_verify: verify = false, timeout } = agent
  if (typeof ssl !== 'boolean') throw file.invalid(['agent', 'ssl'], 'must be true or false.')
  if (typeof verify !== 'boolean') {
    throw file.invalid(['agent', 'ssl_verify'], 'must be true or false.')
  }
  if (ssl) throw file.invalid(['agent', 'ssl'], 'must be false: agents do not support TLS.')
  if (timeout !== undefined && !(typeof timeout === 'number' && timeout > 0)) {
    throw file.invalid(['agent', 'timeout'], 'must be a number of seconds above 0.')
  }
  return {
    ...(address !== undefined && { master: address }),
    ...(marathon !== undefined && { marathon }),
    ...(chronos !== undefined && { chronos }),
    ...(credentials && { credentials }),
    ...(agentCredentials && { agentCredentials }),
    ...(timeout !== undefined && { timeoutMs: seconds(timeout) }),
  }
}

function addressIn(file: ConfigFile, name: 'marathon' | 'chronos'): string | undefined {
  const { address } = file.table(name, ['address'])
  if (address === undefined) return undefined
  if (typeof address !== 'string') throw file.invalid([name, 'address'], 'must be a string.')
  const problem = validateSchedulerAddress(address)
  if (problem !== undefined) throw file.invalid([name, 'address'], `is invalid: ${problem}.`)
  return address
}

function masterAddress(file: ConfigFile, { address, zookeeper }: Table): string | undefined {
  if (address !== undefined && zookeeper !== undefined) {
    throw file.invalid(['master', 'address'], 'and [master.zookeeper] are mutually exclusive.')
  }
  if (zookeeper !== undefined) return zooKeeperUrl(file)
  if (address === undefined) return undefined
  if (typeof address !== 'string') throw file.invalid(['master', 'address'], 'must be a string.')
  if (address.startsWith('https:')) {
    throw file.invalid(['master', 'address'], 'must be host:port: masters do not support TLS.')
  }
  const plain = address.replace(/^(http:)?\/\//, '').replace(/\/$/, '')
  const problem = whyNoMasters(plain)
  if (problem !== undefined) throw file.invalid(['master', 'address'], `is invalid: ${problem}.`)
  return plain
}

function zooKeeperUrl(file: ConfigFile): string {
  const { addresses, path } = file.table('master.zookeeper', ['addresses', 'path'])
  const isList = Array.isArray(addresses) && addresses.every(each => typeof each === 'string')
  if (!isList || addresses.length === 0) {
    const key = ['master', 'zookeeper', 'addresses']
    throw file.invalid(key, 'must be a list of host:port, such as ["10.0.0.1:2181"].')
  }
  if (typeof path !== 'string' || !/^\/./.test(path)) {
    throw file.invalid(['master', 'zookeeper', 'path'], 'must be a path, such as "/mesos".')
  }
  const url = `zk://${addresses.join()}${path}`
  const problem = whyNoMasters(url)
  if (problem === undefined) return url
  throw file.invalid(['master', 'zookeeper', 'addresses'], `is invalid: ${problem}.`)
}

function credentialsIn(file: ConfigFile, name: string, table: Table): Credentials | undefined {
  const { principal, secret } = table
  if (principal === undefined && secret === undefined) return undefined
  for (const key of ['principal', 'secret']) {
    if (table[key] === undefined) throw file.invalid([name, key], 'is missing.')
    if (typeof table[key] !== 'string') throw file.invalid([name, key], 'must be a string.')
  }
  return { principal: String(principal), secret: String(secret) }
}

class ConfigFile {
  readonly top: Table
  readonly #text: string
  readonly #path: string

  constructor(text: string, path: string) {
    this.#text = text
    this.#path = path
    try {
      this.top = parse(text)
    } catch (error) {
      if (!(error instanceof TomlError)) throw error
      const why = messageOf(error)
        .split('\n')[0]!
        .replace(/^Invalid TOML document: /, '')
      throw new UserError('invalid_flags', `${path}, line ${error.line}: invalid TOML: ${why}.`, {
        hint: 'Strings must be quoted: address = "127.0.0.1:5050"',
      })
    }
  }

  /** A table, or an empty one. Other keys than the `known` ones are refused, since they are most likely misspelt. */
  table(name: string, known: readonly string[]): Table {
    const keys = name.split('.')
    let found: unknown = this.top
    for (const key of keys) found = (found as Table)[key] ?? {}
    if (typeof found !== 'object' || found === null || Array.isArray(found)) {
      throw this.invalid(keys, `must be a table: write [${name}] on a line of its own.`)
    }
    for (const key of Object.keys(found)) {
      if (known.includes(key)) continue
      const guess = nearest(key, known)
      const advice =
        guess === undefined ? `valid keys: ${known.join(', ')}` : `did you mean '${guess}'?`
      throw this.invalid([...keys, key], `is not a key of [${name}]; ${advice}`)
    }
    return found as Table
  }

  invalid(keys: readonly string[], problem: string): UserError {
    const line = lineOf(this.#text, keys)
    const where = line === undefined ? this.#path : `${this.#path}, line ${line}`
    return new UserError('invalid_flags', `${where}: '${keys.join('.')}' ${problem}`)
  }
}

/** The line of a key, or of the nearest table around it that appears in the file. */
function lineOf(text: string, keys: readonly string[]): number | undefined {
  let table = ''
  let best: { readonly line: number; readonly depth: number } | undefined
  for (const [i, line] of text.split('\n').entries()) {
    const head = /^\s*\[\s*([^[\]]+?)\s*\]/.exec(line)?.[1]
    if (head !== undefined) table = head.replaceAll(/["'\s]/g, '')
    const key = /^\s*["']?([\w.-]+)["']?\s*=/.exec(line)?.[1]
    const path = [table, key].filter(part => part !== undefined && part !== '').join('.')
    const depth = path.split('.').length
    const isAround = path !== '' && `${keys.join('.')}.`.startsWith(`${path}.`)
    if (isAround && depth > (best?.depth ?? 0)) best = { line: i + 1, depth }
  }
  return best?.line
}
