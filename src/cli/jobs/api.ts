// Requests of commands to mesos-chronos.

import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import { type JobSummary as Job, Summary } from '../../messages/chronos-api.ts'
import type { Server } from '../client/caller.ts'
import { resolveOne } from '../client/match.ts'
import {
  sendRequest,
  type RequestOptions,
  type CommandResponse,
  statusError,
  parseResponse,
} from '../client/request.ts'
import { parseJson } from '../client/http.ts'
import { findChronos } from '../client/scheduler.ts'

export type { Job }

const BASE = '/v1/scheduler'

const ErrorBody = v.object({ message: v.string() })

export async function request(
  server: Server,
  path: string,
  options: RequestOptions = {},
): Promise<CommandResponse> {
  const response = await sendRequest(server, `${BASE}${path}`, options)
  if (response.status < 300) return { ...response, status: 200 }
  const body = v.safeParse(ErrorBody, parseJson(response.text))
  throw body.success
    ? new UserError('invalid_request', body.output.message)
    : statusError(server.address, response)
}

/** The texts in the response's `Warning` header. */
export const warningsIn = ({ headers }: CommandResponse): string[] =>
  [...(headers?.warning ?? '').matchAll(/299 - "([^"]*)"/g)].map(([, text = '']) => text)

export async function read<T>(
  server: Server,
  path: string,
  schema: v.GenericSchema<unknown, T>,
): Promise<T> {
  return parseResponse(server, await request(server, path), schema, 'mesos-chronos')
}

export const listJobs = async (server: Server): Promise<readonly Job[]> =>
  (await read(server, '/jobs/summary?embed=runs', Summary)).jobs

/** For shell completion. */
export async function jobNames(given: Parameters<typeof findChronos>[0]): Promise<string[]> {
  return (await listJobs(await findChronos(given))).map(({ name }) => name)
}

export const JOB = {
  name: 'JOB',
  required: true,
  help: 'Job name, or a unique part of it.',
}

export async function resolveJob(server: Server, query: string): Promise<Job> {
  const found = resolveOne(query, await listJobs(server), {
    kind: 'job',
    idOf: ({ name }) => name,
    namesOf: () => [],
    hint: 'Use more of the name.',
  })
  if (found) return found
  throw new UserError('not_found', `There is no job '${query}'.`, {
    hint: "List them with 'mesos job list'.",
  })
}
