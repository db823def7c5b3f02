// `POST /api/v1/executor`: Mesos' API for executors in any language. SUBSCRIBE is answered with a stream of events; the executor makes
// all other calls over connections of their own. Calls over an actor link and over HTTP meet in tasks/executor-calls.ts.

import type { Context } from '../../actors/actor.ts'
import type { Timer } from '../../actors/clock.ts'
import type { BodyStream } from '../../actors/http-stream.ts'
import { type HttpRequest, type HttpResponse, methodNotAllowed, text } from '../../actors/http.ts'
import { deferred } from '../../base/deferred.ts'
import { minutes } from '../../base/duration.ts'
import type { ExecutorEvent } from '../../messages/executor-api.ts'
import { executorCall, executorEvent } from '../../messages/v1/codecs.ts'
import { responseFormat, type Form, readCall, record, TYPES } from '../../messages/v1/exchange.ts'
import type { AgentContext } from '../context.ts'
import type { AgentExecutor, ExecutorConnection } from '../state/agent-state.ts'
import {
  callerOf,
  connectionLost,
  maySubscribe,
  serveCall,
  subscribe,
  type SubscribeCall,
} from '../tasks/executor-calls.ts'
import { validateCall } from '../tasks/invalid-calls.ts'

/** Heartbeat interval, the same as in Mesos' agent. */
const HEARTBEAT_MS = minutes(30)
const ACCEPTED: HttpResponse = { status: 202 }

export async function executorApi(a: AgentContext, request: HttpRequest): Promise<HttpResponse> {
  if (request.method !== 'POST') return methodNotAllowed(['POST'], request.method)
  const read = readCall(request, executorCall, 'Executor::Call')
  if ('refusal' in read) return read.refusal
  const call = read.value
  const why = validateCall(call)
  if (why !== undefined) {
    a.metrics.count('invalid_status_updates')
    return text(400, `Failed to validate Executor::Call: ${why}`)
  }
  const executor = callerOf(a, call)
  if (typeof executor === 'string') return text(400, executor)
  const unauthenticated = authenticationError(a, request, executor)
  if (unauthenticated) return unauthenticated
  if (executor.kind !== 'custom')
    return text(403, 'This executor is built in and cannot connect over HTTP')
  if (call.type === 'SUBSCRIBE') {
    const form = responseFormat(request)
    if (typeof form !== 'string') return form
    // The executor may subscribe before its launch has resolved. Wait, so that its first updates have its process id.
    if (executor.state === 'REGISTERING' && !executor.process) {
      executor.started ??= deferred()
      await a.actor.resume(executor.started.promise)
    }
    return stream(a, executor, call, form)
  }
  if (executor.state === 'REGISTERING') return text(403, 'Executor is not subscribed')
  continueInActor(a, serveCall(a, executor, call))
  return ACCEPTED
}

function stream(
  a: AgentContext,
  executor: AgentExecutor,
  call: SubscribeCall,
  form: Form,
): HttpResponse {
  const connection = new StreamConnection(a.actor, form, () => {
    if (executor.connection === connection) return connectionLost(a, executor)
  })
  if (maySubscribe(a, executor, call)) continueInActor(a, subscribe(a, executor, call, connection))
  else {
    connection.tell({ type: 'SHUTDOWN' })
    connection.close()
  }
  return { status: 200, headers: { 'content-type': TYPES[form] }, stream: connection.body }
}

/** The response to SUBSCRIBE. Heartbeats keep firewalls from dropping the idle connection. */
class StreamConnection implements ExecutorConnection {
  readonly body: BodyStream
  readonly #actor: Context
  readonly #form: Form
  #heartbeat: Timer

  constructor(actor: Context, form: Form, lost: () => unknown) {
    this.#actor = actor
    this.#form = form
    this.#heartbeat = this.#nextHeartbeat()
    this.body = actor.stream({
      onClosed: () => {
        this.#heartbeat.cancel()
        return lost()
      },
    })
  }

  tell(event: ExecutorEvent): void {
    this.body.write(record(executorEvent, this.#form, event))
  }

  close(): void {
    this.#heartbeat.cancel()
    this.body.end()
  }

  #nextHeartbeat(): Timer {
    return this.#actor.delay(HEARTBEAT_MS, () => {
      this.#heartbeat = this.#nextHeartbeat()
      this.tell({ type: 'HEARTBEAT' })
    })
  }
}

/**
 * Continues the work after the response has been sent. If the work fails, the actor fails, as in
 * any of its turns.
 */
function continueInActor(a: AgentContext, work: Promise<void> | void): void {
  if (work) a.actor.dispatch(() => work)
}

/** The error response for a caller that does not authenticate as the executor, if tokens are required. */
function authenticationError(
  { actor, options: { executorTokens: tokens } }: AgentContext,
  { headers }: HttpRequest,
  { framework, id, containerId }: AgentExecutor,
): HttpResponse | undefined {
  if (!tokens?.areNeeded) return undefined
  const token = /^bearer +(\S+) *$/i.exec(headers['authorization'] ?? '')?.[1]
  const name = { frameworkId: framework.id, executorId: id, containerId }
  const found = token === undefined ? 'unknown' : tokens.check(token, name, actor.clock.wall())
  if (found === 'valid') return undefined
  if (found === 'other') return text(403, 'The token belongs to another executor')
  const refused = text(
    401,
    'An executor has to send the token of its environment: Authorization: Bearer $MESOS_EXECUTOR_AUTHENTICATION_TOKEN',
  )
  const challenge = `Bearer realm="mesos-agent-executor"${token === undefined ? '' : ', error="invalid_token"'}`
  return { ...refused, headers: { ...refused.headers, 'www-authenticate': challenge } }
}
