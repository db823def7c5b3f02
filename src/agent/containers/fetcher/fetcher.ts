// The actor `fetcher`: fetches the URIs of a command into its sandbox before the command runs. A URI with `cache` is downloaded
// once, even for concurrent tasks, and stays in the cache until it is evicted.
//
//   <fetcher_cache_dir>/<token of the agents of this work directory>/
//   ├── c<n>    a cached file, shared by all tasks that request it
//   └── f<n>/   files of one fetch, removed at its end
//
// The directory is emptied at startup, since the previous agent's downloads may be incomplete.

import { chmodSync, rmSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { messageOf, UserError } from '../../../base/errors.ts'
import type { Logger } from '../../../base/log.ts'
import type { CommandURI } from '../../../messages/command.ts'
import type { Account } from '../../machine/accounts.ts'
import { makeDirectories } from '../../machine/disk/make-directories.ts'
import { LocalActor } from '../spec/local-actor.ts'
import type { WebClient } from '../transfer/client.ts'
import { CacheSpace } from './cache-space.ts'
import { download } from './download.ts'
import { type Place, place } from './placing.ts'
import { SandboxEntries } from './sandbox-entries.ts'
import { type Wanted, wantedOf } from './uri.ts'

export interface FetcherOptions {
  /** Directory for downloads and the cache. Only this agent uses it. */
  readonly directory: string
  readonly cacheBytes: number
  /** Size limit for one download, and for everything that one command extracts. */
  readonly limitBytes: number
  readonly stallMs: number
  readonly home: string | undefined
  readonly web: WebClient
  readonly log: Logger
}

export interface Fetch {
  readonly containerId: string
  readonly uris: readonly CommandURI[]
  readonly sandbox: string
  readonly account: Account | undefined
}

/** Maximum number of files that one command may extract. */
const MAX_ENTRIES = 1_000_000
/** Other accounts can pass through the directory, but cannot list it. */
const PASSAGE_MODE = 0o711

interface Cached {
  path: Promise<string>
  /**
   * Number of fetches that wait for the file or use it. The download is aborted when the last one
   * is cancelled.
   */
  users: number
  readonly stop: AbortController
  state: 'downloading' | 'cached' | 'too large'
}

export class Fetcher extends LocalActor {
  readonly #o: FetcherOptions
  readonly #space: CacheSpace
  /** Files that are being downloaded, and files in the cache. */
  readonly #cached = new Map<string, Cached>()
  #count = 0
  succeeded = 0
  failed = 0

  constructor(options: FetcherOptions) {
    super()
    this.#o = options
    this.#space = new CacheSpace(options.cacheBytes)
    const { directory } = options
    rmSync(directory, { recursive: true, force: true })
    makeDirectories(directory)
    chmodSync(directory, PASSAGE_MODE)
  }

  get cache(): Pick<CacheSpace, 'usedBytes' | 'totalBytes'> {
    return this.#space
  }

  /** Rejects with a `UserError` that names the URI that could not be fetched. */
  fetch(fetch: Fetch, stop: AbortSignal): Promise<void> {
    return this.request('fetch', () => this.#fetch(fetch, stop))
  }

  async #fetch({ containerId, uris, sandbox, account }: Fetch, stop: AbortSignal): Promise<void> {
    const { home, limitBytes, log } = this.#o
    const own = `${this.#o.directory}/f${this.#count++}`
    const limits = { entries: MAX_ENTRIES, bytes: limitBytes }
    try {
      const all = uris.map(uri => wantedOf(uri, { home }))
      await this.resume(mkdir(own, { mode: PASSAGE_MODE }))
      const entries = new SandboxEntries(limits)
      for (const wanted of all) {
        const where = { sandbox, account, entries, limits, stop }
        await this.#fetchOne(containerId, wanted, `${own}/file`, where)
      }
      this.succeeded++
    } catch (error) {
      this.failed++
      throw new UserError(
        'unavailable',
        `Failed to fetch all URIs for container '${containerId}': ${messageOf(error)}`,
        { cause: error },
      )
    } finally {
      await this.resume(rm(own, { recursive: true, force: true })).catch((error: unknown) => {
        log.warn({ path: own, error: messageOf(error) }, 'failed to remove fetched files')
      })
    }
  }

  /** Downloads one URI, to the cache or else to `scratch`, and puts it into the sandbox. */
  async #fetchOne(containerId: string, wanted: Wanted, scratch: string, where: Place) {
    const { account, stop } = where
    const step = <T>(verb: string, work: Promise<T>): Promise<T> =>
      this.resume(work, `container ${containerId}: ${verb} ${wanted.uri}`)
    const use = (file: string): Promise<void> =>
      step(wanted.packing ? 'extracting' : 'copying', place(wanted, file, where))
    if (!wanted.cached) {
      await step('fetching', this.#download(wanted, scratch, account, stop))
      await use(scratch)
      return this.resume(rm(scratch, { force: true }))
    }
    const key = JSON.stringify([account?.uid, wanted.source, wanted.checksum])
    const cached = this.#cached.get(key) ?? this.#begin(key, wanted, account)
    cached.users++
    this.#space.touch(key)
    const givenUp = new Promise<never>((_, reject) => {
      const giveUp = (): void => reject(new UserError('unavailable', 'The fetch was cancelled.'))
      if (stop.aborted) giveUp()
      else stop.addEventListener('abort', giveUp)
    })
    // `cancelled` may reject after the race is over, when nobody awaits it.
    givenUp.catch(() => {})
    try {
      await use(await step('fetching', Promise.race([cached.path, givenUp])))
    } finally {
      if (--cached.users === 0) this.#unused(key, cached)
    }
  }

  #unused(key: string, cached: Cached): void {
    if (cached.state === 'cached') return
    if (cached.state === 'too large') return void this.#remove(cached)
    cached.stop.abort()
    // The next task that requests this URI has to start a new download.
    if (this.#cached.get(key) === cached) this.#cached.delete(key)
  }

  #download(
    wanted: Wanted,
    file: string,
    account: Account | undefined,
    stop: AbortSignal,
  ): Promise<number> {
    const { limitBytes: bytes, stallMs, web } = this.#o
    return download(wanted, file, account, { bytes, stallMs, web }, stop)
  }

  #begin(key: string, wanted: Wanted, account: Account | undefined): Cached {
    const stop = new AbortController()
    const cached: Cached = { path: Promise.resolve(''), users: 0, stop, state: 'downloading' }
    cached.path = this.#keep(key, cached, wanted, account)
    this.#cached.set(key, cached)
    cached.path.catch(() => {
      if (this.#cached.get(key) === cached) this.#cached.delete(key)
    })
    return cached
  }

  async #keep(
    key: string,
    cached: Cached,
    wanted: Wanted,
    account: Account | undefined,
  ): Promise<string> {
    const { directory, log } = this.#o
    const path = `${directory}/c${this.#count++}`
    let bytes: number
    try {
      bytes = await this.resume(this.#download(wanted, path, account, cached.stop.signal))
    } catch (error) {
      await this.resume(rm(path, { force: true }))
      throw error
    }
    const isInUse = (other: string): boolean => (this.#cached.get(other)?.users ?? 0) > 0
    const gone = this.#space.admit(key, bytes, isInUse)
    cached.state = gone ? 'cached' : 'too large'
    for (const other of gone ?? []) {
      const old = this.#cached.get(other)
      this.#cached.delete(other)
      if (old) void this.#remove(old)
    }
    if (!gone) {
      // The fetches that wait for this file still get it. The next task downloads the URI again.
      log.info({ uri: wanted.uri, bytes }, 'the fetched file does not fit into the cache')
      this.#cached.delete(key)
    }
    return path
  }

  async #remove({ path }: Cached): Promise<void> {
    await rm(await path, { force: true }).catch(() => {})
  }
}
