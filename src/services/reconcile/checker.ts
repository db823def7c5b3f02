// Checks that the leader runs: readiness checks, and health checks that an agent cannot run.

import type { Timer } from '../../actors/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { addressToCheck } from '../placement/checks.ts'
import { agentChecks, type App, type HealthCheck, type ReadinessCheck } from '../model/app.ts'
import type { Instance } from '../model/instance.ts'
import { applyCheckResult, type Result } from '../model/health.ts'
import type { CheckResponse, ServiceContext } from '../state/context.ts'
import { applyCheck } from './updates.ts'

/** A probe of a port. `page` is absent for a plain TCP check. */
export interface Probe {
  readonly host: string
  readonly port: number
  readonly page?: { readonly scheme: 'http' | 'https'; readonly path: string }
  readonly keepsBody?: boolean
}

/**
 * Resolves to the HTTP response, or to status 200 if a TCP check has connected. Rejects if there is
 * no response before `signal` is aborted. The body is read only if `keepsBody`.
 */
export type SendProbe = (probe: Probe, signal: AbortSignal) => Promise<CheckResponse>

/** The network and the timers of the actor. */
export interface CheckerHost {
  readonly ask: SendProbe
  delay(ms: number, run: () => unknown): Timer
  resume<T>(promise: Promise<T>): Promise<T>
}

const READY = -1

export class Checker {
  readonly #s: ServiceContext
  readonly #host: CheckerHost
  /** Instance and index of each active check. */
  readonly #active = new Set<string>()

  constructor(s: ServiceContext, host: CheckerHost) {
    this.#s = s
    this.#host = host
  }

  /** Starts the checks of a running instance, unless they are active already. */
  watch(instance: Instance): void {
    const app = this.#s.state.definitionOf(instance)
    if (!app || instance.state !== 'TASK_RUNNING') return
    const byAgent = agentChecks(app)
    for (const [index, { protocol }] of app.healthChecks.entries())
      if (!byAgent.includes(index) && protocol !== 'COMMAND') this.#start(instance.id, index)
    if (!instance.isReady && app.readinessChecks.length > 0) this.#start(instance.id, READY)
  }

  #start(id: string, index: number): void {
    const key = `${id} ${index}`
    if (this.#active.has(key)) return
    this.#active.add(key)
    void this.#check(id, index).then(intervalMs => {
      if (intervalMs === undefined) this.#active.delete(key)
      else this.#schedule(key, id, index, intervalMs)
    })
  }

  #schedule(key: string, id: string, index: number, ms: number): void {
    this.#host.delay(ms, () => {
      this.#active.delete(key)
      this.#start(id, index)
    })
  }

  /** Resolves to the pause before the next check; undefined when there is none. */
  async #check(id: string, index: number): Promise<number | undefined> {
    const found = this.#find(id)
    if (!found || found.instance.state !== 'TASK_RUNNING') {
      this.#s.responses.delete(id)
      return undefined
    }
    const { app, instance } = found
    if (index === READY) {
      const [check] = app.readinessChecks
      if (!check || instance.isReady) return undefined
      const result = await this.#result(readiness(app, instance, check), check.timeoutSeconds)
      const isReady = check.httpStatusCodesForReady.includes(result.reply?.status ?? 0)
      if (check.preserveLastResponse && result.reply && !isReady)
        this.#s.responses.set(id, result.reply)
      else this.#s.responses.delete(id)
      if (isReady) this.#apply(instance, (_, now) => ({ ...now, isReady: true }))
      return isReady ? undefined : check.intervalSeconds * 1000
    }
    const check = app.healthChecks[index]
    if (!check || agentChecks(app).includes(index)) return undefined
    const place = addressToCheck(app, check, instance)
    const probe = place && { ...place, ...pageOf(check) }
    const { reply, cause } = await this.#result(probe, check.timeoutSeconds)
    const status = reply?.status
    const isIgnored = check.ignoreHttp1xx === true && status !== undefined && status < 200
    if (!isIgnored) {
      const result = resultOf(status, cause)
      this.#apply(instance, (of, now) => applyCheckResult(of, now, index, result, this.#s.now()))
    }
    return check.intervalSeconds * 1000
  }

  #find(id: string): { readonly instance: Instance; readonly app: App } | undefined {
    const instance = this.#s.state.instances.get(id)
    const app = instance && this.#s.state.definitionOf(instance)
    return app && { instance, app }
  }

  /** Applies a result, unless the task that was checked has ended meanwhile. */
  #apply({ id, taskId }: Instance, change: (app: App, instance: Instance) => Instance): void {
    const found = this.#find(id)
    if (found?.instance.taskId !== taskId || found.instance.goal === 'rest') return
    applyCheck(this.#s, found.instance, change(found.app, found.instance))
    void this.#s.commit()
  }

  async #result(
    probe: Probe | undefined,
    timeoutSeconds: number,
  ): Promise<{ readonly reply?: CheckResponse; readonly cause?: string }> {
    if (!probe) return { cause: 'the instance has no such port' }
    const stop = new AbortController()
    const timer = this.#host.delay(timeoutSeconds * 1000, () => stop.abort())
    try {
      return { reply: await this.#host.resume(this.#host.ask(probe, stop.signal)) }
    } catch (error) {
      const cause = stop.signal.aborted
        ? `no response within ${timeoutSeconds} s`
        : messageOf(error)
      return { cause }
    } finally {
      timer.cancel()
    }
  }
}

const pathOf = (path = '/'): string => (path.startsWith('/') ? path : `/${path}`)

function pageOf({ protocol, path }: HealthCheck): Pick<Probe, 'page'> {
  if (protocol.includes('TCP')) return {}
  return { page: { scheme: protocol.includes('HTTPS') ? 'https' : 'http', path: pathOf(path) } }
}

function resultOf(status: number | undefined, cause: string | undefined): Result {
  if (status !== undefined && status >= 200 && status < 400) return { alive: true }
  return { alive: false, cause: cause ?? `status ${status}` }
}

function readiness(
  app: App,
  instance: Instance,
  { protocol, path, portName, preserveLastResponse: keepsBody }: ReadinessCheck,
): Probe | undefined {
  const place = addressToCheck(app, { portName }, instance)
  const scheme = protocol === 'HTTPS' ? 'https' : 'http'
  return place && { ...place, page: { scheme, path: pathOf(path) }, keepsBody }
}
