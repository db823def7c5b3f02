// The heart of the upkeep: what to do next for an app, from nothing but its definition and its instances.

import type { App } from '../model/app.ts'
import { type Instance, isCurrent } from '../model/instance.ts'
import { type Capacity, capacity, upgradeCapacity } from './capacity.ts'
import { Census } from './instance-sets.ts'
import type { Change, Decision, Facts } from './decision.ts'
import { isHealthy, isServing, wasHealthy } from '../model/health.ts'
import { take, weakestFirst } from './kill-order.ts'
import { type Launches, waitsFor } from './waits.ts'

/** After this time, instances that have found no room are not expected soon. */
const NO_ROOM_MS = 60_000

const NOTHING: Decision = {
  start: 0,
  resume: [],
  kill: [],
  expunge: [],
  forget: [],
  isDone: true,
  waitsFor: '',
}

/**
 * The function keeps no state, so it may be called at any time, and a new leader goes on where the last one stopped. `instances` are all instances of
 * the app, of any version.
 */
export function decide(
  app: App,
  instances: Iterable<Instance>,
  change: Change,
  nowMs: number,
  facts: Facts = {},
): Decision {
  if (change === 'StartApplication') return NOTHING
  const census = new Census(app, instances, nowMs, facts)
  if (change === 'StopApplication') return remove(app, census, facts)
  killFailing(app, census, nowMs, facts)
  // A scaling finds old instances if an earlier upgrade was cancelled. It then finishes that upgrade.
  const isUpgrade = change !== null && (change === 'RestartApplication' || census.old.length > 0)
  const limits = isUpgrade ? upgradeCapacity(app) : capacity(app)
  if (isUpgrade) replaceOld(app, census, limits)
  else killSurplus(app, census, limits, facts)
  const present = census.current.length + (isUpgrade ? 0 : census.old.length)
  const launches = launch(app.instances - present, limits, census)
  const waits = waitsFor(app, census, launches, facts, change !== null)
  if (change === null) return decision(census, launches, waits === '', waits, facts)
  const isDone = isUpgrade ? isUpgraded(app, census) : isScaled(app, census, facts)
  return decision(census, launches, isDone, waits, facts)
}

function decision(
  { kill, expunge, forget, againAtMs }: Census,
  { start, resume }: Launches,
  isDone: boolean,
  waits: string,
  { heldUntilMs }: Facts,
): Decision {
  const isHeld = start + resume.length > 0 && heldUntilMs !== undefined
  const nextMs = isHeld ? Math.min(heldUntilMs, againAtMs) : againAtMs
  const decided = { start, resume, kill, expunge, forget, isDone, waitsFor: waits }
  return nextMs === Infinity ? decided : { ...decided, againAtMs: nextMs }
}

/** Instances that can be reached are killed, and the others when they are back. No volume outlives the app. */
function remove(app: App, census: Census, facts: Facts): Decision {
  const all = [...census.current, ...census.old].map(wiped)
  const isAway = ({ state }: Instance): boolean => state === 'TASK_UNREACHABLE'
  const unseen = [...all.filter(isAway), ...census.inactive, ...census.unseen.map(wiped)]
  for (const instance of unseen) census.giveUp(instance)
  census.current = []
  census.old = []
  census.awaited = []
  census.stop(
    all.filter(instance => !isAway(instance)),
    'removed',
  )
  census.forget.push(...census.resting)
  const nobody = { start: 0, resume: [] }
  const isDone = census.ending === 0
  return decision(census, nobody, isDone, waitsFor(app, census, nobody, facts, true), facts)
}

const wiped = (instance: Instance): Instance =>
  instance.localVolumes.length === 0 ? instance : { ...instance, wipe: true }

/**
 * Kills instances that have failed too many health checks.
 *
 * If many fail at once, mostly something else is to blame: a database, or a leader that is too busy to check. So at most a quarter of an app
 * may be missing at the same time, and at least one instance. An instance is missing until its replacement has passed the checks. An instance
 * that has never served is no loss, and is killed at once.
 *
 * Instances that find no room could be missing for ever. When they have waited for `NO_ROOM_MS`, only instances that have been placed count.
 */
function killFailing(app: App, census: Census, nowMs: number, facts: Facts): void {
  const { failing, current, old, ending } = census
  if (failing.length === 0) return
  const served = (instance: Instance): boolean => wasHealthy(census.definition(instance), instance)
  const serving = current.filter(served).length + old.filter(served).length
  const present = current.length + old.length
  const noRoomAtMs = (facts.seeksRoomSinceMs ?? Infinity) + NO_ROOM_MS
  if (nowMs < noRoomAtMs) census.wakeAt(noRoomAtMs)
  const size = nowMs < noRoomAtMs ? app.instances : Math.min(app.instances, present + ending)
  const missing = Math.max(size, present) - serving
  const share = Math.max(1, Math.floor(size / 4))
  const killed = take(failing, failing.length, share - missing, served)
  const cause = (instance: Instance): string =>
    instance.health[census.failedCheck(instance)!.index]!.lastFailureCause ?? 'no answer'
  census.stop(killed, 'unhealthy', instance => `failed its health check: ${cause(instance)}`)
}

function killSurplus(app: App, census: Census, { keep }: Capacity, { rank }: Facts): void {
  const all = [...census.current, ...census.old]
  const surplus = all.length - app.instances
  if (surplus <= 0) return
  const serves = (instance: Instance): boolean => isHealthy(census.definition(instance), instance)
  const weakest = weakestFirst(app, all, serves)
  const spare = all.filter(serves).length - keep
  census.stop(take(rank?.(app, weakest) ?? weakest, surplus, spare, serves), 'surplus')
}

/**
 * Kills instances of other versions, as long as enough others remain. Instances that do not run are no loss. An unhealthy old instance counts until a
 * new one takes its place: if the checks are wrong, an upgrade does not end everything at once.
 */
function replaceOld(app: App, census: Census, { keep }: Capacity): void {
  const serves = (instance: Instance): boolean =>
    isCurrent(app, instance)
      ? isServing(app, instance) && census.hasSettled(instance)
      : isHealthy(census.definition(instance), instance)
  const runs = ({ state }: Instance): boolean => state === 'TASK_RUNNING'
  const running = census.old.filter(runs)
  const idle = census.old.filter(instance => !runs(instance))
  const serving = census.current.filter(serves).length
  const surplus = census.current.length - app.instances
  const extra = surplus > 0 ? weakestFirst(app, census.current, serves).slice(0, surplus) : []
  const count = running.length + serving - extra.filter(serves).length - keep
  const replaced = count > 0 ? weakestFirst(app, running, serves).slice(0, count) : []
  for (const instance of census.inactive) if (!isCurrent(app, instance)) census.giveUp(instance)
  census.stop(extra, 'surplus')
  census.stop([...idle, ...replaced], 'old')
}

/** Starts the missing instances, as far as `cap` allows. Instances that have volumes come first. */
function launch(missing: number, { cap }: Capacity, census: Census): Launches {
  const count = Math.max(0, Math.min(missing, cap - census.total))
  const resume = census.resting.slice(0, count)
  return { start: count - resume.length, resume }
}

function isUpgraded(app: App, census: Census): boolean {
  const { current, old, ending } = census
  const isComplete = old.length === 0 && ending === 0 && current.length === app.instances
  return (
    isComplete && current.every(instance => hasPassed(app, instance) && census.hasSettled(instance))
  )
}

/** A scaling does not wait for the checks of instances that were started before it. */
function isScaled(app: App, census: Census, { sinceMs = 0 }: Facts): boolean {
  const all = [...census.current, ...census.old]
  const isComplete = census.ending === 0 && all.length === app.instances
  const isOk = (instance: Instance): boolean =>
    instance.stagedAtMs < sinceMs || hasPassed(census.definition(instance), instance)
  return isComplete && all.every(isOk)
}

/** One success is enough: a deployment would never end if thousands of instances had to pass their checks at the same moment. */
const hasPassed = (app: App, instance: Instance): boolean =>
  instance.isReady && wasHealthy(app, instance)
