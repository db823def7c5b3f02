// The files and namespaces that the agent keeps for each container with networks.
//
//   <runtime_dir or work_dir>/isolators/network/cni/<container id>/
//   ├── record              the owner, and the plugins' input; written before any plugin runs
//   ├── ns, uts             the container's namespaces, each kept alive by a mount on its file
//   └── hosts, hostname, resolv.conf
//
// A mounted namespace needs no process, so it survives an agent restart.

import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import * as v from 'valibot'
import { UserError } from '../../../base/errors.ts'
import { NetworkInfo } from '../../../messages/container.ts'
import { NetworkConfig } from './config.ts'
import type { Plugins } from './plugins.ts'
import { PluginResult } from './result.ts'
import { Dns } from '../spec/dns.ts'
import { signalTo } from '../../machine/processes/signal-to.ts'

const SHELL = '/bin/sh'
const NAMESPACES = ['ns', 'uts'] as const
const RETRY_MS = 10
const KILL_TIMEOUT_MS = 5_000

const NetworkRecord = v.object({
  /** Token of the agents that made the network. */
  owner: v.string(),
  hostname: v.string(),
  attachments: v.array(
    v.object({
      ifName: v.string(),
      info: NetworkInfo,
      config: NetworkConfig,
      /** The last plugin's result; absent until the container is attached. */
      result: v.optional(PluginResult),
      /** Name servers for a network whose plugins name none. */
      dns: v.optional(Dns),
    }),
  ),
})
export type NetworkRecord = v.InferOutput<typeof NetworkRecord>
export type Attachment = NetworkRecord['attachments'][number]

export interface NetworkStoreOptions {
  readonly root: string
  readonly plugins: Plugins
  readonly unshare: string
  readonly umount: string
}

export class NetworkStore {
  readonly #o: NetworkStoreOptions

  constructor(options: NetworkStoreOptions) {
    this.#o = options
  }

  path(id: string, name: 'record' | 'ns' | 'uts' | 'hosts' | 'hostname' | 'resolv.conf'): string {
    return `${this.#o.root}/${id}/${name}`
  }

  /** Ids of the containers that have a directory here. */
  list(): string[] {
    return this.#entries().filter(name => !name.startsWith('.'))
  }

  #entries(): string[] {
    return existsSync(this.#o.root) ? readdirSync(this.#o.root) : []
  }

  has(id: string): boolean {
    return existsSync(`${this.#o.root}/${id}`)
  }

  /** Undefined if the record is missing or damaged. */
  read(id: string): NetworkRecord | undefined {
    try {
      return v.parse(NetworkRecord, JSON.parse(readFileSync(this.path(id, 'record'), 'utf8')))
    } catch {
      return undefined
    }
  }

  /** Writes atomically and syncs to disk: other agents with this runtime directory never see a record without its owner. */
  async write(id: string, record: NetworkRecord): Promise<void> {
    const { root } = this.#o
    const text = JSON.stringify(record)
    const options = { flush: true, mode: 0o600 }
    if (this.has(id)) {
      const path = this.path(id, 'record')
      await writeFile(`${path}.new`, text, options)
      return rename(`${path}.new`, path)
    }
    const unfinished = `${root}/.${record.owner}.${id}`
    await mkdir(unfinished, { recursive: true })
    await writeFile(`${unfinished}/record`, text, options)
    await rename(unfinished, `${root}/${id}`)
  }

  /** Removes records that an agent was writing when it died. */
  async sweep(owner: string): Promise<void> {
    for (const name of this.#entries()) {
      if (name.startsWith(`.${owner}.`)) await rm(`${this.#o.root}/${name}`, { recursive: true })
    }
  }

  async writeFile(id: string, name: 'hosts' | 'hostname' | 'resolv.conf', text: string) {
    await writeFile(this.path(id, name), text)
  }

  /** Creates a network namespace without interfaces, and one for the hostname. Rejects with a `UserError` if that fails. */
  async createNamespaces(id: string, hostname: string, stop?: AbortSignal): Promise<void> {
    for (const name of NAMESPACES) await writeFile(this.path(id, name), '')
    const { ok, stderr } = await this.#o.plugins.run({
      argv: [
        this.#o.unshare,
        `--net=${this.path(id, 'ns')}`,
        `--uts=${this.path(id, 'uts')}`,
        '--',
        SHELL,
        '-c',
        'echo "$1" >/proc/sys/kernel/hostname',
        'sh',
        hostname,
      ],
      stop,
    })
    if (!ok) throw new UserError('internal', `failed to create a network namespace: ${stderr}`)
  }

  /** Path of the container's network namespace. Undefined if the namespace is gone, for example after a reboot. */
  async namespace(id: string): Promise<string | undefined> {
    const path = this.path(id, 'ns')
    return (await isNamespace(path)) ? path : undefined
  }

  /** Unmounts the namespaces and removes the files; with `keepsRecord` all but the record. */
  async remove(id: string, keepsRecord: boolean): Promise<void> {
    for (const name of NAMESPACES) {
      const path = this.path(id, name)
      if (!(await isNamespace(path))) continue
      // A lazy unmount also succeeds while a process has the file open.
      const { ok, stderr } = await this.#o.plugins.run({ argv: [this.#o.umount, '-l', path] })
      if (!ok) throw new UserError('internal', `failed to unmount '${path}': ${stderr}`)
    }
    // The file may still be a mount point in the mount namespace of some container. Removing the file detaches that mount.
    if (!keepsRecord) return rm(`${this.#o.root}/${id}`, { recursive: true, force: true })
    for (const name of [...NAMESPACES, 'hosts', 'hostname', 'resolv.conf'] as const) {
      await rm(this.path(id, name), { force: true })
    }
  }

  /** Kills plugins that a dead agent had started for these containers, so that they do not run while their work is undone. */
  async killPlugins(ids: ReadonlySet<string>): Promise<void> {
    for (let waitedMs = 0; waitedMs < KILL_TIMEOUT_MS; waitedMs += RETRY_MS) {
      const pids = await pluginsOf(ids)
      if (pids.length === 0) return
      for (const pid of pids) signalTo(pid, 'SIGKILL')
      await new Promise(resolve => setTimeout(resolve, RETRY_MS))
    }
  }
}

/** Whether a namespace is mounted on the file: all namespaces are on one device, which holds nothing else. */
async function isNamespace(path: string): Promise<boolean> {
  try {
    return (await stat(path)).dev === (await stat('/proc/self/ns/net')).dev
  } catch {
    return false
  }
}

/** Finds plugins, and the programs that they started, by the container's id in their environment. */
async function pluginsOf(ids: ReadonlySet<string>): Promise<number[]> {
  const found: number[] = []
  for (const name of await readdir('/proc')) {
    if (!/^\d+$/.test(name)) continue
    const environment = await readFile(`/proc/${name}/environ`, 'latin1').catch(() => '')
    const id = /(?:^|\0)CNI_CONTAINERID=([^\0]*)/.exec(environment)?.[1]
    if (id !== undefined && ids.has(id)) found.push(Number(name))
  }
  return found
}
