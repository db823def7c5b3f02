// The master's metrics, with the names from Mesos' monitoring guide. gauges.ts computes what is not counted.

import type { Context } from '../../../actors/actor.ts'
import type { Counter, Timing } from '../../../actors/metrics.ts'
import type { Call } from '../../../messages/scheduler-api.ts'
import type { TaskState, TaskStatus } from '../../../messages/status.ts'
import { type CounterName, COUNTERS } from './counters.ts'
import { frameworkMetrics } from './framework-metrics.ts'
import { gauges, type GaugeSources } from './gauges.ts'
import { OperationMetrics } from './operation-metrics.ts'
import { quotaMetrics } from './quota-metrics.ts'
import type { FrameworkRecord } from '../records.ts'

/** Mesos has no counters for calls that are missing here, except SUBSCRIBE and ACCEPT: see `counterOf`. */
const COUNTER_OF_CALL: { readonly [T in Call['type']]?: CounterName } = {
  DECLINE: 'messages_decline_offers',
  REVIVE: 'messages_revive_offers',
  SUPPRESS: 'messages_suppress_offers',
  KILL: 'messages_kill_task',
  ACKNOWLEDGE: 'messages_status_update_acknowledgement',
  ACKNOWLEDGE_OPERATION_STATUS: 'messages_operation_status_update_acknowledgement',
  RECONCILE: 'messages_reconcile_tasks',
  RECONCILE_OPERATIONS: 'messages_reconcile_operations',
  MESSAGE: 'messages_framework_to_executor',
  TEARDOWN: 'messages_unregister_framework',
  REQUEST: 'messages_resource_request',
}

/** Counters of ended tasks. TASK_UNREACHABLE is a gauge instead, because unreachable tasks may come back. */
const COUNTER_OF_STATE: { readonly [S in TaskState]?: CounterName } = {
  TASK_FINISHED: 'tasks_finished',
  TASK_FAILED: 'tasks_failed',
  TASK_KILLED: 'tasks_killed',
  TASK_LOST: 'tasks_lost',
  TASK_ERROR: 'tasks_error',
  TASK_DROPPED: 'tasks_dropped',
  TASK_GONE: 'tasks_gone',
  TASK_GONE_BY_OPERATOR: 'tasks_gone_by_operator',
}

export interface MasterView extends GaugeSources {
  /** Whether each framework has metrics of its own. */
  readonly perFramework: boolean
}

export class MasterMetrics {
  readonly #counters: ReadonlyMap<CounterName, Counter>
  /**
   * Counters named `task_<state>/source_<source>/reason_<reason>`, by state, source and reason. Each is created when it is first needed.
   */
  readonly #ends = new Map<string, Counter>()
  readonly #context: Context
  readonly operations: OperationMetrics
  readonly allocationRuns: Counter
  readonly allocationRun: Timing
  readonly allocationRunLatency: Timing

  constructor(view: MasterView) {
    const { metrics } = view.context
    this.#context = view.context
    this.#counters = new Map(
      Object.entries(COUNTERS).map(([name, help]) => [
        name as CounterName,
        metrics.counter(`master/${name}`, help),
      ]),
    )
    this.allocationRuns = metrics.counter(
      'allocator/mesos/allocation_runs',
      'Number of allocation runs.',
    )
    this.allocationRun = metrics.timing(
      'allocator/mesos/allocation_run_ms',
      'Duration of an allocation run.',
    )
    this.allocationRunLatency = metrics.timing(
      'allocator/mesos/allocation_run_latency_ms',
      'Delay between a change and the next allocation run.',
    )
    for (const [name, read, about] of gauges(view)) metrics.gauge(name, read, about)
    const { allocator, state } = view
    if (view.perFramework) {
      metrics.gauges(function* () {
        for (const framework of state.frameworks.values()) {
          yield* frameworkMetrics(framework, allocator.suppressedRoles(framework.id))
        }
      })
    }
    this.operations = new OperationMetrics(state)
    metrics.gauges(() => this.operations.gauges())
    metrics.gauges(() => quotaMetrics(view))
    metrics.gauges(() =>
      allocator.roles.map(role => [
        `allocator/mesos/roles/${role}/shares/dominant`,
        allocator.share(role),
        {
          name: 'allocator/mesos/role_dominant_share',
          labels: { role },
          help: 'The largest of the role’s shares of CPUs, memory and other resources, from 0 to 1.',
        },
      ]),
    )
  }

  count(name: CounterName): void {
    this.#counters.get(name)!.increment()
  }

  call(call: Call): void {
    const name = counterOf(call)
    if (name) this.count(name)
  }

  /** Counts a task that has ended or was refused. `status` says how. `framework`: absent if the task was refused. */
  ended(status: TaskStatus, framework?: FrameworkRecord): void {
    const counter = COUNTER_OF_STATE[status.state]
    if (!counter) return
    this.count(counter)
    framework?.counts.ends.add(status.state)
    this.endedBecause(status)
  }

  /** Counts why a task ended. An agent may report the end before it reports the reason. */
  endedBecause({ state, source, reason }: TaskStatus): void {
    if (source === undefined) return
    const key = `${state} ${source} ${reason}`
    let end = this.#ends.get(key)
    if (!end) this.#ends.set(key, (end = this.#countEnds(state, source, reason)))
    end.increment()
  }

  #countEnds(state: TaskState, source: string, reason = ''): Counter {
    // These names contain `slave`, as in Mesos, because dashboards depend on them.
    const v0 = [source, reason].filter(Boolean).join('/').toLowerCase().replaceAll('agent', 'slave')
    return this.#context.metrics.counter(`master/${state.toLowerCase()}/${v0}`, {
      name: 'master/task_ends',
      labels: { state, source, reason },
      help: 'Terminated tasks, by state, source and reason.',
    })
  }
}

function counterOf(call: Call): CounterName | undefined {
  if (call.type === 'SUBSCRIBE') {
    const again = (call.framework_id?.value ?? '') !== ''
    return again ? 'messages_reregister_framework' : 'messages_register_framework'
  }
  if (call.type === 'ACCEPT') {
    const launch = call.accept.operations?.find(({ type }) => type.startsWith('LAUNCH'))
    if (!launch) return undefined
    // Without tasks the offers are declined.
    const declines = launch.type === 'LAUNCH' && (launch.launch.task_infos ?? []).length === 0
    return declines ? 'messages_decline_offers' : 'messages_launch_tasks'
  }
  return COUNTER_OF_CALL[call.type]
}
