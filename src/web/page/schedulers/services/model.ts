// Answers of the scheduler of services, as far as its page shows them.

import type { Tone } from '../../data/task-state.ts'

export interface App {
  readonly id: string
  readonly cmd?: string | null
  readonly args?: readonly string[] | null
  readonly container?: { readonly docker?: { readonly image?: string } } | null
  readonly instances: number
  readonly cpus: number
  readonly mem: number
  readonly version: string
  readonly healthChecks: readonly unknown[]
  readonly tasksRunning: number
  readonly tasksHealthy: number
  readonly deployments: readonly unknown[]
  readonly waitsFor?: string
  readonly lastTaskFailure?: Failure
  readonly tasks?: readonly Task[]
  readonly labels?: Readonly<Record<string, string>>
  readonly portTable?: readonly PortRow[]
  readonly status?: { readonly state: string; readonly versions: readonly RunningVersion[] }
}

export interface RunningVersion {
  readonly version: string
  readonly instances: number
  /** Whether its definition is the wanted one. */
  readonly isCurrent: boolean
  readonly image?: string
  readonly cmd?: string
  readonly args?: readonly string[]
}

/** The other definitions than the wanted one that still have running instances. */
export const outdatedVersions = ({ status }: App): readonly RunningVersion[] =>
  status?.versions.filter(({ isCurrent, instances }) => !isCurrent && instances > 0) ?? []

export interface PortRow {
  /** Name of the environment variable that gives tasks the port. */
  readonly variable: string
  readonly name?: string
  readonly protocol: string
  readonly containerPort: number | 'as hostPort'
  readonly hostPort: number | 'random' | 'none'
  readonly servicePort: number
}

/** Whether the service runs one instance on every agent, instead of a configured number of instances. */
export const runsEverywhere = ({ labels }: App): boolean =>
  labels?.['MARATHON_ON_EVERY_AGENT'] === 'true'

interface Failure {
  readonly taskId: string
  readonly state: string
  readonly message: string
  readonly host: string
  readonly timestamp: string
}

export interface Task {
  readonly id: string
  readonly state: string
  readonly host: string
  readonly ports: readonly number[]
  readonly stagedAt: string
  readonly startedAt?: string
  readonly version: string
  readonly healthCheckResults?: readonly { readonly alive: boolean }[]
}

export interface Deployment {
  readonly id: string
  readonly version: string
  readonly affectedApps: readonly string[]
  readonly currentActions: readonly {
    readonly action: string
    readonly app: string
    readonly waitsFor?: string
  }[]
  readonly currentStep: number
  readonly totalSteps: number
}

export interface Queue {
  readonly queue: readonly {
    readonly app: { readonly id: string }
    readonly lastUnusedOffers?: readonly {
      readonly offer: { readonly id: { readonly value: string }; readonly hostname: string }
      readonly message: string
      readonly timestamp: string
    }[]
  }[]
}

export const pathOf = (id: string): string =>
  `v2/apps/${id.split('/').filter(Boolean).map(encodeURIComponent).join('/')}`

/** The program of a service, in one line. */
export function programOf({ cmd, args, container }: Pick<App, 'cmd' | 'args' | 'container'>) {
  const words = [container?.docker?.image, cmd ?? args?.join(' ')]
  return words.filter(Boolean).join(': ')
}

export function stateOf(app: App): { readonly tone: Tone; readonly text: string } {
  if (app.status?.state === 'failing') return { tone: 'bad', text: 'Failing' }
  if (app.deployments.length > 0) return { tone: 'waiting', text: 'Deploying' }
  if (app.waitsFor) return { tone: 'unsure', text: 'Waiting' }
  if (outdatedVersions(app).length > 0) return { tone: 'unsure', text: 'Outdated' }
  if (app.instances === 0) return { tone: 'ended', text: 'Suspended' }
  return { tone: 'good', text: 'Running' }
}
