// The framework of mesos-execute: launches one task or one group, reports its states, and ends with it.

import type { Timer } from '../../actors/clock.ts'
import { formatDuration, seconds } from '../../base/duration.ts'
import { Scheduler, type SchedulerOptions } from '../../framework/scheduler.ts'
import type { FrameworkID } from '../../messages/ids.ts'
import type { Offer } from '../../messages/offer.ts'
import type { ExecutorInfo } from '../../messages/task.ts'
import { isTerminal, type TaskStatus } from '../../messages/status.ts'
import { formatResources } from '../../resources/format.ts'
import { Resources } from '../../resources/resources.ts'
import type { Workload } from './flags.ts'
import { statusText } from './text.ts'

type ResourceRequest = Pick<ExecutorInfo, 'resources'>

/** Receives the events of the task or group. */
export interface Watcher {
  /** A line that Mesos' own mesos-execute prints too. */
  line(text: string): void
  /** Any other message for the user. */
  notice(text: string): void
  launched(frameworkId: string, agentId: string): void
  /** The master's explanation of why the framework gets no offer, if it has one. Never rejects. */
  whyNoOffer(frameworkId: string): Promise<string | undefined>
  /** Called after the last task's end. The framework ends when the promise resolves, and with it the access to the output. */
  ended(): Promise<void>
}

/** Time without a suitable offer before the reason is printed. */
const EXPLAIN_DELAY_MS = seconds(5)
/** Interval for checking whether that reason has changed. */
const EXPLAIN_INTERVAL_MS = seconds(10)
/** Time for a killed task to end, in addition to its own grace period. After that the framework stops waiting. */
const KILL_TIMEOUT_MS = seconds(10)
/** Filter for declined offers: an agent whose offer is too small need not be offered again immediately. Other agents are not affected. */
const DECLINE = { refuse_seconds: 5 }
/** Interval for reconciling unreachable tasks: no status update is sent when an agent returns without the task. */
const RECONCILE_INTERVAL_MS = seconds(10)

const STATE_UNKNOWN =
  "The task's state is unknown; if it is still running, the master kills it when its agent reconnects."

export class ExecuteScheduler extends Scheduler {
  readonly #workload: Workload
  readonly #watcher: Watcher
  readonly #killAfterMs: number | undefined
  readonly #needs: Resources
  #largest = Resources.empty
  #explainTimer: Timer | undefined
  /** The latest status of each task. Empty before the launch. */
  readonly #launched = new Map<string, TaskStatus>()
  #killing = false
  #interrupted = false
  /** The last explanation that the user got for the lack of a suitable offer. */
  #lastExplanation = ''
  #isReconciling = false

  constructor(
    options: SchedulerOptions,
    workload: Workload,
    watcher: Watcher,
    killAfterMs?: number,
  ) {
    super(options)
    this.#workload = workload
    this.#watcher = watcher
    this.#killAfterMs = killAfterMs
    this.#needs = Resources.sum(
      [...workload.tasks, ...(workload.executor ? [workload.executor] : [])].map(one =>
        Resources.of(one.resources),
      ),
    )
  }

  /** Whether all tasks ended with TASK_FINISHED. */
  get succeeded(): boolean {
    const all = [...this.#launched.values()]
    return all.length > 0 && all.every(({ state }) => state === 'TASK_FINISHED')
  }

  /** The status of the task that failed first; undefined if none did. Empty if nothing was launched. */
  get firstFailure(): Partial<TaskStatus> | undefined {
    if (this.succeeded) return undefined
    const failed = [...this.#launched.values()].filter(({ state }) => state !== 'TASK_FINISHED')
    return failed.toSorted((a, b) => (a.timestamp ?? 0) - (b.timestamp ?? 0))[0] ?? {}
  }

  protected override subscribed(id: FrameworkID): void {
    this.#watcher.line(`Subscribed with ID ${id.value}`)
    const running = [...this.#launched.values()].filter(({ state }) => !isTerminal(state))
    // A task may have ended while there was no master, or its launch may never have arrived. So the framework reconciles.
    if (running.length > 0) this.#reconcileTasks(running)
    else if (this.#launched.size === 0)
      this.#explainTimer ??= this.delay(EXPLAIN_DELAY_MS, () => this.#explain())
  }

  #reconcileTasks(about: readonly TaskStatus[]): void {
    this.reconcile(
      about.map(({ task_id, agent_id }) => ({ task_id, ...(agent_id && { agent_id }) })),
    )
  }

  /** Repeats the reconciliation while there are unreachable tasks. */
  #reconcileLater(): void {
    if (this.#isReconciling) return
    this.#isReconciling = true
    this.delay(RECONCILE_INTERVAL_MS, () => {
      this.#isReconciling = false
      const unreachable = [...this.#launched.values()].filter(
        ({ state }) => state === 'TASK_UNREACHABLE',
      )
      if (unreachable.length === 0) return
      if (this.isSubscribed) this.#reconcileTasks(unreachable)
      this.#reconcileLater()
    })
  }

  protected override disconnected(): void {
    this.#watcher.notice('Lost the connection to the master; reconnecting.')
  }

  protected override offers(offers: readonly Offer[]): void {
    for (const offer of offers) {
      if (this.#launched.size > 0 || !this.#tryLaunch(offer)) this.decline(offer, DECLINE)
    }
    if (this.#launched.size > 0) this.suppress()
  }

  #tryLaunch(offer: Offer): boolean {
    const offered = Resources.of(offer.resources)
    const resources = takeResources(offered, this.#needs, offer)
    if (!resources) {
      if (offered.get('cpus') >= this.#largest.get('cpus')) this.#largest = offered.unallocate()
      return false
    }
    const { agent_id } = offer
    this.#explainTimer?.cancel()
    this.#launch(offer, resources)
    const { executor, tasks } = this.#workload
    for (const { task_id } of tasks) {
      this.#launched.set(task_id.value, { task_id, agent_id, state: 'TASK_STAGING' })
    }
    const names = tasks.map(({ name }) => `'${name}'`).join(', ')
    const what = executor ? `task group with tasks [ ${names} ]` : `task ${names}`
    this.#watcher.line(`Submitted ${what} to agent '${agent_id.value}'`)
    this.#watcher.launched(this.frameworkId?.value ?? '', agent_id.value)
    return true
  }

  /** `resources` is the part of the offer for all tasks and their executor. */
  #launch(offer: Offer, resources: Resources): void {
    const { agent_id } = offer
    const { executor, tasks } = this.#workload
    let left = resources
    const share = (requested: ResourceRequest): ExecutorInfo['resources'] => {
      const one = takeResources(left, Resources.of(requested.resources), offer) ?? left
      left = left.subtract(one)
      return [...one.list()]
    }
    if (!executor) {
      return this.launch(offer, [{ ...tasks[0]!, agent_id, resources: resources.list() }])
    }
    const shared = tasks.map(task => ({ ...task, agent_id, resources: share(task) }))
    const framework_id = this.frameworkId!
    this.accept(offer, [
      {
        type: 'LAUNCH_GROUP',
        launch_group: {
          executor: { ...executor, framework_id, resources: share(executor) },
          task_group: { tasks: shared },
        },
      },
    ])
  }

  /** Tells the user why there is no offer that fits, and again whenever the reason changes. */
  async #explain(): Promise<void> {
    const why = await this.resume(this.#watcher.whyNoOffer(this.frameworkId?.value ?? ''))
    if (this.#launched.size > 0 || this.ended) return
    const seen = this.#largest.isEmpty
      ? 'No offer has been received yet'
      : `The largest offer so far: ${formatResources(this.#largest)}`
    const text = `Waiting for an offer with ${formatResources(this.#needs)}. ${seen}.${why === undefined ? '' : `\n${why}`}`
    // Agent counts change all the time, so a change in them alone is not reported.
    const summary = text.replaceAll(/\d+ agents?/g, '')
    if (summary !== this.#lastExplanation && this.isSubscribed) this.#watcher.notice(text)
    this.#lastExplanation = summary
    this.#explainTimer = this.delay(EXPLAIN_INTERVAL_MS, () => this.#explain())
  }

  protected override async update(status: TaskStatus): Promise<void> {
    const { state, task_id } = status
    // A status is repeated if its acknowledgement was lost. Statuses after a task's end are ignored.
    const before = this.#launched.get(task_id.value)
    if (!before || isTerminal(before.state)) return
    // A reconciliation update has no uuid. It is reported only if the state has changed.
    const isKnown = status.uuid === undefined ? before.state === state : before.uuid === status.uuid
    if (isKnown) return
    if (status.reason === 'REASON_INVALID_OFFERS' && !this.#killing) return this.#launchAgain()
    const first = before.state !== 'TASK_RUNNING' && state === 'TASK_RUNNING'
    this.#launched.set(task_id.value, status)
    const isOver = [...this.#launched.values()].every(each => isTerminal(each.state))
    if (isOver) await this.resume(this.#watcher.ended())
    const name = this.#workload.displayName ?? task_id.value
    for (const line of statusText(status, name)) this.#watcher.line(line)
    if (first && this.#killAfterMs !== undefined) {
      this.delay(this.#killAfterMs, () => {
        this.#killing = true
        if (!this.#exitIfUnreachable())
          this.#kill(this.#active.filter(each => each.task_id.value === task_id.value))
      })
    }
    if (state === 'TASK_UNREACHABLE') this.#reconcileLater()
    if (!isOver) return void (this.#killing && this.#exitIfUnreachable())
    this.acknowledge(status)
    this.teardown()
  }

  /**
   * The master rescinded the offer before the launch arrived, which happens when an agent or this framework reconnects. No agent has heard of
   * the tasks, so their ids may be used again.
   */
  #launchAgain(): void {
    this.#launched.clear()
    this.#watcher.notice('The offer was rescinded; waiting for another one.')
    this.revive()
    this.#explainTimer = this.delay(EXPLAIN_DELAY_MS, () => this.#explain())
  }

  protected override error(message: string): void {
    this.#watcher.notice(`Received an ERROR event: ${message}`)
  }

  /** Ctrl-C kills all tasks. The framework ends when they have ended, or when it is clear that no terminal status will come. */
  override interrupted(): void {
    if (this.#launched.size === 0 || !this.isSubscribed || this.#interrupted) return this.teardown()
    this.#interrupted = true
    this.#killing = true
    if (this.#exitIfUnreachable()) return
    this.#watcher.notice('Killing the task; press Ctrl-C again to exit immediately.')
    this.#kill(this.#active)
  }

  get #active(): readonly TaskStatus[] {
    return [...this.#launched.values()].filter(({ state }) => !isTerminal(state))
  }

  /** Kills these tasks. Their ends may never be reported, for example because the agent is gone. */
  #kill(tasks: readonly TaskStatus[]): void {
    for (const { task_id, agent_id } of tasks) this.kill(task_id, agent_id)
    const longest = this.#workload.tasks.map(
      ({ kill_policy: { grace_period: grace, shutdown_delay: delay } = {} }) =>
        (grace?.nanoseconds ?? 0) + (delay?.nanoseconds ?? 0),
    )
    const limitMs = KILL_TIMEOUT_MS + Math.max(...longest) / 1e6
    this.delay(limitMs, () => {
      const open = new Set(this.#active.map(({ task_id }) => task_id.value))
      if (!tasks.some(({ task_id }) => open.has(task_id.value))) return
      const limit = formatDuration(limitMs)
      this.#watcher.notice(`No terminal status update arrived within ${limit}. ${STATE_UNKNOWN}`)
      this.teardown()
    })
  }

  /** Ends the framework if only unreachable tasks are left to be killed. */
  #exitIfUnreachable(): boolean {
    const open = this.#active
    if (open.some(({ state }) => state !== 'TASK_UNREACHABLE')) return false
    this.#watcher.notice(`The agent ${open[0]?.agent_id?.value} is unreachable. ${STATE_UNKNOWN}`)
    this.teardown()
    return true
  }
}

/** Takes the requested resources from an offer: exactly these, or else the same amounts of any reservation. Undefined if the offer is too small. */
function takeResources(from: Resources, requested: Resources, offer: Offer): Resources | undefined {
  const role = offer.allocation_info?.role
  const exactly = role === undefined ? requested : requested.allocate(role)
  return from.contains(exactly) ? exactly : from.find(amountsOf(requested))
}

/** Amounts of scalar resources by name, for `Resources.find`. */
function amountsOf(resources: Resources): Record<string, number> {
  const amounts: Record<string, number> = {}
  for (const { name, type } of resources.kinds()) {
    if (type === 'SCALAR') amounts[name] = resources.get(name)
  }
  return amounts
}
