// The agent's v1 API: calls that operators and executors make over HTTP (agent.proto of Mesos).

import * as v from 'valibot'
import { CommandInfo } from './command.ts'
import { ContainerInfo, TTYInfo } from './container.ts'
import { ContainerID } from './ids.ts'
import { Resource } from './resource.ts'
import {
  bytes,
  flag,
  mapOf,
  message,
  oneOf,
  optional,
  repeated,
  text,
  unsigned,
  variant,
} from './schema.ts'
import type { TaskStatus } from './status.ts'
import { DurationInfo, LimitScalar } from './values.ts'
import { Image } from './volume.ts'

const Named = message({ container_id: ContainerID })

/** `resources` and `limits` mean the same as in a TaskInfo. */
export const Launch = message({
  container_id: ContainerID,
  command: CommandInfo,
  container: optional(ContainerInfo),
  resources: repeated(Resource),
  limits: mapOf(LimitScalar),
})
export type Launch = v.InferOutput<typeof Launch>

/** `signal` is 9 (default) or 15. */
const Kill = message({ container_id: ContainerID, signal: optional(unsigned) })

const call = <const T extends string, const E extends v.ObjectEntries>(type: T, entries: E) =>
  message({ type: v.literal(type), ...entries })

/** Input and output of a process, as records. A record with empty data of STDIN ends the input. */
export const ProcessIO = variant('type', [
  message({
    type: v.literal('DATA'),
    data: message({ type: oneOf(['STDIN', 'STDOUT', 'STDERR']), data: optional(bytes) }),
  }),
  message({
    type: v.literal('CONTROL'),
    control: variant('type', [
      message({ type: v.literal('TTY_INFO'), tty_info: TTYInfo }),
      message({
        type: v.literal('HEARTBEAT'),
        heartbeat: optional(message({ interval: optional(message({ nanoseconds: unsigned })) })),
      }),
    ]),
  }),
])
export type ProcessIO = v.InferOutput<typeof ProcessIO>

/** ATTACH_CONTAINER_INPUT is a stream of these calls. The first one names the container. */
export const AttachInput = message({
  type: v.literal('ATTACH_CONTAINER_INPUT'),
  attach_container_input: variant('type', [
    message({ type: v.literal('CONTAINER_ID'), container_id: ContainerID }),
    message({ type: v.literal('PROCESS_IO'), process_io: ProcessIO }),
  ]),
})
export type AttachInput = v.InferOutput<typeof AttachInput>

/** The calls with NESTED in their names are older, and mean the same as those without. */
export const AgentCall = variant('type', [
  call('GET_HEALTH', {}),
  call('GET_FLAGS', {}),
  call('GET_VERSION', {}),
  call('GET_STATE', {}),
  call('GET_AGENT', {}),
  call('GET_FRAMEWORKS', {}),
  call('GET_EXECUTORS', {}),
  call('GET_TASKS', {}),
  call('GET_OPERATIONS', {}),
  call('GET_RESOURCE_PROVIDERS', {}),
  call('ADD_RESOURCE_PROVIDER_CONFIG', { add_resource_provider_config: message({}) }),
  call('UPDATE_RESOURCE_PROVIDER_CONFIG', { update_resource_provider_config: message({}) }),
  call('REMOVE_RESOURCE_PROVIDER_CONFIG', { remove_resource_provider_config: message({}) }),
  call('MARK_RESOURCE_PROVIDER_GONE', { mark_resource_provider_gone: message({}) }),
  call('GET_METRICS', { get_metrics: optional(message({ timeout: optional(DurationInfo) })) }),
  call('GET_LOGGING_LEVEL', {}),
  call('SET_LOGGING_LEVEL', {
    set_logging_level: message({ level: unsigned, duration: DurationInfo }),
  }),
  call('LIST_FILES', { list_files: message({ path: text }) }),
  call('READ_FILE', {
    read_file: message({ path: text, offset: unsigned, length: optional(unsigned) }),
  }),
  call('GET_CONTAINERS', {
    get_containers: optional(
      message({ show_nested: optional(flag), show_standalone: optional(flag) }),
    ),
  }),
  call('LAUNCH_CONTAINER', { launch_container: Launch }),
  call('LAUNCH_NESTED_CONTAINER', { launch_nested_container: Launch }),
  call('LAUNCH_NESTED_CONTAINER_SESSION', { launch_nested_container_session: Launch }),
  call('WAIT_CONTAINER', { wait_container: Named }),
  call('WAIT_NESTED_CONTAINER', { wait_nested_container: Named }),
  call('KILL_CONTAINER', { kill_container: Kill }),
  call('KILL_NESTED_CONTAINER', { kill_nested_container: Kill }),
  call('REMOVE_CONTAINER', { remove_container: Named }),
  call('REMOVE_NESTED_CONTAINER', { remove_nested_container: Named }),
  call('ATTACH_CONTAINER_OUTPUT', { attach_container_output: Named }),
  AttachInput,
  call('PRUNE_IMAGES', {
    prune_images: optional(message({ excluded_images: repeated(Image) })),
  }),
])
export type AgentCall = v.InferOutput<typeof AgentCall>

/** How a container ended: the answer to WAIT_CONTAINER. `exit_status` is the status of wait(2). */
export interface ContainerEnd
  extends Partial<Pick<TaskStatus, 'state' | 'reason' | 'message' | 'limitation'>> {
  readonly exit_status?: number
}
