// The messages of the v1 API as HTTP carries them, each in JSON and in protobuf. The fields of a message are described once, in `description/`. Calls
// are also validated by the same schemas as calls that arrive in other ways.

import * as v from 'valibot'
import { messageOf, UserError } from '../../base/errors.ts'
import { decodeText } from '../../base/text.ts'
import { AgentCall, AttachInput, ProcessIO } from '../agent-api.ts'
import type { AgentInfo } from '../agent.ts'
import type { HealthCheck } from '../check.ts'
import type { Environment } from '../command.ts'
import type { ContainerInfo } from '../container.ts'
import type { DiscoveryInfo } from '../discovery.ts'
import { ExecutorCall, ExecutorEvent } from '../executor-api.ts'
import { OperatorCall } from '../operator-api.ts'
import { QuotaRequest, WeightInfo } from '../quota.ts'
import { Call, Event } from '../scheduler-api.ts'
import type { Task } from '../task.ts'
import type { Message } from './description/grammar.ts'
import { messageNamed } from './description/types.ts'
import { fit } from './json-in.ts'
import { print } from './json-out.ts'
import { checkSize } from './json-size.ts'
import { syntaxError } from './json-syntax.ts'
import { decode, encode } from './protobuf.ts'

/**
 * One type of message in JSON and protobuf. Readers throw a `UserError` with Mesos' wording. Its code is `invalid_request` if the
 * body is not such a message, `invalid_value` if the message lacks what its type needs, and `not_implemented` if there is no call
 * of its type.
 */
export interface Codec<T> {
  /** Prints JSON as Mesos does: a field with a declared default is always printed; other unset fields are left out. */
  toJson(value: T): string
  toProtobuf(value: T): Uint8Array
  fromJson(body: Uint8Array): T
  fromProtobuf(body: Uint8Array): T
}

/** An answer or event of the operator API: `type`, and the field that it names. */
export interface Answer {
  readonly type: string
  readonly [field: string]: unknown
}

/** Prefixes of the error messages for a body that cannot be parsed. */
interface ErrorPrefixes {
  readonly json: string
  readonly protobuf: string
}

/** Returns the name of a missing field that is required beyond the schema; undefined if none is missing. */
type Missing = (message: Readonly<Record<string, unknown>>) => string | undefined

const CALL: ErrorPrefixes = {
  json: 'Failed to convert JSON into Call protobuf: ',
  protobuf: 'Failed to parse body into Call protobuf',
}
const OF_AGENT: ErrorPrefixes = {
  json: '',
  protobuf: 'Failed to parse body into a protobuf object',
}

/** Over HTTP each call except SUBSCRIBE must name its framework. In protobuf, the type UNKNOWN means that there is no type. */
const missingInSchedulerCall: Missing = ({ type, framework_id }) => {
  if (type === 'SUBSCRIBE') return undefined
  if (type !== undefined && framework_id === undefined) return 'framework_id'
  return type === undefined || type === 'UNKNOWN' ? 'type' : undefined
}

/** Operations whose body has no required fields, so that a missing body counts as an empty one. */
const MAY_BE_EMPTY: ReadonlySet<unknown> = new Set([
  'LAUNCH',
  'RESERVE',
  'UNRESERVE',
  'CREATE',
  'DESTROY',
])

/** As in Mesos, an operation of an ACCEPT that lacks its body does nothing, and the call is still accepted. */
function withWholeOperations(call: object): object {
  const { accept } = call as { accept?: { operations?: readonly Record<string, unknown>[] } }
  if (!accept?.operations) return call
  const operations = accept.operations.flatMap(operation => {
    const body = String(operation['type']).toLowerCase()
    if (operation[body] !== undefined) return [operation]
    return MAY_BE_EMPTY.has(operation['type']) ? [{ ...operation, [body]: {} }] : []
  })
  return { ...call, accept: { ...accept, operations } }
}

export const schedulerCall = codec<Call>(
  'scheduler.Call',
  Call,
  CALL,
  missingInSchedulerCall,
  withWholeOperations,
)
export const schedulerEvent = codec<Event>('scheduler.Event', Event)
export const executorCall = codec<ExecutorCall>('executor.Call', ExecutorCall)
export const executorEvent = codec<ExecutorEvent>('executor.Event', ExecutorEvent)
export const masterCall = codec<OperatorCall>('master.Call', OperatorCall)
export const masterResponse = codec<Answer>('master.Response')
export const masterEvent = codec<Answer>('master.Event')

/**
 * Parts of the master's answers: `Task`, `AgentInfo`, and `GetAgents.Agent`, `GetFrameworks.Framework` and `GetExecutors.Executor` of
 * `master.Response`, and `master.Event.Subscribed`. The master caches each part in encoded form, and assembles the answers about a large cluster from
 * these parts.
 */
export const taskEntry = codec<Task>('Task')
export const agentInfoEntry = codec<AgentInfo>('AgentInfo')
export const agentEntry = codec<object>('master.Response.GetAgents.Agent')
export const frameworkEntry = codec<object>('master.Response.GetFrameworks.Framework')
export const executorEntry = codec<object>('master.Response.GetExecutors.Executor')
export const subscribedEntry = codec<object>('master.Event.Subscribed')

/** Parts of tasks and executors that the unversioned endpoints show as the v1 API does. */
export const healthCheckPart = codec<HealthCheck>('HealthCheck')
export const containerPart = codec<ContainerInfo>('ContainerInfo')
export const discoveryPart = codec<DiscoveryInfo>('DiscoveryInfo')
export const environmentPart = codec<Environment>('Environment')

/** Messages of the unversioned endpoints for quota and weights. */
export const quotaRequest = codec<QuotaRequest>('quota.QuotaRequest', QuotaRequest, OF_AGENT)
export const quotaStatus = codec<object>('quota.QuotaStatus')
export const weightInfo = codec<WeightInfo>('WeightInfo', WeightInfo, OF_AGENT)

/** The message as an object, with the fields that `toJson` prints. */
export function printed<T>(codec: Codec<T>, message: T): unknown {
  return JSON.parse(codec.toJson(message))
}

/** The NESTED calls require the container's parent. The newer calls without NESTED work for all containers, and do not. */
const missingInAgentCall: Missing = call => {
  const type = String(call['type'])
  if (!type.includes('NESTED')) return undefined
  const body = type.toLowerCase()
  const { container_id: id } = (call[body] ?? {}) as { container_id?: { parent?: unknown } }
  return id && id.parent === undefined ? `${body}.container_id.parent` : undefined
}

export const agentCall = codec<AgentCall>('agent.Call', AgentCall, OF_AGENT, missingInAgentCall)
export const agentResponse = codec<Answer>('agent.Response')
/** One record of the body of ATTACH_CONTAINER_INPUT. */
export const attachInput = codec<AttachInput>('agent.Call', AttachInput, OF_AGENT)
export const processIO = codec<ProcessIO>('agent.ProcessIO', ProcessIO)

function codec<T extends object>(
  name: string,
  schema?: v.GenericSchema<unknown, T>,
  words: ErrorPrefixes = CALL,
  missing?: Missing,
  whole = (message: object): object => message,
): Codec<T> {
  let found: Message | undefined
  const type = (): Message => (found ??= messageNamed(name))
  const checked = (message: object): T => {
    const field = missing?.(message as Readonly<Record<string, unknown>>)
    if (field !== undefined)
      throw new UserError('invalid_value', `Expecting '${field}' to be present`)
    return schema ? complete(schema, whole(message)) : (message as T)
  }
  return {
    toJson: value => print(type(), value),
    toProtobuf: value => encode(type(), value),
    fromJson(body) {
      const value = parse(body)
      let message: object
      try {
        message = fit(type(), value)
      } catch (error) {
        if (!(error instanceof UserError)) throw error
        throw new UserError(error.code, `${words.json}${error.message}`)
      }
      return checked(message)
    },
    fromProtobuf(body) {
      let message: object
      try {
        message = decode(type(), body)
      } catch (error) {
        // The message is as terse as in Mesos; `cause` has the details, for authors of clients.
        throw new UserError('invalid_request', words.protobuf, { cause: error })
      }
      return checked(message)
    },
  }
}

function parse(body: Uint8Array): unknown {
  const refusal = (why: string) =>
    new UserError('invalid_request', `Failed to parse body into JSON: ${why}`)
  let text: string
  try {
    text = decodeText(body)
    checkSize(text)
  } catch (error) {
    throw refusal(messageOf(error))
  }
  try {
    return JSON.parse(text)
  } catch {
    throw refusal(syntaxError(text))
  }
}

/** Validates the message against its schema and returns it. Throws if a field that its `type` needs is missing or invalid. */
function complete<T>(schema: v.GenericSchema<unknown, T>, message: object): T {
  const found = v.safeParse(schema, message)
  if (found.success) return found.output
  const [issue] = found.issues
  const path = v.getDotPath(issue) ?? ''
  if (issue.received === 'undefined') {
    throw new UserError('invalid_value', `Expecting '${path}' to be present`)
  }
  if (path === 'type') throw new UserError('not_implemented', '501 Not Implemented.')
  throw new UserError('invalid_value', `'${path}': ${issue.message}`)
}
