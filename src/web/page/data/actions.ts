// Requests that change the cluster, and the messages for their outcomes.

import { type Method, REDIRECTED, type Reply, type BrowserEnv } from './browser-env.ts'

/** A request that changes something. `path` is relative to the page. */
export interface ActionRequest {
  readonly path: string
  readonly type: string
  readonly body: string
  /** Default: POST. */
  readonly method?: Method
}

export interface Outcome {
  readonly succeeded: boolean
  /** The server's message, or the reason why there is none. May be empty on success. */
  readonly text: string
}

const form = (path: string, fields: Readonly<Record<string, string>>): ActionRequest => ({
  path,
  type: 'application/x-www-form-urlencoded',
  body: new URLSearchParams(fields).toString(),
})

const onAgent = (type: string, agentId: string, more: object = {}): ActionRequest => ({
  path: 'api/v1',
  type: 'application/json',
  body: JSON.stringify({
    type,
    [type.toLowerCase()]: { agent_id: { value: agentId }, ...more },
  }),
})

export const killTask = (framework: string, task: string, graceSeconds: string): ActionRequest =>
  form('kill', { framework, task, ...(graceSeconds !== '' && { grace: graceSeconds }) })
export const tearDown = (frameworkId: string): ActionRequest => form('teardown', { frameworkId })
/** With `keepsData`, the master rejects the request if a volume has been created meanwhile. */
export const releaseReservations = (
  role: string,
  agent: string,
  keepsData: boolean,
): ActionRequest => form('give-back', { role, agent, ...(keepsData && { keep_data: 'true' }) })
export const deactivate = (agentId: string): ActionRequest => onAgent('DEACTIVATE_AGENT', agentId)
export const reactivate = (agentId: string): ActionRequest => onAgent('REACTIVATE_AGENT', agentId)
export const markGone = (agentId: string): ActionRequest => onAgent('MARK_AGENT_GONE', agentId)
export const drain = (agentId: string, graceSeconds: string): ActionRequest =>
  onAgent('DRAIN_AGENT', agentId, {
    ...(graceSeconds !== '' && {
      max_grace_period: { nanoseconds: Math.round(Number(graceSeconds) * 1e9) },
    }),
  })

export async function sendAction(
  env: BrowserEnv,
  { path, type, body, method }: ActionRequest,
): Promise<Outcome> {
  let reply: Reply
  try {
    reply = await env.post(path, type, body, method)
  } catch {
    const text =
      'No response was received, so the change may or may not have been made. Check before you retry.'
    return { succeeded: false, text }
  }
  const serverMessage = extractMessage(await reply.text())
  const { status } = reply
  if (status >= 200 && status < 300) return { succeeded: true, text: serverMessage }
  return { succeeded: false, text: errorMessage(reply, serverMessage, env.peer) }
}

/**
 * The human-readable part of a response body. Schedulers report errors as JSON with a `message`.
 */
export function extractMessage(text: string): string {
  if (!text.startsWith('{')) return text.trim()
  try {
    const { message = '' } = JSON.parse(text) as { readonly message?: unknown }
    return String(message)
  } catch {
    return text.trim()
  }
}

/** The error message for a rejected request. `serverMessage` may be empty. */
export function errorMessage(
  { status, challenge = '' }: Pick<Reply, 'status' | 'challenge'>,
  serverMessage: string,
  peer = 'master',
): string {
  if (status === 401) return unauthorizedMessage(challenge)
  if (status === REDIRECTED || status === 503) {
    return serverMessage || `This ${peer} is no longer the leader. Nothing was changed.`
  }
  return serverMessage || `The ${peer} responded with HTTP ${status}. Nothing was changed.`
}

/** The message for a 401. A browser prompts for Basic credentials by itself, and cannot answer the challenge of a cluster secret. */
const unauthorizedMessage = (challenge: string): string =>
  /^basic/i.test(challenge)
    ? 'This action requires a valid operator name and password. Retry, and the browser will prompt for them.'
    : 'This cluster authenticates with a cluster secret, which browsers do not support. Also start the masters with --credentials, or use the mesos command with --cluster_secret.'
