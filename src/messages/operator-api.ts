// The operator API of the master: each `POST /api/v1` contains one of these calls.

import * as v from 'valibot'
import { parseDuration } from '../base/duration.ts'
import { UserError } from '../base/errors.ts'
import { MaintenanceSchedule } from './agent.ts'
import { AgentID, FrameworkID } from './ids.ts'
import { QuotaConfig, QuotaRequest, WeightInfo } from './quota.ts'
import { Resource } from './resource.ts'
import { flag, message, optional, repeated, text, unsigned, variant } from './schema.ts'
import { DurationInfo, MachineID, Scalar } from './values.ts'

/** A duration as `DurationInfo`, as text in the form of flags (`10mins`), or in the two forms of protobuf (`600s`, seconds). */
const GracePeriod = v.pipe(
  v.union(
    [
      message({ nanoseconds: unsigned }),
      v.pipe(
        message({ seconds: unsigned }),
        v.transform(({ seconds }) => ({ nanoseconds: seconds * 1e9 })),
      ),
      v.pipe(v.string(), v.rawTransform(durationText)),
    ],
    'expected {"seconds": 600}, {"nanoseconds": …} or text such as "10mins", and no negative duration',
  ),
  v.transform(({ nanoseconds }) => ({ nanoseconds })),
)

function durationText({ dataset, addIssue, NEVER }: v.RawTransformContext<string>): {
  nanoseconds: number
} {
  const { value } = dataset
  try {
    const ms = parseDuration(/^[\d.]+s$/.test(value) ? `${value.slice(0, -1)}secs` : value)
    return { nanoseconds: Math.round(ms * 1e6) }
  } catch (error) {
    if (!(error instanceof UserError)) throw error
    addIssue({ message: error.message })
    return NEVER
  }
}

/** Calls that have no fields except their type. */
const PLAIN = [
  'GET_HEALTH',
  'GET_FLAGS',
  'GET_VERSION',
  'GET_LOGGING_LEVEL',
  'GET_STATE',
  'GET_AGENTS',
  'GET_FRAMEWORKS',
  'GET_EXECUTORS',
  'GET_OPERATIONS',
  'GET_TASKS',
  'GET_ROLES',
  'GET_WEIGHTS',
  'GET_MASTER',
  'GET_QUOTA',
  'SUBSCRIBE',
] as const

const ofAgent = message({ agent_id: AgentID })
const ofVolumes = message({ agent_id: AgentID, volumes: repeated(Resource) })
const ofMachines = message({ machines: repeated(MachineID) })

/**
 * - `DRAIN_AGENT`: ends all tasks on an agent, and stops offering it. `mark_gone`: afterwards the agent counts as gone for
 *   ever.
 * - `DEACTIVATE_AGENT`: stops offering an agent; its tasks run on. `REACTIVATE_AGENT`: offers it again.
 * - `MARK_AGENT_GONE`: the agent will never return, and its tasks have ended.
 * - `RESERVE_RESOURCES`, `UNRESERVE_RESOURCES`, `CREATE_VOLUMES`, `DESTROY_VOLUMES`, `GROW_VOLUME`, `SHRINK_VOLUME`: as the operations
 *   of frameworks, on resources that no task uses. `source`: reserved resources whose reservation changes.
 * - `GET_MAINTENANCE_SCHEDULE`, `UPDATE_MAINTENANCE_SCHEDULE`, `GET_MAINTENANCE_STATUS`, `START_MAINTENANCE` (machines go down)
 *   and `STOP_MAINTENANCE` (they are up again).
 * - `UPDATE_QUOTA`: replaces the quota of some roles. `SET_QUOTA` and `REMOVE_QUOTA` are the older form.
 * - `UPDATE_WEIGHTS`: replaces the weights of some roles.
 */
export const OperatorCall = variant('type', [
  message({
    type: v.literal('DRAIN_AGENT'),
    drain_agent: message({
      agent_id: AgentID,
      max_grace_period: optional(GracePeriod),
      mark_gone: optional(flag),
    }),
  }),
  message({ type: v.literal('DEACTIVATE_AGENT'), deactivate_agent: ofAgent }),
  message({ type: v.literal('REACTIVATE_AGENT'), reactivate_agent: ofAgent }),
  message({ type: v.literal('MARK_AGENT_GONE'), mark_agent_gone: ofAgent }),
  message({
    type: v.literal('UPDATE_MAINTENANCE_SCHEDULE'),
    update_maintenance_schedule: message({ schedule: MaintenanceSchedule }),
  }),
  message({ type: v.literal('START_MAINTENANCE'), start_maintenance: ofMachines }),
  message({ type: v.literal('STOP_MAINTENANCE'), stop_maintenance: ofMachines }),
  message({ type: v.literal('TEARDOWN'), teardown: message({ framework_id: FrameworkID }) }),
  message({
    type: v.literal('GET_METRICS'),
    get_metrics: message({ timeout: optional(DurationInfo) }),
  }),
  message({
    type: v.literal('SET_LOGGING_LEVEL'),
    set_logging_level: message({ level: unsigned, duration: DurationInfo }),
  }),
  message({ type: v.literal('LIST_FILES'), list_files: message({ path: text }) }),
  message({
    type: v.literal('READ_FILE'),
    read_file: message({ path: text, offset: unsigned, length: optional(unsigned) }),
  }),
  message({
    type: v.literal('RESERVE_RESOURCES'),
    reserve_resources: message({
      agent_id: AgentID,
      resources: repeated(Resource),
      source: repeated(Resource),
    }),
  }),
  message({
    type: v.literal('UNRESERVE_RESOURCES'),
    unreserve_resources: message({ agent_id: AgentID, resources: repeated(Resource) }),
  }),
  message({ type: v.literal('CREATE_VOLUMES'), create_volumes: ofVolumes }),
  message({ type: v.literal('DESTROY_VOLUMES'), destroy_volumes: ofVolumes }),
  message({
    type: v.literal('GROW_VOLUME'),
    grow_volume: message({ agent_id: AgentID, volume: Resource, addition: Resource }),
  }),
  message({
    type: v.literal('SHRINK_VOLUME'),
    shrink_volume: message({ agent_id: AgentID, volume: Resource, subtract: Scalar }),
  }),
  message({ type: v.literal('GET_MAINTENANCE_SCHEDULE') }),
  message({ type: v.literal('GET_MAINTENANCE_STATUS') }),
  message({ type: v.picklist(PLAIN) }),
  message({
    type: v.literal('UPDATE_WEIGHTS'),
    update_weights: message({ weight_infos: repeated(WeightInfo) }),
  }),
  message({
    type: v.literal('UPDATE_QUOTA'),
    update_quota: message({ force: optional(flag), quota_configs: repeated(QuotaConfig) }),
  }),
  message({ type: v.literal('SET_QUOTA'), set_quota: message({ quota_request: QuotaRequest }) }),
  message({ type: v.literal('REMOVE_QUOTA'), remove_quota: message({ role: text }) }),
  message({ type: v.literal('UNKNOWN') }),
])
export type OperatorCall = v.InferOutput<typeof OperatorCall>
