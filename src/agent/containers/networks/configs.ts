// Finds networks among the files of `--network_cni_config_dir`. A network's file is read at every launch, and all files are read when
// a network is unknown, so a change needs no restart of the agent.

import { type FileHandle, open, readdir } from 'node:fs/promises'
import { messageOf, UserError } from '../../../base/errors.ts'
import type { Logger } from '../../../base/log.ts'
import { decodeText } from '../../../base/text.ts'
import { type NetworkConfig, parseNetworkConfig } from './config.ts'

const MAX_BYTES = 2 ** 20
const MAX_FILES = 1_000

export class NetworkConfigs {
  readonly #directory: string
  readonly #log: Pick<Logger, 'error'>
  /** Path of each network's file, by the network's name. */
  #files = new Map<string, string>()

  constructor(directory: string, log: Pick<Logger, 'error'>) {
    this.#directory = directory
    this.#log = log
  }

  get names(): string[] {
    return [...this.#files.keys()]
  }

  /** Rejects with a `UserError` if there is no such network. */
  async find(name: string): Promise<NetworkConfig> {
    const known = await this.#read(name)
    if (known) return known
    await this.load()
    const found = await this.#read(name)
    if (found) return found
    throw new UserError('not_found', `Unknown CNI network '${name}'`)
  }

  async #read(name: string): Promise<NetworkConfig | undefined> {
    const path = this.#files.get(name)
    if (path === undefined) return undefined
    try {
      const config = parseNetworkConfig(await textOf(path))
      return config.name === name ? config : undefined
    } catch {
      // The file was changed or removed. `find` then reads all files, and `load` logs the broken ones.
      return undefined
    }
  }

  /** Reads all files. If several describe one network, the first one counts. Rejects with a `UserError` if the directory is missing. */
  async load(): Promise<void> {
    const files = new Map<string, string>()
    for (const path of await this.#paths()) {
      try {
        const { name } = parseNetworkConfig(await textOf(path))
        const other = files.get(name)
        if (other === undefined) files.set(name, path)
        else
          this.#log.error(
            { file: path, other, network: name },
            'ignoring duplicate CNI network configuration',
          )
      } catch (error) {
        const fields = { file: path, error: messageOf(error) }
        this.#log.error(fields, 'ignoring invalid CNI network configuration')
      }
    }
    this.#files = files
  }

  async #paths(): Promise<string[]> {
    let names: string[]
    try {
      const entries = await readdir(this.#directory, { withFileTypes: true })
      names = entries.filter(entry => !entry.isDirectory()).map(entry => entry.name)
    } catch (error) {
      const why = `failed to read --network_cni_config_dir '${this.#directory}': ${messageOf(error)}`
      throw new UserError('not_found', why)
    }
    // Editors leave backups and temporary files with such names beside the real ones.
    return names
      .filter(name => !name.startsWith('.') && !name.endsWith('~'))
      .toSorted()
      .slice(0, MAX_FILES)
      .map(name => `${this.#directory}/${name}`)
  }
}

/** The sorted names of the networks in a directory. Broken files are logged by launches, not here. */
export async function listNetworks(directory: string): Promise<string[]> {
  const configs = new NetworkConfigs(directory, { error: () => {} })
  await configs.load()
  return configs.names.toSorted()
}

async function textOf(path: string): Promise<string> {
  let file: FileHandle | undefined
  try {
    file = await open(path, 'r')
    const { size } = await file.stat()
    if (size > MAX_BYTES) throw new Error(`the file is larger than ${MAX_BYTES} bytes`)
    return decodeText(await file.readFile())
  } finally {
    await file?.close()
  }
}
