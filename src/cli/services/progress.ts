// Waits until a deployment has ended, and tells what it waits for.

import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import { flag } from '../../base/flags.ts'
import type { Server } from '../client/caller.ts'
import { marathonOf } from '../client/scheduler.ts'
import { show } from '../shell/output.ts'
import { clean } from '../shell/table.ts'
import { type App, appsAt, type Begun, read } from './api.ts'
import { type Asker, following } from './following.ts'

const PAUSE_MS = 300
/** Extra wait after a deployment. A broken program usually exits at once, but without a health check it counts as ready as soon as it runs. */
const SETTLE_MS = 2_000

export const waitFlags = {
  wait: flag.boolean({ help: 'Wait until all instances are as they should be.', default: true }),
  timeout: flag.duration({
    help: 'Stop waiting after this time. The deployment goes on.',
    example: '10mins',
  }),
  force: flag.boolean({
    help: 'Take the place of another deployment that changes the same services.',
    default: false,
  }),
}

export interface Waiting {
  readonly wait: boolean
  readonly timeout?: number | undefined
  readonly json: boolean
}

const Deployments = v.array(
  v.object({
    id: v.string(),
    affectedApps: v.array(v.string()),
    currentStep: v.number(),
    totalSteps: v.number(),
    currentActions: v.array(
      v.object({ action: v.string(), app: v.string(), waitsFor: v.optional(v.string(), '') }),
    ),
  }),
)

export const forced = (path: string, { force }: { readonly force: boolean }): string =>
  force ? `${path}${path.includes('?') ? '&' : '?'}force=true` : path

/** Resolves to the exit status: 1 if the services did not reach their target state. `ids`: the services that the deployment changes. */
export async function follow(
  server: Server,
  begun: Begun,
  ids: readonly string[],
  given: Waiting & Parameters<typeof marathonOf>[0],
): Promise<number> {
  const { wait, timeout: limitMs = Number.POSITIVE_INFINITY, json } = given
  const { deploymentId: id, version } = begun
  for (const { path, message } of begun.warnings)
    process.stderr.write(`note: ${clean(`${path} ${message}`)}\n`)
  if (!wait) {
    show(
      json,
      { deployment_id: id, version, state: 'running' },
      () => `Deployment ${id} goes on.\n`,
    )
    return 0
  }
  const ask = following(server, () => marathonOf(given))
  await ended(ask, begun, Date.now() + limitMs, json)
  const changed = async () => (await ask(appsAt)).filter(app => ids.includes(app.id))
  let apps = await changed()
  if (apps.some(({ instances, healthChecks }) => instances > 0 && healthChecks.length === 0)) {
    await new Promise(resolve => setTimeout(resolve, SETTLE_MS))
    apps = await changed()
  }
  const failures = apps.flatMap(app => failureOf(app, version) ?? [])
  const state = failures.length === 0 ? 'done' : 'failed'
  show(json, { deployment_id: id, version, state, failures }, () =>
    failures.length === 0 ? 'Done.\n' : '',
  )
  if (!json) for (const failure of failures) process.stderr.write(`${clean(failure)}\n`)
  return failures.length === 0 ? 0 : 1
}

/** Waits for the end of the deployment, also under a new leader. It prints each line once, because failing instances repeat their states. */
async function ended(
  ask: Asker,
  { deploymentId: id, version }: Begun,
  endMs: number,
  json: boolean,
): Promise<void> {
  const told = new Set<string>()
  for (;;) {
    const lines = await ask(server => look(server, id, version)).catch(
      (error: unknown): readonly string[] => {
        if (error instanceof UserError && error.code !== 'unauthenticated') return [error.message]
        throw error
      },
    )
    if (!lines) return
    const news = lines.filter(line => !told.has(line))
    for (const line of news) told.add(line)
    if (json && news.length > 0) {
      show(true, { deployment_id: id, state: 'running', waits_for: news }, () => '')
    } else for (const line of news) process.stderr.write(`${clean(line)}\n`)
    if (Date.now() > endMs) {
      throw new UserError('timeout', `Deployment ${id} has not ended yet. It goes on.`, {
        hint: "'mesos service list' shows what services wait for.",
      })
    }
    await new Promise(resolve => setTimeout(resolve, PAUSE_MS))
  }
}

/** Reasons for which the deployment waits, and for which instances have failed in it; undefined if it has ended. */
async function look(
  server: Server,
  id: string,
  version: string,
): Promise<readonly string[] | undefined> {
  const found = (await read(server, '/v2/deployments', Deployments)).find(each => each.id === id)
  if (!found) return undefined
  const { currentStep, totalSteps, currentActions } = found
  const step = totalSteps > 1 ? `[${currentStep}/${totalSteps}] ` : ''
  const waiting = currentActions.filter(({ waitsFor }) => waitsFor !== '')
  const hasFailed = waiting.some(({ waitsFor }) => waitsFor.includes('failed'))
  const apps = hasFailed ? await appsAt(server) : []
  return [
    ...waiting.map(({ app, waitsFor }) => `${step}${app}: ${waitsFor}`),
    ...apps
      .filter(app => waiting.some(action => action.app === app.id))
      .flatMap(app =>
        lastFailure(app, version) === '' ? [] : [`${app.id}:${lastFailure(app, version)}`],
      ),
  ]
}

/** A sentence about the app's last failure, with a space before it. Empty if no instance has failed since `version`. */
function lastFailure({ lastTaskFailure: last }: App, version: string): string {
  if (!last || last.timestamp < version) return ''
  return ` An instance on ${last.host} ended: ${last.message || last.state}`
}

/** Why a service did not reach its target state; undefined if it did. */
function failureOf(app: App, version: string): string | undefined {
  const { id, instances, tasksRunning } = app
  const isPast = app.version !== version
  if (!isPast && tasksRunning >= instances) return undefined
  const reason = lastFailure(app, version)
  return isPast
    ? `${id} was changed again meanwhile, or went back to what it was.${reason}`
    : `${id} has ${tasksRunning} of ${instances} instances.${reason}`
}
