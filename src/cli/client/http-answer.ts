// HTTP requests of commands. Connection failures and error statuses become `UserError`s.

import * as v from 'valibot'
import { seconds } from '../../base/duration.ts'
import { messageOf, UserError } from '../../base/errors.ts'
import { hidePassword } from '../../zookeeper/url.ts'
import type { Server } from './caller.ts'
import { httpRequest, parseJson } from './http.ts'
import { answerLimitMs } from './settings.ts'

/** Timeout of mutating calls, which return only after the change is persisted. */
const CALL_LIMIT_MS = seconds(30)
const UNAUTHORIZED = 401

export interface HttpAnswer {
  readonly status: number
  readonly text: string
  readonly headers?: { readonly warning?: string | undefined }
}

export interface Asked {
  /** Default: POST with a call or a form, and GET without one. */
  readonly method?: 'PUT' | 'DELETE'
  /** A call that is sent as the JSON body. */
  readonly call?: object
  /** The fields of a form, which is posted. */
  readonly form?: Readonly<Record<string, string>>
  /** Added to the error if the server does not respond. */
  readonly hint?: string
}

/** Resolves with the response, whatever its status. */
export async function answerOf(
  { address, authorization }: Server,
  path: string,
  { method, call, form, hint }: Asked = {},
): Promise<HttpAnswer> {
  const body = form ? new URLSearchParams(form).toString() : call && JSON.stringify(call)
  try {
    return await httpRequest(`http://${address}${path}`, {
      method,
      headers: {
        ...(call && { 'content-type': 'application/json' }),
        ...(form && { 'content-type': 'application/x-www-form-urlencoded' }),
        ...(authorization !== undefined && { authorization }),
      },
      body,
      signal: AbortSignal.timeout((body ?? method) === undefined ? answerLimitMs() : CALL_LIMIT_MS),
    })
  } catch (error) {
    throw noAnswer(address, error, hint)
  }
}

const WORDS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ENOTFOUND: 'unknown host',
  TimeoutError: 'request timed out',
}

export function noAnswer(address: string, error: unknown, hint?: string): UserError {
  const { code = '', name } = error as NodeJS.ErrnoException
  const why = WORDS[code] ?? WORDS[name] ?? (messageOf(error) || 'no connection')
  return new UserError('unreachable', `No response from ${address}: ${why}.`, {
    cause: error,
    ...(hint !== undefined && { hint }),
  })
}

/** The error for a response whose status is not 200. */
export function refusal(who: string, { status, text }: HttpAnswer): UserError {
  const said = text.trim()
  if (status === UNAUTHORIZED) {
    return new UserError('unauthenticated', `${who} requires authentication.`, {
      hint: "Pass '--principal' and '--secret', or '--cluster_secret' (or set MESOS_PRINCIPAL, …).",
    })
  }
  return new UserError('unavailable', `${who} returned HTTP ${status}${said && `: ${said}`}`)
}

/** Reads a path's JSON, which has to fit `schema`. `expected` appears in the error message otherwise. */
export async function readFrom<T>(
  server: Server,
  path: string,
  schema: v.GenericSchema<unknown, T>,
  { expected, hint }: { readonly expected: string; readonly hint?: string },
): Promise<T> {
  const answer = await answerOf(server, path, hint === undefined ? {} : { hint })
  return understood(server, answer, schema, expected)
}

/** The parsed body. Throws a `UserError` for an error status or an unexpected body. */
export function understood<T>(
  { address }: Server,
  answer: HttpAnswer,
  schema: v.GenericSchema<unknown, T>,
  expected: string,
): T {
  if (answer.status !== 200) throw refusal(address, answer)
  const parsed = v.safeParse(schema, parseJson(answer.text))
  if (parsed.success) return parsed.output
  throw new UserError(
    'invalid_value',
    `Unexpected response from ${address}: expected ${expected}.`,
    {
      hint: 'Check the address, and that the server runs a compatible version.',
    },
  )
}

export const NO_MASTER = 'a Mesos master'

const WHERE = "Set the master's address with '--master', MESOS_MASTER or the configuration file."

/** As `readFrom`, for a master. If an agent or another server answers, the error says so. */
export async function readFromMaster<T>(
  server: Server,
  path: string,
  schema: v.GenericSchema<unknown, T>,
): Promise<T> {
  const answer = await answerOf(server, path, { hint: WHERE })
  try {
    return understood(server, answer, schema, NO_MASTER)
  } catch (error) {
    throw (await strangerAt(server, answer)) ?? error
  }
}

const Agent = v.object({
  master_hostname: v.optional(v.string()),
  flags: v.optional(v.object({ master: v.optional(v.string()) })),
})

/** The error for a server that is not a master. Undefined if the server is a master, requires authentication, or does not answer. */
export async function strangerAt(
  server: Server,
  { status }: Pick<HttpAnswer, 'status'>,
): Promise<UserError | undefined> {
  if (status === UNAUTHORIZED) return undefined
  const ask = (path: string) => answerOf(server, path).catch(() => undefined)
  const health = await ask('/master/health')
  if (!health || health.status === 200 || health.status === 503) return undefined
  const agent = await ask('/slave(1)/state')
  const { address } = server
  if (agent?.status === 200 || agent?.status === UNAUTHORIZED) {
    const { output, success } = v.safeParse(Agent, parseJson(agent.text))
    const { flags, master_hostname = 'another address' } = success ? output : {}
    const master = hidePassword(flags?.master ?? master_hostname)
    return new UserError('invalid_value', `${address} is an agent; its master is at ${master}.`, {
      hint: WHERE,
    })
  }
  return new UserError('invalid_value', `The server at ${address} is not a Mesos master.`, {
    hint: WHERE,
  })
}
