// Apps and their instances as Marathon's API lists them (`/v2/apps?embed=apps.tasks`), and the addresses to which their requests can be sent.

import * as v from 'valibot'
import type { Steps } from '../../base/steps.ts'

const port = v.nullish(v.number(), 0)
const protocol = v.nullish(v.string(), 'tcp')
const Task = v.object({
  host: v.string(),
  state: v.optional(v.string(), 'TASK_RUNNING'),
  ports: v.nullish(v.array(v.number()), []),
  ipAddresses: v.nullish(v.array(v.object({ ipAddress: v.string() })), []),
  healthCheckResults: v.nullish(v.array(v.object({ alive: v.boolean() })), []),
})
type Task = v.InferOutput<typeof Task>

const Container = v.object({
  portMappings: v.nullish(
    v.array(
      v.object({
        containerPort: port,
        hostPort: v.nullish(v.number()),
        servicePort: port,
        protocol,
      }),
    ),
    [],
  ),
})

const App = v.object({
  id: v.string(),
  labels: v.nullish(v.record(v.string(), v.string()), {}),
  ports: v.nullish(v.array(v.number()), []),
  portDefinitions: v.nullish(v.array(v.object({ protocol })), []),
  requirePorts: v.nullish(v.boolean(), false),
  versionInfo: v.nullish(v.object({ lastConfigChangeAt: v.optional(v.string()) })),
  container: v.nullish(Container),
  networks: v.nullish(v.array(v.object({ mode: v.string() })), []),
  healthChecks: v.nullish(v.array(v.unknown()), []),
  tasks: v.nullish(v.array(v.unknown()), []),
})
export interface App extends Omit<v.InferOutput<typeof App>, 'tasks'> {
  readonly tasks: readonly Task[]
}
const Apps = v.object({ apps: v.array(App) })

/**
 * Parses Marathon's response, one step for each instance. Throws a `ValiError` if it is not a list
 * of apps.
 */
export function* readApps(json: unknown): Steps<readonly App[]> {
  const apps: App[] = []
  for (const app of v.parse(Apps, json).apps) {
    const tasks: Task[] = []
    for (const task of app.tasks) {
      tasks.push(v.parse(Task, task))
      yield
    }
    apps.push({ ...app, tasks })
  }
  return apps
}

export interface ServerAddress {
  readonly host: string
  readonly port: number
}

/** Service ports by their index. */
export function servicePorts({ ports, container }: App): readonly number[] {
  const mapped = container?.portMappings ?? []
  return mapped.length > 0 ? mapped.map(({ servicePort }) => servicePort) : ports
}

export function isTcp({ container, portDefinitions }: App, index: number): boolean {
  const { protocol: names = 'tcp' } = container?.portMappings[index] ?? portDefinitions[index] ?? {}
  return names.includes('tcp')
}

/** The TCP ports that each instance needs on its agent. */
export function fixedHostPorts(app: App): readonly number[] {
  const mapped = (app.container?.portMappings ?? []).map(({ hostPort }) => hostPort ?? 0)
  const ports = mapped.length === 0 && app.requirePorts ? app.ports : mapped
  return ports.filter((each, index) => each > 0 && isTcp(app, index))
}

/** The addresses that serve the port with this index. Instances that fail their health checks are left out, unless all instances fail them. */
export function serverAddresses(app: App, index: number): readonly ServerAddress[] {
  const running = app.tasks.filter(({ state }) => state === 'TASK_RUNNING')
  const healthy = running.filter(task => isHealthy(app, task))
  return (healthy.length > 0 ? healthy : running)
    .flatMap(task => serverAddress(app, task, index) ?? [])
    .sort((a, b) => (a.host === b.host ? a.port - b.port : a.host < b.host ? -1 : 1))
}

const isHealthy = ({ healthChecks }: App, { healthCheckResults: results }: Task): boolean =>
  healthChecks.length === 0 || (results.length > 0 && results.every(({ alive }) => alive))

/** The instance's port on its agent if it has one, otherwise the container's own address and port. */
function serverAddress(
  { container, networks }: App,
  task: Task,
  index: number,
): ServerAddress | undefined {
  const mapping = container?.portMappings?.[index]
  // For a port that is not mapped to the agent, `task.ports` has the container's port number.
  const isInside = networks[0]?.mode === 'container' && typeof mapping?.hostPort !== 'number'
  const onAgent = isInside ? undefined : task.ports[index]
  if (onAgent) return { host: task.host, port: onAgent }
  const inside = mapping?.containerPort
  const ip = task.ipAddresses[0]?.ipAddress
  return inside && ip !== undefined ? { host: ip, port: inside } : undefined
}
