// Requests of commands to mesos-marathon.

import * as v from 'valibot'
import { type ErrorCode, UserError } from '../../base/errors.ts'
import type { Server } from '../client/caller.ts'
import { sendRequest, type RequestOptions, statusError, parseResponse } from '../client/request.ts'
import { parseJson } from '../client/http.ts'

export const EXPECTED_MARATHON = 'mesos-marathon'

const Failure = v.object({
  message: v.optional(v.string(), ''),
  host: v.optional(v.string(), ''),
  state: v.optional(v.string(), ''),
  timestamp: v.string(),
  taskId: v.optional(v.string()),
})

const Status = v.looseObject({
  state: v.string(),
  upToDate: v.number(),
  outdated: v.number(),
  failures: v.number(),
  versions: v.array(
    v.looseObject({
      version: v.string(),
      instances: v.number(),
      isCurrent: v.boolean(),
      image: v.optional(v.string()),
      cmd: v.optional(v.string()),
      args: v.optional(v.array(v.string())),
    }),
  ),
})
export type Status = v.InferOutput<typeof Status>

const Mount = v.looseObject({
  containerPath: v.string(),
  persistent: v.optional(
    v.looseObject({ name: v.optional(v.string()), size: v.optional(v.number()) }),
  ),
})

export const App = v.looseObject({
  id: v.string(),
  instances: v.number(),
  version: v.string(),
  cmd: v.optional(v.string()),
  args: v.optional(v.array(v.string())),
  container: v.optional(
    v.looseObject({
      docker: v.optional(v.looseObject({ image: v.string() })),
      volumes: v.optional(v.array(Mount)),
    }),
  ),
  ports: v.optional(v.array(v.number()), []),
  healthChecks: v.optional(v.array(v.unknown()), []),
  tasksRunning: v.optional(v.number(), 0),
  tasksUnhealthy: v.optional(v.number(), 0),
  deployments: v.optional(v.array(v.object({ id: v.string() })), []),
  waitsFor: v.optional(v.string(), ''),
  lastTaskFailure: v.optional(Failure),
  labels: v.optional(v.record(v.string(), v.string())),
  upgradeStrategy: v.optional(v.looseObject({ minimumHealthCapacity: v.number() })),
  versionInfo: v.optional(v.looseObject({ lastConfigChangeAt: v.string() })),
  tasks: v.optional(v.array(v.looseObject({ version: v.string() }))),
  /** Absent in the answers of older schedulers. */
  status: v.optional(Status),
})
export type App = v.InferOutput<typeof App>

export const Task = v.looseObject({
  id: v.string(),
  host: v.string(),
  state: v.string(),
  ports: v.array(v.number()),
})

const Apps = v.object({ apps: v.array(App) })

/** `query`: more parameters, each after an `&`. */
export const listApps = async (server: Server, query = ''): Promise<readonly App[]> =>
  (await read(server, `/v2/apps?embed=apps.lastTaskFailure&embed=apps.status${query}`, Apps)).apps

/** The app's persistent volumes. */
export const volumeMountsOf = (app: App | undefined): readonly v.InferOutput<typeof Mount>[] =>
  app?.container?.volumes?.filter(({ persistent }) => persistent) ?? []

const Deployment = v.object({
  id: v.string(),
  affectedApps: v.array(v.string()),
  currentStep: v.number(),
  totalSteps: v.number(),
  currentActions: v.array(
    v.object({ action: v.string(), app: v.string(), waitsFor: v.optional(v.string(), '') }),
  ),
})
export type Deployment = v.InferOutput<typeof Deployment>

export const listDeployments = (server: Server): Promise<readonly Deployment[]> =>
  read(server, '/v2/deployments', v.array(Deployment))

/** A GET request that throws on any error status, including 404. */
export async function read<T>(
  server: Server,
  path: string,
  schema: v.GenericSchema<unknown, T>,
): Promise<T> {
  const response = await sendRequest(server, path)
  if (response.status >= 400) throw schedulerError(server, response)
  return parseResponse(server, response, schema, EXPECTED_MARATHON)
}

/** As `read`, but undefined for 404. */
export async function readIfFound<T>(
  server: Server,
  path: string,
  schema: v.GenericSchema<unknown, T>,
): Promise<T | undefined> {
  const response = await sendRequest(server, path)
  if (response.status === 404) return undefined
  if (response.status >= 400) throw schedulerError(server, response)
  return parseResponse(server, response, schema, EXPECTED_MARATHON)
}

const StartedDeployment = v.object({
  version: v.string(),
  deploymentId: v.string(),
  warnings: v.optional(v.array(v.object({ path: v.string(), message: v.string() })), []),
})
export type StartedDeployment = v.InferOutput<typeof StartedDeployment>

export async function change(
  server: Server,
  path: string,
  options: RequestOptions,
): Promise<StartedDeployment> {
  const response = await sendRequest(server, path, options)
  if (response.status >= 300) throw schedulerError(server, response)
  return parseResponse(server, { ...response, status: 200 }, StartedDeployment, EXPECTED_MARATHON)
}

const ErrorBody = v.object({
  message: v.string(),
  details: v.optional(
    v.union([v.string(), v.array(v.object({ path: v.string(), errors: v.array(v.string()) }))]),
  ),
})

const CODES: Readonly<Record<number, ErrorCode>> = {
  404: 'not_found',
  409: 'conflict',
  422: 'invalid_value',
}

export const locked = (): UserError =>
  new UserError('conflict', 'Another deployment is already changing these services.', {
    hint: "Pass '--force' to replace it.",
  })

/** The error for a refused request, with all reasons in the response. */
export function schedulerError(
  server: Server,
  response: { readonly status: number; readonly text: string },
): UserError {
  const body = v.safeParse(ErrorBody, parseJson(response.text))
  if (!body.success || response.status === 401) return statusError(server.address, response)
  const { message, details = [] } = body.output
  const lines =
    typeof details === 'string'
      ? [details]
      : details.flatMap(({ path, errors }) => errors.map(error => `${path} ${error}`))
  const code = CODES[response.status] ?? 'unavailable'
  if (code === 'conflict' && message.includes('locked')) return locked()
  return new UserError(code, [message, ...lines.map(line => `  ${line}`)].join('\n'))
}
