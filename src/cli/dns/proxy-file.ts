// Keeps HAProxy's configuration up to date: follows Marathon, and writes the file and reloads HAProxy when something has changed.

import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { readFile, rename, writeFile } from 'node:fs/promises'
import { type ClientRequest, get } from 'node:http'
import { resolve as resolvePath } from 'node:path'
import { paced } from '../../actors/paced.ts'
import { systemClock } from '../../actors/system/system-clock.ts'
import { seconds } from '../../base/duration.ts'
import { messageOf } from '../../base/errors.ts'
import { parseInSteps } from '../../base/json-steps.ts'
import { type Logger, rateLimited } from '../../base/log.ts'
import type { Steps } from '../../base/steps.ts'
import { type App, readApps } from '../../discovery/haproxy/apps.ts'
import { type ProxyOptions, proxyText } from '../../discovery/haproxy/config.ts'
import { Trials } from '../../discovery/haproxy/trials.ts'
import { serverAt } from '../client/caller.ts'
import type { Caller } from '../client/authorization.ts'
import { httpRequest } from '../client/http.ts'

/**
 * The pause after a reload, and after a failed attempt to reach Marathon. If HAProxy is reloaded while the last reload is in progress, an old
 * process may keep serving beside the new one.
 */
const PAUSE_MS = seconds(1)
/**
 * The pause after a request to Marathon that changed nothing. It is short, because a kill often comes right after such an event, and the
 * killed instance serves on for only a moment.
 */
const SHORT_PAUSE_MS = 100
/** The short pause is at least this many times the request's duration, up to `PAUSE_MS`, so that quick requests take at most a fifth of the time. */
const PAUSE_FACTOR = 4
const REQUEST_TIMEOUT_MS = seconds(10)
const IDLE_TIMEOUT_MS = seconds(30)
const RELOAD_TIMEOUT_MS = seconds(30)
const WARN_INTERVAL_MS = seconds(30)

export interface ProxyFileOptions {
  readonly path: string
  /** Command that reloads HAProxy, run by /bin/sh. */
  readonly reload: string | undefined
  readonly proxy: ProxyOptions
  readonly caller: Caller
  readonly log: Logger
  /** Idle timeout of Marathon's event stream. After it the stream is reopened, and the apps are fetched again. */
  readonly silenceMs?: number
}

export class ProxyFile {
  readonly #o: ProxyFileOptions
  readonly #limitWarning = rateLimited(() => Date.now(), WARN_INTERVAL_MS)
  readonly #trials = new Trials()
  /** host:port of Marathon, once it is known. */
  #marathon: string | undefined
  #request: ClientRequest | undefined
  #isEnded = false
  #isBusy = false
  #isStale = false
  #isLoaded = true
  #problems = ''
  /** The configuration that HAProxy has loaded last. It records which app has which port. */
  #loadedText: string | undefined

  constructor(options: ProxyFileOptions) {
    this.#o = options
  }

  /** Follows the Marathon at this address from now on. A call with the same address does nothing. */
  follow(marathon: string): void {
    if (marathon === this.#marathon) return
    const isFirst = this.#marathon === undefined
    this.#marathon = marathon
    if (isFirst) void this.#listen()
    else this.#request?.destroy()
  }

  end(): void {
    this.#isEnded = true
    this.#request?.destroy()
  }

  /** Every event of Marathon may change the configuration. */
  async #listen(): Promise<void> {
    while (!this.#isEnded) {
      const { address, authorization } = await serverAt(this.#marathon!, this.#o.caller)
      const headers = { accept: 'text/event-stream', ...(authorization && { authorization }) }
      await new Promise<void>(resolve => {
        const sent = get(`http://${address}/v2/events`, { headers }, response => {
          response.on('data', () => this.#changed())
          response.on('error', () => {}).on('close', resolve)
        })
        // If Marathon's machine dies, the connection stays open and silent. So silence leads to a new connection, which costs little.
        sent.setTimeout(this.#o.silenceMs ?? IDLE_TIMEOUT_MS, () => sent.destroy())
        sent.on('error', () => resolve())
        this.#request = sent
      }).catch(() => {}) // An invalid address is reported by the update.
      await pause(PAUSE_MS)
      this.#changed()
    }
  }

  #changed(): void {
    this.#isStale = true
    if (!this.#isBusy) void this.#work()
  }

  async #work(): Promise<void> {
    this.#isBusy = true
    while (this.#isStale && !this.#isEnded) {
      this.#isStale = false
      const sinceMs = Date.now()
      let pauseMs = PAUSE_MS
      try {
        const hasChanged = await this.#update()
        const restMs = Math.max(SHORT_PAUSE_MS, PAUSE_FACTOR * (Date.now() - sinceMs))
        this.#isStale ||= this.#trials.isDue(Date.now())
        if (!hasChanged) pauseMs = Math.min(PAUSE_MS, restMs)
      } catch (error) {
        this.#isStale = true
        const { path, log } = this.#o
        this.#limitWarning(repeats =>
          log.warn(
            { path, reason: messageOf(error), ...repeats },
            'failed to update the HAProxy configuration',
          ),
        )
      }
      await pause(pauseMs)
    }
    this.#isBusy = false
  }

  /** Writes the file and reloads HAProxy if needed. Resolves to whether HAProxy got a new configuration. */
  async #update(): Promise<boolean> {
    const { path, reload, proxy, caller, log } = this.#o
    const { address, authorization } = await serverAt(this.#marathon!, caller)
    const { status, text: answer } = await httpRequest(
      `http://${address}/v2/apps?embed=apps.tasks`,
      {
        headers: { ...(authorization && { authorization }) },
        signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
      },
    )
    if (status !== 200) throw new Error(`Marathon at ${address} returned HTTP ${status}`)
    const apps = this.#trials.choose(await paced(systemClock, appsIn(answer)), Date.now())
    const before = await readFile(path, 'utf8').catch(() => undefined)
    this.#loadedText ??= before
    const { text, problems } = await paced(systemClock, proxyText(apps, proxy, this.#loadedText))
    const refused = this.#trials.refused.map(id => `${id}: HAProxy rejects its labels or ports`)
    const problemText = [...problems, ...refused].join('; ')
    if (problemText !== '' && problemText !== this.#problems)
      log.warn({ problems: problemText }, 'some apps are not served by HAProxy')
    this.#problems = problemText
    if (before !== text) {
      await writeFile(`${path}.new`, text)
      await rename(`${path}.new`, path)
      this.#isLoaded = false
    }
    const needsReload = !this.#isLoaded
    try {
      if (needsReload && reload !== undefined) await run(reload)
    } catch (error) {
      this.#trials.failed(Date.now())
      throw error
    }
    this.#trials.loaded()
    this.#loadedText = text
    if (!needsReload) return false
    this.#isLoaded = true
    log.info({ path }, 'updated the HAProxy configuration')
    return true
  }
}

const CHROOT = '/var/lib/haproxy'
const NOBODY = 65_534

/**
 * The lines of `global` by which HAProxy gives up root. An HAProxy that is started without root
 * fails on them, so a file of an ordinary user outside of /etc gets none.
 */
export async function defaultAccount(path: string): Promise<readonly string[]> {
  if (process.getuid?.() !== 0 && !resolvePath(path).startsWith('/etc/')) return []
  try {
    await run('test "$(id -gn haproxy)" = haproxy')
    return ['user haproxy', 'group haproxy', ...(existsSync(CHROOT) ? [`chroot ${CHROOT}`] : [])]
  } catch {
    return [`uid ${NOBODY}`, `gid ${NOBODY}`]
  }
}

/** Nesting depth of the instances in Marathon's response: they are in `apps[].tasks`. */
const INSTANCES_DEPTH = 4

function* appsIn(answer: string): Steps<readonly App[]> {
  const json = yield* parseInSteps(Buffer.from(answer), INSTANCES_DEPTH)
  return yield* readApps(json)
}

const pause = (ms: number): Promise<void> => new Promise(resolve => setTimeout(resolve, ms))

function run(command: string): Promise<void> {
  return new Promise((resolve, reject) => {
    execFile('/bin/sh', ['-c', command], { timeout: RELOAD_TIMEOUT_MS }, (error, _, stderr) => {
      if (error) reject(new Error(`'--reload' failed: ${stderr.trim() || error.message}`))
      else resolve()
    })
  })
}
