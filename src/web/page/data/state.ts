// Tasks and agents in Mesos' own JSON, as far as the page reads it. Times are seconds since the epoch with a fraction, or 0 if the event never
// happened; memory and disk are MB.

import type { ListedAmounts } from '../../../messages/list.ts'

/**
 * Amounts by name: numbers for scalars, text such as `[31000-32000]` for ranges and `{a, b}` for
 * sets.
 */
export interface Resources {
  readonly cpus?: number
  readonly gpus?: number
  readonly mem?: number
  readonly disk?: number
  readonly ports?: string
}

export interface Status {
  readonly state: string
  readonly timestamp: number
  readonly message?: string
  readonly reason?: string
  readonly source?: string
  readonly healthy?: boolean
  readonly container_status?: { readonly container_id?: { readonly value: string } }
}

export interface Task {
  readonly id: string
  readonly name: string
  readonly framework_id: string
  /** Empty for a command task: its executor then has the task's id. */
  readonly executor_id: string
  readonly slave_id: string
  readonly state: string
  readonly resources: Resources
  readonly role?: string
  readonly statuses?: readonly Status[]
  readonly user?: string
  readonly labels?: readonly { readonly key: string; readonly value?: string }[]
  /** Resource limits. A string means unlimited. */
  readonly limits?: { readonly cpus?: number | string; readonly mem?: number | string }
}

export interface Agent {
  readonly id: string
  readonly hostname: string
  readonly port?: number
  readonly pid?: string
  readonly attributes?: Readonly<Record<string, string | number>>
  readonly registered_time?: number
  readonly reregistered_time?: number
  readonly resources: Resources
  readonly used_resources?: Resources
  readonly offered_resources?: Resources
  readonly active: boolean
  readonly deactivated?: boolean
  readonly drain_info?: { readonly state?: string }
  /** Why nothing can be launched there. */
  readonly unfit?: string
  readonly version?: string
}

/** Scalar resources. A missing one is 0. */
export function amounts(resources: Resources | undefined): ListedAmounts {
  return {
    cpus: resources?.cpus ?? 0,
    gpus: resources?.gpus ?? 0,
    mem: resources?.mem ?? 0,
    disk: resources?.disk ?? 0,
  }
}
