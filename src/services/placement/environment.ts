// Builds the environment of an instance. The app's `env` overrides generated variables.

import { encodeData } from '../../framework/data.ts'
import type { EnvironmentVariable } from '../../messages/command.ts'
import type { Secret } from '../../messages/values.ts'
import type { App } from '../model/app.ts'
import type { Port } from './ports.ts'

export interface TaskContext {
  readonly taskId: string
  readonly host: string
  readonly ports: readonly Port[]
  /** `--env_vars_prefix`, for the variables about host and ports. */
  readonly prefix?: string | undefined
  readonly enforcesRole: boolean
}

/**
 * Longer labels are left out: they are meant for other readers, and could make the environment too
 * large for the kernel.
 */
const MAX_LABEL = 512

export function environment(app: App, context: TaskContext): EnvironmentVariable[] {
  const { prefix = '' } = context
  const given = {
    ...Object.fromEntries(
      hostAndPortVariables(context).map(([name, value]) => [prefix + name, value]),
    ),
    ...appVariables(app, context),
  }
  const own = Object.entries(app.env).map(([name, value]) =>
    typeof value === 'string'
      ? variable(name, value)
      : { name, type: 'SECRET' as const, secret: secretOf(app, value.secret) },
  )
  const others = Object.entries(given).filter(([name]) => !Object.hasOwn(app.env, name))
  return [...others.map(([name, value]) => variable(name, value)), ...own]
}

const variable = (name: string, value: string): EnvironmentVariable => ({
  name,
  type: 'VALUE',
  value,
})

/** A secret goes to the agent with its value, because agents do not look up secrets. */
export function secretOf({ secrets }: App, name: string): Secret {
  const data = encodeData(Object.hasOwn(secrets, name) ? secrets[name]!.source : '')
  return { type: 'VALUE', value: { data } }
}

function hostAndPortVariables({ host, ports }: TaskContext): (readonly [string, string])[] {
  const numbers = ports.map(({ number }) => String(number))
  const [first] = numbers
  return [
    ['HOST', host],
    ...(first === undefined
      ? []
      : ([
          ['PORT', first],
          ['PORTS', numbers.join()],
        ] as const)),
    ...ports.flatMap(({ declared, name }, index) => {
      const number = numbers[index]!
      return [
        [`PORT_${declared || number}`, number] as const,
        ...(name === undefined ? [] : [[`PORT_${name.toUpperCase()}`, number] as const]),
        [`PORT${index}`, number] as const,
      ]
    }),
  ]
}

function appVariables(app: App, { taskId, enforcesRole }: TaskContext): Record<string, string> {
  const labels = Object.entries(app.labels)
    .filter(([name, value]) => name.length < MAX_LABEL && value.length < MAX_LABEL)
    .map(([name, value]) => [name.toUpperCase().replaceAll(/[^A-Z0-9_]+/g, '_'), value] as const)
  const image = app.container?.docker?.image
  return {
    MESOS_TASK_ID: taskId,
    MARATHON_APP_ID: app.id,
    MARATHON_APP_VERSION: app.version,
    ...(image !== undefined && { MARATHON_APP_DOCKER_IMAGE: image }),
    MARATHON_APP_RESOURCE_CPUS: String(app.cpus),
    MARATHON_APP_RESOURCE_MEM: String(app.mem),
    MARATHON_APP_RESOURCE_DISK: String(app.disk),
    MARATHON_APP_RESOURCE_GPUS: String(app.gpus),
    MARATHON_APP_ENFORCE_GROUP_ROLE: String(enforcesRole),
    MARATHON_APP_LABELS: [...new Set(labels.map(([name]) => name))].join(' '),
    ...Object.fromEntries(labels.map(([name, value]) => [`MARATHON_APP_LABEL_${name}`, value])),
  }
}
