// Requests of commands to mesos-chronos.

import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import type { Server } from '../client/caller.ts'
import { chosen } from '../client/choose.ts'
import {
  answerOf,
  type Asked,
  type HttpAnswer,
  refusal,
  understood,
} from '../client/http-answer.ts'
import { parseJson } from '../client/http.ts'
import { chronosOf } from '../client/scheduler.ts'

const BASE = '/v1/scheduler'

const Job = v.looseObject({
  name: v.string(),
  status: v.string(),
  state: v.string(),
  schedule: v.string(),
  parents: v.array(v.string()),
  disabled: v.boolean(),
  nextRun: v.optional(v.string()),
  reason: v.optional(v.string()),
  missedRuns: v.optional(v.number()),
  lastRunKilled: v.optional(v.boolean()),
})
export type Job = v.InferOutput<typeof Job>

const Refusal = v.object({ message: v.string() })

export async function ask(server: Server, path: string, asked: Asked = {}): Promise<HttpAnswer> {
  const answer = await answerOf(server, `${BASE}${path}`, asked)
  if (answer.status < 300) return { ...answer, status: 200 }
  const said = v.safeParse(Refusal, parseJson(answer.text))
  throw said.success
    ? new UserError('invalid_request', said.output.message)
    : refusal(server.address, answer)
}

/** The texts in the answer's `Warning` header. */
export const warningsIn = ({ headers }: HttpAnswer): string[] =>
  [...(headers?.warning ?? '').matchAll(/299 - "([^"]*)"/g)].map(([, text = '']) => text)

export async function read<T>(
  server: Server,
  path: string,
  schema: v.GenericSchema<unknown, T>,
): Promise<T> {
  return understood(server, await ask(server, path), schema, 'mesos-chronos')
}

export const jobsAt = async (server: Server): Promise<readonly Job[]> =>
  (await read(server, '/jobs/summary?embed=runs', v.object({ jobs: v.array(Job) }))).jobs

/** For shell completion. */
export async function jobNames(given: Parameters<typeof chronosOf>[0]): Promise<string[]> {
  return (await jobsAt(await chronosOf(given))).map(({ name }) => name)
}

export const JOB = {
  name: 'JOB',
  required: true,
  help: 'Job name, or a unique part of it.',
}

export async function jobMeant(server: Server, said: string): Promise<Job> {
  const found = chosen(said, await jobsAt(server), {
    kind: 'job',
    idOf: ({ name }) => name,
    namesOf: () => [],
    hint: 'Use more of the name.',
  })
  if (found) return found
  throw new UserError('not_found', `There is no job '${said}'.`, {
    hint: "List them with 'mesos job list'.",
  })
}
