// A parsed Compose service, before it is converted to an app.

import type { AppInput } from '../services/definition/schema.ts'
import type { Location } from './notes.ts'

export interface Port {
  /** The port inside of the container. */
  readonly target: number
  /** The port under which clients reach the service. */
  readonly published?: number
  readonly protocol: 'tcp' | 'udp'
  readonly name?: string
  /** The port is opened on the agent itself, not on a load balancer. */
  readonly isHostPort: boolean
}

export interface Mount {
  readonly place: Location
  readonly target: string
  readonly isReadOnly: boolean
  /** A host path. */
  readonly directory?: string
  /** The name of a top-level volume. */
  readonly volume?: string
}

/** CPUs, and memory in MiB. */
export interface Amounts {
  cpus?: number | undefined
  mem?: number | undefined
}

export type Network =
  | { readonly mode: 'container/bridge' | 'host' }
  | { readonly mode: 'container'; readonly name: string }

export interface Draft {
  image?: string | undefined
  forcesPull?: boolean | undefined
  isPrivileged?: boolean | undefined
  /** A shell command line, or a list of arguments. */
  command?: string | readonly string[] | undefined
  entrypoint?: readonly string[] | undefined
  user?: string | undefined
  readonly env: Record<string, string>
  readonly labels: Record<string, string>
  readonly ports: Port[]
  readonly mounts: Mount[]
  /** Names of other services. */
  readonly dependencies: (Location & { readonly name: string })[]
  readonly constraints: string[][]
  /** Options of `docker create`. */
  readonly options: (Location & { readonly key: string; readonly value: string })[]
  network: Network
  /** The top-level networks that the service joins. */
  readonly networks: (Location & { readonly name: string })[]
  instances?: number | undefined
  readonly requests: Amounts
  readonly limits: Amounts
  healthCheck?: NonNullable<AppInput['healthChecks']>[number] | undefined
  readonly upgrade: {
    parallelism?: number | undefined
    order?: 'start-first' | 'stop-first' | undefined
    /** Where `update_config` is. */
    place?: Location
    rollsBack?: boolean
    maxFailureRatio?: number | undefined
    monitorSeconds?: number | undefined
  }
  graceSeconds?: number | undefined
  backoffSeconds?: number | undefined
  /** Fields of the app definition, verbatim from `x-marathon`. */
  overrides?: Readonly<Record<string, unknown>> | undefined
}

export const newDraft = (): Draft => ({
  env: {},
  labels: {},
  ports: [],
  mounts: [],
  dependencies: [],
  constraints: [],
  options: [],
  network: { mode: 'container/bridge' },
  networks: [],
  requests: {},
  limits: {},
  upgrade: {},
})
